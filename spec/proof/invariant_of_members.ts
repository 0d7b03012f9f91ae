/**
 * The part of the inductive invariant that covers changes of members.
 *
 * Quorums of different memberships need not meet. But a later quorum that misses a write quorum has
 * one of its *heirs*: a segment that has caught up in between. An heir has every fence, truncation
 * and record that the write quorum has confirmed or can still confirm, so it takes that quorum's
 * place in the proof.
 *
 * @module
 */
import type { Proposition } from "./rules.ts";

/** Propositions that show that a later quorum meets each write quorum, or one of its heirs. */
const HEIRS: readonly Proposition[] = [
  {
    kind: "invariant",
    name: "proposals-are-in-order",
    says: "A group skips no membership epoch.",
    formula: "proposed(g, d) and c <= d -> proposed(g, c)",
    uses: ["take-over-from-joint-quorums"],
  },
  {
    kind: "invariant",
    name: "adopted-is-proposed",
    says: "A group adopts only what it has proposed.",
    formula: "adopted(g, c) -> proposed(g, c)",
    uses: ["hand-over-to-the-living"],
  },
  {
    kind: "invariant",
    name: "heirs-complete-quorums",
    says:
      "A write quorum and its heirs have a write quorum of the old members of each later epoch.",
    formula: `proposed(g, d) and c <= d and writes(g, c, w) ->
      exists z: oldWrites(g, d, z) and
        forall n: in(n, z) -> in(n, w) or heir(g, n, c, d) and (allFull(w) -> full(n))`,
    uses: ["quorums-meet", "take-over-from-joint-quorums", "make-up-for-those-who-leave"],
  },
  {
    kind: "lemma",
    name: "quorums-meet-across-changes",
    says: "Each later quorum has a segment of a write quorum, or one of its heirs.",
    formula: `proposed(g, d) and c <= d and writes(g, c, w) and (reads(g, d, r) or writes(g, d, r))
      -> exists n: in(n, r) and (in(n, w) or heir(g, n, c, d) and (allFull(w) -> full(n)))`,
    uses: ["heirs-complete-quorums", "quorums-meet"],
  },
  {
    kind: "lemma",
    name: "seals-meet-earlier-quorums",
    says: "So has the read quorum that a later segment catches up with.",
    formula: `proposed(g, d) and c < d and writes(g, c, w) and seals(g, d, r) ->
      exists n: in(n, r) and (in(n, w) or heir(g, n, c, d))`,
    uses: ["seals", "quorums-meet-across-changes", "proposals-are-in-order"],
  },
];

/** Propositions that order the messages of a segment by their stamps. */
const STAMPS: readonly Proposition[] = [
  {
    kind: "lemma",
    name: "new-messages-are-true",
    says: "A new message shows a segment as it is, and has a stamp that the segment has reached.",
    formula: `
      new spoke(n, c, e) -> reached'(n, c) and not rejects(n, e);
      new described(n, c, t) -> reached'(n, c) and knowsAtMost(n, t);
      new denied(n, c, t, x) ->
        reached'(n, c) and knowsAtMost(n, t) and not covers(n, x) and not lost(n)`,
    uses: [
      ...["spoke", "described", "denied", "stamp-with-own-membership", "report-all-on-entering"],
      ...["epochs-only-rise", "vote-in-own-epoch", "remember-truncation", "answer-in-full"],
    ],
  },
  {
    kind: "invariant",
    name: "stamps-are-reached",
    says: "A segment that has used a stamp has left all earlier membership epochs.",
    formula: `
      spoke(n, c, e) -> reached(n, c);
      described(n, c, t) -> reached(n, c);
      denied(n, c, t, x) -> reached(n, c)`,
    uses: ["new-messages-are-true", "epochs-only-rise"],
  },
  {
    kind: "invariant",
    name: "segments-follow-proposals",
    says: "No segment has left the latest membership epoch of its group.",
    formula: "left(n, c) and inGroup(n, g) -> exists d: c < d and proposed(g, d)",
    uses: ["enter-only-proposed-epochs"],
  },
  {
    kind: "lemma",
    name: "heirs-catch-up-first",
    says: "A segment catches up before it uses a later stamp.",
    formula: `
      new caughtUp(g, n, k) and spoke'(n, d, e) -> d <= k;
      new caughtUp(g, n, k) and described'(n, d, t) -> d <= k;
      new caughtUp(g, n, k) and denied'(n, d, t, x) -> d <= k`,
    uses: [
      ...["catch-up-with-a-read-quorum", "segments-follow-proposals", "enter-only-proposed-epochs"],
      ...["stamps-are-reached", "new-messages-are-true"],
    ],
  },
  {
    kind: "invariant",
    name: "reports-stay-true",
    says: "A segment has at least the epoch and the truncation that it has reported.",
    formula: `
      reported(n, f, t) -> fenced(n, f) and t <= f and decided(t) and (knowsAtMost(n, u) -> t <= u);
      had(n, f, x) -> fenced(n, f)`,
    uses: ["report-only-what-is-stored", "epochs-only-rise"],
  },
  {
    kind: "lemma",
    name: "vouchers-are-fenced",
    says: "A segment that has vouched for a record in an epoch rejects all earlier epochs.",
    formula: "vouched(n, e, x) -> fenced(n, e)",
    uses: ["vouched", "reports-stay-true", "speakers-are-fenced"],
  },
  {
    kind: "lemma",
    name: "new-vouchers-hold",
    says: "A segment vouches only for a record that it holds.",
    formula: "new vouched(n, e, x) -> covers'(n, x)",
    uses: ["vouched", "vote-after-storing", "report-only-what-is-stored"],
  },
];

/** Propositions that show that a fence stops older writers, whatever members they learn later. */
const FENCES: readonly Proposition[] = [
  {
    kind: "invariant",
    name: "fenced-by-a-quorum",
    says: "A recovery that has finished fencing has the confirmations of a write quorum.",
    formula: `fencedUnder(g, c, f) -> proposed(g, c) and
      exists w: writes(g, c, w) and forall n: in(n, w) -> confirmedFence(n, c, f)`,
    uses: ["fence-a-write-quorum", "adopted-is-proposed"],
  },
  {
    kind: "invariant",
    name: "fences-precede-later-stamps",
    says: "A segment that has confirmed a fence shows it in every message with a later stamp.",
    formula: "confirmedFence(n, c, f) and spoke(n, d, e) and c < d -> f <= e",
    uses: [
      ...["speakers-are-fenced", "stamps-are-reached", "new-messages-are-true"],
      ...["stamp-with-own-membership", "epochs-only-rise"],
    ],
  },
  {
    kind: "lemma",
    name: "fences-run-out",
    says: "A fence that a write quorum can no longer confirm never can be again.",
    formula: "canFence'(g, c, f) -> canFence(g, c, f)",
    uses: ["canFence", "stamp-with-own-membership", "epochs-only-rise"],
  },
  {
    kind: "lemma",
    name: "seals-report-fences",
    says: "A read quorum that enters a later membership epoch reports each such fence.",
    formula: `canFence(g, c, f) and c < k and proposed(g, k) and seals(g, k, r) ->
      exists n: in(n, r) and forall e, t: entered(n, k, e, t) -> f <= e`,
    uses: [
      ...["canFence", "spoke", "seals-meet-earlier-quorums", "stamps-are-reached"],
      ...["fences-precede-later-stamps", "heirs-are-fenced"],
    ],
  },
  {
    kind: "invariant",
    name: "heirs-are-fenced",
    says: "An heir has each such fence, and shows it in every message with a later stamp.",
    formula: `canFence(g, c, f) and c < k and caughtUp(g, n, k) ->
      fenced(n, f) and (spoke(n, d, e) and k < d -> f <= e)`,
    uses: [
      ...["fences-run-out", "seals-report-fences", "catch-up-with-a-read-quorum"],
      ...["reports-stay-true", "heirs-catch-up-first", "new-messages-are-true", "epochs-only-rise"],
    ],
  },
  {
    kind: "lemma",
    name: "fences-stop-later-quorums",
    says: "After a fence, no write quorum of later members confirms anything in an older epoch.",
    formula: `superseded(g, c, e) and proposed(g, c) and writes(g, c, w) ->
      exists n: in(n, w) and not spoke(n, c, e)`,
    uses: [
      ...["canFence", "fenced-by-a-quorum", "quorums-meet-across-changes"],
      ...["fences-precede-later-stamps", "heirs-are-fenced"],
    ],
  },
];

/** Propositions about the truncations and votes that a write quorum can still confirm. */
const CHANCES: readonly Proposition[] = [
  {
    kind: "lemma",
    name: "truncations-run-out",
    says: "A truncation that a write quorum can no longer confirm never can be again.",
    formula: "canTruncate'(g, c, e) -> canTruncate(g, c, e)",
    uses: ["canTruncate", "epochs-only-rise", "remember-truncation", "stamp-with-own-membership"],
  },
  {
    kind: "lemma",
    name: "votes-run-out",
    says: "A record that can no longer get the votes of a write quorum never can again.",
    formula: "canVote'(g, c, e, x) -> canVote(g, c, e, x)",
    uses: [
      ...["canVote", "truncations-run-out", "epochs-only-rise", "vote-in-own-epoch"],
      "stamp-with-own-membership",
    ],
  },
  {
    kind: "lemma",
    name: "votes-follow-truncation",
    says: "Votes count only if these members, or earlier ones, can confirm the truncation.",
    formula: "canVote(g, c, e, x) -> stores(g, x) and exists d: d <= c and canTruncate(g, d, e)",
    uses: ["canVote"],
  },
  {
    kind: "lemma",
    name: "opened-can-truncate",
    says: "The members with which an epoch has opened can confirm its truncation.",
    formula: "openedUnder(g, c, e) -> canTruncate(g, c, e)",
    uses: ["canTruncate", "spoke", "opened-after-truncation", "fences-stop-later-quorums"],
  },
  {
    kind: "lemma",
    name: "voted-can-vote",
    says: "A record that has the votes of a write quorum is one that can get them.",
    formula: "votes(g, c, w, e, x) -> canVote(g, c, e, x)",
    uses: [
      "adopted-is-proposed",
      "canVote",
      "spoke",
      "opened-can-truncate",
      "fences-stop-later-quorums",
    ],
  },
];

/** The propositions that the viability of records rests on. */
export const SUCCESSION: readonly Proposition[] = [...HEIRS, ...STAMPS, ...FENCES, ...CHANCES];

/** Propositions that show that an heir has the truncations and the viable records. */
export const CATCHING_UP: readonly Proposition[] = [
  {
    kind: "invariant",
    name: "truncations-precede-later-stamps",
    says: "A segment that has confirmed a truncation shows it in every message with a later stamp.",
    formula: "truncated(n, c, e) and described(n, d, t) and c < d -> e <= t",
    uses: [
      ...["truncations-are-known", "stamps-are-reached", "new-messages-are-true"],
      ...["stamp-with-own-membership", "epochs-only-rise"],
    ],
  },
  {
    kind: "lemma",
    name: "seals-report-truncations",
    says: "A read quorum that enters a later membership epoch reports each possible truncation.",
    formula: `canTruncate(g, c, e) and c < k and proposed(g, k) and seals(g, k, r) ->
      exists n: in(n, r) and forall f, t: entered(n, k, f, t) -> decided(e) and e <= t`,
    uses: [
      ...["canTruncate", "described", "seals-meet-earlier-quorums", "stamps-are-reached"],
      ...["truncations-precede-later-stamps", "truncations-are-known", "heirs-know-truncations"],
    ],
  },
  {
    kind: "invariant",
    name: "heirs-know-truncations",
    says: "An heir knows each such truncation, and shows it in every message with a later stamp.",
    formula: `canTruncate(g, c, e) and c < k and caughtUp(g, n, k) ->
      decided(e) and fenced(n, e) and (knowsAtMost(n, t) or described(n, d, t) and k < d -> e <= t)`,
    uses: [
      ...["truncations-run-out", "seals-report-truncations", "catch-up-with-a-read-quorum"],
      ...["reports-stay-true", "heirs-catch-up-first", "new-messages-are-true", "epochs-only-rise"],
    ],
  },
  {
    kind: "invariant",
    name: "votes-precede-later-stamps",
    says:
      "A segment that has voted for a viable record shows it in each report with a later stamp.",
    formula: `viable(e, x) and voted(n, c, e, x) and denied(n, d, t, x) and c < d ->
      undone(e, t, x)`,
    uses: [
      ...["vouched", "voters-hold-viable-records", "viability-is-not-regained"],
      ...["stamps-are-reached", "new-messages-are-true", "stamp-with-own-membership"],
      "epochs-only-rise",
    ],
  },
  {
    kind: "lemma",
    name: "seals-report-viable-records",
    says: "A read quorum that enters a later membership epoch reports each viable record.",
    formula: `viable(e, x) and canVote(g, c, e, x) and c < k and proposed(g, k) and seals(g, k, r)
      -> exists n: in(n, r) and forall t: enteredWithout(n, k, t, x) -> undone(e, t, x)`,
    uses: [
      ...["canVote", "denied", "seals-meet-earlier-quorums", "stamps-are-reached"],
      ...["votes-precede-later-stamps", "heirs-report-viable-records"],
    ],
  },
  {
    kind: "lemma",
    name: "heirs-get-viable-records",
    says: "A segment catches up only with each viable record, or a backtrack that undoes it.",
    formula: `viable(e, x) and canVote(g, c, e, x) and c < k and new caughtUp(g, n, k) ->
      exists f, t: reported(n, f, t) and e <= t and (had(n, f, x) or undone(e, t, x))`,
    uses: [
      ...["catch-up-with-a-read-quorum", "seals-report-viable-records", "seals-report-truncations"],
      ...["votes-follow-truncation", "reports-stay-true", "viable-records-are-spared"],
      "viable-is-a-prefix",
    ],
  },
  {
    kind: "invariant",
    name: "heirs-have-vouched",
    says: "An heir has reported each viable record, or a backtrack that undoes it.",
    formula: `viable(e, x) and canVote(g, c, e, x) and c < k and caughtUp(g, n, k) ->
      exists f, t: reported(n, f, t) and e <= t and (had(n, f, x) or undone(e, t, x))`,
    uses: ["heirs-get-viable-records", "viability-is-not-regained", "votes-run-out"],
  },
  {
    kind: "lemma",
    name: "heirs-hold-viable-records",
    says: "An heir keeps each viable record, unless a backtrack undoes it.",
    formula: `viable(e, x) and canVote(g, c, e, x) and c < k and caughtUp(g, n, k) and
      not covers(n, x) and not lost(n) -> not stands(e, x) and (knowsAtMost(n, t) -> undone(e, t, x))`,
    uses: [
      ...["heirs-have-vouched", "vouched", "voters-hold-viable-records", "reports-stay-true"],
      ...["backtracks-compose", "stands"],
    ],
  },
  {
    kind: "invariant",
    name: "heirs-report-viable-records",
    says: "An heir shows each viable record in every report with a later stamp.",
    formula: `viable(e, x) and canVote(g, c, e, x) and c < k and caughtUp(g, n, k) and
      denied(n, d, t, x) and k < d -> undone(e, t, x)`,
    uses: [
      ...["heirs-hold-viable-records", "viability-is-not-regained", "votes-run-out"],
      ...["heirs-catch-up-first", "new-messages-are-true"],
    ],
  },
];

/** Propositions that show that a group discards only segments that it no longer needs. */
export const DISCARDS: readonly Proposition[] = [
  {
    kind: "lemma",
    name: "speakers-have-arrived",
    says:
      "A segment that has voted in a membership epoch, or reported on entering it, has reached it.",
    formula: "voted(n, c, e, x) -> reached(n, c); entered(n, c, f, t) -> reached(n, c)",
    uses: ["spoke", "stamps-are-reached"],
  },
  {
    kind: "invariant",
    name: "successors-have-arrived",
    says: "A read quorum of the members has reached each epoch that their group has adopted.",
    formula: "adopted(g, d) -> exists r: reads(g, d, r) and forall n: in(n, r) -> reached(n, d)",
    uses: ["hand-over-to-the-living", "speakers-have-arrived", "epochs-only-rise"],
  },
  {
    kind: "invariant",
    name: "discarded-was-released",
    says: "A discarded segment was released, and has entered no later membership epoch.",
    formula: "discarded(n) and inGroup(n, g) -> exists c: released(n, c) and not left(n, c)",
    uses: ["discard-only-when-released", "enter-only-proposed-epochs"],
  },
  {
    kind: "invariant",
    name: "released-is-no-member",
    says: "A segment is released in an adopted epoch, of which it is no member.",
    formula: "released(n, c) and inGroup(n, g) -> adopted(g, c) and not member(g, c, n)",
    uses: ["release-after-catching-up"],
  },
  {
    kind: "invariant",
    name: "returners-have-moved-on",
    says: "A released segment that is a member again has left the epoch of its release.",
    formula: "released(n, c) and c < d and adopted(g, d) and member(g, d, n) -> left(n, c)",
    uses: [
      ...["return-through-a-later-epoch", "release-after-catching-up", "quorums-are-members"],
      ...["released-is-no-member", "hand-over-to-the-living", "adopted-is-proposed"],
      ...["speakers-have-arrived", "epochs-only-rise"],
    ],
  },
  {
    kind: "invariant",
    name: "last-release-is-settled",
    says: "The last epoch in which a group has released a segment has caught-up members.",
    formula: `released(n, c) and inGroup(n, g) ->
      exists k: adopted(g, k) and isSettled(g, k) and releasesEnd(g, k)`,
    uses: ["releasesEnd", "release-after-catching-up", "released-is-no-member"],
  },
  {
    kind: "lemma",
    name: "later-releases-are-settled",
    says:
      "If a group has released a segment after some epoch, a later epoch has caught-up members.",
    formula: `releasesEnd(g, c) or
      exists k: c < k and adopted(g, k) and isSettled(g, k) and releasesEnd(g, k)`,
    uses: ["releasesEnd", "last-release-is-settled"],
  },
  {
    kind: "lemma",
    name: "members-outlast-releases",
    says: "A member that has reached its epoch is discarded only by a release in a later epoch.",
    formula: `writes(g, c, w) and in(n, w) and reached(n, c) and releasesEnd(g, c) ->
      not discarded(n)`,
    uses: ["releasesEnd", "discarded-was-released", "released-is-no-member", "quorums-are-members"],
  },
];

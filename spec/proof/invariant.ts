/**
 * The inductive invariant, and the lemmas that lead to it.
 *
 * The idea is that of Lamport's proof of Paxos. A record is *viable* in an epoch while it is
 * durable there or can still become so. Viability is never regained. A recovery finds a gap only at
 * a record that is no longer viable, so no truncation annuls a viable record, and no segment drops
 * one. `invariant_of_members.ts` has the part that carries this across changes of members.
 *
 * @module
 */
import { CATCHING_UP, DISCARDS, SUCCESSION } from "./invariant_of_members.ts";
import type { Proposition } from "./rules.ts";

/** Basic invariants that follow directly from the rules, and a lemma about backtracks. */
const BOOKKEEPING: readonly Proposition[] = [
  {
    kind: "invariant",
    name: "speakers-are-fenced",
    says: "A segment that has spoken in an epoch rejects all earlier epochs.",
    formula: `
      voted(n, c, e, x) -> fenced(n, e);
      confirmedFence(n, c, f) -> fenced(n, f);
      answered(n, c, f, t) -> fenced(n, f);
      lacked(n, c, f, t, x) -> fenced(n, f)`,
    uses: ["epochs-only-rise", "vote-in-own-epoch", "fence-before-answering"],
  },
  {
    kind: "invariant",
    name: "truncations-are-known",
    says: "A segment that has applied a truncation knows that one, or a later one.",
    formula: "truncated(n, c, e) -> decided(e) and (knowsAtMost(n, t) -> e <= t)",
    uses: ["epochs-only-rise", "remember-truncation"],
  },
  {
    kind: "invariant",
    name: "truncations-are-reported",
    says: "Such a segment tells every later recovery of that truncation, or of a later one.",
    formula: "truncated(n, c, e) and answered(n, d, f, t) and e < f -> e <= t",
    uses: [
      ...["truncations-are-known", "speakers-are-fenced", "epochs-only-rise"],
      ...["remember-truncation", "answer-in-full", "fence-before-answering"],
    ],
  },
  {
    kind: "invariant",
    name: "opened-after-truncation",
    says: "The truncation of an opened epoch is on a write quorum.",
    formula: `
      opened(e) -> decided(e) and exists c: openedUnder(g, c, e);
      openedUnder(g, c, e) -> proposed(g, c) and
        exists w: writes(g, c, w) and forall n: in(n, w) -> truncated(n, c, e)`,
    uses: ["truncate-before-opening", "adopted-is-proposed"],
  },
  {
    kind: "invariant",
    name: "durable-has-quorums",
    says: "A durable record has a write quorum of votes, or is inherited.",
    formula: `
      complete(e, x) -> hasQuorum(e, x);
      durable(e, x) -> opened(e) and not annuls(e, x) and (inherits(e, x) or hasQuorum(e, x))`,
    uses: ["vdl-needs-a-write-quorum"],
  },
  {
    kind: "invariant",
    name: "durable-is-a-prefix",
    says: "All that a durable record needs is durable.",
    formula: "durable(e, x) and needs(x, y) and not annuls(e, y) -> durable(e, y)",
    uses: ["vdl-passes-in-order"],
  },
  {
    kind: "invariant",
    name: "acked-is-durable",
    says: "An acknowledged commit is durable.",
    formula: "acked(e, x) -> durable(e, x)",
    uses: ["ack-at-or-below-vdl"],
  },
  {
    kind: "lemma",
    name: "backtracks-compose",
    says:
      "What is undone in a span of epochs is undone in one of its parts, and in any wider span.",
    formula: `
      undone(e, t, x) -> e < t;
      undone(e, f, x) -> undone(e, t, x) or undone(t, f, x);
      undone(e, t, x) and f <= e and t <= u -> undone(f, u, x)`,
    uses: ["undone"],
  },
  {
    kind: "invariant",
    name: "inherited-has-an-origin",
    says: "An inherited record became durable by votes in an earlier epoch.",
    formula: `decided(f) and inherits(f, x) and not annuls(f, x) ->
      exists e: e < f and durable(e, x) and not inherits(e, x) and not undone(e, f, x)`,
    uses: [
      ...["inherit-only-durable-records", "durable-has-quorums", "opened-after-truncation"],
      "backtracks-compose",
    ],
  },
];

/** Propositions about viable records: records that are durable or can still become durable. */
const VIABILITY: readonly Proposition[] = [
  {
    kind: "lemma",
    name: "closed-stays-closed",
    says: "An epoch that can no longer open never can again.",
    formula: "canOpen'(e) -> canOpen(e)",
    uses: ["canOpen", "truncations-run-out"],
  },
  {
    kind: "lemma",
    name: "viability-is-not-regained",
    says: "A record that is no longer viable never is again.",
    formula: "viable'(e, x) -> viable(e, x)",
    uses: ["viable", "closed-stays-closed", "votes-run-out"],
  },
  {
    kind: "lemma",
    name: "opened-can-open",
    says: "An opened epoch is one that can open.",
    formula: "opened(e) -> canOpen(e) and decided(e)",
    uses: ["canOpen", "opened-after-truncation", "opened-can-truncate"],
  },
  {
    kind: "lemma",
    name: "durable-is-viable",
    says: "A durable record is viable.",
    formula: "durable(e, x) -> viable(e, x) and decided(e)",
    uses: [
      ...["viable", "opened-can-open", "durable-has-quorums", "durable-is-a-prefix"],
      "voted-can-vote",
    ],
  },
  {
    kind: "lemma",
    name: "viable-is-a-prefix",
    says: "All that a viable record needs is viable.",
    formula: `
      viable(e, x) -> canOpen(e) and not annuls(e, x);
      viable(e, x) and needs(x, y) and not annuls(e, y) -> viable(e, y)`,
    uses: ["viable"],
  },
];

/** Propositions that show that no recovery annuls a viable record. */
const RECOVERY: readonly Proposition[] = [
  {
    kind: "lemma",
    name: "read-quorum-meets-truncation",
    says: "If an epoch can open, each read quorum of a later recovery has a segment that says so.",
    formula: `canTruncate(g, c, e) and e < f and fencedUnder(g, d, f) and reads(g, d, r) ->
      exists n: in(n, r) and forall t: answered(n, d, f, t) -> decided(e) and e <= t`,
    uses: [
      ...["canTruncate", "described", "quorums-meet-across-changes", "fenced-by-a-quorum"],
      ...["truncations-are-reported", "truncations-are-known", "speakers-are-fenced"],
      "heirs-know-truncations",
    ],
  },
  {
    kind: "lemma",
    name: "recovery-sees-truncation",
    says: "If an epoch can open, a later recovery builds on its truncation, or on a later one.",
    formula: `canOpen(e) and e < f and new decided(f) ->
      decided(e) and exists t: new buildsOn(f, t) and decided(t) and e <= t and t < f`,
    uses: ["canOpen", "ask-a-read-quorum", "read-quorum-meets-truncation"],
  },
  {
    kind: "invariant",
    name: "ranges-are-kept",
    says: "If an epoch can open, every later truncation annuls all that its truncation annuls.",
    formula: `canOpen(e) and e < t and decided(t) ->
      decided(e) and (annuls(e, x) -> annuls(t, x))`,
    uses: ["closed-stays-closed", "recovery-sees-truncation", "keep-earlier-ranges"],
  },
  {
    kind: "invariant",
    name: "voters-hold-viable-records",
    says: "A segment keeps a viable record that it has vouched for, unless a backtrack undoes it.",
    formula: `viable(e, x) and e <= f and vouched(n, f, x) and not covers(n, x) and not lost(n) ->
      not stands(e, x) and (knowsAtMost(n, t) -> undone(e, t, x))`,
    uses: [
      ...["viable-records-are-spared", "viability-is-not-regained", "viable-is-a-prefix"],
      ...["vouchers-are-fenced", "new-vouchers-hold", "backtracks-compose", "stands"],
      ...["only-truncation-drops", "epochs-only-rise"],
    ],
  },
  {
    kind: "invariant",
    name: "voters-report-viable-records",
    says: "Such a segment reports the record to every later recovery.",
    formula: `viable(e, x) and voted(n, c, e, x) and lacked(n, d, f, t, x) and e < f ->
      undone(e, t, x)`,
    uses: [
      ...["voters-hold-viable-records", "viability-is-not-regained", "speakers-are-fenced"],
      ...["answer-in-full", "fence-before-answering", "vote-in-own-epoch", "epochs-only-rise"],
      "vouched",
    ],
  },
  {
    kind: "lemma",
    name: "read-quorum-has-a-holder",
    says: "Each read quorum of a later recovery has a segment that reports a viable record.",
    formula: `viable(e, x) and canVote(g, c, e, x) and e < f and fencedUnder(g, d, f) and
      reads(g, d, r) -> exists n: in(n, r) and forall t: lacked(n, d, f, t, x) -> undone(e, t, x)`,
    uses: [
      ...["canVote", "denied", "quorums-meet-across-changes", "fenced-by-a-quorum"],
      ...["voters-report-viable-records", "speakers-are-fenced", "heirs-report-viable-records"],
    ],
  },
  {
    kind: "lemma",
    name: "read-quorum-meets-voters",
    says: "No later recovery finds a gap at a viable record that has votes of its own.",
    formula:
      "viable(e, x) and not inherits(e, x) and e < f and missing(f, t, x) -> undone(e, t, x)",
    uses: ["viable", "missing", "read-quorum-has-a-holder", "votes-follow-truncation"],
  },
  {
    kind: "lemma",
    name: "viable-is-not-missing",
    says: "No later recovery finds a gap at a viable record, inherited or not.",
    formula: "viable(e, x) and decided(e) and e < f and missing(f, t, x) -> undone(e, t, x)",
    uses: [
      ...["read-quorum-meets-voters", "inherited-has-an-origin", "durable-is-viable"],
      ...["viable-is-a-prefix", "backtracks-compose"],
    ],
  },
  {
    kind: "lemma",
    name: "no-gap-below-viable",
    says: "No later recovery finds a gap at anything that a viable record needs.",
    formula: `viable(e, x) and decided(e) and decided(t) and e <= t and t < f and needs(x, y) ->
      not missing(f, t, y)`,
    uses: [
      ...["viable-is-not-missing", "viable-is-a-prefix", "ranges-are-kept"],
      ...["undone-is-annulled", "canWrite", "missing"],
    ],
  },
  {
    kind: "invariant",
    name: "viable-records-are-spared",
    says: "No later truncation annuls a viable record, unless a backtrack undoes it.",
    formula: "viable(e, x) and e < t and decided(t) and annuls(t, x) -> undone(e, t, x)",
    uses: [
      ...["no-gap-below-viable", "recovery-sees-truncation", "annul-only-behind-a-gap"],
      ...["viability-is-not-regained", "viable-is-a-prefix", "backtracks-compose"],
    ],
  },
];

/**
 * Propositions that show that every recovery reserves the LSNs that an earlier writer can still
 * use.
 */
const ALLOCATION: readonly Proposition[] = [
  {
    kind: "invariant",
    name: "writes-stay-within-the-lal",
    says: "A written LSN is above the annulled ranges of its epoch, and within the limit.",
    formula: `
      wrote(e, x) and f < e -> not reserves(e, x);
      wrote(e, x) -> opened(e) and exists v: withinLal(x, v) and (reserves(e, v) or durable(e, v))`,
    uses: ["write-within-the-lal"],
  },
  {
    kind: "invariant",
    name: "writers-omit-only-annulled",
    says: "Up to the end of its annulled range, a writer's first log lacks only what is annulled.",
    formula: "omitted(e, x) -> decided(e) and (annuls(e, x) or not reserves(e, x))",
    uses: ["start-with-the-whole-log"],
  },
  {
    kind: "lemma",
    name: "written-is-writable",
    says: "A writer has used only LSNs that it may use.",
    formula: "wrote(e, x) -> canWrite(e, x) and decided(e)",
    uses: ["canWrite", "writes-stay-within-the-lal", "opened-can-open", "durable-is-viable"],
  },
  {
    kind: "lemma",
    name: "writable-only-shrinks",
    says: "An LSN that a writer can no longer use stays out of its reach.",
    formula: "canWrite'(e, x) -> canWrite(e, x) and canOpen(e)",
    uses: ["canWrite", "closed-stays-closed", "viability-is-not-regained"],
  },
  {
    kind: "lemma",
    name: "recovery-reserves-writable",
    says: "A recovery reserves what its predecessor has reserved, and what that writer may use.",
    formula: `
      new buildsOn(f, e) and reserves(e, x) -> reserves(f, x);
      new buildsOn(f, e) and decided(e) and e < f and canWrite(e, x) -> reserves(f, x)`,
    uses: ["canWrite", "no-gap-below-viable", "reserve-the-lal"],
  },
  {
    kind: "invariant",
    name: "writable-is-reserved",
    says: "Every later truncation reaches beyond the LSNs that a writer may use.",
    formula: "canWrite(e, x) and e < t and decided(t) -> reserves(t, x)",
    uses: ["writable-only-shrinks", "recovery-sees-truncation", "recovery-reserves-writable"],
  },
  {
    kind: "invariant",
    name: "undone-is-annulled",
    says:
      "Every truncation since a backtrack annuls what earlier writers may put above its target.",
    formula: "canWrite(e, x) and decided(t) and undone(e, t, x) -> annuls(t, x)",
    uses: [
      ...["writable-is-reserved'", "writable-only-shrinks", "recovery-sees-truncation"],
      ...["backtracks-compose", "cut-at-the-target", "keep-earlier-ranges"],
    ],
  },
];

/** Propositions that show that the segments which made a record durable keep it. */
const HOLDERS: readonly Proposition[] = [
  {
    kind: "invariant",
    name: "votes-are-for-written-records",
    says: "Every vote is for a record that was written.",
    formula: "voted(n, c, e, x) -> exists f: wrote(f, x)",
    uses: ["vote-for-written-records"],
  },
  {
    kind: "lemma",
    name: "durable-has-an-origin",
    says: "A durable record that no backtrack undoes became durable by votes in some epoch.",
    formula: `durable(f, x) and stands(f, x) ->
      exists e: durable(e, x) and stands(e, x) and not inherits(e, x)`,
    uses: [
      ...["durable-has-quorums", "inherited-has-an-origin", "opened-can-open"],
      ...["stands", "backtracks-compose"],
    ],
  },
  {
    kind: "invariant",
    name: "skipped-is-on-full-segments",
    says: "Only a tail skips a record, and only a record that full segments have made durable.",
    formula: `
      skips(n, x) -> not full(n) and skippable(x);
      skippable(x) -> exists e: durable(e, x) and hasFullQuorum(e, x)`,
    uses: ["skip-only-when-allowed", "full-segments-first"],
  },
  {
    kind: "lemma",
    name: "standing-is-shared",
    says: "If no backtrack undoes a durable record after one epoch, none does after another.",
    formula: "durable(f, x) and stands(f, x) and durable(e, x) -> stands(e, x)",
    uses: [
      ...["stands", "undone", "canWrite", "durable-is-viable", "viable-is-a-prefix"],
      "undone-is-annulled",
    ],
  },
  {
    kind: "lemma",
    name: "commits-have-keepers",
    says: "A committed record that no backtrack undoes has a write quorum that keeps it.",
    formula: "committed(e, x) and stands(e, x) -> exists g, c, w: keeps(g, c, w, x)",
    uses: [
      ...["keeps", "acked-is-durable", "durable-is-a-prefix", "durable-has-an-origin"],
      ...["durable-has-quorums", "durable-is-viable", "skipped-is-on-full-segments"],
      "standing-is-shared",
    ],
  },
  {
    kind: "lemma",
    name: "keepers-hold",
    says: "A write quorum that keeps a record has it on each disk that is not lost.",
    formula: `
      keeps(g, c, w, x) ->
        stores(g, x) and adopted(g, c) and writes(g, c, w) and (skippable(x) -> allFull(w));
      keeps(g, c, w, x) and in(n, w) -> reached(n, c) and (holds(n, x) or lost(n))`,
    uses: [
      ...["keeps", "vouched", "voters-hold-viable-records", "skipped-is-on-full-segments"],
      "speakers-have-arrived",
    ],
  },
  {
    kind: "lemma",
    name: "heirs-of-keepers-hold",
    says:
      "An heir of such a write quorum has the record too, unless it is a tail that may skip it.",
    formula: `keeps(g, c, w, x) and c < k and caughtUp(g, n, k) and (skippable(x) -> full(n)) ->
      holds(n, x) or lost(n)`,
    uses: ["keeps", "voted-can-vote", "heirs-hold-viable-records", "skipped-is-on-full-segments"],
  },
  {
    kind: "lemma",
    name: "keepers-are-intact",
    says: "Until a later release, only a fault takes a record from the write quorum that keeps it.",
    formula: "keeps(g, c, w, x) and releasesEnd(g, c) -> isIntact(g, c, x)",
    uses: ["isIntact", "keepers-hold", "members-outlast-releases"],
  },
  {
    kind: "lemma",
    name: "settled-members-are-intact",
    says: "After a later release, the members that had caught up for it have the record.",
    formula: `keeps(g, c, w, x) and c < k and adopted(g, k) and isSettled(g, k) and
      releasesEnd(g, k) -> isIntact(g, k, x)`,
    uses: [
      ...["isIntact", "keepers-hold", "heirs-of-keepers-hold", "speakers-have-arrived"],
      "members-outlast-releases",
    ],
  },
  {
    kind: "lemma",
    name: "current-members-remain",
    says: "No member of the current membership epoch is discarded.",
    formula: "current(g, d) and member(g, d, n) -> not discarded(n)",
    uses: [
      ...["discarded-was-released", "released-is-no-member", "returners-have-moved-on"],
      "quorums-are-members",
    ],
  },
  {
    kind: "invariant",
    name: "clones-leave-out-skipped-only",
    says: "Only a tail is cloned without a record, and only without a durable one.",
    formula: "leftOut(n, e, x) -> durable(e, x) and not full(n)",
    uses: ["share-the-fork-point", "skipped-is-on-full-segments"],
  },
];

/** The invariants and the lemmas, in the order in which they are proved. */
export const INVARIANT: readonly Proposition[] = [
  ...BOOKKEEPING,
  ...SUCCESSION,
  ...VIABILITY,
  ...RECOVERY,
  ...CATCHING_UP,
  ...ALLOCATION,
  ...DISCARDS,
  ...HOLDERS,
];

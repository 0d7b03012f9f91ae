/**
 * The theorems, and the properties that they do not cover.
 *
 * @module
 */
import type { Proposition, Statement } from "./rules.ts";

/** The theorems. Each holds in every state of every run that obeys the rules. */
export const THEOREMS: readonly (Proposition & Statement)[] = [
  {
    kind: "theorem",
    name: "commit-survives-recovery",
    says:
      "No later recovery annuls an acknowledged commit, or any record before it in any group. " +
      "Only a backtrack to a point below that record does.",
    source: "S17 §4.1, §4.3",
    formula: "committed(e, x) and e < t and decided(t) and annuls(t, x) -> undone(e, t, x)",
    uses: [
      "acked-is-durable",
      "durable-is-a-prefix",
      "durable-is-viable",
      "viable-records-are-spared",
    ],
  },
  {
    kind: "theorem",
    name: "commit-is-in-every-later-log",
    says:
      "Every later writer starts with an acknowledged commit in its log, and with each record " +
      "before it, unless a backtrack has undone that record.",
    source: "S17 §4.3",
    formula: "committed(e, x) and e < t and omitted(t, x) -> undone(e, t, x)",
    uses: [
      ...["commit-survives-recovery", "writers-omit-only-annulled", "writable-is-reserved"],
      ...["acked-is-durable", "durable-is-a-prefix", "durable-is-viable", "viable-is-a-prefix"],
      "canWrite",
    ],
  },
  {
    kind: "theorem",
    name: "commit-is-on-every-read-quorum",
    says: "Every read quorum of the current members (during a change, the old members) in which " +
      "no disk is destroyed, such as the three of six that outlast an AZ and one more, has a copy " +
      "of each record up to an acknowledged commit, unless a backtrack has undone the record. What " +
      "a tail has skipped is no copy.",
    source: "S17 §2.1",
    formula: `committed(e, x) and stands(e, x) -> exists g: stores(g, x) and forall d, r:
      current(g, d) and reads(g, d, r) -> exists n: in(n, r) and (holds(n, x) or destroyed(n))`,
    uses: [
      ...["commits-have-keepers", "keepers-hold", "heirs-of-keepers-hold", "adopted-is-proposed"],
      ...["quorums-meet-across-changes", "current-members-remain", "quorums-are-members"],
    ],
  },
  {
    kind: "theorem",
    name: "only-faults-take-the-last-copies",
    says: "Each such record has a write quorum of some membership epoch, of which every segment " +
      "has a copy, or was destroyed after it had entered that epoch. Neither a discard nor garbage " +
      "collection takes one of these copies.",
    source: "derived from S17 §2.1, S18 §4.1",
    formula: "committed(e, x) and stands(e, x) -> exists g, c: isIntact(g, c, x)",
    uses: [
      ...["commits-have-keepers", "later-releases-are-settled", "keepers-are-intact"],
      "settled-members-are-intact",
    ],
  },
  {
    kind: "theorem",
    name: "current-members-were-alive",
    says: "No current member has erased its disk, and a read quorum of the current members had " +
      "their disks when they entered the current membership epoch.",
    source: "derived from S18 §4.1",
    formula: `
      current(g, d) and member(g, d, n) -> not discarded(n);
      current(g, d) -> exists r: reads(g, d, r) and forall n: in(n, r) -> reached(n, d)`,
    uses: ["current-members-remain", "successors-have-arrived"],
  },
  {
    kind: "theorem",
    name: "writers-share-no-lsn",
    says: "No two writers use the same LSN, even if they run at the same time.",
    source: "S17 §4.3",
    formula: "wrote(e, x) and wrote(f, x) -> e = f",
    uses: ["written-is-writable", "writable-is-reserved", "writes-stay-within-the-lal"],
  },
  {
    kind: "theorem",
    name: "annulled-stays-annulled",
    says: "Once the volume has opened without a record, no later recovery brings it back.",
    source: "derived from S18 §2.4",
    formula: "opened(e) and annuls(e, x) and e < t and decided(t) -> annuls(t, x)",
    uses: ["opened-can-open", "ranges-are-kept"],
  },
  {
    kind: "theorem",
    name: "backtrack-undoes-all-above-target",
    says: "Every recovery since a backtrack annuls all that earlier writers have put above its " +
      "target, even what they write later.",
    source: "User Guide (Backtracking)",
    formula: "wrote(e, x) and decided(t) and undone(e, t, x) -> annuls(t, x)",
    uses: ["written-is-writable", "undone-is-annulled"],
  },
  {
    kind: "theorem",
    name: "clone-gets-its-fork-point",
    says: "A full segment is cloned with every record of the fork point, whatever the members are.",
    source: "User Guide (Cloning a volume)",
    formula: "leftOut(n, e, x) -> durable(e, x) and not full(n)",
    uses: ["clones-leave-out-skipped-only"],
  },
  {
    kind: "theorem",
    name: "log-has-only-own-records",
    says:
      "Every durable record of a volume is from its fork point, or from one of its own writers.",
    source: "User Guide (Cloning a volume)",
    formula: "durable(e, x) -> exists f: wrote(f, x)",
    uses: [
      ...["durable-has-quorums", "inherited-has-an-origin", "opened-can-open"],
      ...["votes-are-for-written-records", "quorums-meet"],
    ],
  },
];

/** The properties that the theorems do not cover. */
export const NOT_PROVED: readonly { readonly name: string; readonly says: string }[] = [
  {
    name: "pages",
    says: "The contents of pages. The theorems are about records, and a full segment is taken to " +
      "have in its blocks each record up to its GC point. Reads, replicas, undo and the sharing of " +
      "pages by clones are not covered.",
  },
  {
    name: "handover",
    says: "That a group survives the faults that its old members tolerate, once the members that " +
      "take over have begun to enter their epoch. From then on, a destroyed disk counts against them.",
  },
  {
    name: "disks",
    says: "Disks that lie. A disk is taken to keep what was written until it is destroyed.",
  },
  { name: "progress", says: "Nothing says that a commit, a recovery or a repair ever ends." },
  { name: "forward", says: "A backtrack that goes forward, to a record that was annulled." },
  {
    name: "clones",
    says: "That a clone begins in a first state, with its fork point on write quorums. The " +
      "theorems hold for a clone that does, and `simulate` checks it for each clone that starts.",
  },
  {
    name: "machines",
    says: "That the machines obey the rules at every size. `verify --rules` and `simulate` " +
      "check that on every step that they reach.",
  },
];

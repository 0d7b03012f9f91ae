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
    says: "Every read quorum of intact disks among the latest members (during a change, the old " +
      "members), such as the three of six that outlast an AZ and one more, has each record up to " +
      "an acknowledged commit, unless a backtrack has undone the record.",
    source: "S17 §2.1",
    formula: "committed(e, x) and stands(e, x) -> isReadable(x)",
    uses: [
      ...["acked-is-durable", "durable-is-a-prefix", "durable-has-an-origin"],
      ...["durable-has-quorums", "durable-is-viable", "current-members-hold"],
    ],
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
    says:
      "For each record of a fork point, no segment of some write quorum, of the members of its " +
      "time, is cloned without it, unless a backtrack of the source undoes the record.",
    source: "User Guide (Cloning a volume)",
    formula: `durable(e, x) and stands(e, x) -> exists g, c, w: stores(g, x) and
      proposed(g, c) and writes(g, c, w) and forall n: in(n, w) -> not leftOut(n, e, x)`,
    uses: ["keepers-share-with-clones", "keeps"],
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
    says: "The contents of pages. The theorems are about records, and a garbage-collected record " +
      "counts as held. Reads, replicas, undo and the sharing of pages by clones are not covered.",
  },
  {
    name: "disks",
    says: "Disks that lie. A disk is taken to keep what was written until it is destroyed.",
  },
  { name: "progress", says: "Nothing says that a commit, a recovery or a repair ever ends." },
  { name: "forward", says: "A backtrack that goes forward, to a record that was annulled." },
  {
    name: "clones",
    says:
      "That the theorems hold for a clone, from its fork point on, is argued by hand. A segment " +
      "that is never cloned counts as a lost disk of the clone. That a clone gets its fork point " +
      "is not proved if the source has changed its members since.",
  },
  {
    name: "machines",
    says:
      "That the machines obey the rules at every size. `verify --rules` and `simulate --rules` " +
      "check that on every step that they reach.",
  },
];

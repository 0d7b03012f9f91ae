/**
 * What a store promises its clients. Each rule is checked by value, on a client history.
 *
 * @module
 */

import type { Level } from "./levels.ts";

/** A rule of client histories. */
export interface Rule {
  /** The rule in one sentence. */
  readonly statement: string;
  /** Where the rule comes from. */
  readonly source: string;
}

const ADYA = 'Adya, "Weak Consistency", 1999';
const AURORA = "Verbitski et al., SIGMOD 2017";
const WATCH = "etcd documentation, API guarantees, Watch APIs";

/** The rules by name. If several rules are violated, the first in this order is explained. */
export const RULES = {
  "answer-fits-transaction": {
    statement: "The answer to a transaction has one list of values for each of its reads.",
    source: 'Kingsbury and Alvaro, "Elle", VLDB 2020, section 2',
  },
  "values-appear-once": {
    statement: "A list holds only values that were appended to it, each at most once.",
    source: 'Kingsbury and Alvaro, "Elle", VLDB 2020, section 6.1',
  },
  "failed-never-appears": {
    statement: "No read shows a value of a transaction that failed.",
    source: `${ADYA}, section 3.2.2 (G1a)`,
  },
  "backtrack-restores-mark": {
    statement: "After a backtrack or a restore, a volume has exactly the state of the mark, " +
      "and then only its own commits.",
    source: "Amazon Aurora User Guide, Backtracking an Aurora DB cluster",
  },
  "clones-are-isolated": {
    statement: "No volume sees the commits of another, except those that a clone has inherited.",
    source: "Amazon Aurora User Guide, Cloning a volume",
  },
  "clone-keeps-fork-state": {
    statement: "A clone starts with a state that its source had while it was made, and keeps " +
      "that state whatever becomes of the source.",
    source: "Amazon Aurora User Guide, Cloning a volume",
  },
  "commit-is-never-lost": {
    statement: "An acknowledged commit stays in its lists, and the final reads show it.",
    source: `${AURORA}, section 4.2.2`,
  },
  "deleted-values-stay-deleted": {
    statement: "The values that an acknowledged delete has removed do not return.",
    source: `${AURORA}, section 4.2.2`,
  },
  "transactions-are-atomic": {
    statement: "A transaction sees its own appends, and of another transaction all appends or " +
      "none; at read committed, within each read.",
    source: `${ADYA}, section 3.2.2 (G1b)`,
  },
  "writer-is-strictly-serializable": {
    statement: "Transactions on the writer take effect one at a time, each between its " +
      "beginning and its end.",
    source: `Herlihy and Wing, "Linearizability", 1990, section 3.3; ${ADYA}, section 3.2`,
  },
  "writer-is-serializable": {
    statement: "Transactions on the writer take effect one at a time, in some order.",
    source: `${ADYA}, section 3.2.3 (PL-3)`,
  },
  "writer-has-snapshot-isolation": {
    statement: "A transaction on the writer reads one committed state, and commits only if no " +
      "other transaction has appended to the same key since.",
    source: `Berenson et al., "A Critique of ANSI SQL Isolation Levels", 1995, section 4.2`,
  },
  "writer-is-read-committed": {
    statement: "Appends take effect in commit order, and a read shows only earlier commits.",
    source: `${ADYA}, section 3.2.2 (PL-2)`,
  },
  "replica-shows-a-prefix": {
    statement: "A read on a replica shows a prefix of the one commit order.",
    source: `${AURORA}, section 4.2.4`,
  },
  "replica-never-goes-back": {
    statement: "While a replica has no fault, each of its reads shows all that it showed before.",
    source: `Terry et al., "Session Guarantees", PDIS 1994, section 3.2 (monotonic reads)`,
  },
  "positions-never-go-back": {
    statement:
      "Until a backtrack, no answer of the writer has a lower position than an earlier one.",
    source: "etcd documentation, API guarantees (revision)",
  },
  "position-names-one-commit": {
    statement: "Until a backtrack, no two commits have the same position.",
    source: "etcd documentation, API guarantees (revision)",
  },
  "feed-invents-nothing": {
    statement: "A change feed has only writes that were committed.",
    source: `${WATCH} (reliable)`,
  },
  "feed-shows-backtracks": {
    statement: "A reader that has received an undone commit is refused, or gets writes that " +
      "take the commit back, before it gets a commit from after the backtrack.",
    source: "etcd documentation, Disaster recovery (restoring with revision bump)",
  },
  "feed-keeps-order": {
    statement:
      "A reader gets the commits of a key in their order, and in a strictly serializable " +
      "store all commits.",
    source: `${WATCH} (ordered)`,
  },
  "feed-skips-nothing": {
    statement:
      "A reader gets every commit from its start on, whole, until its position is refused.",
    source: `${WATCH} (reliable, atomic, resumable)`,
  },
  "feed-repeats-nothing": {
    statement: "A reader gets no commit twice.",
    source: `${WATCH} (unique)`,
  },
  "commit-needs-quorum": {
    statement:
      "No commit is acknowledged while only nodes run that the store declares it can lose.",
    source: `${AURORA}, section 2.1`,
  },
  "store-makes-progress": {
    statement: "A store commits under the faults that it tolerates, and after all faults.",
    source: `${AURORA}, section 2.1`,
  },
} as const satisfies Readonly<Record<string, Rule>>;

/** The rules that apply only to a history that begins with the claims of its store. */
export const CLAIMED_RULES = ["commit-needs-quorum", "store-makes-progress"] as const;

/** One of the {@link CLAIMED_RULES}. */
export type ClaimedRule = typeof CLAIMED_RULES[number];

/** The rules that apply only to a history whose answers have positions. */
export const POSITION_RULES = ["positions-never-go-back", "position-names-one-commit"] as const;

/** One of the {@link POSITION_RULES}. */
export type PositionRule = typeof POSITION_RULES[number];

/** The rules that apply only to a history with readers of a change feed. */
export const FEED_RULES = [
  "feed-invents-nothing",
  "feed-shows-backtracks",
  "feed-keeps-order",
  "feed-skips-nothing",
  "feed-repeats-nothing",
] as const;

/** One of the {@link FEED_RULES}. */
export type FeedRule = typeof FEED_RULES[number];

/** Is a rule one of the {@link FEED_RULES}? */
export function isOfFeed(rule: string): boolean {
  return FEED_RULES.includes(rule as FeedRule);
}

/** The name of one of the {@link RULES}. */
export type RuleName = keyof typeof RULES;

/** The rule that each consistency level puts on the writer. All other rules hold at every level. */
export const RULE_OF_LEVEL: Readonly<Record<Level, RuleName>> = {
  "strict-serializable": "writer-is-strictly-serializable",
  serializable: "writer-is-serializable",
  "snapshot-isolation": "writer-has-snapshot-isolation",
  "read-committed": "writer-is-read-committed",
};

/** The rules that are checked by value at a level, in the order of {@link RULES}. */
export function rulesAt(level: Level): RuleName[] {
  const others = Object.values(RULE_OF_LEVEL).filter((rule) => rule !== RULE_OF_LEVEL[level]);
  const excluded = [
    ...others,
    ...POSITION_RULES,
    ...FEED_RULES,
    ...CLAIMED_RULES,
    "answer-fits-transaction",
  ];
  return (Object.keys(RULES) as RuleName[]).filter((rule) => !excluded.includes(rule));
}

/**
 * The relations and definitions in which the rules, the invariant and the theorems are written.
 *
 * A variable's letter gives its sort: `n` is a segment; `e`, `f`, `t`, `u` and `b` are volume
 * epochs; `x`, `y` and `v` are LSNs; `w` is a write quorum of every group, and `r` a read quorum of
 * every group. Each sort may have any number of members.
 *
 * @module
 */

/** A relation or a definition. */
export interface Word {
  /** The name and parameters of the relation, such as `holds(n, x)`. */
  readonly head: string;
  /** The meaning of the relation, in one sentence. */
  readonly says: string;
  /** The formula that a definition stands for. */
  readonly formula?: string;
  /** True if the solver sees the formula only in obligations that use the definition by name. */
  readonly isOpaque?: true;
}

/** The relations that are constant throughout a run, even if the run determines them late. */
export const FIXED: readonly Word[] = [
  { head: "inWriteQuorum(n, w)", says: "Segment n is in w." },
  { head: "inReadQuorum(n, r)", says: "Segment n is in r." },
  { head: "stores(n, x)", says: "Segment n is in the protection group of record x." },
  { head: "needs(x, y)", says: "Record y is in the mini-transaction of x, or in an earlier one." },
  { head: "withinLal(x, v)", says: "LSN x is at most the LSN allocation limit above v." },
  { head: "annuls(e, x)", says: "The truncation of epoch e annuls LSN x." },
  { head: "reserves(e, x)", says: "LSN x is at or below the end of the last range that e annuls." },
  { head: "inherits(e, x)", says: "The recovery of epoch e finds record x garbage-collected." },
  { head: "rewinds(b, x)", says: "A backtrack begins epoch b, and its target is below x." },
];

/** The relations that describe the state of a segment. */
export const STATE: readonly Word[] = [
  { head: "rejects(n, e)", says: "Segment n is in a later epoch than e." },
  { head: "knowsAtMost(n, t)", says: "Segment n knows no truncation of a later epoch than t." },
  { head: "holds(n, x)", says: "Segment n has record x on disk, in its log or in its blocks." },
  { head: "lost(n)", says: "The disk of segment n is destroyed." },
];

/**
 * The relations for messages that segments have sent. They stay true, and may arrive at any time.
 */
export const MESSAGES: readonly Word[] = [
  { head: "voted(n, e, x)", says: "Segment n has said in epoch e that it holds record x." },
  {
    head: "answered(n, f, t)",
    says: "Segment n has told the recovery of f that it knows no later truncation than t.",
  },
  { head: "lacked(n, f, t, x)", says: "Such an answer of segment n was without record x." },
  { head: "truncated(n, t)", says: "Segment n has said that it has applied the truncation of t." },
  {
    head: "leftOut(n, e, x)",
    says: "Segment n was cloned in epoch e at or above record x, and the clone did not get x.",
  },
];

/** The relations for the decisions of recoveries and writers. Once true, they stay true. */
export const DECISIONS: readonly Word[] = [
  { head: "decided(f)", says: "The recovery of epoch f has computed its truncation." },
  { head: "buildsOn(f, t)", says: "The latest truncation that recovery f heard of is that of t." },
  { head: "opened(e)", says: "The volume has been opened for the writer of epoch e." },
  { head: "omitted(e, x)", says: "The writer of epoch e has started with a log that lacks x." },
  { head: "wrote(e, x)", says: "The writer of epoch e has given LSN x to a record." },
  { head: "durable(e, x)", says: "Record x is in the log of epoch e, at or below its VDL." },
  { head: "acked(e, x)", says: "The writer of epoch e has acknowledged commit record x." },
];

/** Abbreviations. Each definition uses only earlier definitions. */
export const DEFINITIONS: readonly Word[] = [
  {
    head: "fenced(n, f)",
    says: "Segment n rejects every epoch before f.",
    formula: "forall e: e < f -> rejects(n, e)",
  },
  {
    head: "hasQuorum(e, x)",
    says: "A write quorum of the group of x has voted for x in epoch e.",
    formula: "exists w: forall n: inWriteQuorum(n, w) and stores(n, x) -> voted(n, e, x)",
  },
  {
    head: "missing(f, t, x)",
    says: "Recovery f has found a gap at x: no answer of a read quorum has x, and t keeps x.",
    formula: "not annuls(t, x) and exists r: forall n: inReadQuorum(n, r) -> lacked(n, f, t, x)",
  },
  {
    head: "undone(e, t, x)",
    says: "A backtrack after epoch e, and no later than epoch t, goes back to below x.",
    formula: "exists b: e < b and b <= t and rewinds(b, x)",
    isOpaque: true,
  },
  {
    head: "stands(e, x)",
    says: "No backtrack after epoch e goes back to below x.",
    formula: "forall t: not undone(e, t, x)",
    isOpaque: true,
  },
  {
    head: "committed(e, x)",
    says: "Record x is in the log of epoch e, and an acknowledged commit of that epoch needs it.",
    formula: "not annuls(e, x) and exists y: acked(e, y) and needs(y, x)",
  },
  {
    head: "canOpen(e)",
    says: "A write quorum has applied the truncation of epoch e, or still can.",
    formula: "exists w: forall n: inWriteQuorum(n, w) -> truncated(n, e) or not rejects(n, e)",
    isOpaque: true,
  },
  {
    head: "canGetQuorum(e, x)",
    says: "A write quorum has voted for x in epoch e, or still can.",
    formula: `exists w: forall n:
      inWriteQuorum(n, w) and stores(n, x) -> voted(n, e, x) or not rejects(n, e)`,
  },
  {
    head: "viable(e, x)",
    says: "Record x is durable in epoch e, or can still become so.",
    formula: `canOpen(e) and not annuls(e, x) and forall y:
      needs(x, y) and not annuls(e, y) -> inherits(e, y) or canGetQuorum(e, y)`,
    isOpaque: true,
  },
  {
    head: "keeps(w, x)",
    says: "The votes of w have made record x durable, and no later backtrack undoes x.",
    formula: `exists e: durable(e, x) and stands(e, x) and
      forall n: inWriteQuorum(n, w) and stores(n, x) -> voted(n, e, x)`,
    isOpaque: true,
  },
  {
    head: "canWrite(e, x)",
    says: "The writer of epoch e may use LSN x, now or later.",
    formula: "canOpen(e) and exists v: withinLal(x, v) and (reserves(e, v) or viable(e, v))",
    isOpaque: true,
  },
];

/** The name and the parameters of a relation or a definition. */
export function signatureOf({ head }: Word): { name: string; parameters: string[] } {
  const [name, ...parameters] = head.match(/\w+/g)!;
  return { name, parameters };
}

/**
 * The relations and definitions in which the rules, the invariant and the theorems are written.
 *
 * A variable's letter gives its sort: `n` and `m` are segments; `e`, `f`, `t`, `u` and `b` are volume
 * epochs; `x`, `y` and `v` are LSNs; `g` is a protection group; `c`, `d` and `k` are membership
 * epochs; `w`, `r` and `z` are sets of segments. Each sort may have any number of members.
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
  { head: "in(n, w)", says: "Segment n is in the set w." },
  { head: "inGroup(n, g)", says: "Segment n is a past, current or future member of group g." },
  {
    head: "member(g, c, n)",
    says: "Segment n is in a membership that g has in effect in epoch c.",
  },
  { head: "full(n)", says: "Segment n has blocks. Any other segment is a tail, with only a log." },
  { head: "stores(g, x)", says: "Record x belongs to group g." },
  {
    head: "writes(g, c, w)",
    says: "The members w are a write quorum of every membership that g has in effect in epoch c.",
  },
  { head: "oldWrites(g, c, w)", says: "The set w has a write quorum of the old members of c." },
  { head: "reads(g, c, r)", says: "The members r are a read quorum of the old members of c." },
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
  {
    head: "covers(n, x)",
    says: "Segment n has record x in its log, or its GC point or its baseline is past x.",
  },
  { head: "skips(n, x)", says: "Segment n is past record x, and has no blocks that contain x." },
  { head: "destroyed(n)", says: "A fault has destroyed the disk of segment n." },
  { head: "discarded(n)", says: "Segment n has erased its own disk." },
  { head: "left(n, c)", says: "Segment n is in a later membership epoch than c." },
];

/**
 * The relations for messages that segments have sent. They stay true, and may arrive at any time.
 * The argument `c` is the membership epoch with which a message is stamped.
 */
export const MESSAGES: readonly Word[] = [
  { head: "voted(n, c, e, x)", says: "Segment n has said in epoch e that it holds record x." },
  {
    head: "answered(n, c, f, t)",
    says: "Segment n has told the recovery of f that it knows no later truncation than t.",
  },
  { head: "lacked(n, c, f, t, x)", says: "Such an answer of segment n was without record x." },
  {
    head: "truncated(n, c, t)",
    says: "Segment n has said that it has applied the truncation of t.",
  },
  {
    head: "leftOut(n, e, x)",
    says: "Segment n was cloned in epoch e at or above record x, and the clone did not get x.",
  },
  { head: "confirmedFence(n, c, f)", says: "Segment n has said that it has entered epoch f." },
  {
    head: "entered(n, c, f, t)",
    says: "On entering c, segment n has reported no later epoch than f, or truncation than t.",
  },
  { head: "enteredWithout(n, c, t, x)", says: "Such a report of segment n was without record x." },
  { head: "reported(n, f, t)", says: "Segment n has reported epoch f and the truncation of t." },
  { head: "had(n, f, x)", says: "Such a report of segment n had record x." },
];

/** The relations for the decisions of recoveries, writers and groups. They stay true. */
export const DECISIONS: readonly Word[] = [
  { head: "decided(f)", says: "The recovery of epoch f has computed its truncation." },
  { head: "buildsOn(f, t)", says: "The latest truncation that recovery f heard of is that of t." },
  { head: "opened(e)", says: "The volume has been opened for the writer of epoch e." },
  { head: "omitted(e, x)", says: "The writer of epoch e has started with a log that lacks x." },
  { head: "wrote(e, x)", says: "The writer of epoch e has given LSN x to a record." },
  { head: "complete(e, x)", says: "The writer of epoch e has moved a PGCL past its record x." },
  { head: "durable(e, x)", says: "Record x is in the log of epoch e, at or below its VDL." },
  { head: "acked(e, x)", says: "The writer of epoch e has acknowledged commit record x." },
  {
    head: "fencedUnder(g, c, f)",
    says: "Recovery f has finished fencing g with the members of c.",
  },
  { head: "openedUnder(g, c, e)", says: "Epoch e has opened with the members that g has in c." },
  { head: "proposed(g, c)", says: "Group g has chosen the members of its membership epoch c." },
  { head: "adopted(g, c)", says: "Group g has put the members of epoch c into effect." },
  {
    head: "released(n, c)",
    says: "In membership epoch c, its group has told n to erase its disk.",
  },
  { head: "skippable(x)", says: "A writer has allowed tails to drop or skip record x." },
  { head: "caughtUp(g, n, c)", says: "In membership epoch c, g has counted n as caught up." },
];

/** Abbreviations. Each definition uses only earlier definitions. */
export const DEFINITIONS: readonly Word[] = [
  {
    head: "holds(n, x)",
    says: "Segment n has a copy of record x, in its log or in its blocks.",
    formula: "covers(n, x) and not skips(n, x)",
  },
  {
    head: "lost(n)",
    says: "The disk of segment n is gone, by a fault or by choice.",
    formula: "destroyed(n) or discarded(n)",
  },
  {
    head: "allFull(w)",
    says: "The set w has no tail.",
    formula: "forall n: in(n, w) -> full(n)",
  },
  {
    head: "fenced(n, f)",
    says: "Segment n rejects every epoch before f.",
    formula: "forall e: e < f -> rejects(n, e)",
  },
  {
    head: "reached(n, c)",
    says: "Segment n has left every membership epoch before c.",
    formula: "forall d: d < c -> left(n, d)",
  },
  {
    head: "follows(c, d)",
    says: "Membership epoch d is the next after c.",
    formula: "c < d and forall k: k <= c or d <= k",
  },
  {
    head: "latest(g, c)",
    says: "Group g has proposed membership epoch c, and no later one.",
    formula: "proposed(g, c) and forall d: proposed(g, d) -> d <= c",
  },
  {
    head: "current(g, c)",
    says: "Group g has adopted membership epoch c, and no later one.",
    formula: "adopted(g, c) and forall d: adopted(g, d) -> d <= c",
  },
  {
    head: "isSettled(g, c)",
    says:
      "A write quorum of full segments has entered membership epoch c, and has caught up in it.",
    formula: `exists w: writes(g, c, w) and allFull(w) and
      forall n: in(n, w) -> caughtUp(g, n, c) and exists f, t: entered(n, c, f, t)`,
  },
  {
    head: "seals(g, d, r)",
    says: "The set r has a read quorum of the old members of the membership epoch before d.",
    formula: "exists c: follows(c, d) and reads(g, c, r)",
    isOpaque: true,
  },
  {
    head: "heir(g, n, c, d)",
    says: "Segment n has caught up in a membership epoch between c and d.",
    formula: "exists k: c < k and k < d and caughtUp(g, n, k)",
  },
  {
    head: "spoke(n, c, e)",
    says: "A message with stamp c shows segment n in no later epoch than e.",
    formula: `truncated(n, c, e) or (exists x: voted(n, c, e, x)) or
      exists t: entered(n, c, e, t)`,
    isOpaque: true,
  },
  {
    head: "described(n, c, t)",
    says: "A message with stamp c shows segment n with no later truncation than t.",
    formula: "exists f: answered(n, c, f, t) or entered(n, c, f, t)",
    isOpaque: true,
  },
  {
    head: "denied(n, c, t, x)",
    says: "Such a message shows segment n without record x.",
    formula: "enteredWithout(n, c, t, x) or exists f: lacked(n, c, f, t, x)",
    isOpaque: true,
  },
  {
    head: "vouched(n, e, x)",
    says: "A vote or a report shows segment n with record x in epoch e.",
    formula: "had(n, e, x) or exists c: voted(n, c, e, x)",
    isOpaque: true,
  },
  {
    head: "votes(g, c, w, e, x)",
    says: "Write quorum w of c has voted for x in epoch e, which opened with c or an earlier one.",
    formula: `stores(g, x) and adopted(g, c) and (exists d: d <= c and openedUnder(g, d, e)) and
      writes(g, c, w) and forall n: in(n, w) -> voted(n, c, e, x)`,
  },
  {
    head: "hasQuorum(e, x)",
    says: "A write quorum of the group of x has voted for x in epoch e, all with the same stamp.",
    formula: "exists g, c, w: votes(g, c, w, e, x)",
  },
  {
    head: "hasFullQuorum(e, x)",
    says: "Such a write quorum has only full segments.",
    formula: "exists g, c, w: votes(g, c, w, e, x) and allFull(w)",
  },
  {
    head: "missing(f, t, x)",
    says: "Recovery f has found a gap at x: no answer of a read quorum has x, and t keeps x.",
    formula: `not annuls(t, x) and forall g: stores(g, x) -> exists c, r:
      fencedUnder(g, c, f) and reads(g, c, r) and forall n: in(n, r) -> lacked(n, c, f, t, x)`,
    isOpaque: true,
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
    head: "superseded(g, c, e)",
    says: "A later recovery than e has fenced g with the members of an earlier epoch than c.",
    formula: "exists d, f: d < c and e < f and fencedUnder(g, d, f)",
  },
  {
    head: "canFence(g, c, f)",
    says: "A write quorum of c has confirmed the fence of epoch f, or still can.",
    formula: `exists w: writes(g, c, w) and
      forall n: in(n, w) -> confirmedFence(n, c, f) or not left(n, c)`,
    isOpaque: true,
  },
  {
    head: "canTruncate(g, c, e)",
    says: "A write quorum of c has applied the truncation of epoch e, or still can.",
    formula: `not superseded(g, c, e) and exists w: writes(g, c, w) and
      forall n: in(n, w) -> truncated(n, c, e) or not rejects(n, e) and not left(n, c)`,
    isOpaque: true,
  },
  {
    head: "canOpen(e)",
    says: "Epoch e has opened, or still can.",
    formula: "exists g, c: canTruncate(g, c, e)",
    isOpaque: true,
  },
  {
    head: "canVote(g, c, e, x)",
    says: "A write quorum of c has voted for x in epoch e, or still can.",
    formula: `stores(g, x) and not superseded(g, c, e) and
      (exists d: d <= c and canTruncate(g, d, e)) and exists w: writes(g, c, w) and
      forall n: in(n, w) -> voted(n, c, e, x) or not rejects(n, e) and not left(n, c)`,
    isOpaque: true,
  },
  {
    head: "viable(e, x)",
    says: "Record x is durable in epoch e, or can still become so.",
    formula: `canOpen(e) and not annuls(e, x) and forall y:
      needs(x, y) and not annuls(e, y) -> inherits(e, y) or exists g, c: canVote(g, c, e, y)`,
    isOpaque: true,
  },
  {
    head: "keeps(g, c, w, x)",
    says: "Write quorum w of c has voted for x, no backtrack undoes x, and no tail of w skips x.",
    formula: `exists e: viable(e, x) and stands(e, x) and votes(g, c, w, e, x) and
      (skippable(x) -> allFull(w))`,
    isOpaque: true,
  },
  {
    head: "releasesEnd(g, k)",
    says: "Group g has released no segment in a later membership epoch than k.",
    formula: "forall n, d: released(n, d) and inGroup(n, g) -> d <= k",
    isOpaque: true,
  },
  {
    head: "isIntact(g, c, x)",
    says: "Each segment of a write quorum of c has reached c, and has record x or is destroyed.",
    formula: `stores(g, x) and adopted(g, c) and exists w: writes(g, c, w) and
      forall n: in(n, w) -> reached(n, c) and (holds(n, x) or destroyed(n))`,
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

/** The definitions, by the name of their relation. */
export const DEFINED: ReadonlyMap<string, Word> = new Map(
  DEFINITIONS.map((word) => [signatureOf(word).name, word]),
);

/**
 * What the proof takes for granted: the assumptions, the first state, and the rules that every step
 * obeys. A step may do anything that no rule forbids, so crashes, and lost, late or repeated
 * messages need no rule. S17 and S18 are the two SIGMOD papers.
 *
 * @module
 */

/** A named formula. */
export interface Statement {
  readonly name: string;
  /** The formula in plain words. */
  readonly says: string;
  /** The paper and section that the statement comes from, or is derived from. */
  readonly source: string;
  readonly formula: string;
}

/** The arithmetic axioms, which hold because epochs and LSNs are natural numbers. */
export const ARITHMETIC: Statement = {
  name: "numbers-are-ordered",
  says: "Epochs and mini-transactions are ordered, and the allocation limit is not negative.",
  source: "S17 §4.1, S18 §2.4",
  formula: `
    e <= f or f <= e;
    e <= f and f <= e -> e = f;
    e <= f and f <= t -> e <= t;
    needs(x, x);
    needs(x, y) and needs(y, v) -> needs(x, v);
    withinLal(x, x)`,
};

/** The quorum axiom: every write quorum overlaps every read quorum. */
export const QUORUMS_MEET: Statement = {
  name: "quorums-meet",
  says: "In each group, every write quorum and every read quorum have a segment in common.",
  source: "S17 §2.1",
  formula: "exists n: inWriteQuorum(n, w) and inReadQuorum(n, r) and stores(n, x)",
};

/** All assumptions about what is fixed in a run. */
export const ASSUMPTIONS: readonly Statement[] = [QUORUMS_MEET, ARITHMETIC];

/** The first state of a new volume, or of a clone. */
export const START: Statement = {
  name: "start",
  says: "Only the first epoch has begun. Its log is empty, or is a fork point on write quorums.",
  source: "User Guide (Cloning a volume)",
  formula: `
    decided(e) or truncated(n, e) -> opened(e);
    opened(e) -> e <= f and decided(e) and truncated(n, e) and not inherits(e, x);
    not answered(n, f, t) and not lacked(n, f, t, x) and not leftOut(n, f, x);
    not omitted(e, x);
    voted(n, e, x) -> wrote(e, x) and (holds(n, x) or lost(n));
    wrote(e, x) or acked(e, x) -> durable(e, x);
    durable(e, x) -> opened(e) and not annuls(e, x) and hasQuorum(e, x);
    durable(e, x) and needs(x, y) and not annuls(e, y) -> durable(e, y)`,
};

const SEGMENT_RULES: readonly Statement[] = [
  {
    name: "epochs-only-rise",
    says: "A segment never returns to an older epoch or truncation, and a lost disk stays lost.",
    source: "S18 §2.4",
    formula: `
      rejects(n, e) -> rejects'(n, e);
      knowsAtMost'(n, t) -> knowsAtMost(n, t);
      lost(n) -> lost'(n)`,
  },
  {
    name: "only-truncation-drops",
    says:
      "A segment drops a record only as it applies a current truncation that annuls the record.",
    source: "S17 §4.3",
    formula: `holds(n, x) and not holds'(n, x) and not lost'(n) -> exists t:
      decided(t) and annuls(t, x) and not rejects'(n, t) and forall u: knowsAtMost'(n, u) -> t <= u`,
  },
  {
    name: "vote-in-own-epoch",
    says: "A segment acknowledges a record only in the epoch that it is in.",
    source: "S18 §2.4",
    formula: "new voted(n, e, x) -> fenced'(n, e) and not rejects'(n, e)",
  },
  {
    name: "vote-after-storing",
    says: "A segment acknowledges only records that it has on disk.",
    source: "S17 §3.3",
    formula: "new voted(n, e, x) -> holds'(n, x)",
  },
  {
    name: "vote-for-written-records",
    says: "A segment acknowledges only records that a writer of its volume has written.",
    source: "S17 §3.3",
    formula: "new voted(n, e, x) -> exists f: wrote(f, x)",
  },
  {
    name: "fence-before-answering",
    says: "A segment answers a recovery only once it rejects all earlier epochs.",
    source: "derived from S18 §2.4",
    formula: `
      new answered(n, f, t) -> fenced(n, f);
      new lacked(n, f, t, x) -> fenced(n, f)`,
  },
  {
    name: "answer-in-full",
    says: "An answer has every record of the segment, and the latest truncation that it knows.",
    source: "S17 §4.3",
    formula: `
      new answered(n, f, t) -> knowsAtMost(n, t);
      new lacked(n, f, t, x) -> knowsAtMost(n, t) and not holds(n, x) and not lost(n)`,
  },
  {
    name: "remember-truncation",
    says: "A segment confirms a truncation only if it is current, and then remembers it.",
    source: "S17 §4.3",
    formula: `new truncated(n, t) ->
      decided(t) and not rejects'(n, t) and forall u: knowsAtMost'(n, u) -> t <= u`,
  },
  {
    name: "share-the-fork-point",
    says: "A clone starts at a durable point, and gets all that a segment holds up to there.",
    source: "User Guide (Cloning a volume)",
    formula: "new leftOut(n, e, x) -> durable(e, x) and not holds(n, x) and not lost(n)",
  },
];

const RECOVERY_RULES: readonly Statement[] = [
  {
    name: "ask-a-read-quorum",
    says:
      "A recovery hears from a read quorum of every group, and builds on their latest truncation.",
    source: "S17 §4.3",
    formula: `new decided(f) -> exists t: new buildsOn(f, t) and t < f and decided(t) and
      exists r: forall n: inReadQuorum(n, r) -> answered(n, f, t)`,
  },
  {
    name: "keep-earlier-ranges",
    says: "A truncation annuls all that the truncation on which it builds has annulled.",
    source: "derived from S18 §2.4",
    formula: "new buildsOn(f, t) and annuls(t, x) -> annuls(f, x)",
  },
  {
    name: "annul-only-behind-a-gap",
    says: "Except in a backtrack, a recovery annuls only records that need a missing record.",
    source: "S17 §4.1",
    formula: `new buildsOn(f, t) and annuls(f, x) ->
      annuls(t, x) or undone(t, f, x) or exists y: needs(x, y) and missing(f, t, y)`,
  },
  {
    name: "reserve-the-lal",
    says:
      "The annulled range reaches the allocation limit beyond the complete log and older ranges.",
    source: "S17 §4.3",
    formula: `new buildsOn(f, t) and withinLal(x, v) and not reserves(f, x) ->
      not reserves(t, v) and exists y: needs(v, y) and missing(f, t, y)`,
  },
  {
    name: "cut-at-the-target",
    says: "A recovery carries out each backtrack that began after the truncation it builds on.",
    source: "derived from the User Guide (Backtracking)",
    formula: "new buildsOn(f, t) and undone(t, f, x) and reserves(f, x) -> annuls(f, x)",
  },
  {
    name: "inherit-only-durable-records",
    says: "What a recovery finds garbage-collected was durable, and no backtrack has undone it.",
    source: "derived from S18 §3.4",
    formula: `new decided(f) and inherits(f, x) and not annuls(f, x) ->
      exists e: e < f and durable(e, x) and not undone(e, f, x)`,
  },
  {
    name: "truncate-before-opening",
    says: "The volume opens only after a write quorum of every group has applied the truncation.",
    source: "derived from S17 §4.3",
    formula: `new opened(e) ->
      decided(e) and exists w: forall n: inWriteQuorum(n, w) -> truncated(n, e)`,
  },
];

const WRITER_RULES: readonly Statement[] = [
  {
    name: "start-with-the-whole-log",
    says: "A writer starts with every record that its recovery has not annulled.",
    source: "S17 §4.3",
    formula: "new omitted(e, x) -> decided(e) and (annuls(e, x) or not reserves(e, x))",
  },
  {
    name: "write-within-the-lal",
    says: "A writer uses LSNs above the annulled ranges, and within the allocation limit.",
    source: "S17 §4.2.1",
    formula: `new wrote(e, x) -> opened(e) and not reserves(e, x) and
      exists v: withinLal(x, v) and (reserves(e, v) or durable(e, v))`,
  },
  {
    name: "vdl-needs-a-write-quorum",
    says: "VDL passes a record only when a write quorum of its group has acknowledged the record.",
    source: "S17 §4.1, S18 §2.3",
    formula: `new durable(e, x) ->
      opened'(e) and not annuls(e, x) and (inherits(e, x) or hasQuorum'(e, x))`,
  },
  {
    name: "vdl-passes-in-order",
    says: "VDL passes whole mini-transactions, in the order of the log, across all groups.",
    source: "S17 §4.1, S18 §2.3",
    formula: "new durable(e, x) and needs(x, y) and not annuls(e, y) -> durable'(e, y)",
  },
  {
    name: "ack-at-or-below-vdl",
    says: "A writer acknowledges a commit only when VDL has reached it.",
    source: "S17 §4.2.2",
    formula: "new acked(e, x) -> durable'(e, x)",
  },
];

/** The rules that every step obeys. */
export const RULES: readonly Statement[] = [...SEGMENT_RULES, ...RECOVERY_RULES, ...WRITER_RULES];

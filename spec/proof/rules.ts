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

/** A statement that the solver proves. */
export interface Proposition extends Omit<Statement, "source"> {
  /**
   * An invariant holds initially and is preserved by every step. A lemma or a theorem follows from
   * the statements in `uses`, without induction.
   */
  readonly kind: "invariant" | "lemma" | "theorem";
  /**
   * The rules, assumptions, opaque definitions, invariants and earlier lemmas that the proof uses.
   * A name with a prime stands for the statement after the step, which must be proved already.
   */
  readonly uses: readonly string[];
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
    c <= d or d <= c;
    c <= d and d <= c -> c = d;
    c <= d and d <= k -> c <= k;
    needs(x, x);
    needs(x, y) and needs(y, v) -> needs(x, v);
    withinLal(x, x)`,
};

/** The quorum axiom: within one membership, a write quorum overlaps every other quorum. */
export const QUORUMS_MEET: Statement = {
  name: "quorums-meet",
  says: "Within one membership, a write quorum shares a segment with every read or write quorum.",
  source: "S17 §2.1",
  formula: `
    writes(g, c, w) -> oldWrites(g, c, w);
    oldWrites(g, c, w) and (reads(g, c, r) or oldWrites(g, c, r)) -> exists n: in(n, w) and in(n, r)`,
};

/** The meaning of `member`: the sets that the proof calls quorums have nobody else in them. */
const QUORUMS_ARE_MEMBERS: Statement = {
  name: "quorums-are-members",
  says: "A quorum consists of members of its group.",
  source: "S17 §2.1",
  formula: `
    (writes(g, c, w) or reads(g, c, w)) and in(n, w) -> member(g, c, n);
    member(g, c, n) -> inGroup(n, g)`,
};

/** All assumptions about what is fixed in a run. */
export const ASSUMPTIONS: readonly Statement[] = [QUORUMS_MEET, QUORUMS_ARE_MEMBERS, ARITHMETIC];

/** The first state of a new volume, or of a clone. */
export const START: Statement = {
  name: "start",
  says: "Only the first epoch has begun. Its log is empty, or is a fork point on write quorums.",
  source: "User Guide (Cloning a volume)",
  formula: `
    decided(e) or truncated(n, c, e) or openedUnder(g, c, e) -> opened(e);
    opened(e) -> e <= f and decided(e) and not inherits(e, x) and exists c: openedUnder(g, c, e);
    openedUnder(g, c, e) -> adopted(g, c) and
      exists w: writes(g, c, w) and forall n: in(n, w) -> truncated(n, c, e);
    adopted(g, c) -> proposed(g, c) and exists r: reads(g, c, r);
    not released(n, c) and not discarded(n);
    skips(n, x) -> not full(n) and skippable(x);
    skippable(x) -> exists e: durable(e, x) and hasFullQuorum(e, x);
    proposed(g, c) or truncated(n, c, e) or voted(n, c, e, x) -> c <= d;
    not answered(n, c, f, t) and not lacked(n, c, f, t, x) and not leftOut(n, f, x);
    not entered(n, c, f, t) and not enteredWithout(n, c, t, x) and not left(n, c);
    not reported(n, f, t) and not had(n, f, x) and not confirmedFence(n, c, f);
    not omitted(e, x) and not complete(e, x) and not fencedUnder(g, c, e) and not caughtUp(g, n, c);
    voted(n, c, e, x) -> wrote(e, x) and (covers(n, x) or lost(n));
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
      left(n, c) -> left'(n, c);
      knowsAtMost'(n, t) -> knowsAtMost(n, t);
      destroyed(n) -> destroyed'(n);
      discarded(n) -> discarded'(n)`,
  },
  {
    name: "only-truncation-drops",
    says:
      "A segment drops a record without skipping it only as it applies a current truncation that " +
      "annuls the record.",
    source: "S17 §4.3",
    formula: `covers(n, x) and not covers'(n, x) and not lost'(n) -> exists t:
      decided(t) and annuls(t, x) and not rejects'(n, t) and forall u: knowsAtMost'(n, u) -> t <= u`,
  },
  {
    name: "vote-in-own-epoch",
    says: "A segment acknowledges a record only in the epoch that it is in.",
    source: "S18 §2.4",
    formula: "new voted(n, c, e, x) -> fenced'(n, e) and not rejects'(n, e)",
  },
  {
    name: "vote-after-storing",
    says: "A segment acknowledges only records that it has on disk, or has skipped.",
    source: "S17 §3.3",
    formula: "new voted(n, c, e, x) -> covers'(n, x)",
  },
  {
    name: "vote-for-written-records",
    says: "A segment acknowledges only records that a writer of its volume has written.",
    source: "S17 §3.3",
    formula: "new voted(n, c, e, x) -> exists f: wrote(f, x)",
  },
  {
    name: "fence-before-answering",
    says: "A segment answers a recovery only once it rejects all earlier epochs.",
    source: "derived from S18 §2.4",
    formula: `
      new confirmedFence(n, c, f) -> fenced'(n, f);
      new answered(n, c, f, t) -> fenced(n, f);
      new lacked(n, c, f, t, x) -> fenced(n, f)`,
  },
  {
    name: "answer-in-full",
    says: "An answer has every record of the segment, and the latest truncation that it knows.",
    source: "S17 §4.3",
    formula: `
      new answered(n, c, f, t) -> knowsAtMost(n, t);
      new lacked(n, c, f, t, x) -> knowsAtMost(n, t) and not covers(n, x) and not lost(n)`,
  },
  {
    name: "remember-truncation",
    says: "A segment confirms a truncation only if it is current, and then remembers it.",
    source: "S17 §4.3",
    formula: `new truncated(n, c, t) ->
      decided(t) and not rejects'(n, t) and forall u: knowsAtMost'(n, u) -> t <= u`,
  },
  {
    name: "share-the-fork-point",
    says:
      "A segment is cloned only at a durable point, and only with each record up to there that " +
      "it has not skipped.",
    source: "User Guide (Cloning a volume)",
    formula: "new leftOut(n, e, x) -> durable(e, x) and skips(n, x)",
  },
];

const RECOVERY_RULES: readonly Statement[] = [
  {
    name: "ask-a-read-quorum",
    says:
      "A recovery hears from a read quorum of the old members of every group that it has fenced, " +
      "and builds on their latest truncation.",
    source: "S17 §4.3",
    formula: `new decided(f) -> exists t: new buildsOn(f, t) and t < f and decided(t) and
      forall g: exists c, r: fencedUnder(g, c, f) and reads(g, c, r) and
      forall n: in(n, r) -> answered(n, c, f, t)`,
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
    formula: `
      new opened(e) -> decided(e) and forall g: exists c: openedUnder'(g, c, e);
      new openedUnder(g, c, e) -> adopted(g, c) and
        exists w: writes(g, c, w) and forall n: in(n, w) -> truncated(n, c, e)`,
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
    says: "VDL passes a record only when a write quorum of every membership in effect has " +
      "acknowledged the record, all in the same membership epoch.",
    source: "S17 §4.1, S18 §2.3",
    formula: `
      new complete(e, x) -> hasQuorum'(e, x);
      new durable(e, x) -> opened'(e) and not annuls(e, x) and
        (inherits(e, x) or complete'(e, x) or hasQuorum'(e, x))`,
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

/** The rules that matter only in a group with tails. */
export const TAIL_RULES: readonly Statement[] = [
  {
    name: "skip-only-when-allowed",
    says:
      "Only a tail drops or skips a record that is not annulled, and only if a writer allows it.",
    source: "derived from S18 §3.4, §4.2",
    formula: "skips'(n, x) and not skips(n, x) -> not full(n) and skippable(x)",
  },
  {
    name: "full-segments-first",
    says: "A writer allows tails to drop a record only once the record is durable, and a write " +
      "quorum of full segments has acknowledged it.",
    source: "derived from S18 §4.2",
    formula: "new skippable(x) -> exists e: durable'(e, x) and hasFullQuorum'(e, x)",
  },
];

/** The rules that matter only if members change. */
export const MEMBERSHIP_RULES: readonly Statement[] = [
  {
    name: "stamp-with-own-membership",
    says: "A segment confirms a request only in the membership epoch that it is in.",
    source: "S18 §4.1",
    formula: `
      new voted(n, c, e, x) -> reached'(n, c) and not left'(n, c);
      new truncated(n, c, t) -> reached'(n, c) and not left'(n, c);
      new confirmedFence(n, c, f) -> not left'(n, c);
      new answered(n, c, f, t) -> reached'(n, c);
      new lacked(n, c, f, t, x) -> reached'(n, c)`,
  },
  {
    name: "enter-only-proposed-epochs",
    says:
      "A segment enters only a membership epoch that its group has proposed, and only while it " +
      "has its disk.",
    source: "S18 §4.1",
    formula: `left'(n, c) and not left(n, c) and inGroup(n, g) ->
      not lost'(n) and exists d: c < d and proposed(g, d)`,
  },
  {
    name: "report-all-on-entering",
    says: "A segment that enters a membership epoch reports its epoch, truncation and records.",
    source: "derived from S18 §4.1",
    formula: `
      new entered(n, c, f, t) -> reached'(n, c) and not rejects(n, f) and knowsAtMost(n, t);
      new enteredWithout(n, c, t, x) ->
        reached'(n, c) and knowsAtMost(n, t) and not covers(n, x) and not lost(n)`,
  },
  {
    name: "report-only-what-is-stored",
    says: "A segment that is catching up reports no epoch, truncation or record that it lacks.",
    source: "derived from S18 §4.1",
    formula: `
      new reported(n, f, t) ->
        fenced'(n, f) and t <= f and decided(t) and forall u: knowsAtMost'(n, u) -> t <= u;
      new had(n, f, x) -> fenced'(n, f) and covers'(n, x)`,
  },
  {
    name: "fence-a-write-quorum",
    says: "A recovery first fences a write quorum of every membership in effect.",
    source: "derived from S18 §2.4, §4.1",
    formula: `new fencedUnder(g, c, f) -> adopted(g, c) and
      exists w: writes(g, c, w) and forall n: in(n, w) -> confirmedFence'(n, c, f)`,
  },
  {
    name: "catch-up-with-a-read-quorum",
    says: "A segment is caught up only if it has the epoch, truncation and records that a read " +
      "quorum of the old members had on entering the latest membership epoch.",
    source: "derived from S18 §4.1",
    formula: `new caughtUp(g, n, k) -> inGroup(n, g) and latest(g, k) and
      exists f, t, r: reported(n, f, t) and seals(g, k, r) and forall m: in(m, r) ->
        entered(m, k, f, t) and
        forall x: stores(g, x) -> had(n, f, x) or annuls(t, x) or enteredWithout(m, k, t, x)`,
  },
  {
    name: "take-over-from-joint-quorums",
    says: "Membership epochs follow one another, and only members that every write of the last " +
      "epoch had to reach become the old members of the next.",
    source: "S18 §4.1",
    formula: `new proposed(g, d) -> exists c: latest(g, c) and follows(c, d) and
      forall w: writes(g, c, w) -> oldWrites(g, d, w)`,
  },
  {
    name: "make-up-for-those-who-leave",
    says: "Each write quorum of the old members, with the caught-up segments, has a write quorum " +
      "of the members that take over. No tail makes up for a full segment.",
    source: "derived from S18 §4.1",
    formula: `new proposed(g, d) and follows(c, d) and oldWrites(g, c, w) ->
      exists z: oldWrites(g, d, z) and
        forall n: in(n, z) -> in(n, w) or caughtUp(g, n, c) and (allFull(w) -> full(n))`,
  },
  {
    name: "hand-over-to-the-living",
    says: "A group adopts a membership epoch only once a read quorum of the members that take " +
      "over has entered it.",
    source: "derived from S18 §4.1",
    formula: `new adopted(g, d) -> latest(g, d) and
      exists r: reads(g, d, r) and forall n: in(n, r) -> exists f, t: entered(n, d, f, t)`,
  },
  {
    name: "release-after-catching-up",
    says:
      "A group releases only a segment that is no member, and only once a write quorum of full " +
      "members has entered the current membership epoch, and has caught up in it.",
    source: "derived from S18 §4.1",
    formula: `new released(n, c) and inGroup(n, g) ->
      current'(g, c) and not member(g, c, n) and isSettled'(g, c)`,
  },
];

/** The rules that matter only if a group takes back a segment that it has released. */
export const RETURN_RULES: readonly Statement[] = [
  {
    name: "discard-only-when-released",
    says: "A segment erases its disk only if it is released, and knows no later membership epoch.",
    source: "derived from S18 §4.1",
    formula: "discarded'(n) and not discarded(n) -> exists c: released(n, c) and not left(n, c)",
  },
  {
    name: "return-through-a-later-epoch",
    says: "A released segment becomes a member again only once it has entered the new epoch.",
    source: "derived from S18 §4.1",
    formula: `new adopted(g, d) and member(g, d, n) and released(n, c) ->
      (exists f, t: entered(n, d, f, t)) or exists k: c < k and adopted(g, k) and member(g, k, n)`,
  },
];

/** The rules that every step obeys. */
export const RULES: readonly Statement[] = [
  ...SEGMENT_RULES,
  ...RECOVERY_RULES,
  ...WRITER_RULES,
  ...TAIL_RULES,
  ...MEMBERSHIP_RULES,
  ...RETURN_RULES,
];

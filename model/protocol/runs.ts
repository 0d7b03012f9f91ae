/**
 * Runs: unbroken pieces of a group's log, named by their ends. A segment with a cold log keeps its
 * durable records as runs, and leaves the records themselves to its disk. Its state then grows with
 * the gaps and the branches of the log, and not with its length. Derived from S17 §3.2.
 *
 * @module
 */
import type { Link } from "./log_points.ts";
import {
  type Annulment,
  isAnnulled,
  isErased,
  type Lsn,
  maxLsn,
  minLsn,
  NO_LSN,
  type PgId,
  type RedoRecord,
} from "./terms.ts";

/** The records of one group with LSNs from `first` to `last`, inclusive. */
export interface Span {
  readonly first: Lsn;
  readonly last: Lsn;
}

/** A span of one writer's records. `last` is a record, and `prev` is the record before the span. */
export interface Run extends Span, Pick<RedoRecord, "prev" | "linkEpoch"> {}

/** What decides which runs of a group are kept, and where they end. */
export interface Outline {
  readonly pg: PgId;
  /** The GC point. */
  readonly collected: Lsn;
  readonly annulled: readonly Annulment[];
}

/** The run of one record. */
export function runOf({ lsn, prev, linkEpoch }: RedoRecord): Run {
  return { prev, first: lsn, last: lsn, ...linkEpoch !== undefined && { linkEpoch } };
}

/** Does an LSN lie in one of these spans? */
export function isInRuns(spans: readonly Span[], lsn: Lsn): boolean {
  return spans.some(({ first, last }) => first <= lsn && lsn <= last);
}

/** Sorts runs, and joins those that overlap, or that one writer has written one after the other. */
export function joined(runs: readonly Run[]): Run[] {
  const result: Run[] = [];
  for (const run of runs.toSorted((a, b) => Number(a.first - b.first))) {
    const before = result.at(-1);
    const isNext = run.prev === before?.last && run.linkEpoch === undefined;
    if (before === undefined || run.first > before.last && !isNext) result.push(run);
    else result[result.length - 1] = { ...before, last: maxLsn(before.last, run.last) };
  }
  return result;
}

/** Cuts a run in two after a point. `end` is the group's last record at or below that point. */
function cutAfter(run: Run, point: Lsn, end: Lsn): Run[] {
  if (point < run.first || point >= run.last) return [run];
  if (end < run.first) return [{ ...run, first: point + 1n }];
  return [{ ...run, last: end }, { prev: end, first: point + 1n, last: run.last }];
}

/**
 * The runs that a segment keeps: joined, cut so that each is either hidden or visible as a whole,
 * and without what is garbage-collected or erased. Only a backtrack annuls durable records, so only
 * its range can begin inside a run.
 */
export function keptRuns(runs: readonly Run[], { pg, collected, annulled }: Outline): Run[] {
  let pieces = joined(runs).flatMap((run) => cutAfter(run, collected, collected));
  for (const { from, groupEnds } of annulled) {
    if (groupEnds) pieces = pieces.flatMap((run) => cutAfter(run, from, groupEnds[pg] ?? NO_LSN));
  }
  return pieces.filter(({ last }) => last > collected && !isErased(annulled, last));
}

/** Those of some kept runs that are not hidden. */
export function visibleRuns(runs: readonly Run[], annulled: readonly Annulment[]): Run[] {
  return runs.filter(({ last }) => !isAnnulled(annulled, last));
}

/** The pieces of some runs that the `held` runs lack. */
export function runsWithout(runs: readonly Run[], held: readonly Run[]): readonly Run[] {
  return held.reduce((left, other) => left.flatMap((run) => runWithout(run, other)), runs);
}

function runWithout(run: Run, other: Run): Run[] {
  if (other.last < run.first || other.first > run.last) return [run];
  const pieces: Run[] = [];
  if (other.prev >= run.first) pieces.push({ ...run, last: other.prev });
  if (other.last < run.last) {
    pieces.push({ prev: other.last, first: other.last + 1n, last: run.last });
  }
  return pieces;
}

/**
 * The runs that lead from a record to a later one, in order. The back-links decide, and not the order of
 * LSNs, so the runs may be hidden. Undefined if one is missing, or if `upto` does not descend from `after`.
 */
export function chainOf(runs: readonly Run[], after: Lsn, upto: Lsn): Run[] | undefined {
  if (upto === after) return [];
  const run = runs.find(({ first, last }) => first <= upto && upto <= last);
  if (run === undefined || upto < after) return undefined;
  if (after >= run.first) return [{ prev: after, first: after + 1n, last: upto }];
  const earlier = chainOf(runs, after, run.prev);
  return earlier && [...earlier, { ...run, last: upto }];
}

/** Runs as links of a chain that is complete up to `from`, which may lie inside a run. */
export function linksOf(runs: readonly Run[], from: Lsn): Link[] {
  return runs.map(({ prev, first, last }) => ({ prev: first <= from ? from : prev, lsn: last }));
}

/** The LSNs up to a point that are not annulled. */
export function spansUpTo(upto: Lsn, annulled: readonly Annulment[]): Span[] {
  const spans: Span[] = [];
  let first = NO_LSN + 1n;
  for (const { from, to } of annulled.toSorted((a, b) => Number(a.from - b.from))) {
    spans.push({ first, last: from });
    first = maxLsn(first, to + 1n);
  }
  return clipped([...spans, { first, last: upto }], upto);
}

/** The parts of some spans that are at or below a point. */
export function clipped(spans: readonly Span[], upto: Lsn): Span[] {
  return spans.map(({ first, last }) => ({ first, last: minLsn(last, upto) }))
    .filter(({ first, last }) => first <= last);
}

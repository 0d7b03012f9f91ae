/**
 * What a step changes on the disk of a segment. The change is the difference between the segment's
 * states, whatever the event was, so that it stays true of any mutant or design. Records are compared
 * as runs, so that the work does not grow with a cold log.
 *
 * @module
 */
import {
  type Annulment,
  NO_LSN,
  type Run,
  runOf,
  runsWithout,
  type SegmentContext,
  visibleRuns,
} from "../../../model/basics.ts";

/** The records that have moved in a step. */
export interface DiskChange {
  /** Now in the log. */
  readonly stored: readonly Run[];
  /** New on the disk, but not in the log. */
  readonly storedHidden: readonly Run[];
  /** Still on the disk, but no longer in the log. */
  readonly hidden: readonly Run[];
  /** No longer on the disk. */
  readonly lost: readonly Run[];
}

const UNCHANGED: DiskChange = { stored: [], storedHidden: [], hidden: [], lost: [] };

const DISK_FIELDS = [
  "updateQueue",
  "hotLog",
  "coldLog",
  "hidden",
  "collected",
  "annulled",
] as const;

/**
 * How a disk differs from what a trace shows after the `truncate` lines of the `learned` ranges. A
 * record that outlasts its range therefore counts as stored again. Garbage collection loses nothing.
 */
export function diskChange(
  old: SegmentContext,
  now: SegmentContext,
  learned: readonly Annulment[],
): DiskChange {
  if (learned.length === 0 && DISK_FIELDS.every((name) => old[name] === now[name])) {
    return UNCHANGED;
  }
  const asRun = ({ from, to, groupEnds }: Annulment): Run => (
    { prev: groupEnds?.[old.home.pg] ?? from, first: from + 1n, last: to }
  );
  const erased = learned.filter(({ hidden }) => !hidden);
  const log = logOf(now);
  const outside = outsideLogOf(now);
  const oldLog = logOf(old);
  const shownLog = runsWithout(oldLog, learned.map(asRun));
  const left = without(oldLog, log);
  const shownOutside = runsWithout([...left, ...outsideLogOf(old)], erased.map(asRun));
  const disk = [...collectedOf(now), ...log, ...outside];
  const lost = without([...collectedOf(old), ...shownOutside], disk);
  return {
    stored: without(log, shownLog),
    storedHidden: without(outside, [...shownOutside, ...log]),
    hidden: without(runsWithout(left, learned.map(asRun)), [...collectedOf(now), ...lost]),
    lost,
  };
}

/** The durable records that are neither hidden nor garbage-collected. */
export function logOf({ coldLog, annulled, hotLog, updateQueue }: SegmentContext): Run[] {
  return [...visibleRuns(coldLog, annulled), ...hotLog.map(runOf), ...updateQueue.map(runOf)];
}

function outsideLogOf({ coldLog, annulled, hidden }: SegmentContext): Run[] {
  return [...hidden.map(runOf), ...runsWithout(coldLog, visibleRuns(coldLog, annulled))];
}

function collectedOf({ collected }: SegmentContext): Run[] {
  return collected === NO_LSN ? [] : [{ prev: NO_LSN, first: 1n, last: collected }];
}

/** Like `runsWithout`, in linear time if most runs are the same on both sides, as in a hot log. */
function without(runs: readonly Run[], others: readonly Run[]): readonly Run[] {
  if (runs.length === 0) return runs;
  const firsts = new Map(others.map(({ first, last }) => [last, first]));
  const changed = runs.filter(({ first, last }) => firsts.get(last) !== first);
  return changed.length === 0 ? changed : runsWithout(changed, others);
}

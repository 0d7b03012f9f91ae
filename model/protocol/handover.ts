/**
 * The one rule for every change of members: replacement, repair, a second fault, giving up an AZ,
 * and taking an AZ back.
 *
 * A read quorum of the old members enters the new membership epoch, and reports its volume epochs,
 * truncations and records. A segment that has the greatest of each is caught up. The new members
 * take over once the caught-up segments make up for the segments that leave. Until then, a recovery
 * reads the old members. The segments that leave are discarded only once the new members have shown
 * in their own epoch that they are alive and caught up. Derived from S18 §4.1.
 *
 * @module
 */
import { runsLackedBy } from "./cold_log.ts";
import { meets } from "./quorum.ts";
import { isInRuns, joined, type Run } from "./runs.ts";
import type { RecoveryKnowledge, SegmentReport } from "./segment_state.ts";
import {
  FIRST_EPOCH,
  isErased,
  type Lsn,
  maxLsn,
  NO_LSN,
  type SegmentId,
  type SegmentSet,
} from "./terms.ts";
import { groupOfMembership, type Placement } from "./configuration.ts";

/** Everything that a write quorum may have confirmed before a membership epoch began. */
export interface Requirement extends RecoveryKnowledge {
  /** The highest GC point. The records up to this LSN may exist only in blocks. */
  readonly requiredScl: Lsn;
  /** The records above `requiredScl`, in order. */
  readonly requiredLsns: readonly Lsn[];
  /** The cold logs, if the segments have any. */
  readonly requiredRuns?: readonly Run[];
}

/** The requirement before any segment has reported. */
export const NOTHING_REQUIRED: Requirement = {
  epoch: FIRST_EPOCH,
  truncationEpoch: FIRST_EPOCH,
  requiredScl: NO_LSN,
  requiredLsns: [],
};

/** Raises a requirement, so that it covers everything in a segment's report. */
export function withReport(required: Requirement, report: SegmentReport): Requirement {
  const requiredScl = maxLsn(required.requiredScl, report.collected);
  const lsns = new Set([...required.requiredLsns, ...report.lsns, ...report.hidden]);
  return {
    epoch: Math.max(required.epoch, report.epoch),
    truncationEpoch: Math.max(required.truncationEpoch, report.truncationEpoch),
    requiredScl,
    requiredLsns: [...lsns].filter((lsn) => lsn > requiredScl).sort((a, b) => Number(a - b)),
    ...report.cold &&
      { requiredRuns: joined([...required.requiredRuns ?? [], ...report.cold.runs]) },
  };
}

/**
 * Does a segment hold a record, visible or hidden, or know that the record is annulled for good? Its
 * SCL does not tell: a record that was written back may link across a range that the segment does
 * not know to be annulled.
 */
function hasRecord({ collected, lsns, hidden, annulled, cold }: SegmentReport, lsn: Lsn): boolean {
  return lsn <= collected || lsns.includes(lsn) || hidden.includes(lsn) ||
    isErased(annulled, lsn) ||
    isInRuns(cold?.runs ?? [], lsn);
}

/** Does a segment have every required record, in its log or in its blocks? */
export function hasRequiredRecords(report: SegmentReport, required: Requirement): boolean {
  return report.scl >= required.requiredScl &&
    required.requiredLsns.every((lsn) => hasRecord(report, lsn)) &&
    runsLackedBy(report, required.requiredRuns ?? []).length === 0;
}

/**
 * Does a segment have the required volume epoch, truncation and records? Records alone are not
 * enough: a segment could still accept an older truncation, and drop a record that a later recovery
 * has kept.
 */
export function isCaughtUp(report: SegmentReport, required: Requirement): boolean {
  return report.epoch >= required.epoch && report.truncationEpoch >= required.truncationEpoch &&
    hasRequiredRecords(report, required);
}

/**
 * Checks whether each write quorum of the old members, together with the caught-up segments,
 * contains a write quorum of the next members. This is true if all newcomers of a replacement are
 * caught up, if a write quorum of the next members is caught up, and if the members stay the same.
 *
 * Collected records exist only in blocks, so a tail segment cannot make up for a full segment: the
 * condition must also hold among the full segments alone.
 */
export function isMadeUp(
  old: SegmentSet,
  next: SegmentSet,
  caughtUp: SegmentSet,
  placement: Placement,
): boolean {
  const before = groupOfMembership(old, placement);
  const after = groupOfMembership(next, placement);
  const holdsAmong = (counts: (segment: SegmentId) => boolean) => {
    const heirs = Object.keys(caughtUp).filter(counts);
    return subsetsOf(Object.keys(old).filter(counts))
      .filter((segments) => meets(before.write, segments, before.members))
      .every((quorum) => meets(after.write, [...quorum, ...heirs], after.members));
  };
  return holdsAmong(() => true) && holdsAmong((segment) => placement[segment]!.kind === "full");
}

function subsetsOf([first, ...others]: readonly SegmentId[]): SegmentId[][] {
  if (first === undefined) return [[]];
  return subsetsOf(others).flatMap((subset) => [subset, [first, ...subset]]);
}

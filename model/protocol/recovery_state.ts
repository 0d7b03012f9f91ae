/**
 * The state of a recovery, and the computation of VCL, VDL and the annulled range from segment
 * replies.
 *
 * @module
 */
import { completeUpto, vclOf, vdlOf } from "./log_points.ts";
import { type KnownMembers, segmentSet } from "./configuration.ts";
import type { RecoveryOrder } from "./messages.ts";
import { keptRuns, visibleRuns } from "./runs.ts";
import { type RecoveryAnswer, uniqueRecords } from "./segment_state.ts";
import {
  type Annulment,
  type Epoch,
  FIRST_EPOCH,
  type GroupEnds,
  isAnnulled,
  type Lsn,
  maxLsn,
  minLsn,
  NO_LSN,
  type PgId,
  type RedoRecord,
  type SegmentId,
  type SegmentSet,
  type Truncation,
} from "./terms.ts";
import type { InFlightTransaction, WriterStart } from "./writer_state.ts";

/** The state of a recovery. A crash loses everything except the messages in flight. */
export interface RecoveryContext {
  /** The volume epoch that the recovery starts. */
  readonly epoch: Epoch;
  /** The settings received from the metadata service. */
  readonly order: RecoveryOrder;
  /** The segments that have entered the recovery's epoch. Kept until the truncation starts. */
  readonly fenced: SegmentSet;
  /** The answers, by segment. */
  readonly answers: Readonly<Record<SegmentId, RecoveryAnswer>>;
  /** The volume state computed from the segments' answers. */
  readonly recovered: RecoveredVolume;
  /** The transactions that are to be undone once the volume is open. */
  readonly inFlight: readonly InFlightTransaction[];
  /**
   * The recovered records that each segment is known to hold. Kept until the volume opens, because
   * the proof's rules ask for this evidence in that step.
   */
  readonly recordsBySegment: Readonly<Record<SegmentId, readonly Lsn[]>>;
  /** Whether a record has been written back since the last timeout. */
  readonly hasProgressed: boolean;
  /** The segments that know what is annulled. Kept until the volume opens. */
  readonly truncatedSegments: SegmentSet;
  /** The group members that the recovery has learned. */
  readonly members: KnownMembers;
  /** The last epoch that segments were asked to enter. The request may arrive late. */
  readonly lastEpochAsked: Epoch;
  /** Every truncation sent so far. Any of these truncations may arrive late. */
  readonly sentTruncations: readonly Truncation[];
  /** The completed recoveries. A write quorum knows the truncation of each completed recovery. */
  readonly finished: readonly FinishedRecovery[];
}

/** A completed recovery. */
export interface FinishedRecovery extends Truncation {
  /** The VDL from which the log continued. */
  readonly vdl: Lsn;
}

const NOTHING_RECOVERED: RecoveredVolume = {
  responders: {},
  vcl: NO_LSN,
  vdl: NO_LSN,
  records: [],
  collected: {},
  inBlocks: [],
  annulled: [],
};

/** The state after a crash. */
export const AFTER_CRASH: Omit<
  RecoveryContext,
  "members" | "lastEpochAsked" | "sentTruncations" | "finished"
> = {
  epoch: FIRST_EPOCH,
  order: {},
  fenced: {},
  answers: {},
  recovered: NOTHING_RECOVERED,
  inFlight: [],
  recordsBySegment: {},
  hasProgressed: true,
  truncatedSegments: {},
};

/** Maps each responding segment to the given records that the segment reported. */
export function recordsHeldBySegment(
  answers: RecoveryContext["answers"],
  records: readonly RedoRecord[],
): RecoveryContext["recordsBySegment"] {
  return Object.fromEntries(
    Object.entries(answers).map(([segment, { pg, records: own }]) => [
      segment,
      records.filter(({ lsn, pg: of }) => of === pg && own.some((record) => record.lsn === lsn))
        .map(({ lsn }) => lsn),
    ]),
  );
}

/** Checks whether this recovery has sent its truncation to any segment, which cannot be undone. */
export function hasSentTruncation({ sentTruncations, epoch }: RecoveryContext): boolean {
  return sentTruncations.at(-1)?.epoch === epoch;
}

/** Restarts the recovery's requests, without changing the epoch. */
export function restarted(context: RecoveryContext): Partial<RecoveryContext> {
  const { epoch, order, recovered } = context;
  return { ...AFTER_CRASH, epoch, order, ...hasSentTruncation(context) && { recovered } };
}

/**
 * The result from before the recovery restarted. The result is final because its truncation was
 * sent.
 */
export function recoveredBefore({ recovered, answers }: RecoveryContext): RecoveredVolume {
  return { ...recovered, responders: segmentSet(Object.keys(answers)) };
}

/** Inserts an LSN into a sorted list. */
export function withLsn(lsns: readonly Lsn[], lsn: Lsn): Lsn[] {
  return [...new Set([...lsns, lsn])].sort((a, b) => Number(a - b));
}

/** The volume state that a recovery computed. */
export interface RecoveredVolume {
  /** The segments that answered. Kept until the volume opens, for the trace. */
  readonly responders: Readonly<Record<SegmentId, true>>;
  /** Volume Complete LSN. */
  readonly vcl: Lsn;
  /** Volume Durable LSN. Records above this LSN are annulled. */
  readonly vdl: Lsn;
  /** The records above the GC point and up to VDL, in order. */
  readonly records: readonly RedoRecord[];
  /**
   * The highest GC point of each group. All records up to a GC point are durable and applied to
   * blocks.
   */
  readonly collected: Readonly<Record<PgId, Lsn>>;
  /** Changes and commits that were garbage-collected from the log, and remain in blocks. */
  readonly inBlocks: readonly RedoRecord[];
  /** What earlier recoveries annulled. */
  readonly annulled: readonly Annulment[];
  /** After a backtrack: the VDL that the volume had before, or a higher LSN that it had annulled. */
  readonly rewoundFrom?: Lsn;
  /** After a backtrack of a volume with cold logs: where the groups end at VDL. */
  readonly groupEnds?: GroupEnds;
}

/** The ranges that earlier recoveries annulled, taken from the latest truncation in any answer. */
function latestAnnulments(answers: readonly RecoveryAnswer[]): readonly Annulment[] {
  const latest = Math.max(...answers.map(({ truncationEpoch }) => truncationEpoch));
  return answers.find(({ truncationEpoch }) => truncationEpoch === latest)!.annulled;
}

/**
 * The records that any of the segments has, without annulled ones, in order. Hidden records count,
 * because a segment may have missed the truncation that brought them back.
 */
export function unionOfRecords(
  answers: readonly RecoveryAnswer[],
  ranges: readonly Annulment[] = latestAnnulments(answers),
): RedoRecord[] {
  return uniqueRecords(answers.flatMap(({ records, hidden }) => [...records, ...hidden]))
    .filter(({ lsn }) => !isAnnulled(ranges, lsn));
}

/**
 * The highest GC point of each group. PGMRPL had reached that point, so every record of the group
 * up to that point was on a write quorum. The same holds for the end of a cold log, which counts as
 * a GC point here.
 */
function highestGcPoints(answers: readonly RecoveryAnswer[]): Record<PgId, Lsn> {
  const points: Record<PgId, Lsn> = {};
  for (const { pg, collected, coldLog = [] } of answers) {
    const annulled = latestAnnulments(answers);
    const cold = visibleRuns(keptRuns(coldLog, { pg, collected, annulled }), annulled);
    points[pg] = maxLsn(points[pg] ?? NO_LSN, collected, cold.at(-1)?.last ?? NO_LSN);
  }
  return points;
}

/** PGCL of each group: the end of the unbroken chain in the records of all segments together. */
export function recoveredPgcls(answers: readonly RecoveryAnswer[]): Record<PgId, Lsn> {
  const records = unionOfRecords(answers);
  return Object.fromEntries(
    Object.entries(highestGcPoints(answers)).map(([pg, collected]) => [
      pg,
      completeUpto(collected, records.filter((record) => record.pg === pg)),
    ]),
  );
}

/**
 * The records before the first missing LSN. The LSNs of a volume are consecutive, except for
 * annulled ones.
 */
export function recordsBeforeGap(
  records: readonly RedoRecord[],
  ranges: readonly Annulment[],
  from: Lsn,
): RedoRecord[] {
  const next = (lsn: Lsn): Lsn => {
    const range = ranges.find(({ from, to }) => lsn >= from && lsn < to);
    return range === undefined ? lsn + 1n : next(range.to);
  };
  let end = from;
  for (const { lsn } of records) if (lsn === next(end)) end = lsn;
  return records.filter(({ lsn }) => lsn <= end);
}

/** Recovers a volume from the answers of segments. */
export function recoverFrom(
  all: Readonly<Record<SegmentId, RecoveryAnswer>>,
  pgcls: Readonly<Record<PgId, Lsn>> = recoveredPgcls(Object.values(all)),
): RecoveredVolume {
  const answers = Object.values(all);
  const annulled = latestAnnulments(answers);
  const collected = highestGcPoints(answers);
  const from = maxLsn(NO_LSN, ...Object.values(collected));
  const records = unionOfRecords(answers);
  const vcl = vclOf(recordsBeforeGap(records, annulled, from), (pg) => pgcls[pg] ?? NO_LSN, from);
  const vdl = vdlOf(records, vcl, from);
  return {
    responders: Object.fromEntries(Object.keys(all).map((segment) => [segment, true as const])),
    vcl,
    vdl,
    records: records.filter(({ lsn, pg }) => lsn <= vdl && lsn > collected[pg]!),
    collected,
    inBlocks: uniqueRecords(answers.flatMap(({ inBlocks }) => inBlocks)),
    annulled,
  };
}

/**
 * Rewinds the recovered volume to the backtrack target, unless an earlier recovery already did so.
 * Every truncation since the backtrack's epoch annuls the records above the target. A result whose
 * truncation was sent is final, whichever segments answer after a restart.
 */
export function rewound(context: RecoveryContext): RecoveredVolume {
  const { recovered, answers, order: { rewind } } = context;
  if (rewind === undefined || hasSentTruncation(context)) return recovered;
  const isDone = ({ truncationEpoch }: RecoveryAnswer) => truncationEpoch >= rewind.epoch;
  if (Object.values(answers).some(isDone)) return recovered;
  const { target, groupEnds } = rewind;
  const reopened = withRangesLifted(recovered, Object.values(answers), target);
  const { vdl, rewoundFrom = vdl } = reopened;
  const cut = { ...reopened, vcl: target, vdl: target, rewoundFrom };
  // The target is a mark, so the records up to it are on write quorums, in cold logs or elsewhere.
  if (groupEnds) return { ...cut, records: [], collected: groupEnds, groupEnds };
  return { ...cut, records: reopened.records.filter(({ lsn }) => lsn <= target) };
}

/**
 * Lifts the ranges that annul the target of a forward backtrack, and adds the records that they hid.
 * The other ranges stay, and so annul all that is not an ancestor of the target, up to the target.
 */
function withRangesLifted(
  recovered: RecoveredVolume,
  answers: readonly RecoveryAnswer[],
  target: Lsn,
): RecoveredVolume {
  const lifted = recovered.annulled.filter((range) => isAnnulled([range], target));
  if (lifted.length === 0) return recovered;
  const annulled = recovered.annulled.filter((range) => !lifted.includes(range));
  const returning = unionOfRecords(answers, annulled).filter(({ lsn }) => isAnnulled(lifted, lsn));
  const records = uniqueRecords([...recovered.records, ...returning]);
  const rewoundFrom = maxLsn(recovered.vdl, lifted.at(-1)!.to);
  return { ...recovered, annulled, records, rewoundFrom };
}

/** Checks whether the segments' log contains the minimum recovery point, on the branch that is kept. */
export function hasMinRecoveryPoint({ recovered, order }: RecoveryContext): boolean {
  const { vdl, rewoundFrom = vdl, annulled } = recovered;
  const { minRecoveryPoint: point = NO_LSN } = order;
  return point <= minLsn(vdl, rewoundFrom) && !isAnnulled(annulled, point);
}

/** Annuls for good the hidden ranges below the backtrack window, which no backtrack can reach. */
export function withOldRangesErased(
  { recovered, order: { keepFrom = NO_LSN } }: RecoveryContext,
): RecoveredVolume {
  const annulled = recovered.annulled.map(({ hidden, ...range }) =>
    hidden && range.to >= keepFrom ? { ...range, hidden } : range
  );
  return { ...recovered, annulled };
}

/**
 * The annulled ranges after a recovery. The last range extends to the highest LSN that the dead
 * writer could have allocated, which is LAL above the VDL (before any backtrack) or above the end
 * of the previous range, whichever is higher. The range of a backtrack is hidden, and so is a range
 * that overlaps a hidden range.
 */
export function annulmentsAfter(
  { vdl, annulled, rewoundFrom, groupEnds }: RecoveredVolume,
  lal: Lsn,
): Annulment[] {
  const used = annulled.at(-1)?.to ?? NO_LSN;
  const range = {
    from: vdl,
    to: maxLsn(used, rewoundFrom ?? vdl) + lal,
    ...groupEnds && { groupEnds },
  };
  const hides = rewoundFrom !== undefined || annulled.some(({ to, hidden }) => hidden && to > vdl);
  return [...annulled, hides ? { ...range, hidden: true } : range];
}

/** The initial state of the writer that opens after a recovery. */
export function newWriterStart(context: RecoveryContext): WriterStart {
  const { epoch, recovered, sentTruncations, inFlight, order } = context;
  const { rewind: _rewind, replica: _replica, minRecoveryPoint: _point, ...retained } = order;
  const { vdl, records, collected, inBlocks } = recovered;
  const annulled = sentTruncations.at(-1)!.ranges;
  return {
    epoch,
    vdl,
    annulledUpto: annulled.at(-1)!.to,
    records,
    collected,
    inBlocks,
    inFlight,
    annulled,
    members: context.members,
    ...retained,
  };
}

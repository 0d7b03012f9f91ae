/**
 * Helpers that describe the effect of finished recoveries on a state of the model.
 *
 * @module
 */
import type { GlobalState, LocalState } from "../../checker/mod.ts";
import {
  completeUpto,
  type FinishedRecovery,
  FIRST_EPOCH,
  isAnnulled,
  type Lsn,
  type RedoRecord,
  type SegmentContext,
  type WriterContext,
} from "../../model/basics.ts";
import type { StorageSystem, WriterRole } from "../../model/mod.ts";

const finishedRecoveriesPart = ({ context }: LocalState): readonly FinishedRecovery[] =>
  context.finished;

const NO_RECOVERIES: readonly FinishedRecovery[] = [];

/** The recoveries that have finished. */
export function finishedRecoveries(
  { bounds }: StorageSystem,
  state: GlobalState,
): readonly FinishedRecovery[] {
  return bounds.recovery ? state.part("recovery", finishedRecoveriesPart) : NO_RECOVERIES;
}

/** The last finished recovery. */
export function lastRecovery(
  { bounds }: StorageSystem,
  state: GlobalState,
): FinishedRecovery | undefined {
  return bounds.recovery && state.part("recovery", finishedRecoveriesPart).at(-1);
}

/**
 * Whether the recovering instance is down after a crash. Always false in scopes with a cluster,
 * whose crashes `unreachableInstances` reports.
 */
export function isNewWriterDown({ bounds }: StorageSystem, state: GlobalState): boolean {
  return !bounds.cluster && bounds.recovery !== undefined &&
    state.part("recovery", hasNewWriterCrashed);
}

const hasNewWriterCrashed = (recovery: LocalState): boolean =>
  recovery.matches("closed") && recovery.context.lastEpochAsked > FIRST_EPOCH;

/** The current writer. Points that other writers announce are ignored. */
export function currentWriter(system: StorageSystem, state: GlobalState): WriterRole {
  return lastRecovery(system, state) === undefined ? "writer" : "newWriter";
}

/**
 * A segment's state without annulled records, even if the segment has not learned the range yet.
 */
export function withoutAnnulledRecords(
  copy: SegmentContext,
  after: FinishedRecovery | undefined,
): SegmentContext {
  if (after === undefined) return copy;
  const { ranges } = after;
  const survives = ({ lsn }: { readonly lsn: Lsn }) => !isAnnulled(ranges, lsn);
  const {
    incoming,
    updateQueue,
    hotLog,
    applied,
    staged,
    scl,
    collected,
    annulledRecords,
    lastStateByEpoch,
  } = copy;
  const log = hotLog.filter(survives);
  const end = (point: Lsn) => isAnnulled(ranges, point) ? completeUpto(collected, log) : point;
  return {
    ...copy,
    incoming: incoming.filter(survives),
    updateQueue: updateQueue.filter(survives),
    hotLog: log,
    applied: applied.filter((lsn) => survives({ lsn })),
    staged: end(staged),
    annulledRecords: annulledRecords.filter((lsn) => survives({ lsn })),
    // An SCL inside an annulled range falls back to the end of the surviving gap-free chain.
    scl: end(scl),
    // Also remove the annulled records from the saved states of earlier epochs.
    lastStateByEpoch: Object.fromEntries(
      Object.entries(lastStateByEpoch).map(([epoch, had]) => [epoch, {
        ...had,
        held: had.held.filter((lsn) => survives({ lsn })),
        scl: lastValidLsn(ranges, had.scl),
      }]),
    ),
  };
}

/** The highest LSN up to a point that is not annulled. */
function lastValidLsn(ranges: FinishedRecovery["ranges"], upto: Lsn): Lsn {
  const range = ranges.find((range) => isAnnulled([range], upto));
  return range === undefined ? upto : lastValidLsn(ranges, range.from);
}

/** The log of a writer. */
export const writerLog = (
  { context }: { readonly context: WriterContext },
): readonly RedoRecord[] => context.log;

/**
 * What recoveries have changed in a state of the model, from the moment when the volume is open again.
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

/** The recoveries that came to their end. */
export function finishedRecoveries(
  { bounds }: StorageSystem,
  state: GlobalState,
): readonly FinishedRecovery[] {
  return bounds.recovery ? state.part("recovery", finishedRecoveriesPart) : NO_RECOVERIES;
}

/** The last of them. */
export function lastRecovery(
  { bounds }: StorageSystem,
  state: GlobalState,
): FinishedRecovery | undefined {
  return bounds.recovery && state.part("recovery", finishedRecoveriesPart).at(-1);
}

/** Is the recovering instance down after a crash? A cluster has its own events for that. */
export function isNewWriterDown({ bounds }: StorageSystem, state: GlobalState): boolean {
  return !bounds.cluster && bounds.recovery !== undefined &&
    state.part("recovery", hasNewWriterCrashed);
}

const hasNewWriterCrashed = (recovery: LocalState): boolean =>
  recovery.matches("closed") && recovery.context.lastEpochAsked > FIRST_EPOCH;

/** The current writer: points that others announce are ignored. */
export function currentWriter(system: StorageSystem, state: GlobalState): WriterRole {
  return lastRecovery(system, state) === undefined ? "writer" : "newWriter";
}

/** A segment without its annulled records, whether it knows of them or not. */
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
    // An unbroken chain that goes beyond the end of the log goes through it.
    scl: end(scl),
    // What it had then does not follow from the log of now.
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

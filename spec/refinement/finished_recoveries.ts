/**
 * Helpers that describe the effect of finished recoveries on a state of the model.
 *
 * @module
 */
import type { GlobalState, LocalState } from "../../checker/mod.ts";
import {
  type FinishedRecovery,
  FIRST_EPOCH,
  type RedoRecord,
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

/** The log of a writer. */
export const writerLog = (
  { context }: { readonly context: WriterContext },
): readonly RedoRecord[] => context.log;

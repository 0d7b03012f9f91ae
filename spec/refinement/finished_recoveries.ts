/**
 * Helpers that describe the effect of finished recoveries on a state of the model.
 *
 * @module
 */
import type { GlobalState, LocalState } from "../../model/checker/mod.ts";
import { type FinishedRecovery, type RedoRecord, type WriterContext } from "../../model/basics.ts";
import type { StorageSystem, WriterRole } from "../../model/mod.ts";

const finishedRecoveriesPart = ({ context }: LocalState): readonly FinishedRecovery[] =>
  context.finished;

/** The last finished recovery. */
export function lastRecovery(
  { bounds }: StorageSystem,
  state: GlobalState,
): FinishedRecovery | undefined {
  return bounds.recovery && state.part("recovery", finishedRecoveriesPart).at(-1);
}

/** The current writer. Points that other writers announce are ignored. */
export function currentWriter(system: StorageSystem, state: GlobalState): WriterRole {
  return lastRecovery(system, state) === undefined ? "writer" : "newWriter";
}

/** The log of a writer. */
export const writerLog = (
  { context }: { readonly context: WriterContext },
): readonly RedoRecord[] => context.log;

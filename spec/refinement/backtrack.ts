/**
 * The refinement mapping of backtracks. A backtrack takes the place of the first recovery, and
 * forward backtracks that of the next ones. Each ends with the next recovery that opens the volume.
 *
 * @module
 */
import type { GlobalState, LocalState } from "../../checker/mod.ts";
import { type Lsn } from "../../model/basics.ts";
import type { TraceEvent } from "../../traces/mod.ts";

const keepFromOf = ({ context }: LocalState): Lsn | undefined => context.keepFrom;

/** The `rewindable` event for the start of the backtrack window, if there is a window. */
export function windowEvents(state: GlobalState): TraceEvent[] {
  const at = state.part("volume", keepFromOf);
  return at === undefined ? [] : [{ kind: "rewindable", at }];
}

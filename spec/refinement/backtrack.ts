/**
 * The refinement mapping of a backtrack. The backtrack takes the place of the first recovery, and
 * ends with the first recovery that opens the volume.
 *
 * @module
 */
import type { GlobalState, LocalState } from "../../checker/mod.ts";
import type { Lsn } from "../../model/basics.ts";
import type { StorageSystem } from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import type { Summary } from "../monitor/state_facts.ts";
import { finishedRecoveries } from "./finished_recoveries.ts";

const targetOf = ({ context }: LocalState): Lsn | undefined => context.rewind?.target;

const keepFromOf = ({ context }: LocalState): Lsn | undefined => context.keepFrom;

/**
 * The `rewindable` event for the start of the backtrack window, if there is a window. The window
 * never moves in the model.
 */
export function windowEvents(state: GlobalState): TraceEvent[] {
  const at = state.part("volume", keepFromOf);
  return at === undefined ? [] : [{ kind: "rewindable", at }];
}

/** The `start` line of the backtrack, and its `backtrack` line once it has ended. */
function backtrackLines(system: StorageSystem, state: GlobalState): TraceEvent[] {
  if (system.bounds.recovery?.backtrackTo === undefined) return [];
  const target = state.part("volume", targetOf);
  if (target === undefined) return [];
  const [first] = finishedRecoveries(system, state);
  return [
    { kind: "start", op: "backtrack", keeps: target },
    ...first ? [{ kind: "backtrack", target, actual: first.vdl } as const] : [],
  ];
}

/**
 * Adds the backtrack to the summary (the events that describe a state). Every `backtrack` line
 * starts a new branch, so the line may appear only in the `history` part. The `promises` part (VDLs
 * and acknowledged commits) is merged into `history`, because the backtrack resets it.
 */
export function withBacktrack(
  summary: Summary,
  system: StorageSystem,
  state: GlobalState,
): Summary {
  if (system.bounds.recovery?.backtrackTo === undefined) return summary;
  const { promises, ...parts } = summary;
  return {
    ...parts,
    past: () => windowEvents(state),
    history() {
      const [start, end] = backtrackLines(system, state);
      const log = summary.history();
      const promised = (promises as () => readonly TraceEvent[])();
      if (end === undefined) return [...log, ...promised, ...start ? [start] : []];
      const recovery = log.findIndex(({ kind }) => kind === "recovery");
      // Skip the first promised event: it is the backtrack's `recovery`, which `log` already has.
      return [...log.toSpliced(recovery + 1, 0, end), ...promised.slice(1)];
    },
  };
}

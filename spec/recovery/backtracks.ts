/**
 * A backtrack of the storage model as events. The backtrack takes the place of the first recovery,
 * and ends with the first recovery that opens the volume.
 *
 * @module
 */
import type { GlobalState, LocalState } from "../../checker/mod.ts";
import type { Lsn } from "../../model/basics.ts";
import type { StorageSystem } from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import type { Summary } from "../monitor/state_facts.ts";
import type { StorageStep } from "../search/observable_system.ts";
import { finishedRecoveries } from "./refinement.ts";

const targetOf = ({ context }: LocalState): Lsn | undefined => context.rewind?.target;

const keepFromOf = ({ context }: LocalState): Lsn | undefined => context.keepFrom;

/** The start of the backtrack window, if the volume has one. No scope moves it. */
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
    { kind: "start", op: "backtrack" },
    ...first ? [{ kind: "backtrack", target, actual: first.vdl } as const] : [],
  ];
}

/** The start or the end of the backtrack, if the step brings one about. */
export function backtrackEvents({ system, before, after }: StorageStep): TraceEvent[] {
  return backtrackLines(system, after).slice(backtrackLines(system, before).length);
}

/**
 * The summary of a state of a volume that may be rewound. A `backtrack` line starts a branch each time
 * that it is placed, so it may stand only in the history; the promises that it resets move there, too.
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
      // The `recovery` line of the backtrack must not follow its `backtrack` line a second time.
      return [...log.toSpliced(recovery + 1, 0, end), ...promised.slice(1)];
    },
  };
}

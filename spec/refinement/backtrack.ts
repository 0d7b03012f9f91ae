/**
 * The refinement mapping of backtracks. A backtrack takes the place of the first recovery, and
 * forward backtracks that of the next ones. Each ends with the next recovery that opens the volume.
 *
 * @module
 */
import type { GlobalState, LocalState } from "../../checker/mod.ts";
import { type Epoch, type FinishedRecovery, FIRST_EPOCH, type Lsn } from "../../model/basics.ts";
import type { StorageSystem } from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import type { Summary } from "../monitor/state_facts.ts";
import { finishedRecoveries } from "./finished_recoveries.ts";

const rewindEpochOf = ({ context }: LocalState): Epoch => context.rewind?.epoch ?? FIRST_EPOCH;

const keepFromOf = ({ context }: LocalState): Lsn | undefined => context.keepFrom;

/** The `rewindable` event for the start of the backtrack window, if there is a window. */
export function windowEvents(state: GlobalState): TraceEvent[] {
  const at = state.part("volume", keepFromOf);
  return at === undefined ? [] : [{ kind: "rewindable", at }];
}

/** A backtrack that has started. */
interface Backtrack {
  readonly target: Lsn;
  /** The recovery that has ended the backtrack, if there is one. */
  readonly end: FinishedRecovery | undefined;
}

/** The backtracks that have started, oldest first. */
function backtracksIn(system: StorageSystem, state: GlobalState): Backtrack[] {
  const { backtrackTo, forwardTo = [] } = system.bounds.recovery!;
  const last = state.part("volume", rewindEpochOf);
  const finished = finishedRecoveries(system, state);
  return [backtrackTo!, ...forwardTo].slice(0, last - FIRST_EPOCH).map((target, nth) => {
    const own = FIRST_EPOCH + 1 + nth;
    const end = finished.find(({ epoch }) => own === last ? epoch >= own : epoch === own);
    return { target, end };
  });
}

const startLine = ({ target }: Backtrack): TraceEvent => ({
  kind: "start",
  op: "backtrack",
  keeps: target,
});

/** The `backtrack` line that follows an event, if the event is a recovery that ends a backtrack. */
function endLines(event: TraceEvent, backtracks: readonly Backtrack[]): TraceEvent[] {
  return backtracks.flatMap(({ target, end }) =>
    event.kind === "recovery" && event.vepoch === end?.epoch
      ? [{ kind: "backtrack", target, actual: end.vdl }]
      : []
  );
}

/** Adds a `begin` line before the first record that each writer has written for a transaction. */
function withBeginnings(log: readonly TraceEvent[]): TraceEvent[] {
  const begun = new Set<string>();
  return log.flatMap((event): TraceEvent[] => {
    if (event.kind === "recovery") begun.clear();
    if (event.kind !== "write" || event.undoes || !event.txn || begun.has(event.txn)) {
      return [event];
    }
    begun.add(event.txn);
    return [{ kind: "begin", txn: event.txn }, event];
  });
}

/**
 * Adds the backtracks to the summary (the events that describe a state). Every `backtrack` line
 * starts a new branch, so the line may appear only in the `history` part. The `promises` part (VDLs
 * and acknowledged commits) and the `readers` part (`begin` lines) are merged into `history`,
 * because their order relative to a backtrack matters.
 */
export function withBacktrack(
  summary: Summary,
  system: StorageSystem,
  state: GlobalState,
): Summary {
  if (system.bounds.recovery?.backtrackTo === undefined) return summary;
  const { promises, readers: _, ...parts } = summary;
  return {
    ...parts,
    past: () => windowEvents(state),
    recoveries: (...key) => [
      ...summary.recoveries!(...key),
      ...backtracksIn(system, state).map(startLine),
    ],
    history() {
      const backtracks = backtracksIn(system, state);
      const promised = (promises as () => readonly TraceEvent[])();
      return [
        ...withBeginnings(summary.history()).flatMap((one) => [one, ...endLines(one, backtracks)]),
        // The log already has the recoveries that end a backtrack.
        ...promised.filter((event) => endLines(event, backtracks).length === 0),
        ...backtracks.slice(backtracks.findLastIndex(({ end }) => end) + 1).map(startLine),
      ];
    },
  };
}

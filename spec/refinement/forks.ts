/**
 * The refinement mapping of a source and its clone on the storage machines.
 *
 * @module
 */
import { type GlobalState, type LocalState, memoizeRule } from "../../checker/mod.ts";
import { describeBounds, NO_LSN, type ProtocolStep, type VolumeId } from "../../model/basics.ts";
import {
  epochOfWriter,
  FORK_CLONE,
  FORK_SOURCE,
  type ForkBounds,
  type ForkMachines,
  forkMachines,
  forkSystem,
  protocolStepsOf,
  sentRecords,
  writerConfig,
  type WriterRole,
} from "../../model/mod.ts";
import type { EventKind, TraceEvent } from "../../traces/mod.ts";
import { groupEvents, type ObservableSystem, type SystemKind } from "./observable_system.ts";
import { blockEventsOf, epochEventsOf, SCOPE_DISKS } from "./segment.ts";
import { linesOf, type RecordedVolume } from "./steps/mod.ts";
import { diskEvents, promisesBy, recoveryEvent, writeEventsOf } from "./storage_summary.ts";
import { isClosed } from "./writer.ts";

const EVENT_KINDS: readonly EventKind[] = [
  ...["group", "write", "store", "collect", "vdl", "commit-acked"] as const,
  ...["clone", "inherit", "truncate", "recovery", "open"] as const,
];

/** Builds the systems of a source and its clone. */
export const forkKind: SystemKind<ForkBounds, ForkMachines> = {
  kind: "forks",
  machinesFor: forkMachines,
  system: observableFork,
};

function observableFork(
  name: string,
  bounds: ForkBounds,
  machines: ForkMachines,
): ObservableSystem {
  const groups = groupEvents(writerConfig(bounds).groups);
  const cloning: TraceEvent[] = [
    { kind: "clone", of: FORK_SOURCE, as: FORK_CLONE, at: bounds.forkAt },
    ...inVolume(FORK_CLONE, groups),
  ];
  const history = memoizeRule((state) => historyOf(state, bounds, cloning));
  return {
    ...forkSystem(name, bounds, machines),
    size: `${describeBounds(bounds)}; the recovery is that of a clone at LSN ${bounds.forkAt}`,
    eventKinds: EVENT_KINDS,
    header: inVolume(FORK_SOURCE, [{ kind: "initial", lsn: NO_LSN }, ...groups]),
    eventsOf: (transition) =>
      protocolStepsOf(transition)
        .flatMap((step) => learnsForkPoint(step) ? cloning : linesInVolume(step))
        .filter(({ kind }) => EVENT_KINDS.includes(kind as EventKind)),
    summary: (state) => ({
      history: () => history(state),
      disk: ofSegment(state, (seg) => diskEvents(`${seg} `)),
      blocks: ofSegment(state, blockEventsOf),
      epochs: ofSegment(state, epochEventsOf),
    }),
  };
}

const inVolume = (volume: VolumeId, events: readonly TraceEvent[]): TraceEvent[] =>
  events.map((event) => ({ ...event, volume }));

const learnsForkPoint = ({ machine, before, after }: ProtocolStep): boolean =>
  machine === "clone" && !hasForkPoint(before) && hasForkPoint(after);

const hasForkPoint = ({ context }: LocalState): boolean => context.point !== null;

/** The lines of an actor's step, in the actor's volume. */
function linesInVolume(step: ProtocolStep): TraceEvent[] {
  const actor = step.actor.replace(`${FORK_SOURCE}/`, "");
  const volume = actor === "writer" || actor !== step.actor ? FORK_SOURCE : FORK_CLONE;
  const recorded: RecordedVolume = {
    placement: {},
    disks: SCOPE_DISKS,
    groupOf: () => "",
    instanceOf: () => volume,
    instanceIn: () => volume,
    lastRecovery: () => undefined,
    latestBacktrack: () => undefined,
  };
  return inVolume(volume, linesOf({ ...step, actor }, recorded));
}

/** The part of a summary that describes one segment of either volume. */
function ofSegment(
  state: GlobalState,
  eventsOf: (seg: string) => (segment: LocalState) => TraceEvent[],
) {
  return (seg: string, volume: VolumeId): TraceEvent[] => {
    if (seg === "") return [];
    const actor = volume === FORK_SOURCE ? `${FORK_SOURCE}/${seg}` : seg;
    return inVolume(volume, state.part(actor, eventsOf(seg)));
  };
}

/** The events that lead to a state: those of the source, then those of the clone. */
function historyOf(
  state: GlobalState,
  bounds: ForkBounds,
  cloning: readonly TraceEvent[],
): TraceEvent[] {
  const source = inVolume(FORK_SOURCE, writerEvents("writer", bounds, state));
  if (!state.part("clone", hasForkPoint)) return source;
  const recoveries = state.part("recovery", recoveryEvents);
  const commits = writerEvents("newWriter", bounds, state);
  return [...source, ...cloning, ...inVolume(FORK_CLONE, [...recoveries, ...commits])];
}

const recoveryEvents = ({ context }: LocalState): TraceEvent[] =>
  context.finished.map(recoveryEvent);

/** The opening of a writer, the records that it has allocated, and what it has promised. */
function writerEvents(role: WriterRole, bounds: ForkBounds, state: GlobalState): TraceEvent[] {
  if (state.part(role, isClosed)) return [];
  const instance = role === "writer" ? FORK_SOURCE : FORK_CLONE;
  return [
    { kind: "open", instance, role: "writer", vepoch: state.part(role, epochOfWriter) },
    ...writeEventsOf(bounds.hasColdLog ? sentRecords(state, role) : state.part(role, ownRecords)),
    ...promisesBy(role, bounds, state),
  ];
}

const ownRecords = ({ context: { log, start } }: LocalState) => log.slice(start.records.length);

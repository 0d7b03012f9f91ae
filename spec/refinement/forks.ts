/**
 * The refinement mapping of a source and its clone on the storage machines.
 *
 * @module
 */
import { type LocalState } from "../../model/checker/mod.ts";
import { describeBounds, NO_LSN, type ProtocolStep, type VolumeId } from "../../model/basics.ts";
import {
  FORK_CLONE,
  FORK_SOURCE,
  type ForkBounds,
  type ForkMachines,
  forkMachines,
  forkSystem,
  protocolStepsOf,
  writerConfig,
} from "../../model/mod.ts";
import type { EventKind, TraceEvent } from "../../traces/mod.ts";
import {
  groupEvents,
  type ObservableSystem,
  SCOPE_DISKS,
  type SystemKind,
} from "./observable_system.ts";
import { linesOf, type RecordedVolume } from "./steps/mod.ts";

const EVENT_KINDS: readonly EventKind[] = [
  ...["group", "write", "store", "collect", "vdl", "commit-acked"] as const,
  ...["clone", "inherit", "truncate", "recovery", "open"] as const,
];

const DISK_LOSS = ["crash", "disk-loss"] as const;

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
  const eventKinds = bounds.destroyed ? [...EVENT_KINDS, ...DISK_LOSS] : EVENT_KINDS;
  return {
    ...forkSystem(name, bounds, machines),
    size: `${describeBounds(bounds)}; the recovery is that of a clone at LSN ${bounds.forkAt}`,
    eventKinds,
    isNeverAtRest: bounds.unreached !== undefined,
    header: inVolume(FORK_SOURCE, [{ kind: "initial", lsn: NO_LSN }, ...groups]),
    eventsOf: (transition) =>
      protocolStepsOf(transition)
        .flatMap((step) => learnsForkPoint(step) ? cloning : linesInVolume(step))
        .filter(({ kind }) => eventKinds.includes(kind as EventKind)),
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
  // A disk has a segment of each volume, and a line that names no volume is about both.
  if (step.event.type === "destroy") {
    return volume === FORK_SOURCE ? DISK_LOSS.map((kind) => ({ kind, node: actor })) : [];
  }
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

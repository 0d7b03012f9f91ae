/**
 * Records a simulated cluster as a trace: the lines that each actor would write about its own
 * steps.
 *
 * @module
 */
import type { ActorStep, LocalState } from "../../checker/mod.ts";
import {
  type FinishedRecovery,
  FIRST_EPOCH,
  NO_LSN,
  type Placement,
  type RecoveryContext,
} from "../../model/basics.ts";
import {
  type ClusterEvent,
  type ClusterObserver,
  inspect,
  instanceOf,
  type SimulatedVolume,
} from "../../model/simulation/mod.ts";
import { type EventKind, type TraceEvent, VERSION } from "../../traces/mod.ts";
import { getOrAdd } from "../monitor/collections.ts";
import { hasBeenMember } from "../refinement/steps/membership.ts";
import { linesOf, type RecordedVolume } from "../refinement/steps/mod.ts";

const KINDS = `write store gossip baseline ack scl pgcl vcl vdl coalesce stage collect
  commit-requested commit-acked volume-epoch membership-epoch truncate start recovery open discard
  close backtrack clone inherit delete-volume read replica-vdl crash restart az-down az-up disk-loss`;

const DECLARED: ReadonlySet<string> = new Set(KINDS.split(/\s+/));

/** The lines that the trace of a simulated cluster begins with. */
export const HEADER: readonly TraceEvent[] = [
  {
    kind: "trace",
    version: VERSION,
    clock: "order",
    system: "the simulated cluster",
    profile: "aurora",
  },
  { kind: "declares", kinds: [...DECLARED] as EventKind[] },
];

/** Turns what happens in a cluster into trace events. */
export class Recorder implements ClusterObserver {
  readonly #write: (event: TraceEvent) => void;
  readonly #volumes = new WeakMap<SimulatedVolume, RecordedSimulation>();

  constructor(write: (event: TraceEvent) => void) {
    this.#write = write;
    HEADER.forEach(write);
  }

  onEvent(event: ClusterEvent): void {
    clusterLines(event).forEach(this.#write);
  }

  onStep(volume: SimulatedVolume, step: ActorStep): void {
    if (volume.groups.length === 0) return;
    const recorded = getOrAdd(this.#volumes, volume, () => new RecordedSimulation(volume));
    for (const line of recorded.linesOf(step)) {
      if (line.kind === "group" || DECLARED.has(line.kind)) {
        this.#write({ ...line, volume: volume.name });
      }
    }
  }
}

/** What the recorder needs to know of a simulated volume. */
class RecordedSimulation implements RecordedVolume {
  readonly placement: Placement;
  readonly instanceOf = instanceOf;
  readonly #volume: SimulatedVolume;
  readonly #heldBack = new Map<string, TraceEvent>();
  /** Kept here, because a recovery's actor is removed with its instance. */
  #lastRecovery: FinishedRecovery | undefined;

  constructor(volume: SimulatedVolume) {
    this.#volume = volume;
    this.placement = volume.placement;
  }

  linesOf(step: ActorStep): Iterable<TraceEvent> {
    const lines = linesOf(step, this);
    if (step.machine !== "recovery") return this.#withoutNewcomers(lines);
    const { finished: [own], members }: RecoveryContext = step.after.context;
    if (step.event.type !== "open") return lines;
    if (own!.epoch > (this.#lastRecovery?.epoch ?? FIRST_EPOCH)) this.#lastRecovery = own;
    // The first members may change while a recovery is under way that knows only them.
    const known = {
      kind: "membership-epoch",
      mepoch: FIRST_EPOCH,
      instance: instanceOf(step.actor),
    } as const;
    return [
      ...this.#volume.groups.filter((pg) => !members[pg]).map((pg) => ({ ...known, pg })),
      ...lines,
    ];
  }

  groupOf(actor: string): string {
    return this.#volume.segments.get(actor) ?? actor;
  }

  instanceIn(epoch: number): string {
    return `w${epoch}`;
  }

  /**
   * Holds back the epoch of a newcomer until the `group` line that names the newcomer. Otherwise a
   * trace that ends during a change would name an undeclared segment.
   */
  *#withoutNewcomers(lines: Iterable<TraceEvent>): Iterable<TraceEvent> {
    for (const line of lines) {
      const seg = line.kind === "membership-epoch" ? line.seg : undefined;
      if (seg && !hasBeenMember(seg, inspect(this.#volume).context(this.groupOf(seg)))) {
        this.#heldBack.set(seg, line);
        continue;
      }
      yield line;
      for (const { segment } of line.kind === "group" ? line.members : []) {
        const held = this.#heldBack.get(segment);
        this.#heldBack.delete(segment);
        if (held) yield held;
      }
    }
  }

  lastRecovery(): FinishedRecovery | undefined {
    return this.#lastRecovery;
  }

  part<T>(actor: string, of: (state: LocalState) => T): T {
    return of(inspect(this.#volume).local(actor)!);
  }
}

function clusterLines(event: ClusterEvent): TraceEvent[] {
  switch (event.type) {
    case "crash":
    case "restart":
      return [{ kind: event.type, node: event.node }];
    case "destroy":
      return [{ kind: "crash", node: event.node }, { kind: "disk-loss", node: event.node }];
    case "loseAz":
    case "regainAz":
      return [{ kind: event.type === "loseAz" ? "az-down" : "az-up", az: event.az }];
    case "kill":
      return [{ kind: "crash", node: event.instance, volume: event.volume.name }];
    case "close":
      return [{ kind: "close", instance: event.instance, volume: event.volume.name }];
    case "delete":
      return [{ kind: "delete-volume", name: event.volume.name }];
    case "create":
      return creationLines(event.volume);
  }
}

function creationLines(
  { name: volume, origin, options, firstGroups }: SimulatedVolume,
): TraceEvent[] {
  return [
    origin === undefined
      ? { kind: "initial", lsn: NO_LSN, volume }
      : { kind: "clone", of: origin.source.name, as: volume, at: origin.point.at },
    { kind: "lal", records: options.lal, volume },
    ...Object.entries(firstGroups).flatMap(([pg, group]): TraceEvent[] => [
      { kind: "membership-epoch", pg, mepoch: FIRST_EPOCH, volume },
      { kind: "group", pg, ...group, volume },
    ]),
  ];
}

/**
 * The refinement mapping of the storage model: the trace events that each step produces.
 *
 * @module
 */
import {
  type Bounds,
  describeBounds,
  FIRST_EPOCH,
  type Lsn,
  NO_LSN,
  type StorageMove,
} from "../../model/basics.ts";
import { groupOf, type StorageSystem, type VolumeContext } from "../../model/mod.ts";
import type { EventKind, TraceEvent } from "../../traces/mod.ts";
import { clusterEvents, firstOpenEvents } from "./cluster.ts";
import {
  changingGroup,
  currentGroup,
  discardEvents,
  epochEntryEvents,
  membershipChangeEvents,
  writerNoticeEvents,
} from "./membership.ts";
import type { ObservableSystem, StorageStep, StorageTransition } from "./observable_system.ts";
import { cacheReadEvents, evictionEvents, readViewEvents, storageReadEvents } from "./reads.ts";
import { windowEvents, withBacktrack } from "./backtrack.ts";
import { recoveryEvents, rollbackEvents } from "./recovery.ts";
import { replicaEvents } from "./replica.ts";
import {
  baselineEvents,
  blockEvent,
  epochsLostInCrash,
  gossipEvents,
  pipelineEvents,
  sclEvents,
  truncationEvents,
  volumeEpochEvent,
} from "./segment.ts";
import { storageSummary } from "./storage_summary.ts";
import { ackEvent, pointEvents, withPoints, writeEvents } from "./writer.ts";

/** A storage system with its refinement mapping. */
export type ObservableStorage = StorageSystem & ObservableSystem;

/** Adds the refinement mapping to a storage system. */
export function observableStorage(system: StorageSystem): ObservableStorage {
  const { name, bounds, locations, actors, moves } = system;
  const eventKinds = storageEventKinds(bounds);
  return {
    name,
    bounds,
    locations,
    actors,
    moves,
    get symmetry() {
      return system.symmetry;
    },
    get size() {
      return describeBounds(bounds);
    },
    eventKinds,
    eventsOf: ({ move, before, after }) =>
      storageEvents(system, { move: move as StorageMove, before, after }),
    summary: (state) => withBacktrack(storageSummary(system, state), system, state),
  };
}

/** The event kinds that a storage system with these bounds can produce. */
function storageEventKinds(bounds: Bounds): EventKind[] {
  const { steps, background, recovery, cluster, replicas, reads, damage } = bounds;
  const { membership } = bounds;
  const isShown = {
    group: true,
    lal: true,
    instance: cluster,
    write: true,
    receive: steps === "apart",
    store: true,
    ack: true,
    gossip: true,
    baseline: membership && background,
    coalesce: background,
    stage: background,
    collect: background,
    scrub: damage,
    scl: true,
    pgcl: true,
    vcl: true,
    vdl: true,
    pgmrpl: true,
    "commit-requested": true,
    "commit-acked": true,
    "rolled-back": recovery,
    "volume-epoch": recovery,
    "membership-epoch": membership,
    discard: membership,
    "disk-loss": bounds.destroyed,
    truncate: recovery,
    recovery: true,
    start: recovery?.backtrackTo !== undefined,
    backtrack: recovery?.backtrackTo !== undefined,
    rewindable: recovery?.backtrackTo !== undefined,
    open: recovery ?? replicas,
    promote: cluster ?? replicas,
    endpoint: cluster,
    "custom-endpoint": cluster?.custom,
    // Without fault events, a waiting client cannot be distinguished from a crashed one.
    crash: true,
    restart: true,
    "az-down": true,
    "az-up": true,
    partition: cluster,
    heal: cluster,
    read: reads ?? replicas,
    "read-view": reads ?? replicas,
    "replica-vdl": replicas,
    apply: replicas,
    "commit-noted": replicas,
    cache: reads ?? replicas,
    damage,
    end: true,
  } satisfies { readonly [Kind in EventKind]?: unknown };
  return Object.entries(isShown).flatMap(([kind, shown]) => shown ? [kind as EventKind] : []);
}

// The events of a step: the same events that a recorder of a real store would write.

/** The events of a step of a system, in the order in which they become true. */
// deno-lint-ignore redoubt/short-functions -- a table: one line or two for each action
function storageEvents(
  system: StorageSystem,
  { move, before, after }: StorageTransition,
): TraceEvent[] {
  const step = { system, move, before, after };
  const { label } = move;
  switch (label.action) {
    case "create":
      return [...volumeCreationEvents(step, label.lal), ...windowEvents(step.after)];
    case "allocate":
      return [...writeEvents(step), ...pointEvents(step)];
    case "undo":
      return [...writeEvents(step), ...rollbackEvents(step)];
    case "ack":
      return [ackEvent(step, label), ...pointEvents(step)];
    case "loseAz":
      return [...epochsLostInCrash(step), { kind: "az-down", az: label.az }];
    case "regainAz":
      return [{ kind: "az-up", az: label.az }];
    case "crash":
      return [...epochsLostInCrash(step), { kind: "crash", node: label.segment }];
    case "destroy":
      return label.segments.flatMap((
        node,
      ) => [{ kind: "crash", node }, { kind: "disk-loss", node }]);
    case "restart":
      return [{ kind: "restart", node: label.segment }];
    case "propose":
    case "enter":
      return withPoints(step, membershipChangeEvents(step));
    case "learn":
      return withPoints(step, writerNoticeEvents(step));
    case "discard":
      return discardEvents(step, label.segment);
    case "gossip":
      return [
        ...epochEntryEvents(step, label.segment),
        ...gossipEvents(step, label),
        ...sclEvents(step, label.segment),
      ];
    case "hydrate":
      return [
        ...epochEntryEvents(step, label.segment),
        ...baselineEvents(step, label.segment, label.from),
      ];
    case "fence":
      return [volumeEpochEvent(step, label.segment)];
    case "truncate":
      return truncationEvents(step, label.segment);
    case "view":
      return readViewEvents(step);
    case "ask":
      return [];
    case "serve":
      return storageReadEvents(step, label);
    case "look":
      return cacheReadEvents(step, label.page);
    case "evict":
      return evictionEvents(step, label.page);
    case "announce":
      return pointEvents(step);
    case "damage":
    case "scrub":
    case "repair":
      return [blockEvent(step, label)];
    case "recover":
      return recoveryEvents(step, label.step);
    case "cluster":
      return clusterEvents(step, label);
    case "replica":
      return [
        ...replicaEvents(step, label),
        // PGMRPL moves when a replica attaches, reports its read point, or crashes.
        ...["attach", "hear", "crash"].includes(label.step) ? pointEvents(step) : [],
      ];
    default:
      return [...epochEntryEvents(step, label.segment), ...pipelineEvents(step, label.segment)];
  }
}

/** The events of a new volume: its groups, its LAL and, if recorded, the instances that open it. */
function volumeCreationEvents(step: StorageStep, lal: Lsn): TraceEvent[] {
  const { system, after } = step;
  const { groups }: VolumeContext = after.local("volume").context;
  const changing = changingGroup(system);
  const events: TraceEvent[] = [];
  if (changing !== undefined) {
    events.push({ kind: "membership-epoch", pg: changing, mepoch: FIRST_EPOCH });
  }
  for (const [pg, placement] of Object.entries(groups)) {
    const group = pg === changing ? currentGroup(system, after) : groupOf(placement);
    events.push({ kind: "group", pg, ...group });
    // Record the writer as a reader too. Otherwise a trace would know only the replicas until the
    // writer announces a read point.
    if (system.bounds.reads && system.bounds.replicas) {
      events.push({ kind: "pgmrpl", pg, lsn: NO_LSN });
    }
  }
  events.push({ kind: "lal", records: lal });
  if (system.bounds.recovery) events.push(...firstOpenEvents(step));
  return events;
}

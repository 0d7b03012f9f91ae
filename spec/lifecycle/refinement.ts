/**
 * The lifecycle of the model's cluster as an observer sees it, and the events that its steps show.
 *
 * @module
 */
import type { GlobalState, LocalState, Transition } from "../../checker/mod.ts";
import {
  type Group,
  type InstanceId,
  type Lsn,
  NO_LSN,
  type PgId,
  type SegmentId,
  type TxnId,
} from "../../model/basics.ts";
import {
  describeLifecycleBounds,
  groupOf,
  type LifecycleActionLabel,
  type LifecycleBounds,
  type LifecycleContext,
  lifecycleIn,
  type LifecycleMachines,
  lifecycleMachines,
  type LifecycleMove,
  type LifecycleSystem,
  lifecycleSystem,
  statusIn,
  type StoreContext,
  storeIn,
  twoOfThree,
  weeksIn,
} from "../../model/mod.ts";
import type { EventKind, EventOf, TraceEvent } from "../../traces/mod.ts";
import { Backups } from "../backup/view.ts";
import type { SystemKind } from "../observable_system.ts";
import { type SegmentFacts, UNSEEN_SEGMENT } from "../segment/view.ts";
import { EMPTY_SOURCE, type ViewSource } from "../view_parts.ts";
import { NO_POINTS } from "../writer/view.ts";
import { type InstanceStatusFacts, Lifecycle, type LifecycleFacts } from "./view.ts";

/** The one group of the volume. */
const ONLY_GROUP: PgId = "p0";

/** Seven days. Unit: microseconds. */
const WEEK_IN_MICROSECONDS = 7n * 24n * 3600n * 1_000_000n;

/** The view of a state. */
function lifecycleViewSource(system: LifecycleSystem, state: GlobalState): ViewSource {
  const group = groupOfCluster(state);
  const { end } = storeIn(state);
  const lsns = Array.from({ length: Number(end) }, (_, at) => BigInt(at + 1));
  return {
    ...EMPTY_SOURCE,
    config: () => ({
      groups: group === undefined ? {} : { [ONLY_GROUP]: group },
      declared: LIFECYCLE_EVENT_KINDS,
    }),
    log: () => ({
      records: lsns.map((lsn) => ({
        lsn,
        pg: ONLY_GROUP,
        prev: lsn - 1n,
        cpl: true,
        commits: commitTxn(lsn),
      })),
    }),
    points: () => ({ ...NO_POINTS, vdl: end }),
    commits: () => ({
      open: {},
      failed: [],
      acked: lsns.map(commitTxn),
      ...end > NO_LSN && { lastAcked: { txn: commitTxn(end), scn: end } },
    }),
    segment: (id) =>
      id in storeIn(state).places ? segmentFactsIn(storeIn(state), id) : UNSEEN_SEGMENT,
    backups: () => backupsOf(storeIn(state), lsns).facts(),
    lifecycle: () => lifecycleFacts(system, state),
  };
}

/** The transaction whose commit a record is. */
function commitTxn(lsn: Lsn): TxnId {
  return `T${lsn}`;
}

/** The protection group as it is placed now; undefined before there is a volume. */
function groupOfCluster(state: GlobalState): Group | undefined {
  return state.part("store", groupInStore);
}

/** The status of the cluster; undefined before there is one. */
function clusterStatusIn(state: GlobalState): LifecycleFacts["status"] {
  const status = statusIn(state);
  return status === "absent" ? undefined : status as LifecycleFacts["status"];
}

/** What an instance is; undefined for one that is not there. */
function instanceStatusIn(state: GlobalState, name: InstanceId): InstanceStatusFacts | undefined {
  const status = statusIn(state, name);
  if (status === "absent") return undefined;
  const isWriter = lifecycleIn(state).writer.includes(name);
  return { status: status as InstanceStatusFacts["status"], isWriter };
}

/** What keeps the cluster from being stopped or deleted. */
function clusterEvent({ isProtected, relations }: LifecycleContext): EventOf<"cluster"> {
  return {
    kind: "cluster",
    ...isProtected && { protected: true },
    ...relations.includes("global") && { global: true },
    ...relations.includes("replication") && { replicates: true },
    ...relations.includes("serverless") && { serverless: true },
  };
}

/** The time of the cluster. Unit: microseconds. */
function clusterTime(state: GlobalState): bigint {
  return BigInt(weeksIn(state).now) * WEEK_IN_MICROSECONDS;
}

function lifecycleFacts({ bounds }: LifecycleSystem, state: GlobalState): LifecycleFacts {
  const status = clusterStatusIn(state);
  const { final, snapshots } = storeIn(state);
  const [asked] = final.filter((name) => snapshots[name] === undefined);
  const lifecycle = new Lifecycle();
  if (status !== undefined) lifecycle.setBlockers(clusterEvent(lifecycleIn(state)));
  const members = Object.keys(bounds.instances).flatMap((name) => {
    const member = instanceStatusIn(state, name);
    return member === undefined ? [] : [[name, member] as const];
  });
  return {
    ...lifecycle.facts(),
    members: Object.fromEntries(members),
    ...status !== undefined && { status },
    ...status === "stopped" &&
      { stopped: { t: BigInt(weeksIn(state).since) * WEEK_IN_MICROSECONDS } },
    ...asked !== undefined && { final: asked },
  };
}

/** A segment holds every record but those of a lost disk. */
function segmentFactsIn(store: StoreContext, id: SegmentId): SegmentFacts {
  const { end, lost: { [id]: lost = NO_LSN } } = store;
  if (lost === NO_LSN) return { ...UNSEEN_SEGMENT, held: { upto: end, singles: [] } };
  const singles = Array.from({ length: Number(end - lost) }, (_, at) => lost + BigInt(at + 1));
  return {
    ...UNSEEN_SEGMENT,
    held: { upto: NO_LSN, singles },
    lostRecords: { upto: lost, singles: [] },
  };
}

function backupsOf({ snapshots }: StoreContext, lsns: readonly Lsn[]): Backups {
  const backups = new Backups();
  lsns.forEach((lsn, nth) =>
    backups.write(
      { kind: "write", lsn, pg: ONLY_GROUP, prev: lsn - 1n, cpl: true, commit: true },
      nth === 0,
    )
  );
  for (const [name, at] of Object.entries(snapshots)) backups.takeSnapshot(name, at);
  return backups;
}

const groupInStore = (state: LocalState): Group | undefined => {
  if (state.matches("absent")) return undefined;
  const { places } = state.context as StoreContext;
  const members = Object.entries(places).map(([copy, az]) => [copy, { az, kind: "full" }] as const);
  return groupOf({ members: Object.fromEntries(members), ...twoOfThree });
};

/** The kinds of events that its transitions can show. */
export const LIFECYCLE_EVENT_KINDS: readonly EventKind[] = [
  "group",
  "cluster",
  "cluster-status",
  "instance-status",
  "admin",
  "write",
  "store",
  "vdl",
  "commit-acked",
  "disk-loss",
  "snapshot",
  "end",
];

/** A step between two states. */
interface LifecycleStep {
  readonly system: LifecycleSystem;
  readonly before: GlobalState;
  readonly after: GlobalState;
}

/** The events of a step, in the order in which they become true. */
function lifecycleEvents(
  system: LifecycleSystem,
  { move, before, after }: Transition,
): TraceEvent[] {
  const step = { system, before, after };
  const { label } = move as LifecycleMove;
  return [
    ...requestEvents(label),
    ...placementEvents(step),
    ...diskLossEvents(step),
    ...label.action === "write" ? commitEvents(after) : [],
    ...instanceStatusEvents(step),
    ...clusterEvents(step),
    ...clusterStatusEvents(step, label),
    ...snapshotEvents(step),
  ];
}

/** What was asked for, where somebody asked. */
function requestEvents(label: LifecycleActionLabel): TraceEvent[] {
  const asks = (request: EventOf<"admin">["request"], instance?: InstanceId): TraceEvent[] => [
    { kind: "admin", request, ...instance !== undefined && { instance } },
  ];
  switch (label.action) {
    case "make":
      return asks("create-cluster");
    case "work":
      return label.work === "modify" || label.work === "rename" || label.work === "resetCredentials"
        ? asks("modify-cluster")
        : [];
    case "protect":
      return asks("modify-cluster");
    case "stop":
      return asks("stop-cluster");
    case "start":
      return asks("start-cluster");
    case "add":
      return asks("create-instance", label.instance);
    case "remove":
      return asks("delete-instance", label.instance);
    case "modify":
      return asks("modify-instance", label.instance);
    case "reboot":
      return asks("reboot-instance", label.instance);
    case "delete":
      return [{
        kind: "admin",
        request: "delete-cluster",
        ...label.final !== undefined && { snapshot: label.final },
      }];
    default:
      return [];
  }
}

/** The protection group, if its segments were placed in other AZs. */
function placementEvents({ before, after }: LifecycleStep): TraceEvent[] {
  const now = groupOfCluster(after);
  const azs = (state: GlobalState) => Object.values(storeIn(state).places).join();
  const isSame = groupOfCluster(before) !== undefined && azs(before) === azs(after);
  return now === undefined || isSame ? [] : [{ kind: "group", pg: ONLY_GROUP, ...now }];
}

/** Segments that lost their disk. */
function diskLossEvents({ before, after }: LifecycleStep): TraceEvent[] {
  const [old, now] = [storeIn(before).lost, storeIn(after).lost];
  return Object.keys(now).filter((node) => now[node] !== old[node])
    .map((node) => ({ kind: "disk-loss", node }));
}

function commitEvents(after: GlobalState): TraceEvent[] {
  const { end, places } = storeIn(after);
  const txn = commitTxn(end);
  const prev: Lsn = end - 1n;
  return [
    { kind: "write", lsn: end, pg: ONLY_GROUP, prev, txn, cpl: true, commit: true },
    ...Object.keys(places).map((seg) => ({ kind: "store", seg, lsn: end }) as const),
    { kind: "vdl", lsn: end },
    { kind: "commit-acked", txn, scn: end },
  ];
}

/** The instances that have another status, or write since. */
function instanceStatusEvents({ system, before, after }: LifecycleStep): TraceEvent[] {
  return Object.keys(system.bounds.instances).flatMap((name): TraceEvent[] => {
    const [old, now] = [instanceStatusIn(before, name), instanceStatusIn(after, name)];
    if (now === undefined) return [];
    if (old?.status === now.status && old.isWriter === now.isWriter) return [];
    return [{
      ...{ kind: "instance-status", instance: name, status: now.status },
      ...now.isWriter && { writer: true },
    }];
  });
}

/** What keeps the cluster from being stopped or deleted, when that changes. */
function clusterEvents({ before, after }: LifecycleStep): TraceEvent[] {
  const [old, now] = [lifecycleIn(before), lifecycleIn(after)];
  const isNew = clusterStatusIn(before) === undefined && clusterStatusIn(after) !== undefined;
  const isSame = old.isProtected === now.isProtected &&
    old.relations.length === now.relations.length;
  return isSame && !isNew ? [] : [clusterEvent(now)];
}

/** The status of the cluster, when it changes, and when seven days have passed. */
function clusterStatusEvents(
  { before, after }: LifecycleStep,
  { action }: LifecycleActionLabel,
): TraceEvent[] {
  const [old, status] = [clusterStatusIn(before), clusterStatusIn(after)];
  if (status === undefined || status === old && action !== "sevenDays") return [];
  return [{ kind: "cluster-status", status, t: clusterTime(after) }];
}

function snapshotEvents({ before, after }: LifecycleStep): TraceEvent[] {
  const old = storeIn(before).snapshots;
  return Object.entries(storeIn(after).snapshots)
    .filter(([name, at]) => old[name] !== at)
    .map(([name, at]) => ({ kind: "snapshot", name, at }));
}

/** How the lives of clusters are made into systems. */
export const lifecycleKind: SystemKind<LifecycleBounds, LifecycleMachines> = {
  kind: "lifecycle",
  machinesFor: lifecycleMachines,
  system(name, bounds, machines) {
    const system = lifecycleSystem(name, bounds, machines);
    return {
      ...system,
      size: describeLifecycleBounds(system.bounds),
      eventKinds: LIFECYCLE_EVENT_KINDS,
      eventsOf: (step) => lifecycleEvents(system, step),
      viewSource: (state) => lifecycleViewSource(system, state),
    };
  },
};

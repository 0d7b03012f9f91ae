/**
 * The lifecycle of the model's cluster as trace events.
 *
 * @module
 */
import {
  type GlobalState,
  keyOf,
  type LocalState,
  type Transition,
} from "../../model/checker/mod.ts";
import {
  type Group,
  type InstanceId,
  type Lsn,
  type PgId,
  type TxnId,
} from "../../model/basics.ts";
import { groupOf, twoOfThree } from "../../model/mod.ts";
import {
  describeLifecycleBounds,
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
  weeksIn,
} from "../../model/service/mod.ts";
import type { EventKind, EventOf, TraceEvent } from "../../traces/mod.ts";
import type { ClusterStatus, InstanceStatus } from "../monitor/facts/lifecycle.ts";
import type { SystemKind } from "./observable_system.ts";

/** The one group of the volume. */
const ONLY_GROUP: PgId = "p0";

/** Seven days. Unit: microseconds. */
const WEEK_IN_MICROSECONDS = 7n * 24n * 3600n * 1_000_000n;

function snapshotsIn({ snapshots }: StoreContext): EventOf<"snapshot">[] {
  return Object.keys(snapshots).sort().map((name) => ({
    kind: "snapshot",
    name,
    at: snapshots[name]!,
  }));
}

/** The name of the transaction that commits at an LSN. */
function commitTxn(lsn: Lsn): TxnId {
  return `T${lsn}`;
}

/** The protection group as it is placed now; undefined before there is a volume. */
function groupOfCluster(state: GlobalState): Group | undefined {
  return state.part("store", groupInStore);
}

/** The status of the cluster; undefined before the cluster exists. */
function clusterStatusIn(state: GlobalState): ClusterStatus | undefined {
  const status = statusIn(state);
  return status === "absent" ? undefined : status as ClusterStatus;
}

/** The status line of an instance; undefined if the instance does not exist. */
function instanceStatusIn(state: GlobalState, instance: InstanceId): TraceEvent | undefined {
  const status = statusIn(state, instance) as InstanceStatus | "absent";
  if (status === "absent") return undefined;
  const isWriter = lifecycleIn(state).writer.includes(instance);
  return { kind: "instance-status", instance, status, ...isWriter && { writer: true } };
}

/** The `cluster` event, with the settings that prevent stopping or deleting the cluster. */
function clusterEvent({ isProtected, relations }: LifecycleContext): EventOf<"cluster"> {
  return {
    kind: "cluster",
    ...isProtected && { protected: true },
    ...relations.includes("global") && { global: true },
    ...relations.includes("replication") && { replicates: true },
    ...relations.includes("serverless") && { serverless: true },
  };
}

/** The current time in the model. Unit: microseconds. */
function clusterTime(state: GlobalState): bigint {
  return BigInt(weeksIn(state).now) * WEEK_IN_MICROSECONDS;
}

const groupInStore = (state: LocalState): Group | undefined => {
  if (state.matches("absent")) return undefined;
  const { places } = state.context as StoreContext;
  const members = Object.entries(places).map(([copy, az]) => [copy, { az, kind: "full" }] as const);
  return groupOf({ members: Object.fromEntries(members), ...twoOfThree });
};

/** The event kinds that the lifecycle model can produce. */
const LIFECYCLE_EVENT_KINDS: readonly EventKind[] = [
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
    ...label.action === "write" ? commitEvents(storeIn(after), storeIn(after).end) : [],
    ...instanceStatusEvents(step),
    ...clusterEvents(step),
    ...clusterStatusEvents(step, label),
    ...snapshotEvents(step),
  ];
}

/** The events for an operator's request, if the step has one. */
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

/** The `group` event, if the step created the group or moved segments to other AZs. */
function placementEvents({ before, after }: LifecycleStep): TraceEvent[] {
  const now = groupOfCluster(after);
  const azs = (state: GlobalState) => Object.values(storeIn(state).places).join();
  const isSame = groupOfCluster(before) !== undefined && azs(before) === azs(after);
  return now === undefined || isSame ? [] : [{ kind: "group", pg: ONLY_GROUP, ...now }];
}

/** The events for the segments that lost their disks in a step. */
function diskLossEvents({ before, after }: LifecycleStep): TraceEvent[] {
  const old = storeIn(before).lost;
  const now = storeIn(after).lost;
  return Object.keys(now).filter((node) => now[node] !== old[node])
    .map((node) => ({ kind: "disk-loss", node }));
}

function commitEvents({ places }: StoreContext, end: Lsn): TraceEvent[] {
  const txn = commitTxn(end);
  const prev: Lsn = end - 1n;
  return [
    { kind: "write", lsn: end, pg: ONLY_GROUP, prev, txn, cpl: true, commit: true },
    ...Object.keys(places).map((seg) => ({ kind: "store", seg, lsn: end }) as const),
    { kind: "vdl", lsn: end },
    { kind: "commit-acked", txn, scn: end },
  ];
}

/** The events for the instances that changed status, or became the writer, in a step. */
function instanceStatusEvents({ system, before, after }: LifecycleStep): TraceEvent[] {
  return Object.keys(system.bounds.instances).flatMap((name): TraceEvent[] => {
    const old = instanceStatusIn(before, name);
    const now = instanceStatusIn(after, name);
    return now === undefined || keyOf(old ?? null) === keyOf(now) ? [] : [now];
  });
}

/** The `cluster` event, if the step created the cluster or changed its settings. */
function clusterEvents({ before, after }: LifecycleStep): TraceEvent[] {
  const old = lifecycleIn(before);
  const now = lifecycleIn(after);
  const isNew = clusterStatusIn(before) === undefined && clusterStatusIn(after) !== undefined;
  const isSame = old.isProtected === now.isProtected &&
    old.relations.length === now.relations.length;
  return isSame && !isNew ? [] : [clusterEvent(now)];
}

/** The status event of the cluster, if the status changed or seven days have passed. */
function clusterStatusEvents(
  { before, after }: LifecycleStep,
  { action }: LifecycleActionLabel,
): TraceEvent[] {
  const old = clusterStatusIn(before);
  const status = clusterStatusIn(after);
  if (status === undefined || status === old && action !== "sevenDays") return [];
  return [{ kind: "cluster-status", status, t: clusterTime(after) }];
}

function snapshotEvents({ before, after }: LifecycleStep): TraceEvent[] {
  const old = storeIn(before).snapshots;
  return snapshotsIn(storeIn(after)).filter(({ name, at }) => old[name] !== at);
}

/** Builds the systems of the cluster lifecycle scopes. */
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
    };
  },
};

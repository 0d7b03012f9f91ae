/**
 * A system made of a cluster, its instances and its stored data. Replication and the details of
 * failover are not modelled here: a commit reaches all segments at once.
 *
 * @module
 */
import type { Delivery, GlobalState, LocalState } from "../../checker/mod.ts";
import {
  type BoundedSystem,
  contextIn,
  type LabelledMove,
  type Machines,
  move,
  plural,
  type Scopes,
  to,
} from "../../search/bounded_system.ts";
import { clock, type ClockContext } from "../clock.ts";
import type { AzId, InstanceId } from "../../protocol/terms.ts";
import { instance } from "./instance.ts";
import {
  CLUSTER_TASKS,
  type ClusterTask,
  type InstanceTask,
  lifecycle,
  type LifecycleConfig,
  type LifecycleContext,
  type Origin,
} from "./lifecycle.ts";
import { store, type StoreContext } from "./store.ts";

/** The bounds of a lifecycle system. */
export interface LifecycleBounds extends LifecycleConfig {
  /** The instances that may be added, removed and added again, each in its AZ. */
  readonly instances: Readonly<Record<InstanceId, AzId>>;
  /** The ways in which the cluster may be created. */
  readonly origins: readonly Origin[];
  /** The operations that may run on the cluster. */
  readonly tasks: readonly ClusterTask[];
  /** The operations that may be requested on running instances. */
  readonly instanceOperations: readonly ("modify" | "reboot")[];
  /** Number of transactions that commit, each with one record. */
  readonly commits: number;
  /** If set, the cluster may be stopped, and `weeks` seven-day periods may pass. */
  readonly stops?: { readonly weeks: number };
  /** The names of user snapshots. The final snapshot may be requested under any of these names. */
  readonly snapshots: readonly string[];
  /** Whether the cluster's encryption key may become temporarily inaccessible. */
  readonly key: boolean;
}

const PLAIN: LifecycleBounds = {
  instances: { i1: "A", i2: "B" },
  origins: ["create"],
  tasks: [],
  instanceOperations: [],
  commits: 0,
  relations: [],
  protection: false,
  snapshots: [],
  key: false,
};

/** The scopes of the cluster lifecycle. */
export const lifecycleScopes: Scopes<LifecycleBounds> = {
  "life-statuses": {
    summary: "Every status of a cluster: four origins, eleven operations, a lost encryption key.",
    bounds: {
      ...PLAIN,
      instances: { i1: "A" },
      origins: ["create", "restore", "migration", "clone"],
      tasks: CLUSTER_TASKS,
      relations: ["replication"],
      key: true,
    },
  },
  "life-deletion": {
    summary: "A cluster is deleted, protected or not, with a final snapshot or none.",
    bounds: {
      ...PLAIN,
      instances: { i1: "A" },
      tasks: ["backUp"],
      commits: 1,
      protection: true,
      snapshots: ["s1", "s2"],
    },
  },
  "life-clone": {
    summary: "A cluster is made as a clone, which may fail.",
    bounds: { ...PLAIN, instances: { i1: "A" }, origins: ["clone"] },
  },
  "life-stops": {
    summary:
      "A cluster is stopped and started, by hand or by itself; one that replicates is promoted.",
    bounds: {
      ...PLAIN,
      tasks: ["modify", "promote"],
      relations: ["replication"],
      stops: { weeks: 2 },
    },
  },
  "life-instances": {
    summary: "Instances are added, removed, modified, rebooted and failed over; the data stay.",
    bounds: { ...PLAIN, tasks: ["failOver"], instanceOperations: ["modify", "reboot"], commits: 2 },
  },
};

/** Describes the bounds in one line, for printing with results. */
export function describeLifecycleBounds(bounds: LifecycleBounds): string {
  const {
    instances,
    origins,
    tasks,
    instanceOperations,
    commits,
    stops,
    relations,
    protection,
    snapshots,
    key,
  } = bounds;
  return [
    `instances ${Object.entries(instances).map(([name, az]) => `${name} (AZ ${az})`).join(", ")}`,
    `made by ${origins.join(" or ")}`,
    `${plural(commits, "commit")} on 3 copies, 2/3`,
    ...tasks.length > 0 ? [`may be ${tasks.join(", ")}`] : [],
    ...instanceOperations.map((operation) => `instances ${operation}`),
    ...stops ? [`may be stopped, seven days pass ${stops.weeks} times`] : [],
    ...relations,
    ...protection ? ["deletion protection goes on and off"] : [],
    ...snapshots.length > 0 ? [`snapshot ${snapshots.join(", ")}`] : [],
    ...key ? ["its key may be out of reach"] : [],
  ].join("; ");
}

export type LifecycleMachines = Machines<"lifecycle" | "instance" | "store" | "clock">;

/** The correct machines, for these bounds. */
export function lifecycleMachines(bounds: LifecycleBounds): LifecycleMachines {
  const weeks = bounds.stops?.weeks ?? 1;
  return { lifecycle: lifecycle(bounds), instance, store, clock: clock(weeks) };
}

/** A system that models the lifecycle of a cluster. */
export type LifecycleSystem = BoundedSystem<LifecycleBounds, LifecycleActionLabel>;

/** Builds a lifecycle system from the correct machines, or from mutated machines. */
export function lifecycleSystem(
  name: string,
  bounds: LifecycleBounds,
  { lifecycle, instance, store, clock }: LifecycleMachines = lifecycleMachines(bounds),
): LifecycleSystem {
  const instances = Object.keys(bounds.instances).map((name) => [name, instance] as const);
  return {
    name,
    bounds,
    actors: { lifecycle, ...Object.fromEntries(instances), store, clock },
    moves: lifecycleMoves(bounds),
  };
}

/** The context of the cluster in a system state. */
export const lifecycleIn = (state: GlobalState): LifecycleContext => contextIn(state, "lifecycle");

/** The status of the cluster, or of an instance, in a system state. */
export function statusIn(state: GlobalState, name = "lifecycle"): string {
  return state.part(name, statusOf);
}

const statusOf = (state: LocalState): string => String(state.value);

/** The cluster's stored data in a system state. */
export const storeIn = (state: GlobalState): StoreContext => contextIn(state, "store");

/** The week clock in a system state. `since` is the week in which the cluster was last stopped. */
export const weeksIn = (state: GlobalState): ClockContext => contextIn(state, "clock");

/** The label of a lifecycle move. */
export type LifecycleActionLabel =
  | { readonly action: "make"; readonly origin: Origin }
  | { readonly action: "work"; readonly work: ClusterTask }
  | { readonly action: "settle" | "fail" | "stop" | "start" | "sevenDays" | "loseKey" }
  | { readonly action: "protect"; readonly on: boolean }
  | { readonly action: "snapshot"; readonly name: string }
  | { readonly action: "delete"; readonly final?: string }
  | { readonly action: InstanceAction; readonly instance: InstanceId };

type InstanceAction = InstanceTask | "vanish" | "modify" | "reboot" | "recover";

/** A move of a lifecycle system. */
export type LifecycleMove = LabelledMove<LifecycleActionLabel>;

const MADE = {
  create: "created",
  restore: "restored",
  migration: "migrated",
  clone: "cloned",
} as const;

function lifecycleMoves(bounds: LifecycleBounds): LifecycleMove[] {
  const { origins, tasks, stops, protection, snapshots, key } = bounds;
  return [
    ...origins.map((origin) =>
      move(`cluster.is.${MADE[origin]}`, { action: "make", origin }, () => [
        to("lifecycle", "make", { origin }, { make: "store" }),
      ])
    ),
    move("cluster.settles", { action: "settle" }, (state) => [
      to("lifecycle", "settle"),
      ...statusIn(state) === "stopping" ? [to("clock", "mark")] : [],
    ]),
    clusterMove("cluster.fails", "fail"),
    ...tasks.map((work) =>
      move(`cluster.begins.to.${work}`, { action: "work", work }, () => [to("lifecycle", work)])
    ),
    ...stops || key ? [clusterMove("cluster.is.started", "start"), sevenDays] : [],
    ...stops ? [clusterMove("cluster.is.stopped", "stop")] : [],
    ...protection ? [protect(true), protect(false)] : [],
    ...key ? [clusterMove("cluster.loses.its.key", "loseKey")] : [],
    ...snapshots.map(takeSnapshot),
    ...[undefined, ...snapshots].map(remove),
    ...Object.keys(bounds.instances).flatMap((instance) => instanceMoves(instance, bounds)),
  ];
}

/** Creates a move that involves only the cluster. */
function clusterMove(name: string, action: "fail" | "stop" | "start" | "loseKey"): LifecycleMove {
  return move(name, { action }, () => [to("lifecycle", action)]);
}

const sevenDays: LifecycleMove = move("seven.days.pass", { action: "sevenDays" }, () => [
  to("clock", "tick"),
  to("lifecycle", "sevenDays"),
]);

function protect(on: boolean): LifecycleMove {
  const name = on ? "cluster.is.protected" : "cluster.is.no.longer.protected";
  return move(name, { action: "protect", on }, () => [to("lifecycle", "protect", { on })]);
}

function takeSnapshot(name: string): LifecycleMove {
  return move(`cluster.takes.${name}`, { action: "snapshot", name }, () => [
    to("lifecycle", "snapshot", { name }, { snapshot: "store" }),
  ]);
}

function remove(final?: string): LifecycleMove {
  const asked = final === undefined ? {} : { final };
  const name = final === undefined ? "cluster.is.deleted" : `cluster.is.deleted.with.${final}`;
  return move(name, { action: "delete", ...asked }, () => [
    to("lifecycle", "delete", asked, { delete: "store" }),
  ]);
}

/** The receivers of each message that an instance can send on finishing an operation. */
const NEWS = { join: ["lifecycle", "store"], halted: "lifecycle", running: "lifecycle" };

/** The moves that concern one instance. */
function instanceMoves(
  instance: InstanceId,
  { commits, stops, instanceOperations }: LifecycleBounds,
): LifecycleMove[] {
  /** The cluster receives a request and forwards the request to the instance. */
  const asks = (name: string, action: InstanceTask, routes?: Delivery["routes"]) =>
    move(`${instance}.${name}`, { action, instance }, () => [
      to("lifecycle", action, { instance }, routes),
    ]);
  /** The instance finishes its current operation, and may notify the cluster. */
  const ends = (name: string, action: InstanceAction, status: string) =>
    move(
      `${instance}.${name}`,
      { action, instance },
      (state) =>
        statusIn(state, instance) === status ? [to(instance, "settle", {}, NEWS)] : undefined,
    );
  return [
    asks("is.added", "add", { add: instance }),
    ends("joins", "join", "creating"),
    asks("is.removed", "remove", { delete: instance, leave: "store" }),
    ends("is.gone", "vanish", "deleting"),
    ...instanceOperations.flatMap((operation) => [
      move(`${instance}.begins.to.${operation}`, { action: operation, instance }, () => [
        to("lifecycle", "attend", { instance, operation }, { [operation]: instance }),
      ]),
      ends(
        `is.done.with.${operation}`,
        "recover",
        operation === "modify" ? "modifying" : "rebooting",
      ),
    ]),
    move(
      `${instance}.commits`,
      { action: "write", instance },
      (state) =>
        storeIn(state).end < BigInt(commits) && statusIn(state, instance) === "available"
          ? [to("lifecycle", "write", { instance }, { write: "store" })]
          : undefined,
    ),
    ...stops
      ? [
        asks("stops", "halt", { stop: instance }),
        ends("has.stopped", "halted", "stopping"),
        asks("starts", "run", { start: instance }),
        ends("has.started", "running", "starting"),
      ]
      : [],
    asks("takes.over", "takeOver"),
  ];
}

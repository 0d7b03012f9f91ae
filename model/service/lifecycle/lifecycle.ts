/**
 * The lifecycle of a cluster: the statuses that Aurora reports, the transitions between statuses,
 * and the requests that each status rejects. Source: User Guide (Viewing cluster status; Stopping
 * and starting; Deleting clusters).
 *
 * @module
 */
import { and, assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import {
  type InstanceId,
  MAX_REPLICAS,
  type NameSet,
  withNames,
  withoutNames,
} from "../../protocol/terms.ts";

/** A status in which the cluster is busy with a single operation. */
const BUSY = { on: { settle: "available" } } as const;

/** A status that the cluster can leave only by deletion. */
const DELETE_ONLY = {
  on: {
    delete: {
      guard: and(["isUnprotected", "hasNoInstances"]),
      target: "deleting",
      actions: "passToStore",
    },
  },
} as const;

/** The machine of a cluster. */
export const lifecycle = ({ relations, protection }: LifecycleConfig) =>
  rules().createMachine({
    id: "lifecycle",
    on: ignoring(
      "make settle fail protect snapshot delete loseKey stop start sevenDays",
      "add join remove attend write takeOver halt halted run running",
      ...CLUSTER_TASKS,
    ),
    initial: "absent",
    context: {
      members: {},
      running: {},
      writer: [],
      isProtected: protection,
      relations,
      origin: "create",
    },
    states: {
      absent: {
        on: {
          make: [
            { guard: "isMigration", target: "migrating", actions: ["noteOrigin", "passToStore"] },
            { target: "creating", actions: ["noteOrigin", "passToStore"] },
          ],
        },
      },
      creating: {
        on: {
          settle: "available",
          fail: { guard: "isClone", target: "cloning-failed" },
        },
      },
      migrating: { on: { settle: "available", fail: "migration-failed" } },
      "cloning-failed": DELETE_ONLY,
      "migration-failed": DELETE_ONLY,
      available: {
        on: {
          backUp: "backing-up",
          backtrack: { guard: "isUnreplicated", target: "backtracking" },
          failOver: { guard: "hasReaders", target: "failing-over", actions: "dropWriter" },
          maintain: "maintenance",
          modify: "modifying",
          promote: { guard: "isReplica", target: "promoting" },
          rename: "renaming",
          resetCredentials: "resetting-master-credentials",
          optimizeStorage: "storage-optimization",
          updateIam: "update-iam-db-auth",
          upgrade: "upgrading",
          protect: { guard: "isOtherProtection", actions: "noteProtection" },
          snapshot: { actions: "passToStore" },
          write: { guard: "isWriter", actions: "passToStore" },
          attend: { guard: "isRunning", actions: "sendOperation" },
          add: { guard: and(["isNew", "hasRoom"]), actions: ["noteAdded", "sendAdd"] },
          join: { guard: "isMember", actions: "noteJoined" },
          remove: [
            {
              guard: and(["isWriter", "hasReaders"]),
              target: "failing-over",
              actions: ["noteRemoved", "sendDelete"],
            },
            { guard: "isMember", actions: ["noteRemoved", "sendDelete"] },
          ],
          stop: { guard: and(["isStandalone", "areAllRunning"]), target: "stopping" },
          ...DELETE_ONLY.on,
          loseKey: "inaccessible-encryption-credentials-recoverable",
        },
      },
      // A backup does not interrupt the writer.
      "backing-up": { on: { ...BUSY.on, write: { guard: "isWriter", actions: "passToStore" } } },
      backtracking: BUSY,
      maintenance: BUSY,
      modifying: BUSY,
      promoting: { on: { settle: { target: "available", actions: "standAlone" } } },
      renaming: BUSY,
      "resetting-master-credentials": BUSY,
      "storage-optimization": BUSY,
      "update-iam-db-auth": BUSY,
      upgrading: BUSY,
      "failing-over": {
        on: {
          takeOver: { guard: "isRunning", target: "available", actions: "noteWriter" },
        },
      },
      stopping: {
        on: {
          halt: { guard: and(["isRunning", "isNextToHalt"]), actions: "sendStop" },
          halted: { guard: "isRunning", actions: "noteHalted" },
          settle: { guard: "areAllHalted", target: "stopped" },
        },
      },
      stopped: {
        on: {
          ...DELETE_ONLY.on,
          start: "starting",
          sevenDays: [
            { guard: "isStartedByItself", target: "starting" },
            { target: "stopped" },
          ],
          modify: { guard: "mayBeChanged", target: "stopped" },
          add: { guard: "mayBeChanged", target: "stopped", actions: "sendAdd" },
        },
      },
      starting: {
        on: {
          run: { guard: and(["isMember", "isHalted"]), actions: "sendStart" },
          running: { guard: "isMember", actions: "noteRunning" },
          settle: { guard: "areAllRunning", target: "available" },
        },
      },
      "inaccessible-encryption-credentials-recoverable": {
        on: {
          start: "starting",
          sevenDays: "inaccessible-encryption-credentials",
        },
      },
      "inaccessible-encryption-credentials": {
        on: {
          ...DELETE_ONLY.on,
          start: { guard: "mayBeDecrypted", target: "starting" },
        },
      },
      deleting: { on: { settle: "deleted" } },
      deleted: {},
    },
    meta: guardsSay({
      isMigration: "The data must come from another engine (a choice of the model).",
      isClone: "The cluster must be a clone (a choice of the model).",
      isReplica: "The cluster must take part in a replication (a choice of the model).",
      isOtherProtection: "The new protection must differ from the old one (a choice of the model).",
      isUnprotected: "A protected cluster is not deleted (User Guide: Deleting clusters).",
      hasNoInstances: "A cluster is deleted after its instances (User Guide: Deleting clusters).",
      isNew: "The instance must not be in the cluster yet (a choice of the model).",
      hasRoom: "A cluster has a writer and at most 15 readers (S17 §4.2.4).",
      isUnreplicated:
        "A cluster that replicates, or is global, is not backtracked (User Guide: Backtracking).",
      isMember: "The instance must be in the cluster (a choice of the model).",
      isRunning: "The instance must be running (a choice of the model).",
      isHalted: "The instance must not be running (a choice of the model).",
      isWriter: "The instance must be the writer (a choice of the model).",
      hasReaders: "There must be a reader (a choice of the model).",
      isStandalone:
        "A cluster that replicates, or is global, is not stopped (User Guide: Stopping and starting).",
      areAllRunning: "A cluster is available once all its instances run (a choice of the model).",
      areAllHalted: "A cluster is stopped once all its instances are (a choice of the model).",
      isNextToHalt:
        "The writer stops last, or a reader would take over (User Guide: Stopping and starting).",
      isStartedByItself:
        "Always: a stopped cluster starts after seven days (User Guide: Stopping and starting).",
      mayBeChanged:
        "Never: nothing in a stopped cluster is changed (User Guide: Stopping and starting).",
      mayBeDecrypted:
        "Never: nothing is decrypted without its key (User Guide: Encrypting Aurora resources).",
    }),
  });

/** Why a cluster cannot be stopped: a global database, a replication, or a serverless cluster. */
export type ClusterRelation = "global" | "replication" | "serverless";

/** How a cluster is created: empty, from its own engine's backup, from another engine, or as a clone. */
export type Origin = "create" | "restore" | "migration" | "clone";

/** Operations that each have a dedicated cluster status while they run. */
export const CLUSTER_TASKS = [
  "backUp",
  "backtrack",
  "failOver",
  "maintain",
  "modify",
  "promote",
  "rename",
  "resetCredentials",
  "optimizeStorage",
  "updateIam",
  "upgrade",
] as const;

export type ClusterTask = typeof CLUSTER_TASKS[number];

/** Events of a cluster that concern one of its instances. */
export type InstanceTask =
  | ("add" | "join" | "remove" | "write" | "takeOver")
  | ("halt" | "halted" | "run" | "running");

/** The state of a cluster, besides its status. */
export interface LifecycleContext {
  /** The cluster's instances, except instances that are being deleted. */
  readonly members: NameSet;
  /** The members that are running. */
  readonly running: NameSet;
  /** The instance that writes; empty without instances, and during a failover. */
  readonly writer: readonly InstanceId[];
  /** Is deletion protection on? */
  readonly isProtected: boolean;
  /** The reasons why the cluster cannot be stopped. */
  readonly relations: readonly ClusterRelation[];
  /** How the cluster was created. */
  readonly origin: Origin;
}

/** The events of a cluster. */
export type LifecycleEvent =
  | { readonly type: "make"; readonly origin: Origin }
  | { readonly type: ClusterTask }
  | { readonly type: "settle" | "fail" | "stop" | "start" | "sevenDays" | "snapshot" | "delete" }
  | { readonly type: "loseKey" }
  | { readonly type: "protect"; readonly on: boolean }
  | {
    readonly type: "attend";
    readonly instance: InstanceId;
    readonly operation: "modify" | "reboot";
  }
  | { readonly type: InstanceTask }
    & ({ readonly instance: InstanceId } | { readonly from: InstanceId });

/** The initial configuration of a cluster. */
export interface LifecycleConfig {
  /** The initial reasons why the cluster cannot be stopped. */
  readonly relations: readonly ClusterRelation[];
  /** Whether deletion protection is initially on. */
  readonly protection: boolean;
}

function rules() {
  return setup({
    types: { context: {} as LifecycleContext, events: {} as LifecycleEvent },
    guards: {
      isMigration: ({ event }) => event.type === "make" && event.origin === "migration",
      isClone: ({ context }) => context.origin === "clone",
      isReplica: ({ context }) => context.relations.includes("replication"),
      isOtherProtection: ({ context, event }) =>
        event.type === "protect" && context.isProtected !== event.on,
      isUnprotected: ({ context }) => !context.isProtected,
      hasNoInstances: ({ context }) => Object.keys(context.members).length === 0,
      isNew: ({ context, event }) => !(instanceOf(event) in context.members),
      hasRoom: ({ context }) => Object.keys(context.members).length <= MAX_REPLICAS,
      isUnreplicated: ({ context: { relations } }) =>
        !relations.includes("global") && !relations.includes("replication"),
      isMember: ({ context, event }) => instanceOf(event) in context.members,
      isRunning: ({ context, event }) => instanceOf(event) in context.running,
      isHalted: ({ context, event }) => !(instanceOf(event) in context.running),
      isWriter: ({ context, event }) => context.writer.includes(instanceOf(event)),
      hasReaders: ({ context }) => readersIn(context).length > 0,
      isStandalone: ({ context }) => context.relations.length === 0,
      areAllRunning: ({ context: { members, running } }) =>
        Object.keys(members).every((name) => name in running),
      areAllHalted: ({ context }) => Object.keys(context.running).length === 0,
      isNextToHalt: ({ context, event }) =>
        !context.writer.includes(instanceOf(event)) || readersIn(context).length === 0,
      // These three guards are constant. They have names so that a mutant can replace them.
      isStartedByItself: () => true,
      mayBeChanged: () => false,
      mayBeDecrypted: () => false,
    },
    actions: {
      noteOrigin: assign(({ event }) => event.type === "make" ? { origin: event.origin } : {}),
      noteProtection: assign(({ event }) =>
        event.type === "protect" ? { isProtected: event.on } : {}
      ),
      standAlone: assign(({ context }) => ({
        relations: context.relations.filter((relation) => relation !== "replication"),
      })),
      noteAdded: assign(({ context, event }) => ({
        members: withNames(context.members, instanceOf(event)),
      })),
      // The first instance to join becomes the writer.
      noteJoined: assign(({ context, event }) => ({
        running: withNames(context.running, instanceOf(event)),
        writer: context.writer.length > 0 ? context.writer : [instanceOf(event)],
      })),
      noteRemoved: assign(({ context, event }) => ({
        members: withoutNames(context.members, instanceOf(event)),
        running: withoutNames(context.running, instanceOf(event)),
        writer: context.writer.filter((name) => name !== instanceOf(event)),
      })),
      noteHalted: assign(({ context, event }) => ({
        running: withoutNames(context.running, instanceOf(event)),
      })),
      noteRunning: assign(({ context, event }) => ({
        running: withNames(context.running, instanceOf(event)),
      })),
      dropWriter: assign({ writer: [] }),
      noteWriter: assign(({ event }) => ({ writer: [instanceOf(event)] })),
      passToStore: emit(({ event }) => event),
      sendAdd: emit({ type: "add" }),
      sendDelete: emit({ type: "delete" }),
      sendStop: emit({ type: "stop" }),
      sendStart: emit({ type: "start" }),
      sendOperation: emit(({ event }) => ({ type: "operation" in event ? event.operation : "" })),
    },
  });
}

/** The instance that an event is about. */
function instanceOf(event: LifecycleEvent): InstanceId {
  return "instance" in event ? event.instance : "from" in event ? event.from : "";
}

/** The instances that run and do not write. */
function readersIn({ running, writer }: LifecycleContext): InstanceId[] {
  return Object.keys(running).filter((name) => !writer.includes(name)).sort();
}

/**
 * The statuses of a cluster and its instances, and what keeps a cluster from being stopped or deleted.
 *
 * @module
 */
import type { EventOf } from "../../traces/mod.ts";

export interface InstanceStatusFacts {
  readonly status: EventOf<"instance-status">["status"];
  /** Is it the one that writes? */
  readonly isWriter: boolean;
}

/** Since when a cluster is stopped, by the clock of one node. */
export interface StoppedSince {
  /** The time. Unit: microseconds. */
  readonly t: bigint;
  /** The node, where one is named. */
  readonly by?: string;
}

export interface LifecycleFacts {
  readonly status?: EventOf<"cluster-status">["status"];
  /** Since when it is stopped, where a time was recorded. */
  readonly stopped?: StoppedSince;
  /** True once a `cluster` event has told its protection and blockers. */
  readonly areBlockersKnown: boolean;
  /** Is it protected from being deleted? */
  readonly isProtected: boolean;
  /** Why it cannot be stopped: it is global, replicates, or is serverless. */
  readonly blockers: readonly string[];
  /** Its instances, those that are gone, too. */
  readonly members: Readonly<Record<string, InstanceStatusFacts>>;
  /** The final snapshot that was asked for and is not there yet. */
  readonly final?: string;
}

const NO_LIFECYCLE: LifecycleFacts = {
  areBlockersKnown: false,
  isProtected: false,
  blockers: [],
  members: {},
};

/** The statuses of a cluster and its instances; see {@link LifecycleFacts} for the fields. */
export class Lifecycle {
  status: LifecycleFacts["status"];
  stopped: StoppedSince | undefined;
  areBlockersKnown: boolean;
  isProtected: boolean;
  blockers: readonly string[];
  readonly members: Map<string, InstanceStatusFacts>;
  final: string | undefined;

  constructor(facts: LifecycleFacts = NO_LIFECYCLE) {
    this.status = facts.status;
    this.stopped = facts.stopped;
    this.areBlockersKnown = facts.areBlockersKnown;
    this.isProtected = facts.isProtected;
    this.blockers = facts.blockers;
    this.members = new Map(Object.entries(facts.members));
    this.final = facts.final;
  }

  /** The cluster has another status, or still the same. */
  setStatus({ status, t, by }: EventOf<"cluster-status">): void {
    if (status !== "stopped") this.stopped = undefined;
    else if (this.status !== "stopped" && t !== undefined) {
      this.stopped = { t, ...by !== undefined && { by } };
    }
    this.status = status;
  }

  /** What keeps it from being deleted or stopped, from now on. */
  setBlockers(line: EventOf<"cluster">): void {
    this.areBlockersKnown = true;
    this.isProtected = line.protected ?? false;
    this.blockers = STOP_BLOCKERS.filter((relation) => line[relation]);
  }

  /** An instance has another status. There is one writer. */
  setInstanceStatus({ instance, status, writer = false }: EventOf<"instance-status">): void {
    const former = writer ? [...this.members].filter(([, { isWriter }]) => isWriter) : [];
    for (const [name, facts] of former) this.members.set(name, { ...facts, isWriter: false });
    this.members.set(instance, { status, isWriter: writer });
  }

  /** A request was accepted. */
  request({ request, snapshot, refused = false }: EventOf<"admin">): void {
    if (!refused && request === "delete-cluster") this.final = snapshot;
  }

  takeSnapshot({ name }: EventOf<"snapshot">): void {
    if (this.final === name) this.final = undefined;
  }

  /** The instances that are there, and not being deleted. */
  get staying(): string[] {
    return [...this.members].filter(([, { status }]) => !DELETION_STATUSES.has(status)).map((
      [name],
    ) => name);
  }

  /** Those of them that run, or did when they were last seen. */
  get running(): string[] {
    return this.staying.filter((name) => {
      const { status } = this.members.get(name)!;
      return status !== "stopped" && !FAILED_STATUSES.test(status);
    });
  }

  /** Is an instance known to serve nobody? */
  isIdle(instance: string): boolean {
    const member = this.members.get(instance);
    return member !== undefined &&
      (DELETION_STATUSES.has(member.status) || NOT_SERVING_STATUSES.has(member.status));
  }

  /** Does an instance serve for sure, as far as its status is recorded? */
  isReady(instance: string): boolean {
    const member = this.members.get(instance);
    return member === undefined || member.status === "available";
  }

  facts(): LifecycleFacts {
    const { status, stopped, areBlockersKnown, isProtected, blockers, members, final } = this;
    return {
      ...status !== undefined && { status },
      ...stopped !== undefined && { stopped },
      areBlockersKnown: areBlockersKnown,
      isProtected,
      blockers: blockers,
      members: Object.fromEntries(members),
      ...final !== undefined && { final },
    };
  }
}

const DELETION_STATUSES: ReadonlySet<string> = new Set(["deleting", "deleted"]);

/** An instance with one of these statuses counts as neither stopped nor running. */
const FAILED_STATUSES = /^(failed|restore-error|storage-full|incompatible-.*|inaccessible-.*)$/;

const NOT_SERVING_STATUSES: ReadonlySet<string> = new Set(
  ["creating", "failed", "starting", "stopped", "stopping"],
);

const STOP_BLOCKERS = ["global", "replicates", "serverless"] as const;

// Which status of a cluster may follow which, directly or not: a recorder that polls misses some.

export type ClusterStatus = EventOf<"cluster-status">["status"];

/** Of these a cluster has each at most once, before any other. */
const INITIAL_STATUSES: readonly ClusterStatus[] = ["creating", "migrating"];

/** The only statuses that may follow each of these, applied transitively. */
const FINAL_STATUSES: Readonly<Partial<Record<ClusterStatus, readonly ClusterStatus[]>>> = {
  "cloning-failed": ["deleting"],
  "migration-failed": ["deleting"],
  "inaccessible-encryption-credentials": ["deleting"],
  deleting: ["deleted"],
  deleted: [],
};

/** May a cluster have one status now, and the other at some time after that? */
export function mayStatusFollow(before: ClusterStatus, after: ClusterStatus): boolean {
  if (before === after) return true;
  const last = FINAL_STATUSES[before];
  if (last !== undefined) return last.some((next) => mayStatusFollow(next, after));
  if (after === "cloning-failed") return before === "creating";
  if (after === "migration-failed") return before === "migrating";
  return !INITIAL_STATUSES.includes(after);
}

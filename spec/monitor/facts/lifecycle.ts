/**
 * Facts about the statuses and settings of a cluster. A status or setting counts from the line that
 * states it, and is `undefined` before that line.
 *
 * @module
 */
import type { EventOf, TraceEvent } from "../../../traces/mod.ts";
import { Part } from "../part.ts";
import { derive, each, type Finding, given, type Known, type Truth } from "../truth.ts";

/** The status of a cluster. */
export type ClusterStatus = EventOf<"cluster-status">["status"];

/** The status of an instance. */
export type InstanceStatus = EventOf<"instance-status">["status"];

/** Is an instance deleted, or being deleted? */
export function isLeaving(status: InstanceStatus): boolean {
  return status === "deleting" || status === "deleted";
}

const FAILED_STATUS = /^(failed|restore-error|storage-full|incompatible-.*|inaccessible-.*)$/;

/** Does a stop of the cluster have to wait for an instance with this status? */
export function isRunning(status: InstanceStatus): boolean {
  return status !== "stopped" && !isLeaving(status) && !FAILED_STATUS.test(status);
}

/** The cluster statuses that have only one possible successor, and that successor. */
const ONLY_NEXT: Readonly<Partial<Record<ClusterStatus, ClusterStatus>>> = {
  "cloning-failed": "deleting",
  "migration-failed": "deleting",
  "inaccessible-encryption-credentials": "deleting",
  deleting: "deleted",
};

/** Whether a cluster in status `before` can reach status `after`, directly or not. */
export function mayStatusFollow(before: ClusterStatus, after: ClusterStatus): boolean {
  if (before === after || before === "deleted") return before === after;
  const next = ONLY_NEXT[before];
  if (next !== undefined) return mayStatusFollow(next, after);
  if (after === "cloning-failed") return before === "creating";
  if (after === "migration-failed") return before === "migrating";
  return after !== "creating" && after !== "migrating";
}

/** The lifecycle of a cluster and of its instances. */
export class Lifecycle extends Part {
  static readonly kinds = [
    ...["cluster", "cluster-status", "instance-status"] as const,
    ...["admin", "snapshot", "delete-volume"] as const,
  ];
  private readonly entered = this.timeline<EventOf<"cluster-status"> | undefined>(undefined);
  private readonly settingsTimeline = this.timeline<EventOf<"cluster"> | undefined>(undefined);
  private readonly statuses = this.table<InstanceStatus | undefined>([], undefined);
  private readonly writerTimeline = this.timeline<string | undefined>(undefined);
  private readonly finalSnapshotTimeline = this.timeline<string | undefined>(undefined);
  private readonly snapshots = this.table([], false);

  apply(event: TraceEvent): void {
    switch (event.kind) {
      case "cluster":
        return this.settingsTimeline.set(event);
      case "cluster-status":
        if (event.status !== this.entered.latest?.status) this.entered.set(event);
        return;
      case "instance-status":
        if (event.writer) this.writerTimeline.set(event.instance);
        else if (this.writerTimeline.latest === event.instance) this.writerTimeline.set(undefined);
        return this.statuses.set(event.instance, event.status);
      case "admin":
        if (event.request !== "delete-cluster" || event.refused) return;
        return this.finalSnapshotTimeline.set(event.snapshot);
      case "snapshot":
        return this.snapshots.set(event.name, true);
      case "delete-volume":
        if (this.snapshots.latest(event.name)) this.snapshots.set(event.name, false);
    }
  }

  /** The line on which the cluster entered its current status. */
  lastEntered(): Known<EventOf<"cluster-status"> | undefined> {
    return this.entered.get();
  }

  /** The status of the cluster. */
  status(): Known<ClusterStatus | undefined> {
    return this.gap("cluster-status") ?? derive(this.lastEntered(), (line) => line?.status);
  }

  /** Does the cluster have this status? */
  hasStatus(status: ClusterStatus): Truth {
    return given(this.status(), (own) => own === status);
  }

  /** Checks the status of the cluster, if a line has stated one. */
  checkStatus(check: (status: ClusterStatus) => Finding): Finding {
    return given(this.status(), (status) => status && check(status));
  }

  /** The last `cluster` line, whose settings may keep the cluster from being stopped or deleted. */
  settings(): Known<EventOf<"cluster"> | undefined> {
    return this.settingsTimeline.get();
  }

  /** Checks every instance whose status a line has stated. */
  eachInstance(check: (instance: string, status: InstanceStatus) => Finding): Finding {
    const checkOne = (name: string) => given(this.statusOf(name), (own) => own && check(name, own));
    return each(this.statuses.keys(), checkOne);
  }

  /** The status of an instance. */
  statusOf(instance: string): Known<InstanceStatus | undefined> {
    const isStated = this.statuses.latest(instance) !== undefined;
    return isStated && this.gap("instance-status") || this.statuses.recorded(instance);
  }

  /** The instance whose status says that it is the writer. */
  writer(): Known<string | undefined> {
    return this.writerTimeline.get();
  }

  /** The final snapshot that the accepted request to delete the cluster names. */
  finalSnapshot(): Known<string | undefined> {
    return this.finalSnapshotTimeline.get();
  }

  /** Has a snapshot with this name been taken since the first line, and not been deleted? */
  hasSnapshot(name: string): Truth {
    return given(this.snapshots.recorded(name), (has) => has || (this.gap("snapshot") ?? false));
  }
}

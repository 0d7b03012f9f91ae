/**
 * Invariants about stopping, starting and deleting a cluster, and the order of its statuses.
 *
 * @module
 */
import type { EventOf } from "../../traces/mod.ts";
import {
  and,
  contains,
  defineInvariant,
  describePromise,
  type Finding,
  given,
  must,
  not,
  or,
  type Promised,
  violation,
  when,
} from "../monitor/mod.ts";
import { isLeaving, isRunning, mayStatusFollow } from "../monitor/facts/lifecycle.ts";

const STOPPING = "User Guide (Stopping and starting an Aurora DB cluster)";
const DELETING = "User Guide (Deleting Aurora DB clusters and DB instances)";

/** Seven days, in microseconds. */
const SEVEN_DAYS = 7n * 24n * 3600n * 1_000_000n;

/** `deletionMeetsItsConditions` checks that a cluster has no instances when it is deleted. */
export const stoppedClusterOnlyStarts = defineInvariant({
  id: "stopped-cluster-only-starts",
  code: "E3a",
  statement: "In Aurora, a stopped cluster rejects every request except to start or to delete it.",
  source: STOPPING,
}, {
  admin({ lifecycle, log }, { request, refused }) {
    if (!log.isAurora || refused || /^(start|create|delete)-cluster$/.test(request)) {
      return undefined;
    }
    return lifecycle.checkStatus((status) =>
      status !== "stopped" || violation("request")`
        ${request} is accepted while the cluster is stopped
        given: a stopped cluster can only be started or deleted
        so: the request must be rejected`
    );
  },
});

export const stopLastsSevenDays = defineInvariant({
  id: "stop-lasts-seven-days",
  code: "E3b",
  statement: "In Aurora, a cluster is never still stopped after more than seven days.",
  source: STOPPING,
}, {
  "cluster-status": ({ lifecycle, log }, { status, t, by }) =>
    given(lifecycle.lastEntered(), (since) => {
      if (!log.isAurora || since?.status !== "stopped" || since.by !== by) return undefined;
      if (t === undefined || since.t === undefined) return undefined;
      if (t - since.t <= SEVEN_DAYS) return true;
      // The automatic start is triggered after seven days, so the next status may be recorded
      // later.
      return when(status === "stopped" && lifecycle.hasStatus("stopped"), () => violation("t")`
          The cluster is stopped for more than seven days
          given: it was stopped at t=${`${since.t}`}, and is still stopped at t=${`${t}`}
          so: it was not started automatically, and misses its maintenance`);
    }),
});

export const instancesStopWithCluster = defineInvariant({
  id: "instances-stop-with-cluster",
  code: "E7",
  statement: "In Aurora, instances stop only with their cluster and the writer last, and the " +
    "cluster becomes stopped or available only once they have stopped or started.",
  source: STOPPING,
}, {
  "instance-status"({ lifecycle, log }, { instance, status, writer = false }) {
    if (!log.isAurora || status !== "stopping" && status !== "stopped") return undefined;
    const withCluster = lifecycle.checkStatus((cluster) =>
      cluster === "stopping" || cluster === "stopped" || violation("status")`
        ${instance} is ${status}, and its cluster is ${cluster}
        so: a single instance is stopped`
    );
    const afterReaders = lifecycle.eachInstance((reader, own) =>
      reader === instance || !isRunning(own) || violation("instance")`
        The writer ${instance} is ${status} before its readers have stopped
        given: ${reader} is ${own}
        so: the cluster would fail over to ${reader} while it is being stopped`
    );
    const isNew = given(lifecycle.statusOf(instance), (before) => before !== status);
    const isWriter = or(writer, given(lifecycle.writer(), (last) => last === instance));
    return when(isNew, () => and(withCluster, when(isWriter, () => afterReaders)));
  },
  "cluster-status"({ lifecycle, log }, { status }) {
    if (!log.isAurora || status !== "stopped" && status !== "available") return undefined;
    const finding = lifecycle.eachInstance((instance, own) =>
      (status === "stopped" ? !isRunning(own) : own !== "stopped") || violation("status")`
        The cluster is ${status}, and its instance ${instance} is ${own}
        so: the cluster reports its status before its instances have followed`
    );
    return when(not(lifecycle.hasStatus(status)), () => finding);
  },
});

function checkStandalone(settings: EventOf<"cluster"> | undefined): Finding {
  const blocker = (["global", "replicates", "serverless"] as const).find((one) => settings?.[one]);
  return settings && (blocker === undefined || violation("request")`
    stop-cluster is accepted for a cluster that is not standalone
    given: the cluster has the setting \`${blocker}\`
    so: a cluster that must keep running is stopped`);
}

export const onlyAvailableStandaloneClusterStops = defineInvariant({
  id: "only-available-standalone-cluster-stops",
  code: "E8",
  statement: "In Aurora, a cluster is stopped only if it is available, is not part of a global " +
    "database, does not replicate, and does not run on Serverless v1.",
  source: STOPPING,
}, {
  admin({ lifecycle, log }, { request, refused }) {
    if (!log.isAurora || refused || request !== "stop-cluster") return undefined;
    const isAvailable = lifecycle.checkStatus((status) =>
      status === "available" || violation("request")`
        stop-cluster is accepted while the cluster is ${status}
        so: the stop interrupts another operation`
    );
    return and(isAvailable, given(lifecycle.settings(), checkStandalone));
  },
});

export const deletionMeetsItsConditions = defineInvariant({
  id: "deletion-meets-its-conditions",
  code: "E9",
  statement: "A cluster is deleted only if its deletion protection is off, the name of its final " +
    "snapshot is unused and, in Aurora, all its instances are being deleted.",
  source: DELETING,
}, {
  admin({ lifecycle, log }, { request, refused, snapshot }) {
    if (refused || request !== "delete-cluster") return undefined;
    const checkProtection = (settings?: EventOf<"cluster">) =>
      settings && (!settings.protected || violation("request")`
        delete-cluster is accepted for a protected cluster
        given: deletion protection is on
        so: a single request destroys data that its owner has protected`);
    const checkName = (name: string) =>
      must(not(lifecycle.hasSnapshot(name)), () => violation("snapshot")`
          delete-cluster is accepted, although a snapshot ${name} exists
          so: the final snapshot replaces the existing one`);
    const isEmpty = lifecycle.eachInstance((instance, status) =>
      isLeaving(status) || violation("request")`
        delete-cluster is accepted while instance ${instance} is ${status}
        so: ${instance} loses its volume`
    );
    return and(
      given(lifecycle.settings(), checkProtection),
      snapshot === undefined ? undefined : checkName(snapshot),
      log.isAurora ? isEmpty : undefined,
    );
  },
});

export const finalSnapshotIsComplete = defineInvariant({
  id: "final-snapshot-is-complete",
  code: "E10",
  statement: "A final snapshot that was requested exists before the cluster is gone, and " +
    "contains every acknowledged commit and every announced VDL.",
  source: DELETING,
}, {
  snapshot({ lifecycle, promises: { acked, announced }, line: { position } }, { name }) {
    const check = (promise?: Promised) =>
      promise && (contains(position!, promise.position) || violation("at")`
        The final snapshot ${name} ends at ${position}, and lacks ${promise.position}
        given: ${describePromise(promise)}
        so: that record is lost with the cluster`);
    const isFinal = given(lifecycle.finalSnapshot(), (final) => final === name);
    return when(isFinal, () => and(given(acked.get(), check), given(announced.get(), check)));
  },
  "cluster-status": ({ lifecycle }, { status }) =>
    given(lifecycle.finalSnapshot(), (final) => {
      if (status !== "deleted" || final === undefined) return undefined;
      return must(lifecycle.hasSnapshot(final), () => violation("status")`
          The cluster is deleted, and its final snapshot ${final} does not exist
          so: the data of the cluster is lost`);
    }),
});

/** A recorder that polls misses statuses, so any path between two statuses is accepted. */
export const statusTransitionIsValid = defineInvariant({
  id: "status-transition-is-valid",
  code: "E11",
  statement: "A cluster never returns to being created or migrated, and can only be deleted once " +
    "that has failed, its key is lost or its deletion has begun.",
  source: "User Guide (Viewing DB cluster status)",
}, {
  "cluster-status": ({ lifecycle }, { status }) =>
    given(lifecycle.lastEntered(), (before) => {
      return before && (mayStatusFollow(before.status, status) || violation("status")`
        The cluster cannot become ${status}
        given: the cluster was ${before.status}
        so: it has taken a transition that does not exist`);
    }),
});

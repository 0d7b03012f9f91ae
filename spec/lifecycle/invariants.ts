/**
 * How a cluster is stopped, started and deleted: E3, E7 to E11.
 *
 * @module
 */
import { maxLsn } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { defineInvariant, type Finding, listNames, violation } from "../invariant.ts";
import type { View } from "../view.ts";
import { mayStatusFollow } from "./view.ts";

/** Seven days. Unit: microseconds. */
const LONGEST_STOP = 7n * 24n * 3600n * 1_000_000n;

/** A stopped cluster gets no maintenance, and a modification could not be applied to it. */
export const stoppedClusterIsLeftAlone = defineInvariant({
  id: "stopped-cluster-is-left-alone",
  code: "E3",
  statement:
    "A stopped cluster accepts no request but to start it, and is not stopped for longer than " +
    "seven days.",
  source: "User Guide (Stopping and starting an Aurora DB cluster; Deleting a stopped cluster)",
  needs: [["cluster-status"]],
  example: `
    declares kinds=admin,cluster-status
    ✗ cluster-status status=stopped
    ✓ cluster-status status=stopped by=m t=1000
    ✓ admin request=modify-cluster refused
    ✓ admin request=delete-instance instance=r1 refused
    ✓ cluster-status status=stopped by=m t=604800001000  # seven days, and no more
    ✓ admin request=start-cluster
    ✓ cluster-status status=starting by=m t=604800002000
    ✓ cluster-status status=available by=m t=604900000000
    admin request=modify-cluster
  `,
}, {
  admin({ lifecycle }, { request, refused = false }) {
    if (lifecycle.status !== "stopped" || request === "create-cluster") return 0;
    if (refused || request === "start-cluster") return 1;
    return violation("request")`
      ${request} is accepted while the cluster is stopped
      given: the cluster is stopped since an earlier line
      given: ${request} is not refused
      so: a stopped cluster can only be started`;
  },
  "cluster-status"({ lifecycle }, { status, t, by }) {
    const { stopped } = lifecycle;
    if (status !== "stopped" || stopped === undefined) return 0;
    // Times of two clocks cannot be compared.
    if (t === undefined || stopped.by !== by) return 0;
    const time = t - stopped.t;
    if (time <= LONGEST_STOP) return 1;
    return violation("t")`
      The cluster is stopped for more than seven days: from ${stopped.t} to ${t}
      given: the cluster was seen stopped at ${stopped.t}, and nothing else since
      given: it is stopped at ${t}, ${time} microseconds later by the same clock
      so: after seven days (${LONGEST_STOP} microseconds) a cluster is started, whether somebody
        asks for it or not`;
  },
});

/** If readers were still there when the writer stops, one of them would take its place. */
export const instancesStopTogetherReadersFirst = defineInvariant({
  id: "instances-stop-together-readers-first",
  code: "E7",
  statement:
    "Instances stop only with their cluster, the writer last; the cluster is stopped once all of " +
    "them are, and available again once none of them is.",
  source: "User Guide (Stopping and starting an Aurora DB cluster)",
  needs: [["cluster-status"], ["instance-status"]],
  example: `
    declares kinds=cluster-status,instance-status
    cluster-status status=available
    ✓ instance-status instance=w status=available writer
    ✓ instance-status instance=r1 status=available
    ✓ cluster-status status=stopping
    instance-status instance=r1 status=stopping
    ✓ instance-status instance=r1 status=stopped
    ✓ instance-status instance=w status=stopping writer
    ✓ instance-status instance=w status=stopped writer
    ✓ cluster-status status=stopped
  `,
}, {
  "instance-status": checkInstanceStops,
  "cluster-status"({ lifecycle }, { status }) {
    if (status !== "stopped" && status !== "available" || status === lifecycle.status) return 0;
    const { staying } = lifecycle;
    const others = status === "stopped"
      ? lifecycle.running
      : staying.filter((name) => lifecycle.members.get(name)!.status === "stopped");
    const [first] = others;
    if (first === undefined) return staying.length > 0 ? 1 : 0;
    const is = lifecycle.members.get(first)!.status;
    return violation("status")`
      The cluster is ${status}, and its instance ${first} is ${is}
      given: ${first} is ${is} since an earlier line
      so: a cluster is ${status} when ${status === "stopped" ? "all" : "none"} of its instances
        ${status === "stopped" ? "are" : "is"} stopped`;
  },
});

function checkInstanceStops(view: View, event: EventOf<"instance-status">): Finding {
  const { instance, status, writer = false } = event;
  const { lifecycle, instances } = view;
  if (status !== "stopping" && status !== "stopped") return 0;
  const before = lifecycle.members.get(instance);
  // The same status again is nothing new.
  if (lifecycle.status === undefined || before?.status === status) return 0;
  if (lifecycle.status !== "stopping" && lifecycle.status !== "stopped") {
    return violation("status")`
      ${instance} is ${status}, and its cluster is ${lifecycle.status}
      given: the cluster is ${lifecycle.status} since an earlier line
      so: only a whole cluster is stopped, no single instance`;
  }
  if (!writer && !before?.isWriter && instances.writer !== instance) return 1;
  const left = lifecycle.running.filter((name) => name !== instance);
  if (left.length === 0) return 1;
  return violation("instance")`
    ${instance}, which writes, is ${status} before ${listNames(left)} stopped
    given: ${instance} is the writer
    given: not stopped yet: ${listNames(left)}
    so: without ${instance} the cluster fails over to ${listNames(left)}
    so: a cluster that is being stopped does not fail over`;
}

const BLOCKER_DESCRIPTIONS: Readonly<Record<string, string>> = {
  global: "is part of a global database",
  replicates: "replicates to another cluster, or from one",
  serverless: "is a cluster of Serverless v1",
};

/** Other clusters depend on a cluster that is global or replicates. */
export const onlyUnboundClustersAreStopped = defineInvariant({
  id: "only-unbound-clusters-are-stopped",
  code: "E8",
  statement:
    "A cluster is stopped only while it is available, and never while it is part of a global " +
    "database, replicates, or runs on Serverless v1.",
  source: "User Guide (Stopping and starting an Aurora DB cluster: limitations)",
  needs: [["admin"], ["cluster", "cluster-status"]],
  example: `
    ✓ declares kinds=admin,cluster-status
    ✗ declares kinds=admin
    ✓ cluster replicates
    ✓ cluster-status status=available
    ✓ admin request=stop-cluster refused
    ✓ cluster
    ✗ cluster global
    admin request=stop-cluster
  `,
}, {
  admin({ lifecycle }, { request, refused = false }) {
    if (request !== "stop-cluster") return 0;
    const [blocker] = lifecycle.blockers;
    const { status } = lifecycle;
    if (blocker === undefined && (status === undefined || status === "available")) {
      return (status !== undefined || lifecycle.areBlockersKnown) && !refused ? 1 : 0;
    }
    if (refused) return 1;
    const why = blocker === undefined ? `is ${status}` : BLOCKER_DESCRIPTIONS[blocker]!;
    return violation("request")`
      The cluster ${why}, and is to be stopped
      given: the cluster ${why}
      given: the request to stop it is not refused
      so: ${
      blocker === undefined ? "only a cluster that is available" : "no such cluster"
    } is stopped`;
  },
});

/** To delete all data takes more than one request. */
export const clusterIsDeletedEmptyAndUnprotected = defineInvariant({
  id: "cluster-is-deleted-empty-and-unprotected",
  code: "E9",
  statement:
    "A cluster is deleted only if deletion protection is off, all its instances are deleted " +
    "or being deleted, and the name of its final snapshot is unused.",
  source: "User Guide (Deleting Aurora DB clusters and DB instances)",
  needs: [["admin"], ["cluster", "instance-status", "snapshot"]],
  example: `
    ✓ declares kinds=admin,instance-status,snapshot
    ✗ declares kinds=admin
    cluster protected
    ✓ instance-status instance=w status=available writer
    ✓ admin request=delete-cluster refused
    ✓ cluster
    ✓ admin request=delete-instance instance=w
    ✓ instance-status instance=w status=deleting
    ✓ admin request=delete-cluster snapshot=final
    ✗ admin request=delete-cluster
  `,
}, {
  admin({ lifecycle, backups }, { request, snapshot, refused = false }) {
    if (request !== "delete-cluster") return 0;
    const { staying, isProtected } = lifecycle;
    const isTaken = snapshot !== undefined && backups.snapshots.has(snapshot);
    const why = isProtected
      ? "it is protected"
      : staying.length > 0
      ? `it has ${listNames(staying)}`
      : isTaken
      ? `there is a snapshot ${snapshot} already`
      : undefined;
    if (why === undefined) {
      return !refused && (lifecycle.areBlockersKnown || lifecycle.members.size > 0) ? 1 : 0;
    }
    if (refused) return 1;
    return violation(!isProtected && staying.length === 0 ? "snapshot" : "request")`
      The cluster is to be deleted, and ${why}
      given: ${why}
      given: the request to delete the cluster is not refused
      so: ${isProtected && "protection says that the cluster is not to be deleted"}
      so: ${!isProtected && staying.length > 0 && "a cluster goes with the last of its instances"}
      so: ${
      !isProtected && staying.length === 0 && "the final snapshot would replace the old one"
    }`;
  },
});

/** After the deletion, the final snapshot is the only copy of the data. */
export const finalSnapshotHasAll = defineInvariant({
  id: "final-snapshot-has-all",
  code: "E10",
  statement:
    "A cluster that is deleted with a final snapshot is gone only once that snapshot exists, and " +
    "the snapshot holds everything up to VDL.",
  source: "User Guide (Deleting Aurora DB clusters: the final snapshot)",
  needs: [["admin"], ["snapshot"], ["vdl", "commit-acked", "cluster-status"]],
  example: `
    ✓ declares kinds=admin,cluster-status,snapshot,vdl
    ✗ declares kinds=admin,cluster-status,snapshot
    ✓ vdl lsn=7
    admin request=delete-cluster snapshot=final
    ✓ cluster-status status=deleting
    ✓ snapshot name=final at=7
    cluster-status status=deleted
  `,
}, {
  snapshot({ lifecycle, points, commits }, { name, at }) {
    if (name !== lifecycle.final) return 0;
    const durable = maxLsn(points.vdl, commits.lastAcked?.scn ?? 0n);
    if (at >= durable) return 1;
    return violation("at")`
      The final snapshot ${name} ends at LSN ${at}, and LSN ${durable} is durable
      given: LSN ${durable} was durable before
      so: LSN ${durable} is gone with the cluster`;
  },
  "cluster-status"({ lifecycle }, { status }) {
    if (lifecycle.final === undefined || status !== "deleted") return 0;
    return violation("status")`
      The cluster is deleted, and there is no snapshot ${lifecycle.final}
      given: it was to be deleted with the final snapshot ${lifecycle.final}
      so: the data of the cluster is nowhere any more`;
  },
});

/** A recorder that polls misses statuses, so any path between two statuses is accepted. */
export const statusesLeadWhereTheyMay = defineInvariant({
  id: "statuses-lead-where-they-may",
  code: "E11",
  statement:
    "A cluster begins by being created or migrated, and once that has failed, its key is lost or " +
    "it is being deleted, it can only be deleted.",
  source: "User Guide (Viewing DB cluster status)",
  needs: [["cluster-status"]],
  example: `
    declares kinds=cluster-status
    ✓ cluster-status status=creating
    ✓ cluster-status status=available
    ✓ cluster-status status=stopped  # nobody saw it stopping
    ✓ cluster-status status=available
    ✓ cluster-status status=deleting
    ✓ cluster-status status=deleted
    ✗ cluster-status status=migration-failed
    ✗ cluster-status status=available
  `,
}, {
  "cluster-status"({ lifecycle }, { status }) {
    const before = lifecycle.status;
    if (before === undefined) return 0;
    if (mayStatusFollow(before, status)) return 1;
    return violation("status")`
      The cluster is ${status} after it was ${before}
      given: the cluster was ${before} on an earlier line
      so: no transition leads from ${before} to ${status}`;
  },
});

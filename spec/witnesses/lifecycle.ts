/**
 * Witnesses of the cluster lifecycle.
 *
 * @module
 */
import { NO_LSN } from "../../model/basics.ts";
import { type InstanceStatus, isLeaving, isRunning } from "../monitor/facts/lifecycle.ts";
import { type Facts, type Finding, given, some } from "../monitor/mod.ts";
import type { RefutedClaim, WitnessDefinition } from "./witness.ts";

export const lifecycleWitnesses: readonly WitnessDefinition[] = [
  {
    id: "written-again-after-a-deletion",
    summary: "The log is continued after an instance was deleted.",
    scopes: ["life-instances"],
    on: "write",
    seen: (facts, event) =>
      event.prev > NO_LSN && countInstances(facts, (status) => status === "deleted") > 0 &&
      countInstances(facts, isStaying) === 1,
  },
  {
    id: "new-instance-finds-the-log",
    summary: "A cluster without instances gets one, which becomes the writer of the existing log.",
    scopes: ["life-instances"],
    on: "instance-status",
    seen: ({ lifecycle, promises }, { instance, writer }) =>
      writer === true && promises.acked.get() !== undefined &&
      lifecycle.statusOf(instance) === "creating",
  },
  {
    id: "reader-takes-over-from-a-removed-writer",
    summary: "The writer is removed while a reader runs, which writes then.",
    scopes: ["life-instances"],
    on: "instance-status",
    seen: ({ lifecycle }, event) =>
      event.writer === true && event.status === "available" &&
      lifecycle.status() === "failing-over",
  },
  {
    id: "started-by-itself",
    summary: "A cluster that is stopped is started, and nobody asked for it.",
    scopes: ["life-stops"],
    on: "cluster-status",
    seen: ({ lifecycle }, event) =>
      event.status === "starting" &&
      given(lifecycle.lastEntered(), (since) => since?.status === "stopped" && event.t! > since.t!),
  },
  {
    id: "stopped-after-its-promotion",
    summary: "A cluster that replicated is promoted, and can be stopped then.",
    scopes: ["life-stops"],
    on: "admin",
    seen: ({ lifecycle }, event) =>
      event.request === "stop-cluster" &&
      given(lifecycle.settings(), (set) => !(set?.global || set?.replicates || set?.serverless)),
  },
  {
    id: "deleted-while-its-last-instance-is-being-deleted",
    summary: "A cluster is deleted before its last instance is gone.",
    scopes: ["life-deletion", "life-instances"],
    on: "admin",
    seen: (facts, { request }) =>
      request === "delete-cluster" && countInstances(facts, (status) => status === "deleting") > 0,
  },
  {
    id: "final-snapshot-beside-another",
    summary: "A final snapshot with a commit in it is taken where there is a snapshot already.",
    scopes: ["life-deletion"],
    on: "snapshot",
    seen: (facts, { name, at }) =>
      facts.lifecycle.finalSnapshot() === name && at > NO_LSN && hasSnapshots(facts),
  },
  {
    id: "deleted-without-a-snapshot",
    summary: "A cluster is deleted without a final snapshot, and leaves none behind.",
    scopes: ["life-deletion"],
    on: "cluster-status",
    seen: (facts, { status }) => status === "deleted" && !hasSnapshots(facts),
  },
  {
    id: "key-lost-for-good",
    summary: "The key of a cluster is not back after seven days: the cluster can only be deleted.",
    scopes: ["life-statuses"],
    on: "admin",
    seen: ({ lifecycle }, event) =>
      event.request === "delete-cluster" &&
      lifecycle.status() === "inaccessible-encryption-credentials",
  },
  {
    id: "started-with-writer-and-reader",
    summary: "A cluster with a writer and a reader is stopped, and becomes available again.",
    scopes: ["life-stops"],
    on: "cluster-status",
    seen: (facts, { status }) =>
      status === "available" && facts.lifecycle.status() === "starting" &&
      countInstances(facts, isRunning) > 1,
  },
  {
    id: "reader-joins",
    summary: "A new instance becomes available without taking over from the writer.",
    scopes: ["life-instances"],
    on: "instance-status",
    seen: ({ lifecycle }, { instance, status, writer }) =>
      status === "available" && !writer && lifecycle.statusOf(instance) === "creating",
  },
  ...["i1", "i2"].map((reader): WitnessDefinition => ({
    id: `reader-${reader}-leaves`,
    summary: `Instance ${reader} is deleted, and the other one goes on as the writer.`,
    scopes: ["life-instances"],
    on: "instance-status",
    seen: ({ lifecycle }, { instance, status }) =>
      instance === reader && status === "deleting" &&
      given(lifecycle.writer(), (writer = reader) => writer !== reader),
  })),
  {
    id: "left-without-a-writer",
    summary: "The only instance is deleted, and is the writer no longer.",
    scopes: ["life-deletion"],
    on: "instance-status",
    seen: ({ lifecycle }, { instance, writer }) => !writer && lifecycle.writer() === instance,
  },
  {
    id: "protection-switched-on",
    summary: "Deletion protection is switched on for a cluster that exists.",
    scopes: ["life-deletion"],
    on: "cluster",
    seen: ({ lifecycle }, event) => event.protected === true && lifecycle.status() === "available",
  },
  ...["cloning", "migration"].map((origin): WitnessDefinition => ({
    id: `deleted-after-failed-${origin}`,
    summary: `A cluster whose ${origin} failed is deleted.`,
    scopes: ["life-statuses", ...origin === "cloning" ? ["life-clone"] : []],
    on: "cluster-status",
    seen: ({ lifecycle }, { status }) =>
      status === "deleting" && lifecycle.status() === `${origin}-failed`,
  })),
  ...["modifying", "rebooting"].map((busy): WitnessDefinition => ({
    id: `available-after-${busy}`,
    summary: `An instance that was ${busy} is available again.`,
    scopes: ["life-instances"],
    on: "instance-status",
    seen: ({ lifecycle }, { instance, status }) =>
      status === "available" && lifecycle.statusOf(instance) === busy,
  })),
];

function countInstances({ lifecycle }: Facts, test: (status: InstanceStatus) => boolean): number {
  let count = 0;
  lifecycle.eachInstance((_, status) => {
    if (test(status)) count++;
    return true;
  });
  return count;
}

function hasSnapshots({ catalog }: Facts): boolean {
  return catalog.current.snapshots.some((snapshot) => catalog.exists(snapshot) === true);
}

const isStaying = (status: InstanceStatus) => !isLeaving(status);

/** Does a segment hold the last commit that was acknowledged? False if there is none. */
function holdsLastCommit(facts: Facts): Finding {
  return given(
    facts.promises.acked.get(),
    (acked) =>
      acked !== undefined &&
      given(
        facts.groups.get("p0"),
        ({ segments }) => some(segments, (segment) => facts.disk(segment).holds(acked.position)),
      ),
  );
}

export const refutedAboutLifecycle: readonly RefutedClaim[] = [
  {
    id: "cluster-has-an-instance",
    summary: "A cluster that is available has at least one instance.",
    claimedBy: "whoever thinks of a cluster as of a server with replicas",
    instead: "By API a cluster is made without instances, and keeps its data without any " +
      "(User Guide, Deleting Aurora DB clusters and DB instances).",
    scope: "life-instances",
    path: ["cluster.is.created", "cluster.settles"],
    holds: (facts) =>
      facts.lifecycle.status() !== "available" || countInstances(facts, isStaying) > 0,
  },
  {
    id: "data-go-with-the-last-instance",
    summary: "Once the last instance of a cluster is deleted, what was committed is gone.",
    claimedBy: "the console of the service, which deletes the cluster with its last instance",
    instead: "Data go with the cluster only: a new instance finds them " +
      "(User Guide, Storage and reliability; Deleting Aurora DB clusters and DB instances).",
    scope: "life-instances",
    path: [
      "cluster.is.created",
      "cluster.settles",
      "i1.is.added",
      "i1.joins",
      "i1.commits",
      "i1.is.removed",
    ],
    holds: (facts) => countInstances(facts, isStaying) > 0 || holdsLastCommit(facts) === false,
  },
];

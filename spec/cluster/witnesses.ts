/**
 * Witnesses of failovers.
 *
 * @module
 */
import { NO_LSN } from "../../model/basics.ts";
import type { View } from "../view.ts";
import type { WitnessDefinition } from "../witness.ts";

export const clusterWitnesses: readonly WitnessDefinition[] = [
  {
    id: "replica-promoted",
    summary: "A replica takes the place of the writer.",
    scopes: [
      "failover",
      "failover-choice",
      "failover-replica",
      "failover-twice",
      "failover-narrow",
    ],
    on: "promote",
    seen: () => true,
  },
  {
    id: "equal-passed-over",
    summary: "One of two replicas of the same tier and size is promoted.",
    scopes: ["failover-choice"],
    on: "promote",
    seen: (view, event) =>
      [...view.cluster.replicas].some((name) =>
        name !== event.instance && promotionRank(view, name) === promotionRank(view, event.instance)
      ),
  },
  {
    id: "next-in-line-promoted",
    summary: "A replica is promoted after a preferred one began to recover the volume.",
    scopes: ["failover-twice"],
    on: "promote",
    seen: (view) => view.points.epoch("volume") > 2,
  },
  {
    id: "primary-made-anew",
    summary: "With nobody to take over, the writer that was lost opens the volume again.",
    scopes: ["failover-alone", "failover-in-place"],
    on: "open",
    seen: (view, event) => event.instance === view.instances.writer,
  },
  {
    id: "cut-off-writer-goes-on",
    summary: "A writer that the cluster cannot reach is alive, and allocates a record.",
    scopes: ["failover"],
    on: "write",
    seen: ({ faults, instances }) => faults.partitioned.has(instances.writer ?? ""),
  },
  {
    id: "reader-lost-without-a-failover",
    summary: "A replica is lost: the reader endpoint drops it, and the writer stays.",
    scopes: ["failover-choice", "failover-endpoints"],
    on: "endpoint",
    seen: ({ faults, recoveries }, { role }) =>
      role === "reader" && faults.crashed.size > 0 && recoveries.vepoch === 0,
  },
  {
    id: "instance-endpoint-outlives-a-failover",
    summary: "After a failover the endpoint of the old writer still leads to it.",
    scopes: ["failover-endpoints"],
    on: "endpoint",
    seen: (view, { role, instances = [] }) =>
      role === "instance" && instances.some((instance) => view.instances.isFormer(instance)),
  },
  {
    id: "reader-endpoint-leads-to-the-new-writer-for-a-while",
    summary: "The endpoint of the writer follows before that of the readers does.",
    scopes: ["failover", "failover-choice", "failover-twice"],
    on: "endpoint",
    seen: (view, event) =>
      event.role === "writer" &&
      [...view.cluster.endpoints.values()].some(({ role, instances }) =>
        role === "reader" && instances.length > 1 && instances.includes(event.instances![0]!)
      ),
  },
  {
    id: "custom-endpoint-leads-nowhere",
    summary:
      "The only instance on the list of an endpoint for readers is promoted: it leads nowhere.",
    scopes: ["failover-endpoints"],
    on: "endpoint",
    seen: (view, event) =>
      event.role === "custom" && event.instances === undefined &&
      view.cluster.custom.get(event.name)?.members?.join() === view.instances.writer,
  },
  {
    id: "old-writer-joins-the-rest",
    summary: "The old writer reads, and an endpoint for all readers but one leads to it.",
    scopes: ["failover-endpoints"],
    on: "endpoint",
    seen: (view, event) =>
      view.cluster.custom.get(event.name)?.excluded !== undefined &&
      event.instances?.some((instance) => view.instances.isFormer(instance)) === true,
  },
  {
    id: "promoted-with-a-warm-cache",
    summary: "A replica takes over with a page in its cache.",
    scopes: ["failover-replica", "failover-narrow"],
    on: "cache",
    seen: (view, event) =>
      event.result === "kept" && event.lsn > NO_LSN &&
      view.cluster.replicas.has(event.instance) && view.recoveries.vepoch > 0,
  },
  {
    id: "unchanged-page-kept-by-the-promoted",
    summary: "A replica that takes over keeps a page of which the recovered volume has no record.",
    scopes: ["failover-narrow"],
    on: "cache",
    seen: (view, { instance, result, lsn }) =>
      result === "kept" && lsn === NO_LSN && view.cluster.replicas.has(instance),
  },
  {
    id: "managed-cache-is-warm",
    summary: "The replica of tier 0, whose cache follows that of the writer, fetches a page.",
    scopes: ["failover-replica", "failover-narrow"],
    on: "read",
    seen: ({ cluster }, { instance = "" }) => cluster.attributes.get(instance)?.tier === 0,
  },
  {
    id: "replica-of-any-tier-follows",
    summary: "A replica that is not of tier 0 is told a new VDL all the same.",
    scopes: ["failover-replica", "failover-narrow"],
    on: "replica-vdl",
    seen: ({ cluster }, { instance, lsn }) =>
      lsn > NO_LSN && (cluster.attributes.get(instance)?.tier ?? 0) > 0,
  },
  {
    id: "old-page-dropped-by-the-promoted",
    summary: "A replica that takes over drops a page that lacks a record of the recovered volume.",
    scopes: ["failover-replica", "failover-narrow"],
    on: "cache",
    seen: (view, event) => event.result === "dropped" && view.recoveries.vepoch > 0,
  },
  {
    id: "old-writer-reads",
    summary: "The old writer comes back and opens the volume to read.",
    scopes: ["failover", "failover-choice", "failover-twice"],
    on: "open",
    seen: (view, event) => event.role === "replica" && view.instances.isFormer(event.instance),
  },
  {
    id: "tier-changed",
    summary: "The promotion tier of a replica is changed.",
    scopes: ["failover-narrow"],
    on: "instance",
    seen: ({ cluster }, { name, tier }) => (cluster.attributes.get(name)?.tier ?? tier) !== tier,
  },
  {
    id: "reader-endpoint-falls-back-to-the-writer",
    summary: "With no replica left, the reader endpoint leads to the writer.",
    scopes: ["failover-twice"],
    on: "endpoint",
    seen: (view, event) =>
      event.role === "reader" && event.instances?.join() === view.instances.writer,
  },
  {
    id: "promoted-applies-what-was-recovered",
    summary: "A replica that takes over applies a recovered record above the VDL that it was told.",
    scopes: ["failover-narrow"],
    on: "cache",
    seen: ({ replicas }, { instance, result, lsn }) =>
      result === "kept" && lsn > (replicas.find(instance)?.vdl ?? lsn),
  },
];

function promotionRank({ cluster }: View, name: string): string {
  const { tier, size } = cluster.attributes.get(name)!;
  return `${tier} ${size}`;
}

/**
 * Witnesses of failovers.
 *
 * @module
 */
import { NO_LSN } from "../../model/basics.ts";
import { derive, type Facts, given, type Known, some } from "../monitor/mod.ts";
import type { WitnessDefinition } from "./witness.ts";

export const clusterWitnesses: readonly WitnessDefinition[] = [
  {
    id: "replica-promoted",
    summary: "A replica takes the place of the writer.",
    scopes: ["failover", "failover-choice", "failover-twice", "failover-narrow"],
    on: "promote",
    seen: () => true,
  },
  {
    id: "equal-passed-over",
    summary: "One of two replicas of the same tier and size is promoted.",
    scopes: ["failover-choice"],
    on: "promote",
    seen: (facts, { instance }) =>
      some(
        facts.instances.names(),
        (name) =>
          name !== instance && facts.instances.roleOf(name) === "replica" &&
          promotionRank(facts, name) === promotionRank(facts, instance),
      ),
  },
  {
    id: "next-in-line-promoted",
    summary: "A replica is promoted after a preferred one began to recover the volume.",
    scopes: ["failover-twice"],
    on: "promote",
    seen: (facts) => given(facts.epochs().current(), (epoch) => epoch > 2),
  },
  {
    id: "primary-made-anew",
    summary: "With nobody to take over, the writer that was lost opens the volume again.",
    scopes: ["failover-in-place"],
    on: "open",
    seen: ({ instances }, event) => event.instance === instances.writer(),
  },
  {
    id: "cut-off-writer-goes-on",
    summary: "A writer that the cluster cannot reach is alive, and allocates a record.",
    scopes: ["failover"],
    on: "write",
    seen: ({ faults, instances }) =>
      given(instances.writer(), (writer = "") => faults.isPartitioned(writer)),
  },
  {
    id: "reader-lost-without-a-failover",
    summary: "A replica is lost: the reader endpoint drops it, and the writer stays.",
    scopes: ["failover-choice", "failover-endpoints"],
    on: "endpoint",
    seen: ({ endpoints, faults, recoveries }, { name, role }) =>
      role === "reader" && !recoveries.hasAnnulled &&
      given(
        endpoints.routeOf(name),
        (old) => some(old?.instances ?? [], (one) => faults.isCrashed(one)),
      ),
  },
  {
    id: "instance-endpoint-outlives-a-failover",
    summary: "After a failover the endpoint of the old writer still leads to it.",
    scopes: ["failover-endpoints"],
    on: "endpoint",
    seen: (facts, { role, instances = [] }) =>
      role === "instance" && instances.some((instance) => isFormerWriter(facts, instance)),
  },
  {
    id: "reader-endpoint-leads-to-the-new-writer-for-a-while",
    summary: "The endpoint of the writer follows before that of the readers does.",
    scopes: ["failover", "failover-choice", "failover-twice"],
    on: "endpoint",
    seen: ({ endpoints }, { role, instances: [writer = ""] = [] }) =>
      role === "writer" &&
      given(
        endpoints.routeOf("cluster-ro"),
        (route) => route?.instances?.includes(writer) && route.instances.length > 1,
      ),
  },
  {
    id: "custom-endpoint-leads-nowhere",
    summary:
      "The only instance on the list of an endpoint for readers is promoted: it leads nowhere.",
    scopes: ["failover-endpoints"],
    on: "endpoint",
    seen: (facts, event) =>
      event.role === "custom" && event.instances === undefined &&
      given(
        facts.endpoints.definitionOf(event.name),
        (own) => own?.members?.join() === facts.instances.writer(),
      ),
  },
  {
    id: "old-writer-joins-the-rest",
    summary: "The old writer reads, and an endpoint for all readers but one leads to it.",
    scopes: ["failover-endpoints"],
    on: "endpoint",
    seen: (facts, event) =>
      event.instances?.some((instance) => isFormerWriter(facts, instance)) &&
      given(facts.endpoints.definitionOf(event.name), (own) => own?.excluded !== undefined),
  },
  {
    id: "promoted-with-a-warm-cache",
    summary: "A replica takes over with a page in its cache.",
    scopes: ["failover-narrow"],
    on: "cache",
    seen: (facts, event) =>
      event.result === "kept" && event.lsn > NO_LSN &&
      facts.instances.roleOf(event.instance) === "replica" && facts.recoveries.hasAnnulled,
  },
  {
    id: "unchanged-page-kept-by-the-promoted",
    summary: "A replica that takes over keeps a page of which the recovered volume has no record.",
    scopes: ["failover-narrow"],
    on: "cache",
    seen: (facts, { instance, result, lsn }) =>
      result === "kept" && lsn === NO_LSN && facts.instances.roleOf(instance) === "replica",
  },
  {
    id: "managed-cache-is-warm",
    summary: "The replica of tier 0, whose cache follows that of the writer, fetches a page.",
    scopes: ["failover-narrow"],
    on: "read",
    seen: ({ instances }, { instance = "" }) =>
      given(instances.attributesOf(instance), ({ tier }) => tier === 0),
  },
  {
    id: "replica-of-any-tier-follows",
    summary: "A replica that is not of tier 0 is told a new VDL all the same.",
    scopes: ["failover-narrow"],
    on: "replica-vdl",
    seen: ({ instances }, { instance, lsn }) =>
      lsn > NO_LSN && given(instances.attributesOf(instance), ({ tier = 0 }) => tier > 0),
  },
  {
    id: "old-page-dropped-by-the-promoted",
    summary: "A replica that takes over drops a page that lacks a record of the recovered volume.",
    scopes: ["failover-narrow"],
    on: "cache",
    seen: (facts, event) => event.result === "dropped" && facts.recoveries.hasAnnulled,
  },
  {
    id: "old-writer-reads",
    summary: "The old writer comes back and opens the volume to read.",
    scopes: ["failover", "failover-choice", "failover-twice"],
    on: "open",
    seen: (facts, event) => event.role === "replica" && isFormerWriter(facts, event.instance),
  },
  {
    id: "tier-changed",
    summary: "The promotion tier of a replica is changed.",
    scopes: ["failover-narrow"],
    on: "instance",
    seen: ({ instances }, { name, tier }) =>
      given(instances.attributesOf(name), (old) => (old.tier ?? tier) !== tier),
  },
  {
    id: "reader-endpoint-falls-back-to-the-writer",
    summary: "With no replica left, the reader endpoint leads to the writer.",
    scopes: ["failover-twice"],
    on: "endpoint",
    seen: (facts, event) =>
      event.role === "reader" && event.instances?.join() === facts.instances.writer(),
  },
  {
    id: "promoted-applies-what-was-recovered",
    summary: "A replica that takes over applies a recovered record above the VDL that it was told.",
    scopes: ["failover-narrow"],
    on: "cache",
    seen: (facts, { instance, result, lsn }) =>
      result === "kept" && given(facts.replica(instance).vdl(), (vdl) => vdl && lsn > vdl.lsn),
  },
];

function promotionRank({ instances }: Facts, name: string): Known<string> {
  return derive(instances.attributesOf(name), ({ tier, size }) => `${tier} ${size}`);
}

/** Whether an instance was the first writer and has since been replaced. */
function isFormerWriter({ instances }: Facts, name: string): boolean {
  const [first] = instances.names();
  return name === first && instances.writer() !== first;
}

/**
 * Mutants of a cluster: bugs in which replica is promoted, and in endpoint routing.
 *
 * @module
 */
import { assign } from "xstate";
import {
  type Bounds,
  candidates,
  type ClusterContext,
  type CustomEndpoint,
  customEndpointTargets,
  instanceEndpointsOf,
} from "../../model/basics.ts";
import type { Replacement, StorageMutant } from "./mutant.ts";

/** Builds a rule that routes a custom endpoint to the instances that `targets` returns. */
const pointCustomTo =
  (
    targets: (cluster: ClusterContext, endpoint: CustomEndpoint) => readonly string[],
  ) =>
  ({ cluster }: Bounds): Replacement<StorageMutant, "failover.pointCustomEndpoint"> =>
    assign(({ context, event }) => {
      if (event.type !== "pointCustom") return {};
      const served = targets(context, cluster!.custom![event.endpoint]!);
      return { customEndpoints: { ...context.customEndpoints, [event.endpoint]: served } };
    });

export const clusterMutants: readonly StorageMutant[] = [
  {
    name: "promoted-without-recovery",
    summary: "A replica takes over with the volume epoch that the writer has.",
    scope: "failover",
    caughtBy: "R4",
    rule: "failover.isOfNewEpoch",
    replacement: () => true,
  },
  {
    name: "two-replicas-promoted",
    summary: "A second replica is chosen while the first one recovers the volume.",
    scope: "failover-choice",
    caughtBy: "R4",
    rule: "failover.isUnchosen",
    replacement: ({ context, event }) =>
      event.type === "choose" && !context.targets.includes(event.instance),
  },
  {
    name: "one-answer-reassures",
    summary: "The watchdog of an instance is content with the answer of any one segment.",
    scope: "failover-cut-off",
    caughtBy: "R10",
    liveness: true,
    rule: "watchdog.reachesWriteQuorums",
    replacement: ({ context }) => Object.keys(context.answered).length > 0,
  },
  {
    name: "highest-tier-promoted",
    summary: "The replica of the highest tier number is promoted.",
    scope: "failover",
    caughtBy: "E2",
    rule: "failover.isLowestTier",
    replacement: ({ context, event }) =>
      "instance" in event &&
      candidates(context).every((other) => context.tiers[event.instance]! >= context.tiers[other]!),
  },
  {
    name: "size-ignored",
    summary: "Of one tier any replica is promoted, the smallest as well.",
    scope: "failover-choice",
    caughtBy: "E2",
    rule: "failover.isLargest",
    replacement: () => true,
  },
  {
    name: "endpoint-stays-with-the-old-writer",
    summary: "The endpoint of the writer does not follow.",
    scope: "failover",
    caughtBy: "E1",
    rule: "failover.pointWriterEndpoint",
    replacement: () => {},
  },
  {
    name: "readers-led-to-the-writer",
    summary: "The endpoint of the readers leads to the new writer as well.",
    scope: "failover",
    caughtBy: "E1",
    rule: "failover.pointReaderEndpoint",
    replacement: assign(({ context }) => ({
      readerEndpoint: [...candidates(context), context.writer],
    })),
  },
  {
    name: "promoted-reader-stays-in-a-custom-endpoint",
    summary: "An endpoint for readers goes on leading to one that is the writer now.",
    scope: "failover-endpoints",
    caughtBy: "E5",
    rule: "failover.pointCustomEndpoint",
    replacementFor: pointCustomTo((cluster, endpoint) =>
      customEndpointTargets(cluster, { ...endpoint, type: "any" })
    ),
  },
  {
    name: "newcomer-left-out-of-the-rest",
    summary: "An endpoint with an exclusion list leaves out instances that join later.",
    scope: "failover-endpoints",
    caughtBy: "E5",
    rule: "failover.pointCustomEndpoint",
    replacementFor: pointCustomTo((cluster, endpoint) =>
      customEndpointTargets(cluster, endpoint).filter((name) =>
        endpoint.excluded === undefined || cluster.customEndpoints["rest"]!.includes(name)
      )
    ),
  },
  {
    name: "custom-endpoint-falls-back-to-the-writer",
    summary:
      "A custom endpoint without instances falls back to the writer, like the reader endpoint.",
    scope: "failover-endpoints",
    caughtBy: "E5",
    rule: "failover.pointCustomEndpoint",
    replacementFor: pointCustomTo((cluster, endpoint) => {
      const served = customEndpointTargets(cluster, endpoint);
      return served.length > 0 ? served : [cluster.writer];
    }),
  },
  {
    name: "instance-endpoint-follows-the-writer",
    summary: "The endpoint of the instance that wrote leads to the one that writes now.",
    scope: "failover-endpoints",
    caughtBy: "E6",
    rule: "failover.pointInstanceEndpoints",
    replacementFor: ({ cluster }) =>
      assign(({ context }) => {
        const endpoints = instanceEndpointsOf(cluster!);
        return { instanceEndpoints: { ...endpoints, [cluster!.writer]: [context.writer] } };
      }),
  },
];

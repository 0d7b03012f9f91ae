/**
 * The instances and endpoints of the model's cluster as an observer sees them, and the events that
 * their steps show.
 *
 * @module
 */
import type { GlobalState, LocalState } from "../../checker/mod.ts";
import {
  type ClusterActionLabel,
  type ClusterBounds,
  type ClusterContext,
  type Epoch,
  FIRST_EPOCH,
  type InstanceId,
} from "../../model/basics.ts";
import { clusterIn, replicasOf, type StorageSystem, type WriterRole } from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import type { StorageStep } from "../observable_system.ts";
import { cacheAfterPromotionEvents, replicaAttachEvents } from "../replica/refinement.ts";
import { type ClusterFacts, type EndpointFacts, NO_CLUSTER } from "./view.ts";

/** Who writes or recovers: an instance of the cluster, or one of two that need no other name. */
export function instanceNameOf(
  { bounds }: StorageSystem,
  state: GlobalState,
  role: WriterRole,
): InstanceId {
  if (bounds.cluster === undefined) return role;
  if (role === "writer") return bounds.cluster.writer;
  const { targets, writer } = clusterIn(state);
  return targets[0] ?? writer;
}

/** The instances and endpoints as events show them. */
export function clusterFacts({ bounds }: StorageSystem, state: GlobalState): ClusterFacts {
  const { cluster } = bounds;
  if (cluster === undefined || state.part("cluster", isCreating)) return NO_CLUSTER;
  const context = clusterIn(state);
  return {
    attributes: failoverAttributes(cluster, context),
    replicas: Object.keys(context.readers),
    endpoints: {
      cluster: { role: "writer", instances: context.writerEndpoint },
      "cluster-ro": { role: "reader", instances: context.readerEndpoint },
      ...endpointFacts("custom", context.customEndpoints),
      ...endpointFacts("instance", context.instanceEndpoints),
    },
    custom: cluster.custom ?? {},
    owners: Object.fromEntries(
      Object.keys(context.instanceEndpoints).map((name) => [name, name]),
    ),
    lateCandidates: [],
  };
}

function endpointFacts(
  role: EndpointFacts["role"],
  endpoints: Readonly<Record<string, readonly InstanceId[]>>,
) {
  return Object.fromEntries(
    Object.entries(endpoints).map(([name, instances]) => [name, { role, instances }]),
  );
}

/** What a failover goes by, now. */
function failoverAttributes({ instances }: ClusterBounds, { tiers }: ClusterContext) {
  return Object.fromEntries(
    Object.entries(instances).map(([name, shape]) => [name, { ...shape, tier: tiers[name]! }]),
  );
}

/** Which instances are down, and which cut off: a writer that may be alive is cut off. */
export function unreachableInstances(
  { bounds: { cluster, recovery } }: StorageSystem,
  state: GlobalState,
): { readonly crashed: readonly InstanceId[]; readonly cut: readonly InstanceId[] } {
  if (cluster === undefined) return { crashed: [], cut: [] };
  const missing = Object.keys(clusterIn(state).missing);
  const isCut = (name: InstanceId) => name === cluster.writer && recovery!.writer === "alive";
  return { crashed: missing.filter((name) => !isCut(name)), cut: missing.filter(isCut) };
}

const isCreating = (cluster: LocalState): boolean => cluster.matches("creating");

// What the instances of a cluster show: what they are, who is gone and who is back, who is promoted,
// and where endpoints lead.

/** The instances that open a new volume, with their tiers and sizes. */
export function firstOpenEvents(step: StorageStep): TraceEvent[] {
  const { system, after } = step;
  const first = writerOpenEvent(instanceNameOf(system, after, "writer"), FIRST_EPOCH);
  if (system.bounds.cluster === undefined) return [first];
  return [
    ...Object.keys(system.bounds.cluster.instances).map((name) => instanceEvent(step, name)),
    first,
    ...Object.keys(clusterIn(after).readers).flatMap((name) =>
      replicasOf(system.bounds).includes(name)
        ? replicaAttachEvents(step, name)
        : [replicaOpenEvent(name)]
    ),
    ...Object.entries(system.bounds.cluster.custom ?? {}).map(([name, endpoint]): TraceEvent => ({
      kind: "custom-endpoint",
      name,
      ...endpoint,
    })),
    ...endpointEvents(step),
  ];
}

/** Who takes over once the volume is recovered. One that read before is promoted. */
export function takeoverEvents(step: StorageStep, vepoch: Epoch): TraceEvent[] {
  const { system, before } = step;
  if (system.bounds.cluster === undefined) return [writerOpenEvent("newWriter", vepoch)];
  const { targets, readers } = clusterIn(before);
  return [
    ...targets.flatMap((name) => cacheAfterPromotionEvents(step, name)),
    ...targets.filter((name) => name in readers)
      .map((instance) => ({ kind: "promote", instance }) as const),
    ...targets.map((instance) => writerOpenEvent(instance, vepoch)),
    ...instanceEndpointEvents(step),
  ];
}

/** Where the endpoint of each instance leads, as events. */
function instanceEndpointEvents({ system, after }: StorageStep): TraceEvent[] {
  return Object.entries(clusterFacts(system, after).endpoints)
    .filter(([, { role }]) => role === "instance")
    .map(([name, endpoint]) => endpointEvent(name, endpoint));
}

/** What a step of the cluster of its own shows. */
export function clusterEvents(
  step: StorageStep,
  { step: did, instance = "" }: ClusterActionLabel,
): TraceEvent[] {
  switch (did) {
    case "lose":
      return [
        isPartitioned(step, step.after, instance)
          ? { kind: "partition", nodes: [instance] }
          : { kind: "crash", node: instance },
      ];
    case "attach":
      return [
        isPartitioned(step, step.before, instance)
          ? { kind: "heal" }
          : { kind: "restart", node: instance },
        replicaOpenEvent(instance),
      ];
    case "retier":
      return [instanceEvent(step, instance)];
    case "choose":
      return [];
    case "recreate":
      return [{ kind: "restart", node: instance }];
    case "promote":
      return takeoverEvents(step, clusterIn(step.before).epoch);
    default:
      return endpointEvents(step);
  }
}

function isPartitioned({ system }: StorageStep, state: GlobalState, instance: InstanceId): boolean {
  return unreachableInstances(system, state).cut.includes(instance);
}

function writerOpenEvent(instance: InstanceId, vepoch: Epoch): TraceEvent {
  return { kind: "open", instance, role: "writer", vepoch };
}

function replicaOpenEvent(instance: InstanceId): TraceEvent {
  return { kind: "open", instance, role: "replica" };
}

function instanceEvent({ system, after }: StorageStep, name: InstanceId): TraceEvent {
  return { kind: "instance", name, ...clusterFacts(system, after).attributes[name] };
}

/** The endpoints that were moved. */
function endpointEvents({ system, before, after }: StorageStep): TraceEvent[] {
  const old = clusterFacts(system, before).endpoints;
  return Object.entries(clusterFacts(system, after).endpoints)
    .filter(([name, { instances }]) => instances.join() !== old[name]?.instances.join())
    .map(([name, endpoint]) => endpointEvent(name, endpoint));
}

function endpointEvent(name: string, { role, instances }: EndpointFacts): TraceEvent {
  return { kind: "endpoint", name, role, ...instances.length > 0 && { instances } };
}

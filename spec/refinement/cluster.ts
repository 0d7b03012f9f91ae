/**
 * The instances and endpoints of the model's cluster as trace events.
 *
 * @module
 */
import { type GlobalState, keyOf, type LocalState } from "../../model/checker/mod.ts";
import {
  type ClusterActionLabel,
  type ClusterContext,
  type Epoch,
  type InstanceId,
} from "../../model/basics.ts";
import { clusterIn, replicasOf, type StorageSystem, type WriterRole } from "../../model/mod.ts";
import type { EventOf, TraceEvent } from "../../traces/mod.ts";
import type { StorageStep } from "./observable_system.ts";

/** The name of the instance that writes or recovers: a cluster instance, or else a default name. */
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

/** The lines that define the endpoints of a state, and route them. */
function endpointEvents(system: StorageSystem, state: GlobalState): TraceEvent[] {
  const custom = Object.entries(system.bounds.cluster?.custom ?? {});
  return [
    ...custom.map(([name, endpoint]) => ({ kind: "custom-endpoint", name, ...endpoint }) as const),
    ...routesIn(system, state),
  ];
}

function routesIn({ bounds }: StorageSystem, state: GlobalState): EventOf<"endpoint">[] {
  if (bounds.cluster === undefined || state.part("failover", isCreating)) return [];
  const context = clusterIn(state);
  const routes = (role: EventOf<"endpoint">["role"], targets: ClusterContext["customEndpoints"]) =>
    Object.entries(targets).map(([name, all]) => {
      // A broken failover may promote nobody.
      const instances = all.filter((instance) => instance !== undefined);
      return { kind: "endpoint", name, role, ...instances.length > 0 && { instances } } as const;
    });
  return [
    ...routes("writer", { cluster: context.writerEndpoint }),
    ...routes("reader", { "cluster-ro": context.readerEndpoint }),
    ...routes("custom", context.customEndpoints),
    ...routes("instance", context.instanceEndpoints),
  ];
}

const isCreating = (cluster: LocalState): boolean => cluster.matches("creating");

// The events of a cluster's steps: instance properties, failures, restarts, promotions and routing.

/** The readers that open a new volume, and the endpoints that lead to them. */
export function firstReaderEvents(step: StorageStep): TraceEvent[] {
  const { system, after } = step;
  if (system.bounds.cluster === undefined) return [];
  return [
    // A reader with a replica machine records its own `open` line.
    ...Object.keys(clusterIn(after).readers)
      .filter((name) => !replicasOf(system.bounds).includes(name)).map(replicaOpenEvent),
    ...endpointEvents(system, after),
  ];
}

/** The events of a takeover, around the new writer's `open` line. A former reader is promoted. */
export function takeoverEvents(step: StorageStep, open: EventOf<"open">): TraceEvent[] {
  const { system, before } = step;
  if (system.bounds.cluster === undefined) return [open];
  const { targets, readers } = clusterIn(before);
  return [
    ...targets.filter((name) => name in readers)
      .map((instance) => ({ kind: "promote", instance }) as const),
    ...targets.map((instance) => ({ ...open, instance })),
    ...routesIn(system, step.after).filter(({ role }) => role === "instance"),
  ];
}

/** The events of a step of the cluster machine itself. */
export function clusterEvents(
  step: StorageStep,
  { step: did, instance = "" }: ClusterActionLabel,
): TraceEvent[] {
  switch (did) {
    case "lose":
      return [
        isPartitioned(step, instance)
          ? { kind: "partition", nodes: [instance] }
          : { kind: "crash", node: instance },
      ];
    case "attach":
      return [
        isPartitioned(step, instance) ? { kind: "heal" } : { kind: "restart", node: instance },
        replicaOpenEvent(instance),
      ];
    case "retier":
      return instanceEvents(step, instance);
    case "choose":
      return [];
    case "recreate":
      return [{ kind: "restart", node: instance }];
    case "promote": {
      const { targets: [target], epoch } = clusterIn(step.before);
      return takeoverEvents(step, writerOpenEvent(target!, epoch));
    }
    default:
      return changedRoutes(step);
  }
}

/** A first writer that may still be alive is cut off. Any other lost instance has crashed. */
function isPartitioned({ system: { bounds } }: StorageStep, instance: InstanceId): boolean {
  return instance === bounds.cluster!.writer && bounds.recovery!.writer === "alive";
}

function writerOpenEvent(instance: InstanceId, vepoch: Epoch): EventOf<"open"> {
  return { kind: "open", instance, role: "writer", vepoch };
}

function replicaOpenEvent(instance: InstanceId): TraceEvent {
  return { kind: "open", instance, role: "replica" };
}

/** The `instance` lines, with tiers and sizes, of all instances or of one. */
export function instanceEvents({ system, after }: StorageStep, only?: InstanceId): TraceEvent[] {
  return Object.entries(system.bounds.cluster?.instances ?? {})
    .filter(([name]) => (only ?? name) === name)
    .map(([name, shape]) => ({
      kind: "instance",
      name,
      ...shape,
      tier: clusterIn(after).tiers[name]!,
    }));
}

function changedRoutes({ system, before, after }: StorageStep): TraceEvent[] {
  const old = new Set(routesIn(system, before).map((route) => keyOf(route)));
  return routesIn(system, after).filter((route) => !old.has(keyOf(route)));
}

/**
 * The storage machines as a running cluster of any size, with real messages.
 *
 * @module
 */
export {
  type ClusterEvent,
  type ClusterObserver,
  type ClusterOptions,
  groupOfPage,
  placedGroups,
  SimulatedCluster,
} from "./cluster.ts";
export { clusterOptionsOf, describePlan, type Fault, FAULTS, FULL, type Plan } from "./plan.ts";
export { isHealthy, lostMembers } from "./control_plane.ts";
export { Scheduler } from "./scheduler.ts";
export { assertWellFormed, takeStep } from "./steps.ts";
export {
  type Envelope,
  instanceOf,
  placement,
  placementFor,
  type SimulatedVolume,
} from "./volume.ts";

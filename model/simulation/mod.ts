/**
 * The storage machines as a running cluster of any size, with real messages.
 *
 * @module
 */
export { inspect, type VolumeState } from "./actors.ts";
export { type SimulatedBackup, TWIN } from "./backups.ts";
export {
  type ClusterEvent,
  type ClusterObserver,
  type ClusterOptions,
  groupOfPage,
  priorityOf,
  SimulatedCluster,
  STORAGE,
} from "./cluster.ts";
export { blockIn, blockServed, type PageRows } from "./disks.ts";
export {
  type Ambush,
  assertIsPlan,
  backupOf,
  clusterOptionsOf,
  DEFAULT_STEPS,
  describePlan,
  type Fault,
  FAULTS,
  FULL,
  pagesOf,
  type Plan,
} from "./plan.ts";
export { Scheduler } from "./scheduler.ts";
export { formatStep, parseStep } from "./step_text.ts";
export { type ClusterStep, takeStep } from "./steps.ts";
export { survivesLossOf } from "./tolerance.ts";
export { type Envelope, instanceOf, type SimulatedVolume } from "./volume.ts";

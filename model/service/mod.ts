/**
 * The services around a volume: growth, and the lifecycle of a cluster.
 *
 * @module
 */
export { clock } from "./clock.ts";
export { engine, groupName, lastLsnOfPage } from "./growth/engine.ts";
export { geometry } from "./growth/geometry.ts";
export * from "./growth/system.ts";
export { instance } from "./lifecycle/instance.ts";
export { CLUSTER_TASKS, lifecycle, type LifecycleContext } from "./lifecycle/lifecycle.ts";
export { store, type StoreContext } from "./lifecycle/store.ts";
export * from "./lifecycle/system.ts";

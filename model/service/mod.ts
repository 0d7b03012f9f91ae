/**
 * The services around a volume: backups, growth, and the lifecycle of a cluster.
 *
 * @module
 */
export {
  archive,
  type ArchiveContext,
  type BackupContents,
  baseTimeAt,
  EMPTY_IMAGE,
  type PageVersions,
  replayLog,
  type RestoreTarget,
  type TimedRecord,
  withBaseAt,
} from "./backup/archive.ts";
export { clock } from "./clock.ts";
export { currentPages, database, type DatabaseContext, databaseVdl } from "./backup/database.ts";
export { node } from "./backup/node.ts";
export * from "./backup/system.ts";
export { engine, groupName, lastLsnOfPage } from "./growth/engine.ts";
export { geometry } from "./growth/geometry.ts";
export * from "./growth/system.ts";
export { instance } from "./lifecycle/instance.ts";
export { CLUSTER_TASKS, lifecycle, type LifecycleContext } from "./lifecycle/lifecycle.ts";
export { store, type StoreContext } from "./lifecycle/store.ts";
export * from "./lifecycle/system.ts";

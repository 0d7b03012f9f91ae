/**
 * The storage model: XState machines as pure data, composed into systems that can be explored
 * exhaustively.
 *
 * @module
 */

export * from "./basics.ts";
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
export type { Scopes } from "./bounded_system.ts";
export { clock } from "./clock.ts";
export { currentPages, database, type DatabaseContext, databaseVdl } from "./backup/database.ts";
export { node } from "./backup/node.ts";
export * from "./backup/system.ts";
export { branch, type BranchContext, forked } from "./clones/branch.ts";
export {
  pages,
  type PagesContext,
  type PagesEvent,
  pagesInUse,
  physicalName,
  rewoundPages,
  rootOf,
  volumesPointingAt,
} from "./clones/pages.ts";
export * from "./clones/system.ts";
export { cluster } from "./cluster/cluster.ts";
export { clusterIn } from "./system/cluster_moves.ts";
export { destroyedIn } from "./system/fault_moves.ts";
export { faults } from "./faults/faults.ts";
export { engine, groupName, lastLsnOfPage } from "./growth/engine.ts";
export { geometry } from "./growth/geometry.ts";
export * from "./growth/system.ts";
export { instance } from "./lifecycle/instance.ts";
export { CLUSTER_TASKS, lifecycle, type LifecycleContext } from "./lifecycle/lifecycle.ts";
export { store, type StoreContext } from "./lifecycle/store.ts";
export * from "./lifecycle/system.ts";
export { membership } from "./membership/membership.ts";
export {
  membershipEpochOf,
  membershipEpochOfNewWriter,
  membershipIn,
  placementOf,
} from "./system/membership_moves.ts";
export * from "./neighbours/mod.ts";
export { segmentIn, type WriterRole } from "./system/network.ts";
export {
  type GroupLayout,
  groupOf,
  layoutOf,
  mapGroups,
  volume,
  type VolumeContext,
} from "./quorum/volume.ts";
export {
  blockAsOf,
  cachedLsn,
  reader,
  type ReaderContext,
  type ReadView,
  withSeen,
} from "./reads/reader.ts";
export { lowestReadPoint, readerIn, readingWriter } from "./system/reader_moves.ts";
export { recovery } from "./recovery/recovery.ts";
export { recoveryIn } from "./system/recovery_moves.ts";
export {
  applicableRecords,
  NEW_REPLICA,
  readPointOf,
  replica,
  type ReplicaContext,
  type ReplicaEvent,
  withRecordsInCache,
} from "./replica/replica.ts";
export { followedWriter, isAttached, replicaIn, replicasOf } from "./system/replica_moves.ts";
export { segment } from "./segment/segment.ts";
export { segmentLocations } from "./system/segment_locations.ts";
export {
  membershipConfig,
  newWriterConfig,
  type StorageMachines,
  storageMachines,
  type StorageSystem,
  storageSystem,
  writerConfig,
} from "./system/system.ts";
export { writer, type WriterEvent } from "./writer/writer.ts";

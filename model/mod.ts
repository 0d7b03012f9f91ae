/**
 * The storage model: XState machines as pure data, composed into systems that can be explored
 * exhaustively. The neighbours and the services have entry points of their own, so that a host of
 * the storage machines does not load them.
 *
 * @module
 */

export * from "./basics.ts";
export { archiver } from "./protocol/archiver.ts";
export * from "./search/backup_system.ts";
export { restore } from "./protocol/restore.ts";
export { emit, emitAll } from "./protocol/chart.ts";
export type { Scopes } from "./search/bounded_system.ts";
export * from "./search/clone_system.ts";
export * from "./protocol/layers.ts";
export { clone, type CloneContext } from "./protocol/clone.ts";
export type { Contexts } from "./protocol/contexts.ts";
export { controlPlane } from "./protocol/control_plane.ts";
export { type Mechanism } from "./protocol/chart.ts";
export { failover } from "./protocol/failover.ts";
export { clusterIn } from "./search/cluster_moves.ts";
export { lsnsInSpans, type OutboxContext, outboxOf, sentRecords } from "./search/cold_log_moves.ts";
export { destroyedIn } from "./search/fault_moves.ts";
export * from "./search/fork_system.ts";
export { faults } from "./search/faults.ts";
export { membership } from "./protocol/membership.ts";
export {
  membershipEpochOf,
  membershipEpochOfNewWriter,
  membershipIn,
  placementOf,
} from "./search/membership_moves.ts";
export { hasBaselines } from "./search/member_network.ts";
export { epochOfWriter, segmentIn, type WriterRole } from "./search/network.ts";
export { AZS, type GroupLayout, groupOf, layoutOf, mapGroups } from "./protocol/layout.ts";
export { protocolMachines } from "./protocol/machines.ts";
export { volume } from "./protocol/volume.ts";
export { type VolumeContext } from "./protocol/volume_state.ts";
export { cachedLsn, reader, type ReaderContext, type ReadView, withSeen } from "./search/reader.ts";
export { lowestReadPoint, readerIn, readingWriter } from "./search/reader_moves.ts";
export { recovery } from "./protocol/recovery.ts";
export { recoveryIn } from "./search/recovery_moves.ts";
export {
  applicableRecords,
  NEW_REPLICA,
  readPointOf,
  replica,
  type ReplicaContext,
  withRecordsInCache,
} from "./protocol/replica.ts";
export { followedWriter, isAttached, replicaIn, replicasOf } from "./search/replica_moves.ts";
export { segment } from "./protocol/segment.ts";
export { segmentLocations } from "./search/segment_locations.ts";
export {
  membershipConfig,
  newWriterConfig,
  protocolStepsOf,
  type StorageMachines,
  storageMachines,
  type StorageSystem,
  storageSystem,
  unsupportedCombinations,
  writerConfig,
} from "./search/system.ts";
export { watchdog, type WatchdogContext } from "./protocol/watchdog.ts";
export { writer } from "./protocol/writer.ts";

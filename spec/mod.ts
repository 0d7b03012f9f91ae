/**
 * What must be true of what can be seen: the view of a volume, and the invariants over it.
 *
 * @module
 */

export { applyEvent } from "./apply.ts";
export {
  type BacktrackOutcome,
  Branches,
  type BranchFacts,
  type LsnRange,
  NO_BRANCHES,
  type RewindWindow,
  type UndoneRecordFacts,
  type UndoneRecords,
} from "./backtrack/view.ts";
export {
  type BackupFacts,
  Backups,
  type BlockVersions,
  type NeighbouringCommits,
  type RestoredVolume,
  type RestorePoint,
  type RestoreWindow,
  type VolumeFacts,
  type VolumeImage,
  Volumes,
} from "./backup/view.ts";
export {
  ClonedVolume,
  type ClonedVolumeFacts,
  CloneFamilies,
  type CloneFamilyFacts,
  type CloneOrigin,
  NO_CLONES,
  type PagePointer,
  type PageVersionFacts,
} from "./clones/view.ts";
export {
  Cluster,
  type ClusterFacts,
  type CustomEndpointFacts,
  type EndpointFacts,
  type FailoverAttributes,
  type InstanceFacts,
  Instances,
  NO_INSTANCE,
} from "./cluster/view.ts";
export { type FaultFacts, Faults } from "./faults/view.ts";
export { Geometry, type GeometryFacts } from "./growth/view.ts";
export type { Finding, Invariant, InvariantStatement, Needs, Violation } from "./invariant.ts";
export { invariants } from "./invariants.ts";
export {
  type InstanceStatusFacts,
  Lifecycle,
  type LifecycleFacts,
  type StoppedSince,
} from "./lifecycle/view.ts";
export { lsnText, withLsnsAsWritten } from "./lsn_text.ts";
export type { Mutant } from "./mutant.ts";
export { nameRecords } from "./recovery/elections.ts";
export { type AbsentRecord, Terms } from "./recovery/terms.ts";
export type { ObservableSystem } from "./observable_system.ts";
export { Durability, type RecordAtRisk } from "./quorum/durability.ts";
export { type ConfigFacts, GroupConfig, type PastMembership, VolumeConfig } from "./quorum/view.ts";
export { type AnsweredPage, type ReadViewFacts, ReadViews } from "./reads/view.ts";
export {
  type AnnulledRange,
  NO_RECOVERY,
  Recoveries,
  type RecoveryFacts,
} from "./recovery/view.ts";
export { type LineOrders, ordersOf } from "./reordering/linearizations.ts";
export { Replica, type ReplicaFacts, Replicas } from "./replica/view.ts";
export {
  EpochHistory,
  type KnownAnnulments,
  NO_RECORDS,
  RecordSet,
  type RecordSetFacts,
  type SegmentFacts,
  SegmentView,
  UNSEEN_SEGMENT,
  WriterAcks,
} from "./segment/view.ts";
export { type FirstViolation, TraceChecker, type Verdict } from "./trace_checker.ts";
export { View, type ViewOptions } from "./view.ts";
export { EMPTY_SOURCE, ReportedScls, ViewParts, type ViewSource } from "./view_parts.ts";
export {
  GroupLog,
  Log,
  type LogFacts,
  LogRecord,
  MiniTransactions,
  type RecordFacts,
} from "./writer/log.ts";
export {
  type CommitFacts,
  type CommitRecord,
  Commits,
  type OpenCommit,
  type PointFacts,
  Points,
  type ReadPoint,
} from "./writer/view.ts";
export {
  Transaction,
  type TransactionChange,
  type TransactionFacts,
  Transactions,
} from "./writer/transactions.ts";

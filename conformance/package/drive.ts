/**
 * The conformance suite: runs your store through workloads and faults, and checks what its clients
 * read. See `docs/library.md`.
 *
 * @module
 */
export type {
  Adapter,
  ArchiveDeclaration,
  BucketReport,
  BucketRequest,
  CallPoint,
  ChangedFile,
  ChosenWay,
  FeedChange,
  FeedLiberties,
  FeedPosition,
  FeedWrite,
  FileCall,
  Handler,
  Hello,
  Kinds,
  KnownFailure,
  ListOperation,
  LogLength,
  NodeReport,
  OnConnection,
  OnNode,
  OnVolume,
  Reply,
  Requests,
  RoleDeclaration,
  StartOptions,
  StorageNode,
  Tolerance,
  Tolerances,
  Variant,
} from "../drive/api/adapter.ts";
export {
  defineSqlStore,
  type EmbeddedSqlStore,
  type ServerSqlStore,
  type SqlDatabases,
  type SqlDialect,
  type SqlMaintenance,
  type SqlSession,
} from "../drive/api/sql/mod.ts";
export { traceOfLogs } from "../drive/api/trace_of_logs.ts";
export { type DriveOptions, type ScenarioStep, scenarioSteps } from "../drive/suite/test_store.ts";
export {
  type Bucket,
  type Changes,
  type Cluster,
  type Command,
  defineStore,
  type EmbeddedStore,
  type Eventually,
  type FeedOptions,
  Gone,
  type Node,
  type OfKinds,
  type Operation,
  type Reads,
  Rejected,
  type Role,
  type ServerPlace,
  type ServerStore,
  type StoreBasics,
  type StoreDefinition,
  type TransactionOptions,
  type TransactionResult,
  Unsupported,
  wayFor,
} from "../drive/api/define_store.ts";

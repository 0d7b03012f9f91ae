/**
 * The trace monitor, and what an invariant is written with.
 *
 * @module
 */
export type { Facts } from "./facts.ts";
export { type Read, valueOf, type Version } from "./facts/pages.ts";
export type { Need } from "./facts/physical.ts";
export { describePromise, type Promised, type Watermark } from "./facts/promises.ts";
export type { Annulment, EpochUse } from "./facts/recoveries.ts";
export { GroupConfig } from "./group_config.ts";
export {
  type Check,
  defineInvariant,
  type EventChecks,
  type Invariant,
  type InvariantDefinition,
  type InvariantStatement,
  onEach,
} from "./invariant.ts";
export {
  type FirstViolation,
  Monitor,
  type MonitorOptions,
  RETAINED_RECORDS,
  type Verdict,
} from "./monitor.ts";
export { type Branch, contains, isRecord, type LogRecord, type Position } from "./tree.ts";
export {
  all,
  and,
  derive,
  each,
  type Finding,
  given,
  isFalse,
  type Known,
  must,
  not,
  or,
  some,
  type Truth,
  Unknown,
  unless,
  when,
} from "./truth.ts";
export { listNames, onlySegments, text, Violation, violation } from "./violation.ts";

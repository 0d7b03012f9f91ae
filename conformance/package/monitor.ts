/**
 * The monitor: checks invariants, built in or your own, on a recorded run of a store. See
 * `docs/library.md`.
 *
 * @module
 */
export { type CheckOptions, checkTrace, type TraceSource } from "../check/check_trace.ts";
export type { FileReport, InvariantReport, Report } from "../check/report/report.ts";
export type { MechanismCoverage, RecordedKinds, RecordingHint } from "../check/report/statement.ts";
export type { Mechanism } from "../../spec/mechanisms.ts";
export type { Level } from "../../spec/history/mod.ts";
export type { InvariantSelection } from "../check/selection.ts";
export {
  conforms,
  type ConformsOptions,
  type InvariantStep,
  invariantSteps,
} from "../check/conforms.ts";
export {
  all,
  and,
  defineInvariant,
  each,
  type EventChecks,
  type Facts,
  type Finding,
  given,
  type Invariant,
  type InvariantDefinition,
  invariants,
  type InvariantStatement,
  type Known,
  type LogRecord,
  must,
  not,
  or,
  type Position,
  some,
  type Truth,
  Unknown,
  unless,
  type Violation,
  violation,
  when,
} from "../../spec/mod.ts";

/**
 * The judge: which promises did a recorded run of a store keep? See `docs/library/judge.md`.
 *
 * @module
 */
import { invariants as allInvariants, type InvariantStatement } from "../spec/mod.ts";

/** What every invariant states, in the order of the reports. */
export const invariants: readonly InvariantStatement[] = allInvariants;

export type { InvariantStatement };
export {
  type CheckOptions,
  checkTrace,
  type InvariantSelection,
  type TraceSource,
} from "../conformance/judge.ts";
export type { FileReport, InvariantReport, Report } from "../conformance/report.ts";
export {
  conforms,
  type ConformsOptions,
  type InvariantStep,
  invariantSteps,
} from "../conformance/test_trace.ts";

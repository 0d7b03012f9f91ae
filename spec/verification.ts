/**
 * The invariants asked of the model: scopes, mutants, witnesses and searches. Kept apart from
 * `mod.ts`, so that judging a trace loads no machine.
 *
 * @module
 */

export {
  coverageLedgerText,
  type CoverageReport,
  coverageReport,
  recordedCoverage,
  type ScopeCoverage,
  verifyWithCoverage,
} from "./coverage.ts";
export { type LivenessRequirement, livenessRequirements } from "./liveness_properties.ts";
export {
  counterexampleLengths,
  livenessMutants,
  mutants,
  mutantsOfFiveMechanisms,
} from "./mutants.ts";
export { allInvariants as checkableInvariants } from "./invariants.ts";
export { headerOf } from "./observable_system.ts";
export { modelProperties } from "./properties.ts";
export {
  largeScopes,
  type RecordedRun,
  recordedRuns,
  recordedSmallRuns,
  scopes,
  smallScopes,
  systemOfScope,
  withoutZeros,
} from "./scopes.ts";
export { refutedClaims, witnesses, witnessesOf } from "./witnesses.ts";
export {
  type LivenessFinding,
  type LivenessVerification,
  type PathStep,
  type PathVerdict,
  type ScopeRun,
  simulateScope,
  type SimulateScopeOptions,
  type SimulationResult,
  traceOfPath,
  type Verification,
  verify,
  verifyLiveness,
  type VerifyOptions,
  verifyPath,
} from "./verify.ts";
export { OBSERVER } from "./neighbours/refinement.ts";

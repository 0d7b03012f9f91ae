/**
 * The comparison of the designs, and the trial of claims. Kept apart from `verification.ts`, so that
 * a search of a scope loads neither.
 *
 * @module
 */
import type { Judgement } from "./claims/verdict.ts";
import recorded from "./claims/verdicts.json" with { type: "json" };

export { allClaims, trial } from "./claims/trial.ts";
export * from "./claims/verdict.ts";
export * from "./comparison/columns.ts";
export * from "./comparison/compare.ts";
export { classicPostgres } from "./comparison/contenders.ts";
export { BYTES } from "./comparison/meter.ts";

/** The last trial, for pages that cannot wait for one: `claims --ledger spec/claims/verdicts.json`. */
export const recordedJudgements = recorded as readonly Judgement[];

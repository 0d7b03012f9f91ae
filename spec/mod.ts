/**
 * What must be true of a store: the invariants, and the monitor that checks them on a trace.
 *
 * @module
 */

export { allInvariants, invariants, invariantsFor } from "./catalogue/invariants.ts";
export * from "./monitor/mod.ts";
export type { Mutant } from "./catalogue/mutant.ts";
export type { ObservableSystem } from "./search/observable_system.ts";

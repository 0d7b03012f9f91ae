/**
 * The mutants that a cluster can run.
 *
 * @module
 */
import { SIMULATED_MACHINES } from "../../spec/simulation/mod.ts";
import { livenessMutants, mutants } from "../../spec/verification.ts";

/** The mutants of the machines that a cluster has. */
export const MUTANTS = [...mutants, ...livenessMutants].filter(({ rule }) =>
  SIMULATED_MACHINES.test(rule)
);

/** Their names. */
export const CLUSTER_MUTANTS: readonly string[] = MUTANTS.map(({ name }) => name);

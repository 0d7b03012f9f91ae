/**
 * The mutants that a cluster can run.
 *
 * @module
 */
import { hostedMutants, SIMULATED_MACHINES } from "../../spec/hosting.ts";

/** The mutants of the machines that a cluster has. */
export const MUTANTS = hostedMutants.filter(({ rule }) => SIMULATED_MACHINES.test(rule));

/** Their names. */
export const CLUSTER_MUTANTS: readonly string[] = MUTANTS.map(({ name }) => name);

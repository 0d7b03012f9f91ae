/**
 * The mutants that a host of the storage machines can run. This list is apart from the catalogue,
 * which loads the neighbours and the services.
 *
 * @module
 */
import { backtrackMutants } from "./backtrack.ts";
import { cloneMutants } from "./clones.ts";
import { clusterMutants } from "./cluster.ts";
import { forkMutants } from "./forks.ts";
import { membershipMutants } from "./membership.ts";
import type { Mutant } from "./mutant.ts";
import { quorumMutants } from "./quorum.ts";
import { recoveryMutants } from "./recovery.ts";
import { replicaMutants } from "./replica.ts";
import { segmentMutants } from "./segment.ts";
import { simulatedMutants } from "./simulated.ts";
import { writerMutants } from "./writer.ts";

/** The mutants of the protocol's machines. */
export const hostedMutants: readonly Mutant[] = [
  ...quorumMutants,
  ...writerMutants,
  ...segmentMutants,
  ...recoveryMutants,
  ...membershipMutants,
  ...clusterMutants,
  ...replicaMutants,
  ...backtrackMutants,
  ...forkMutants,
  ...simulatedMutants,
  ...cloneMutants,
];

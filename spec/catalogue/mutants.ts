/**
 * All mutants, by mechanism, and the lengths of their counterexamples.
 *
 * @module
 */
import { storageScopes } from "../../model/basics.ts";
import recorded from "./caught.json" with { type: "json" };
import { backtrackMutants } from "../backtrack/mutants.ts";
import { backupMutants } from "../backup/mutants.ts";
import { cloneMutants } from "../clones/mutants.ts";
import { clusterMutants } from "../cluster/mutants.ts";
import { growthMutants } from "../growth/mutants.ts";
import { lifecycleMutants } from "../lifecycle/mutants.ts";
import { membershipMutants } from "../membership/mutants.ts";
import type { Mutant } from "./mutant.ts";
import { neighbourMutants } from "../neighbours/mutants.ts";
import { quorumMutants } from "../quorum/mutants.ts";
import { readMutants } from "../reads/mutants.ts";
import { recoveryMutants } from "../recovery/mutants.ts";
import { replicaMutants } from "../replica/mutants.ts";
import { segmentMutants } from "../segment/mutants.ts";
import { writerMutants } from "../writer/mutants.ts";

const all: readonly Mutant[] = [
  ...quorumMutants,
  ...writerMutants,
  ...segmentMutants,
  ...recoveryMutants,
  ...membershipMutants,
  ...clusterMutants,
  ...lifecycleMutants,
  ...replicaMutants,
  ...readMutants,
  ...backupMutants,
  ...backtrackMutants,
  ...cloneMutants,
  ...growthMutants,
  ...neighbourMutants,
];

/** The mutants that reach a state or take a transition that violates an invariant. */
export const mutants: readonly Mutant[] = all.filter(({ liveness }) => !liveness);

/** The mutants that only a liveness requirement catches. */
export const livenessMutants: readonly Mutant[] = all.filter(({ liveness }) => liveness);

/**
 * The length of the shortest counterexample (a path or a lasso) of each mutant, by name. To update,
 * run `deno task mutants --ledger spec/catalogue/caught.json`.
 */
export const counterexampleLengths: Readonly<Record<string, number>> = recorded;

/**
 * Mutants that count towards {@link mutantsOfFiveMechanisms} although their scopes enable
 * background work (segment queues, garbage collection): their bugs lie elsewhere.
 */
const BESIDE_BACKGROUND_WORK = [
  ...["ack-from-the-incoming-queue", "one-group-recovered", "gap-between-groups-overlooked"],
  ...backtrackMutants.map(({ name }) => name),
];

/** Whether a mutant's scope needs more than the mechanisms of {@link mutantsOfFiveMechanisms}. */
function needsAnotherFeature({ name, scope }: Mutant): boolean {
  const bounds = storageScopes[scope]?.bounds;
  if (bounds === undefined) return false;
  const { membership, reads, replicas, cluster, background, workload, volume } = bounds;
  return Boolean(
    membership || reads || replicas && !cluster ||
      background && !BESIDE_BACKGROUND_WORK.includes(name) ||
      workload.flat().some(({ txn }) => txn) ||
      Object.values(volume.groups).some((shape) => !/^(six|three)Copies$/.test(shape)),
  );
}

/** The mutants of quorum writes, ordered commit, failover, backtrack and clones. */
export const mutantsOfFiveMechanisms: readonly Mutant[] = [
  ...quorumMutants,
  ...writerMutants,
  ...segmentMutants,
  ...recoveryMutants,
  ...clusterMutants,
  ...backtrackMutants,
  ...cloneMutants,
].filter((mutant) => !needsAnotherFeature(mutant));

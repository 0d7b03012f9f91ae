/**
 * The catalogue of all witnesses and refuted claims.
 *
 * @module
 */
import { backtrackWitnesses } from "./backtrack.ts";
import { backupWitnesses, refutedAboutBackups } from "./backup.ts";
import { cloneWitnesses, refutedAboutClones } from "./clones.ts";
import { clusterWitnesses } from "./cluster.ts";
import { forkWitnesses } from "./forks.ts";
import { growthWitnesses, refutedAboutGrowth } from "./growth.ts";
import { lifecycleWitnesses, refutedAboutLifecycle } from "./lifecycle.ts";
import { membershipWitnesses, refutedAboutMembership } from "./membership.ts";
import { neighbourWitnesses } from "./neighbours.ts";
import { readWitnesses, refutedAboutReads } from "./reads.ts";
import { collectedLogWitnesses, recoveryWitnesses, refutedAboutRecoveries } from "./recovery.ts";
import { refutedAboutReplicas, replicaWitnesses } from "./replica.ts";
import { segmentWitnesses } from "./segment.ts";
import type { RefutedClaim, Witness } from "./witness.ts";
import { refutedAboutWriters, writerWitnesses } from "./writer.ts";

export const witnesses: readonly Witness[] = [
  ...writerWitnesses,
  ...segmentWitnesses,
  ...recoveryWitnesses,
  ...collectedLogWitnesses,
  ...membershipWitnesses,
  ...backupWitnesses,
  ...backtrackWitnesses,
  ...forkWitnesses,
  ...cloneWitnesses,
  ...growthWitnesses,
  ...replicaWitnesses,
  ...clusterWitnesses,
  ...lifecycleWitnesses,
  ...readWitnesses,
  ...neighbourWitnesses,
];

/**
 * The witnesses that a scope must reach. A search looks for no others, because an unreachable
 * witness would be evaluated on every step.
 */
export function witnessesOf(scope: string): Witness[] {
  return witnesses.filter(({ scopes }) => scopes.includes(scope));
}

export const refutedClaims: readonly RefutedClaim[] = [
  ...refutedAboutWriters,
  ...refutedAboutRecoveries,
  ...refutedAboutClones,
  ...refutedAboutGrowth,
  ...refutedAboutBackups,
  ...refutedAboutLifecycle,
  ...refutedAboutMembership,
  ...refutedAboutReads,
  ...refutedAboutReplicas,
];

/**
 * The catalogue of all witnesses and refuted claims.
 *
 * @module
 */
import { backtrackWitnesses } from "../backtrack/witnesses.ts";
import { backupWitnesses, refutedAboutBackups } from "../backup/witnesses.ts";
import { cloneWitnesses, refutedAboutClones } from "../clones/witnesses.ts";
import { clusterWitnesses } from "../cluster/witnesses.ts";
import { growthWitnesses, refutedAboutGrowth } from "../growth/witnesses.ts";
import { lifecycleWitnesses, refutedAboutLifecycle } from "../lifecycle/witnesses.ts";
import { membershipWitnesses, refutedAboutMembership } from "../membership/witnesses.ts";
import { neighbourWitnesses } from "../neighbours/witnesses.ts";
import { readWitnesses, refutedAboutReads } from "../reads/witnesses.ts";
import {
  collectedLogWitnesses,
  recoveryWitnesses,
  refutedAboutRecoveries,
} from "../recovery/witnesses.ts";
import { refutedAboutReplicas, replicaWitnesses } from "../replica/witnesses.ts";
import { segmentWitnesses } from "../segment/witnesses.ts";
import type { RefutedClaim, Witness } from "./witness.ts";
import { refutedAboutWriters, writerWitnesses } from "../writer/witnesses.ts";

export const witnesses: readonly Witness[] = [
  ...writerWitnesses,
  ...segmentWitnesses,
  ...recoveryWitnesses,
  ...collectedLogWitnesses,
  ...membershipWitnesses,
  ...backupWitnesses,
  ...backtrackWitnesses,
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

/**
 * The scopes of every kind of system, by one set of names.
 *
 * @module
 */
import recorded from "./ledger.json" with { type: "json" };
import { type Bounds, storageScopes } from "../../model/basics.ts";
import {
  backupScopes,
  type CloneBounds,
  type CloneMachines,
  cloneMachines,
  cloneScopes,
  cloneSystem,
  growthScopes,
  lifecycleScopes,
  type StorageMachines,
  storageMachines,
  storageSystem,
} from "../../model/mod.ts";
import { backupKind } from "../backup/refinement.ts";
import { observableClones } from "../clones/refinement.ts";
import { growthKind } from "../growth/refinement.ts";
import { lifecycleKind } from "../lifecycle/refinement.ts";
import type { Mutant } from "../catalogue/mutant.ts";
import { neighbourScopes } from "../neighbours/scopes.ts";
import {
  buildSystem,
  type ObservableSystem,
  type Scope,
  scopesOf,
  type SystemKind,
} from "./observable_system.ts";
import { type ObservableStorage, observableStorage } from "./refinement.ts";

const storageKind: SystemKind<Bounds, StorageMachines, ObservableStorage> = {
  kind: "storage",
  machinesFor: storageMachines,
  system: (name, bounds, machines) => observableStorage(storageSystem(name, bounds, machines)),
};

/** The page accounting of clones. */
export const cloneKind: SystemKind<CloneBounds, CloneMachines, ObservableSystem> = {
  kind: "clones",
  machinesFor: cloneMachines,
  system: (name, bounds, machines) => observableClones(cloneSystem(name, bounds, machines)),
};

/** The scopes by name: those of the storage, the smallest first, then other systems. */
export const scopes: Readonly<Record<string, Scope>> = {
  ...scopesOf(storageScopes, storageKind),
  ...scopesOf(backupScopes, backupKind),
  ...scopesOf(cloneScopes, cloneKind),
  ...scopesOf(lifecycleScopes, lifecycleKind),
  ...scopesOf(growthScopes, growthKind),
  ...neighbourScopes,
};

/** The names of the scopes that are explored by default, and of the large ones. */
export const [smallScopes, largeScopes] = [false, true].map((large) =>
  Object.keys(scopes).filter((name) => scopes[name]!.isLarge === large)
) as [string[], string[]];

/** The storage system of a scope of the storage, of the correct machines or of a mutant. */
export function storageSystemOfScope(scope: string, mutant?: Mutant): ObservableStorage {
  return buildSystem(storageKind, scope, storageScopes[scope]!.bounds, mutant);
}

// The system of a scope.

/**
 * The system of a scope, of the correct machines or of a mutant.
 *
 * @param symmetry False: segments that differ only by name count as different.
 */
export function systemOfScope(scope: string, mutant?: Mutant, symmetry = true): ObservableSystem {
  const system = scopes[scope]!.system(mutant);
  return mutant?.namesCopies || !symmetry ? { ...system, symmetry: [] } : system;
}

// The recorded size of every scope: how far the invariants are proved. A test explores each scope again
// and finds the same counts, but for the large ones: what is recorded of them was found by hand, at the
// revision that stands beside it. `deno task verify [SCOPE] --ledger spec/search/ledger.json` records again.

/** The exploration of one scope. */
export interface RecordedRun {
  readonly scope: string;
  /** Its bounds, in one line. */
  readonly bounds: string;
  /** Distinct states, with symmetry reduction. */
  readonly states: number;
  /** The same without symmetry reduction. */
  readonly statesWithoutSymmetry: number;
  /** Steps between them. */
  readonly steps: number;
  /** Longest shortest path. */
  readonly depth: number;
  /** How many renamings there are, the one that changes nothing included. */
  readonly symmetry: number;
  /** Checks that arose and were met, by the code of the invariant. */
  readonly checks: Readonly<Record<string, number>>;
  /** How long it took when it was recorded, whatever else the machine did. Unit: seconds. */
  readonly seconds: number;
  /** The first digits of a SHA-256 of all sources that decide a search. */
  readonly revision: string;
}

/** The checks without those that did not arise: a new invariant changes no entry that it is not asked in. */
export function withoutZeros(
  checks: Readonly<Record<string, number>>,
): Readonly<Record<string, number>> {
  return Object.fromEntries(Object.entries(checks).filter(([, met]) => met > 0));
}

/** One entry for each scope. */
export const recordedRuns: readonly RecordedRun[] = recorded;

/** The entries of the scopes that are explored by default. */
export const recordedSmallRuns: readonly RecordedRun[] = recordedRuns
  .filter(({ scope }) => smallScopes.includes(scope));

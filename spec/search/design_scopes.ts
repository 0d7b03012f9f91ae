/**
 * The scopes with which the check of each mechanism begins, and what a scope must reach.
 *
 * @module
 */
import { type Bounds, forkScopes, sixCopies, storageScopes } from "../../model/mod.ts";
import { FIRST_EPOCH } from "../../model/basics.ts";
import type { EventKind } from "../../traces/mod.ts";
import { scopeNamed } from "./scopes.ts";
import type { Witness, WitnessDefinition } from "../witnesses/witness.ts";
import type { Design } from "../designs/design.ts";
import { boundsOf, firstSuspectOf, flawOf } from "../designs/grown_bounds.ts";
import { parseGrown } from "../designs/sizes.ts";

/** The scopes of one line of the report on a design. */
export interface MechanismScopes {
  /** The scopes without which the line does not hold. One that a shape cannot have is left out. */
  readonly required: readonly string[];
  /** Scopes with fixed bounds that are tried if the budget allows. */
  readonly further?: readonly string[];
}

/** The lines of the report on a design. */
export const MECHANISM_SCOPES: Readonly<Record<string, MechanismScopes>> = {
  "quorum-write": { required: ["min-quorum-write", "min-quorum-write+outage+reach"] },
  "ordered-commit": { required: ["min-ordered-commit", "min-ordered-commit+record"] },
  failover: { required: ["min-failover", "min-failover+zombie+later"] },
  backtrack: { required: ["min-backtrack", "min-backtrack+later"] },
  clone: {
    required: ["min-clone", "clone"],
    further: ["clone-rewound", "clone-of-clone-rewound", "clone-of-clone", "clone-limit"],
  },
  members: { required: ["min-members", "min-members+loss", "min-members+repair"] },
  backup: {
    required: ["backup-backtrack"],
    further: ["backup", "backup-retention", "backup-faults"],
  },
};

/** How many states of a mechanism are checked against the rules of the proof, which is slower. */
export const STATES_FOR_THE_PROOF = 3000;

const FIXED: Readonly<Record<string, { bounds: Bounds }>> = { ...storageScopes, ...forkScopes };

/** Returns why a design cannot run in a scope, or undefined if it can. */
export function whyNotIn(scope: string, { shape }: Design): string | undefined {
  const grown = parseGrown(scope);
  if (grown) return flawOf(grown, shape ?? sixCopies);
  if (!/^(storage|backups|clones|forks)$/.test(scopeNamed(scope)!.kind)) {
    return "it has none of the storage machines";
  }
  const { membership, destroyed } = FIXED[scope]?.bounds ?? {};
  return shape && (membership ?? destroyed) && "it is written for its own copies and quorums";
}

/** A situation that a scope is for. A design that never gets there violates nothing. */
type Goal = WitnessDefinition;

const anyEvent = (on: EventKind): Witness => (
  { id: on, summary: `a ${on}`, scopes: [], on, seen: () => true }
);

/** What a search of a scope must reach: its last commits, and the end of each of its operations. */
export function goalsOf(scope: string, { shape = sixCopies }: Design): Witness[] {
  const { kind } = scopeNamed(scope)!;
  if (kind === "backups") return [anyEvent("restore")];
  if (kind === "clones") return [anyEvent("clone")];
  const grown = parseGrown(scope);
  const { workload, recovery, membership } = grown ? boundsOf(grown, shape) : FIXED[scope]!.bounds;
  const acknowledged = (records: Bounds["workload"] = []): Goal[] =>
    records.flat().flatMap(({ commits }) => commits ?? []).slice(-1).map((commit) => ({
      id: `commit ${commit}`,
      summary: `the acknowledgement of commit ${commit}`,
      scopes: [],
      on: "commit-acked",
      seen: (_, { txn }) => txn === commit,
    }));
  const opened: Goal = {
    id: "open",
    summary: kind === "forks" ? "an open clone" : "the next writer's opening",
    scopes: [],
    on: "open",
    seen: (_, { vepoch = FIRST_EPOCH }) => vepoch > FIRST_EPOCH,
  };
  const replaced: Goal = {
    id: "change",
    summary: "the end of a change of members",
    scopes: [],
    on: "group",
    seen: (_, { members }) => members.every(({ segment }) => segment !== firstSuspectOf(shape)),
  };
  return [
    ...acknowledged(workload),
    ...recovery?.backtrackTo === undefined ? [] : [anyEvent("backtrack")],
    ...recovery ? [opened] : [],
    ...acknowledged(recovery?.workload),
    ...grown && membership ? [replaced] : [],
  ] as Witness[];
}

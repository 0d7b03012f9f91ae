/**
 * Which scopes and mutants every run of the tests searches, and what is asked of each. The others
 * take minutes: the files in `spec/exhaustive/` search them.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { explore } from "../../checker/mod.ts";
import { print } from "../../traces/mod.ts";
import { recordedCoverage, verifyWithCoverage } from "../search/coverage.ts";
import { allInvariants } from "../catalogue/invariants.ts";
import { livenessRequirements } from "../search/liveness_properties.ts";
import { counterexampleLengths, mutants } from "../catalogue/mutants.ts";
import type { Mutant } from "../catalogue/mutant.ts";
import { stateFactsOf } from "../search/observable_system.ts";
import { refutedClaims } from "../catalogue/witnesses.ts";
import { recordedSmallRuns, systemOfScope, withoutZeros } from "../search/scopes.ts";
import { type Verification, verify, verifyLiveness, verifyPath } from "../search/verify.ts";
import type { RefutedClaim } from "../catalogue/witness.ts";
import { verdictsOn } from "./verdicts.ts";

/** The scopes that are not explored by hand, those with the fewest steps first. */
const bySize = recordedSmallRuns.toSorted((one, other) => one.steps - other.steps);

/**
 * For each invariant the smallest scope that triggers it, if a search takes at most 50,000
 * steps there, and the one counted by hand.
 */
export const quickScopes: ReadonlySet<string> = new Set([
  "tiny",
  ...allInvariants.flatMap(({ code }) => {
    const smallest = bySize.find(({ checks }) => checks[code]);
    return smallest !== undefined && smallest.steps <= 50_000 ? [smallest.scope] : [];
  }),
]);

/** For each invariant the mutant that breaks it in the fewest steps, if those are at most twelve. */
export const quickMutants: ReadonlySet<Mutant> = new Set(
  allInvariants.flatMap(({ code }) =>
    mutants.filter(({ caughtBy }) => caughtBy === code)
      .sort((one, other) => lengthOf(one) - lengthOf(other))
      .slice(0, 1)
      .filter((mutant) => lengthOf(mutant) <= 12)
  ),
);

/** The claims that a short search refutes. */
export const quicklyRefuted: readonly RefutedClaim[] = refutedClaims
  .filter(({ path }) => path.length <= 6);

/** For each requirement of liveness the smallest of the scopes that it is made for. */
export const quickLivenessScopes: ReadonlySet<string> = new Set(
  livenessRequirements.map(({ scopes }) => smallestOf(scopes)),
);

/** The one of these scopes with the fewest steps. */
export function smallestOf(scopes: readonly string[]): string {
  return bySize.find(({ scope }) => scopes.includes(scope))!.scope;
}

function lengthOf({ name }: Mutant): number {
  return counterexampleLengths[name] ?? Infinity;
}

/** What to do where counts differ from the ledger for a good reason, such as a new invariant. */
export const RECORD_COUNTS =
  "new counts are recorded by deno task verify --ledger spec/search/ledger.json";

/** Searches a whole scope: no invariant breaks, and counts and coverage are those on record. */
export function assertScopeHolds(scope: string): Verification {
  const run = verifyWithCoverage(scope);
  const { violation, complete, checks, states, depth } = run.exploration;
  const { statesWithoutSymmetry, transitions: steps } = run.exploration;
  assertEquals([violation, complete, run.missing], [undefined, true, []]);
  const recorded = recordedSmallRuns.find((entry) => entry.scope === scope)!;
  assertEquals(
    { ...recorded, states, statesWithoutSymmetry, steps, depth, checks: withoutZeros(checks) },
    recorded,
    RECORD_COUNTS,
  );
  const hint = `it is recorded by deno task coverage ${scope} --ledger spec/search/coverage.json`;
  assertEquals(run.coverage, recordedCoverage[scope], hint);
  return run;
}

/**
 * Searches a mutant with the one invariant that must catch it, which then breaks in the printed
 * trace of the counterexample, too, and in the last step where XState alone plays it again.
 */
export function assertMutantIsCaught(mutant: Mutant): void {
  const asked = allInvariants.filter(({ code }) => code === mutant.caughtBy);
  const run = verify(mutant.scope, { mutant, invariants: asked });
  const { exploration: { violation }, counterexample } = run;
  assert(violation !== undefined && counterexample !== undefined, "not caught");
  assertEquals(violation.property, mutant.caughtBy);
  assertEquals(violation.path.length, lengthOf(mutant));

  const text = counterexample.map((event) => `${print(event)}\n`).join("");
  assertEquals(verdictsOn(text, asked).map(({ verdict }) => verdict), ["violated"]);

  const { steps } = verifyPath(systemOfScope(mutant.scope, mutant), violation.path, asked);
  const broken = steps.flatMap(({ broken }, at) =>
    broken.map(({ violation: { why } }) => ({ why, at }))
  );
  const last = violation.path.length - (violation.inTerminalState ? 0 : 1);
  assertEquals(broken, [{ why: violation.why, at: last }]);
}

/** Searches the scope of a claim: a state refutes it after as many steps as its path has. */
export function assertRefutedByNoShorterPath(
  { id, scope, holds, summary, path }: RefutedClaim,
): void {
  const system = systemOfScope(scope);
  const factsIn = stateFactsOf(system);
  const { violation } = explore(system, {
    properties: {
      always: [id],
      sometimes: [],
      onTransition({ after }) {
        if (holds(factsIn(after)) === true) return { checks: [1], witnessed: [] };
        return {
          checks: [0],
          witnessed: [],
          violation: { property: 0, why: `Not so: ${summary}` },
        };
      },
    },
  });
  // Which of the shortest paths is found depends on the order of the search.
  assertEquals(violation?.path.length, path.length);
}

/** Checks the requirements of liveness that are made for a scope over all its fair behaviours. */
export function assertHappensEventually(scope: string): void {
  const requirements = livenessRequirements.filter(({ scopes }) => scopes.includes(scope));
  for (const { requirement, liveness } of verifyLiveness(scope, { requirements }).findings) {
    const found = new Set(liveness.verdicts.map(({ verdict }) => verdict));
    assertEquals(found, new Set(["holds"]), requirement.code);
  }
}

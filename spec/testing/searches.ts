/**
 * The scopes and mutants that the quick tests search, and the assertions on each. The others take
 * minutes, and are searched by the files in `spec/exhaustive/`.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import {
  type Exploration,
  explore,
  memoizeTransitionRule,
  type Properties,
  type PropertyResults,
} from "../../model/checker/mod.ts";
import { storageScopes } from "../../model/basics.ts";
import { print } from "../../traces/mod.ts";
import { allInvariants, invariantsFor } from "../invariants/catalogue.ts";
import { livenessRequirements } from "../search/liveness_requirements.ts";
import { counterexampleLengths, mutants } from "../mutants/catalogue.ts";
import type { Mutant } from "../mutants/mutant.ts";
import { tieOfScope } from "../proof/tie_of_scopes.ts";
import { FactHistory } from "../search/facts/fact_history.ts";
import { refutedClaims, witnessesOf } from "../witnesses/catalogue.ts";
import { modelProperties } from "../search/properties.ts";
import { recordedSmallRuns, systemOfScope } from "../search/scopes.ts";
import { verify, verifyLiveness, verifyPath } from "../search/verify.ts";
import type { RefutedClaim } from "../witnesses/witness.ts";
import { verdictsOn } from "./verdicts.ts";

/** The scopes that are explored by default, sorted by their number of transitions. */
const bySize = recordedSmallRuns.toSorted((one, other) => one.steps - other.steps);

/** The scopes that the quick tests search: small ones, of different kinds of systems. */
export const quickScopes: ReadonlySet<string> = new Set(
  ["tiny", "long-mtr", "replica-sixteen", "life-clone", "clone-rewound", "dsql-journal"],
);

/** For each invariant, the mutant with the shortest counterexample in a quick scope, if any. */
export const quickMutants: ReadonlySet<Mutant> = new Set(
  allInvariants.flatMap(({ code }) =>
    mutants.filter(({ caughtBy, scope }) => caughtBy === code && quickScopes.has(scope))
      .sort((one, other) => lengthOf(one) - lengthOf(other))
      .slice(0, 1)
  ),
);

/** The claims that a short search refutes. */
export const quicklyRefuted: readonly RefutedClaim[] = refutedClaims
  .filter(({ path }) => path.length <= 3);

/** For each liveness requirement, the smallest scope that the requirement names. */
export const quickLivenessScopes: ReadonlySet<string> = new Set(
  livenessRequirements.map(({ scopes }) => smallestOf(scopes)),
);

/** The scope, among `scopes`, with the fewest transitions. */
export function smallestOf(scopes: readonly string[]): string {
  return bySize.find(({ scope }) => scopes.includes(scope))!.scope;
}

function lengthOf({ name }: Mutant): number {
  return counterexampleLengths[name] ?? Infinity;
}

/** The hint for a search whose size differs from the ledger, as after a change of the model. */
const RECORD_COUNTS =
  "new counts are recorded by deno task verify --ledger spec/search/ledger.json";

/** Whether the proof covers every move of a scope. It does not cover forward backtracks. */
export function isCoveredByProof(scope: string): boolean {
  return scope in storageScopes && storageScopes[scope]!.bounds.recovery?.forwardTo === undefined;
}

/** Adds the rules of the proof to the invariants, so that one search checks both. */
function withRules(invariants: Properties, rules: Properties): Properties {
  const all = () => true;
  const numbered = ({ violation }: PropertyResults) =>
    violation && { ...violation, property: invariants.always.length + violation.property };
  // The rules are memoized apart, because the invariants read much more of a state.
  const brokenRuleIn = memoizeTransitionRule((step) =>
    numbered(rules.onTransition(step, all, all))
  );
  return {
    ...invariants,
    always: [...invariants.always, ...rules.always],
    onInitialState(state, isChecked) {
      const violation = numbered(rules.onInitialState!(state, all));
      return { ...invariants.onInitialState!(state, isChecked), ...violation && { violation } };
    },
    onTransition(step, isSought, isChecked) {
      const violation = brokenRuleIn(step);
      const results = invariants.onTransition(step, isSought, isChecked);
      return violation ? { ...results, violation } : results;
    },
  };
}

/** Checks every step of a scope against the invariants, and against the rules of the proof. */
export function searchInvariantsAndRules(scope: string, mutant?: Mutant): Exploration {
  const system = systemOfScope(scope, mutant);
  const invariants = modelProperties(system, invariantsFor(system), witnessesOf(scope));
  const properties = isCoveredByProof(scope)
    ? withRules(invariants, tieOfScope(scope, mutant).properties)
    : invariants;
  const exploration = explore(system, { properties });
  if (!exploration.violation) assertEquals(invariants.undecided, new Map());
  return exploration;
}

/**
 * Asserts that a scope violates no invariant and no rule of the proof, that it reaches its
 * witnesses, and that its counts are as recorded.
 */
export function assertScopeHolds(scope: string): Exploration {
  const exploration = searchInvariantsAndRules(scope);
  const { violation, complete, states, depth, witnesses } = exploration;
  const { statesWithoutSymmetry, transitions: steps } = exploration;
  const missing = witnessesOf(scope).filter(({ id }) => witnesses[id] === undefined);
  assertEquals([violation, complete, missing], [undefined, true, []]);
  const recorded = recordedSmallRuns.find((entry) => entry.scope === scope)!;
  assertEquals(
    { ...recorded, states, statesWithoutSymmetry, steps, depth },
    recorded,
    RECORD_COUNTS,
  );
  return exploration;
}

/** The name and the code of the invariant that catches a mutant, for the title of a test. */
export function catcherOf({ caughtBy }: Mutant): string {
  return `${allInvariants.find(({ code }) => code === caughtBy)!.id} (${caughtBy})`;
}

/**
 * Asserts that a mutant violates its invariant in three ways: in the search, in the printed
 * counterexample trace, and in the last step of a replay with plain XState.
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

/** Asserts that the shortest path that refutes a claim is as long as the claim's recorded path. */
export function assertRefutedByNoShorterPath(
  { id, scope, holds, summary, path }: RefutedClaim,
): void {
  const system = systemOfScope(scope);
  const history = new FactHistory(system);
  const holdsIn = history.question((facts) => holds(facts) === true);
  const { violation } = explore(system, {
    properties: {
      always: [id],
      sometimes: [],
      history,
      onTransition({ after }) {
        if (holdsIn(after)) return { checks: [1], witnessed: [] };
        return {
          checks: [0],
          witnessed: [],
          violation: { property: 0, why: `Not so: ${summary}` },
        };
      },
    },
  });
  // Compare only lengths: the search order determines which shortest path is found.
  assertEquals(violation?.path.length, path.length);
}

/** Asserts that the liveness requirements of a scope hold in all fair behaviours. */
export function assertHappensEventually(scope: string): void {
  const requirements = livenessRequirements.filter(({ scopes }) => scopes.includes(scope));
  for (const { requirement, liveness } of verifyLiveness(scope, { requirements }).findings) {
    const found = new Set(liveness.verdicts.map(({ verdict }) => verdict));
    assertEquals(found, new Set(["holds"]), requirement.code);
  }
}

/** Checks every step of a scope against the rules of the proof. */
export function searchProofRules(scope: string, mutant?: Mutant): Exploration {
  const { system, properties } = tieOfScope(scope, mutant);
  return explore(system, { properties });
}

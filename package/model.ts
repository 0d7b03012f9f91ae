/**
 * The model of the storage, with its scopes and mutants. See `docs/library/model.md`.
 *
 * @module
 */
import type { System } from "../checker/mod.ts";
import { invariantsAsked, mutantNamed, scopesNamed } from "../conformance/commands/scopes.ts";
import * as spec from "../spec/verification.ts";
import type { TraceEvent } from "../traces/mod.ts";

/** Bounds within which the model is explored to the end. */
export interface Scope {
  /** Such as `tiny`. */
  readonly name: string;
  /** What can happen in it. */
  readonly summary: string;
  /** True if exploring it takes minutes or hours. */
  readonly isLarge: boolean;
}

/** The model with one rule broken. */
export interface Mutant {
  /** Such as `ack-at-three`. */
  readonly name: string;
  /** The bug, in one sentence. */
  readonly summary: string;
  /** The smallest scope that shows it. */
  readonly scope: string;
  /** The code of the invariant that catches it. */
  readonly caughtBy: string;
}

/** Every scope. */
export const scopes: readonly Scope[] = Object.entries(spec.scopes)
  .map(([name, { summary, isLarge }]) => ({ name, summary, isLarge }));

/** Every mutant that violates an invariant. */
export const mutants: readonly Mutant[] = spec.mutants
  .map(({ name, summary, scope, caughtBy }) => ({ name, summary, scope, caughtBy }));

/** How a scope is explored. */
export interface ScopeOptions {
  /** The name of a mutant to explore instead of the correct machines. */
  readonly mutant?: string;
  /** Only these invariants, by code or id. */
  readonly only?: readonly string[];
  /** Stops after this many states. */
  readonly maxStates?: number;
}

/** What {@link verifyScope} found. */
export interface ScopeReport {
  /** Unjudged: the search did not end, or nothing put the invariants to the test. */
  readonly verdict: "holds" | "violated" | "unjudged";
  /** Distinct states, with symmetry reduction. */
  readonly states: number;
  /** A shortest run that violates an invariant: the code of that, the moves, and their trace. */
  readonly violation?: {
    readonly invariant: string;
    readonly path: readonly string[];
    readonly trace: readonly TraceEvent[];
  };
}

/** Explores a scope to its end or to the first violation. Throws for a name that does not exist. */
export function verifyScope(scope: string, options: ScopeOptions = {}): ScopeReport {
  const { exploration: { states, complete, checks, violation }, counterexample } = spec.verify(
    scope,
    {
      mutant: mutantFor(scope, options.mutant),
      invariants: invariantsAsked(options),
      ...options.maxStates !== undefined && { maxStates: options.maxStates },
    },
  );
  const isJudged = complete && Object.values(checks).some((count) => count > 0);
  if (!violation) return { verdict: isJudged ? "holds" : "unjudged", states };
  const { property: invariant, path } = violation;
  return { verdict: "violated", states, violation: { invariant, path, trace: counterexample! } };
}

/** The machines and moves of a scope, for the checker and the charts. Throws for an unknown name. */
export function systemOf(scope: string, mutant?: string): System {
  return spec.systemOfScope(scope, mutantFor(scope, mutant));
}

function mutantFor(scope: string, name: string | undefined) {
  const mutant = name === undefined ? undefined : mutantNamed(name);
  scopesNamed([scope], mutant); // refuses an unknown scope, and one of other machines
  return mutant;
}

/**
 * The model of the storage, with its scopes and mutants. See `docs/library/model.md`.
 *
 * @module
 */
import type { System } from "../checker/mod.ts";
import { invariantsAsked, mutantNamed, scopesNamed } from "../conformance/searches/names.ts";
import * as spec from "../spec/verification.ts";
import type { TraceEvent } from "../traces/mod.ts";

/** Bounds within which the model can be explored exhaustively. */
export interface Scope {
  /** The name of the scope, such as `tiny`. */
  readonly name: string;
  /** What can happen in the scope. */
  readonly summary: string;
  /** True if exploring the scope takes minutes or hours. */
  readonly isLarge: boolean;
}

/** The model with one rule broken. */
export interface Mutant {
  /** The name of the mutant, such as `ack-at-three`. */
  readonly name: string;
  /** The bug, in one sentence. */
  readonly summary: string;
  /** The smallest scope in which the mutant is caught. */
  readonly scope: string;
  /** The code of the invariant that catches the mutant. */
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
  /** The codes or names of the invariants to check. Default: all. */
  readonly only?: readonly string[];
  /** Stops after this many states. */
  readonly maxStates?: number;
}

/** What {@link verifyScope} found. */
export interface ScopeReport {
  /** `unknown` means that the search was incomplete, or that no invariant was triggered. */
  readonly verdict: "holds" | "violated" | "unknown";
  /** Distinct states, with symmetry reduction. */
  readonly states: number;
  /** A shortest run that violates an invariant: the invariant's code, the moves and the trace. */
  readonly violation?: {
    readonly invariant: string;
    readonly path: readonly string[];
    readonly trace: readonly TraceEvent[];
  };
}

/** Explores a scope completely, or up to the first violation. Throws for an unknown name. */
export function verifyScope(scope: string, options: ScopeOptions = {}): ScopeReport {
  const { exploration: { states, complete, checks, violation }, counterexample } = spec.verify(
    scope,
    {
      mutant: mutantFor(scope, options.mutant),
      invariants: invariantsAsked(options),
      ...options.maxStates !== undefined && { maxStates: options.maxStates },
    },
  );
  const isConclusive = complete && Object.values(checks).some((count) => count > 0);
  if (!violation) return { verdict: isConclusive ? "holds" : "unknown", states };
  const { property: invariant, path } = violation;
  return { verdict: "violated", states, violation: { invariant, path, trace: counterexample! } };
}

/** A scope's machines and moves, for the checker and the charts. Throws for an unknown name. */
export function systemOf(scope: string, mutant?: string): System {
  return spec.systemOfScope(scope, mutantFor(scope, mutant));
}

function mutantFor(scope: string, name: string | undefined) {
  const mutant = name === undefined ? undefined : mutantNamed(name);
  scopesNamed([scope], mutant); // rejects an unknown scope, or one without the mutant's machine
  return mutant;
}

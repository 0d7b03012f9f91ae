/**
 * Searches generated mutants one at a time with `verify`, as a reference for the shared search.
 * This module is loaded from the instrumented copy of the sources.
 *
 * @module
 */
import { invariantsFor } from "../../../spec/mod.ts";
import { type RecordedRun, systemOfScope, verify, verifyPath } from "../../../spec/verification.ts";
import { growthLimit } from "../model_mutants.ts";
import { CORRECT, under } from "../switched_system.ts";

export { mutationScopes, runModelMutants } from "../model_mutants.ts";

/** The mutants that a search of a scope reaches. */
export function reachedIn({ scope }: RecordedRun): Set<number> {
  const reached = new Set<number>();
  under(CORRECT, () => verify(scope), (mutant) => reached.add(mutant));
  return reached;
}

/** Reports whether a scope kills a mutant and, if not, whether the state and step counts change. */
export function plainOutcome(
  mutant: number,
  run: RecordedRun,
): "killed" | "other counts" | "same counts" {
  try {
    const { exploration: { violation, complete, states, transitions }, missing } = under(
      mutant,
      () => verify(run.scope, { maxStates: growthLimit(run) }),
    );
    if (violation || !complete || missing.length > 0) return "killed";
    return states === run.states && transitions === run.steps ? "same counts" : "other counts";
  } catch {
    return "killed";
  }
}

/** Returns the invariants that a path violates under a mutant, replayed with plain XState. */
export function violatedBy(mutant: number, scope: string, path: readonly string[]): string[] {
  return under(mutant, () => {
    const system = systemOfScope(scope);
    return verifyPath(system, path, invariantsFor(system));
  }).violations.map(({ invariant }) => invariant.code);
}

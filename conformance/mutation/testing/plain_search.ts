/**
 * Generated mutants searched by `verify`, one search after the other: the yardstick of the shared
 * search. It runs in the instrumented copy.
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

/** Whether a mutant dies in a scope, and else whether its numbers of states and steps are others. */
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

/** The invariants that a path violates under a mutant, played by XState alone. */
export function violatedBy(mutant: number, scope: string, path: readonly string[]): string[] {
  return under(mutant, () => {
    const system = systemOfScope(scope);
    return verifyPath(system, path, invariantsFor(system));
  }).violations.map(({ invariant }) => invariant.code);
}

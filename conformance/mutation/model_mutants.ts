/**
 * Runs the generated mutants of the model in each scope, smallest scope first. This module is
 * loaded from the instrumented copy of the sources.
 *
 * @module
 */
import { type RecordedRun, recordedSmallRuns, scopes } from "../../spec/verification.ts";
import type { Outcome } from "./outcome.ts";
import { type Kill, SharedSearch } from "./shared_search.ts";
import { CORRECT, SwitchedSystem } from "./switched_system.ts";
import type { VisibleGraph } from "./visible_graph.ts";

/**
 * Estimates the cost of searching a scope. Each state costs more in a scope with many symmetries.
 */
const costOf = ({ steps, symmetry }: RecordedRun) => steps * Math.max(1, symmetry / 16);

/**
 * Scopes of over 50,000 steps that are searched because no smaller scope triggers some invariant.
 */
const LARGER_SCOPES = ["failover-endpoints"];

/** The scopes in which mutants are searched, cheapest first. */
export const mutationScopes: readonly RecordedRun[] = recordedSmallRuns
  .filter(({ scope, steps }) => steps <= 50_000 || LARGER_SCOPES.includes(scope))
  .toSorted((one, other) => costOf(one) - costOf(other));

/**
 * The state limit in a scope. A mutant that exceeds it is assumed to have infinitely many states.
 */
export const growthLimit = ({ states }: RecordedRun): number => 4 * states + 1000;

/**
 * The number of results that mutants may cache before a shared search restarts: a few gigabytes.
 */
const MAX_KEPT = 800_000;

/**
 * Returns false if a scope cannot run the code of a file. Only neighbour scopes run code in
 * `model/neighbours/` (a test checks this), but neighbour scopes also use helpers from other
 * folders.
 */
export function mayReach(scope: string, file = ""): boolean {
  return !file.startsWith("model/neighbours/") || scopes[scope]!.kind.startsWith("neighbour ");
}

/**
 * Yields each mutant's outcome as soon as the outcome is final. Mutants do not affect each other.
 *
 * @param files The file of each mutant, by mutant number. If omitted, no scope is skipped.
 */
export function* runModelMutants(
  mutants: readonly number[],
  onProgress?: (text: string) => void,
  runs: readonly RecordedRun[] = mutationScopes,
  files: readonly string[] = [],
): Generator<[number, Outcome]> {
  const alive = new Map(mutants.map((one): [number, Outcome] => [one, { kind: "unreached" }]));
  for (const [nth, run] of runs.entries()) {
    const waiting = new Map([...alive].filter(([mutant]) => mayReach(run.scope, files[mutant])));
    while (waiting.size > 0) {
      for (const [mutant, outcome] of runInScope(run, waiting)) {
        onProgress?.(`${run.scope}, scope ${nth + 1} of ${runs.length}: ${alive.size} alive`);
        waiting.delete(mutant);
        alive.set(mutant, outcome);
        if (outcome.kind !== "killed") continue;
        alive.delete(mutant);
        yield [mutant, outcome];
      }
    }
  }
  yield* alive;
}

/** Searches one more scope, and yields the updated outcomes of as many mutants as fit in memory. */
function* runInScope(
  run: RecordedRun,
  mutants: ReadonlyMap<number, Outcome>,
): Generator<[number, Outcome]> {
  const { scope } = run;
  const switched = new SwitchedSystem(scope, mutants.keys());
  const shared = new SharedSearch(switched);
  const correct = shared.search(CORRECT, Infinity);
  if (
    "by" in correct || correct.offsets.length - 1 !== run.states ||
    correct.targets.length !== run.steps
  ) {
    throw new Error(
      `scope ${scope} is not as spec/search/ledger.json has it: verify it first`,
    );
  }
  switched.isComparing = false;
  const search = (mutant: number): Kill | VisibleGraph => {
    if (!switched.rebuilt.has(mutant)) return shared.search(mutant, growthLimit(run));
    try {
      const alone = new SharedSearch(new SwitchedSystem(scope, [], mutant), shared.labels);
      return alone.search(CORRECT, growthLimit(run));
    } catch {
      return { by: "error" };
    }
  };
  const outcomeOf = (mutant: number, before: Outcome): Outcome => {
    const found = switched.differing.has(mutant) ? search(mutant) : undefined;
    if (found && "by" in found) return { kind: "killed", scope, ...found };
    if (before.kind === "survived" || !switched.reached.has(mutant)) return before;
    const difference = found && shared.labels.difference(correct, found);
    return difference ? { kind: "survived", scope, difference } : { kind: "equivalent" };
  };
  const most = shared.kept + MAX_KEPT;
  for (const [mutant, before] of mutants) {
    if (shared.kept <= most || !switched.differing.has(mutant)) {
      yield [mutant, outcomeOf(mutant, before)];
    }
  }
}

/**
 * Runs the generated mutants of the model, scope by scope, the smallest first. It runs in the
 * instrumented copy of the sources.
 *
 * @module
 */
import { type RecordedRun, recordedSmallRuns, scopes } from "../../spec/verification.ts";
import type { Outcome } from "./outcome.ts";
import { type Kill, SharedSearch } from "./shared_search.ts";
import { CORRECT, SwitchedSystem } from "./switched_system.ts";
import type { VisibleGraph } from "./visible_graph.ts";

/** A new state costs more where it has many renamings. */
const costOf = ({ steps, symmetry }: RecordedRun) => steps * Math.max(1, symmetry / 16);

/**
 * The bounds of "equivalent within bounds": the scopes of up to 50,000 steps, and those of up to
 * 100,000 that are the first to trigger an invariant.
 */
export const mutationScopes: readonly RecordedRun[] = recordedSmallRuns
  .toSorted((one, other) => costOf(one) - costOf(other))
  .filter((run, _, all) =>
    run.steps <= 50_000 || run.steps <= 100_000 &&
      Object.keys(run.checks).some((code) => all.find(({ checks }) => checks[code]) === run)
  );

/** A mutant with more states than this is taken to have no end of them. */
export const growthLimit = ({ states }: RecordedRun): number => 4 * states + 1000;

/** Results that mutants may add to a shared search before it begins anew: a few gigabytes. */
const MAX_KEPT = 800_000;

/**
 * False if a scope cannot run the code of a file: only their own scopes are made of the neighbours,
 * and a test keeps it so. The reverse does not hold, for they use helpers of the other folders.
 */
export function mayReach(scope: string, file = ""): boolean {
  return !file.startsWith("model/neighbours/") || scopes[scope]!.kind.startsWith("neighbour ");
}

/**
 * Gives the outcome of each mutant as soon as it is final. It does not depend on the others.
 *
 * @param files The file of each mutant, by its number. Without it, no scope is skipped.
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

/** The outcomes after one more scope, of as many mutants as memory allows. */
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

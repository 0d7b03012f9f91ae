/**
 * Shrinks a failing schedule by delta debugging.
 *
 * @module
 */
import { DeltaDebugger } from "../../checker/delta_debugger.ts";
import type { Plan } from "./schedule/plan.ts";

/** The result of shrinking a failing schedule. */
export interface Shrunk {
  /** The number of steps before shrinking. */
  readonly from: number;
  /** True if removing any one remaining step made the failure disappear. */
  readonly isMinimal: boolean;
  /** How often the shrunk schedule was run again. */
  readonly repeats: number;
  /** How many of the repeated runs failed again. */
  readonly recurrences: number;
}

/** The number of seeds to try per shorter schedule. Removing a step changes all later timing. */
const SEEDS_IN_VIRTUAL_TIME = 12;

/** How often a failure on real servers is repeated, if there is time. */
const REPEATS = 3;

/**
 * Shrinks a failing plan.
 *
 * @param fails Runs a plan, and returns whether it fails like the original. `isKept` is true if a
 * failing plan becomes the shortest so far.
 * @param limits Real servers get `seconds`, half of them for shrinking. Virtual time has no limit.
 */
export async function shrunk(
  first: Plan,
  fails: (plan: Plan, isKept: boolean) => Promise<boolean>,
  { isVirtual, seconds }: { readonly isVirtual: boolean; readonly seconds: number },
): Promise<Shrunk> {
  const began = performance.now();
  const hasTime = (share: number) =>
    isVirtual || performance.now() < began + share * seconds * 1000;
  let best = first;
  const search = new DeltaDebugger(first.steps);
  for (const steps of search.candidates()) {
    if (!hasTime(0.5)) break;
    for (let nth = 0; nth < (isVirtual ? SEEDS_IN_VIRTUAL_TIME : 1); nth++) {
      const plan = { ...first, seed: best.seed + nth, steps };
      if (!await fails(plan, true)) continue;
      best = plan;
      search.keep(steps);
      break;
    }
  }
  let repeats = 0;
  let recurrences = 0;
  do {
    repeats++;
    if (await fails(best, false)) recurrences++;
  } while (repeats < (isVirtual ? 1 : REPEATS) && hasTime(1));
  return { from: first.steps.length, isMinimal: search.isMinimal, repeats, recurrences };
}

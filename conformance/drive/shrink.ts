/**
 * Shrinks a failing schedule by delta debugging. Source: Zeller and Hildebrandt, "Simplifying and
 * Isolating Failure-Inducing Input", 2002.
 *
 * @module
 */
import type { Plan } from "./run/run.ts";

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
  let isMinimal = false;
  const isSpared = async (start: number, size: number) => {
    for (let nth = 0; nth < (isVirtual ? SEEDS_IN_VIRTUAL_TIME : 1); nth++) {
      const plan = { seed: best.seed + nth, steps: best.steps.toSpliced(start, size) };
      if (await fails(plan, true)) return void (best = plan);
    }
  };
  for (let size = best.steps.length; !isMinimal && hasTime(0.5);) {
    const before = best;
    let end = best.steps.length;
    for (size = Math.ceil(size / 2) || 1; end > 0 && hasTime(0.5); end -= size) {
      await isSpared(Math.max(0, end - size), Math.min(size, end));
    }
    isMinimal = size === 1 && end <= 0 && best === before;
  }
  let repeats = 0;
  let recurrences = 0;
  do if (await fails(best, false)) recurrences++; while (
    ++repeats < (isVirtual ? 1 : REPEATS) && hasTime(1)
  );
  return { from: first.steps.length, isMinimal, repeats, recurrences };
}

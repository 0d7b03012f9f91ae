/**
 * Shrinks a failing schedule by delta debugging. Source: Zeller and Hildebrandt, "Simplifying and
 * Isolating Failure-Inducing Input", 2002.
 *
 * @module
 */
import type { Plan } from "./run.ts";

/** What became of a failing schedule. */
export interface Shrunk {
  /** How many steps it had. */
  readonly from: number;
  /** True if the failure did not come back without any one of the steps that are left. */
  readonly isMinimal: boolean;
  /** How often the shrunk schedule was run again. */
  readonly repeats: number;
  /** How often the failure came back then. */
  readonly recurrences: number;
}

/** Without a step, every later message is timed otherwise. So other seeds are tried as well. */
const SEEDS_IN_VIRTUAL_TIME = 12;

/** How often a failure on real servers is repeated, if there is time. */
const REPEATS = 3;

/**
 * @param fails Runs a plan, and says whether it fails as the first one did. `isKept` is true if the
 * plan is then the shortest so far.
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
  let [best, isMinimal] = [first, false];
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
  let [repeats, recurrences] = [0, 0];
  do if (await fails(best, false)) recurrences++; while (
    ++repeats < (isVirtual ? 1 : REPEATS) && hasTime(1)
  );
  return { from: first.steps.length, isMinimal, repeats, recurrences };
}

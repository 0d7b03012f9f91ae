/**
 * Shrinks a failing schedule by delta debugging.
 *
 * @module
 */
import { DeltaDebugger } from "../../../checker/delta_debugger.ts";
import type { Plan } from "./plan.ts";
import type { Schedule } from "./step.ts";

/** How often a schedule has failed when it was run again. */
export interface Recurrence {
  readonly runs: number;
  readonly failures: number;
}

/** The result of shrinking a failing schedule. */
export interface ShrunkSchedule {
  /** The number of steps before shrinking. */
  readonly from: number;
  /** True if removing any one remaining step made the failure disappear. */
  readonly isMinimal: boolean;
  /** The runs of the shrunk schedule. */
  readonly again: Recurrence;
  /** For each variant that was tried with another value: true if the schedule then passed. */
  readonly needsVariant?: Readonly<Record<string, boolean>>;
}

/** What shrinking may use. */
export interface ShrinkLimits {
  readonly isVirtual: boolean;
  /** Real time, also for a store with virtual time. */
  readonly seconds: number;
  /** How many steps had begun at the violation. Default: all. */
  readonly stepsBefore?: number | undefined;
  /** The variants that may be changed, each with its values. */
  readonly variants?: readonly (readonly [name: string, values: readonly string[]])[];
}

/** The number of seeds to try per shorter schedule. Removing a step changes all later timing. */
const SEEDS_IN_VIRTUAL_TIME = 4;

/** How often a schedule on real servers is run to see whether its failure is flaky. */
const REPEATS = 3;

/** How often a shorter schedule is tried on real servers, if the failure is flaky. */
const TRIES_IF_FLAKY = 5;

/** The share of the time that is left for repeating the shortest schedule. */
const SHARE_OF_REPEATS = 0.2;

/** A failure that needs no concurrent clients is easier to read, and usually less flaky. */
function withoutClients(steps: Schedule): Schedule {
  return [{ do: "clients", count: 0 }, ...steps.filter((step) => step.do !== "clients")];
}

/**
 * Shrinks a failing plan.
 *
 * @param fails Runs a plan, and returns whether it fails like the original. `isKept` is true if a
 * failing plan becomes the shortest so far.
 */
export async function shrunk(
  first: Plan,
  fails: (plan: Plan, isKept: boolean) => Promise<boolean>,
  { isVirtual, seconds, stepsBefore = Infinity, variants = [] }: ShrinkLimits,
): Promise<ShrunkSchedule> {
  const began = performance.now();
  const hasTime = (share: number) => performance.now() < began + share * seconds * 1000;
  let best = first;
  // The later steps of a storm would use up the time, and cannot be needed.
  const prefix = { ...first, steps: first.steps.slice(0, stepsBefore) };
  if (stepsBefore < first.steps.length && !isVirtual && await fails(prefix, true)) best = prefix;
  const repeat = async (share: number): Promise<Recurrence> => {
    const outcomes = [await fails(best, false)];
    while (!isVirtual && outcomes.length < REPEATS && hasTime(share)) {
      outcomes.push(await fails(best, false));
    }
    return { runs: outcomes.length, failures: outcomes.filter(Boolean).length };
  };
  const sample = isVirtual ? undefined : await repeat(SHARE_OF_REPEATS);
  const isFlaky = sample !== undefined && sample.failures < sample.runs;
  const tries = isVirtual ? SEEDS_IN_VIRTUAL_TIME : isFlaky ? TRIES_IF_FLAKY : 1;
  const adopt = async (steps: Schedule) => {
    for (let nth = 0; nth < tries && hasTime(1 - SHARE_OF_REPEATS); nth++) {
      const plan = { ...first, seed: best.seed + (isVirtual ? nth : 0), steps };
      if (!await fails(plan, true)) continue;
      best = plan;
      return true;
    }
    return false;
  };
  const isQuiet = await adopt(withoutClients(best.steps));
  const fixed = best.steps.slice(0, isQuiet ? 1 : 0);
  const search = new DeltaDebugger(best.steps.slice(fixed.length));
  for (const steps of search.candidates()) {
    if (await adopt([...fixed, ...steps])) search.keep(steps);
    if (!hasTime(1 - SHARE_OF_REPEATS)) break;
  }
  const again = await repeat(1);
  const outcome = { from: first.steps.length, isMinimal: search.isMinimal, again };
  // A pass says nothing about a variant if the failure is flaky.
  if (variants.length === 0 || again.failures < again.runs) return outcome;
  const needsVariant: Record<string, boolean> = {};
  for (const [name, values] of variants) {
    const other = values.find((value) => value !== best.variant?.[name]);
    if (other === undefined || !hasTime(1)) continue;
    needsVariant[name] = !await fails(
      { ...best, variant: { ...best.variant, [name]: other } },
      false,
    );
  }
  return { ...outcome, needsVariant };
}

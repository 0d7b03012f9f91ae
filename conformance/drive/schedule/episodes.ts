/**
 * The parts of a failing schedule that its evidence points to. A storm consists of independent episodes,
 * and usually one or two of them cause its failure.
 *
 * @module
 */
import { HEAL_ALL, isDuring, isInjection, isOnVolume, partsOf, type Step } from "./step.ts";

/** A step of a failing run. */
export interface TimedStep {
  readonly step: Step;
  /** The same step, with its nodes named by the roles that they had. */
  readonly byRole: Step;
  /** How long the step took. Unit: seconds. */
  readonly seconds: number;
  /** True if the step began after the first transaction that the violation cites. */
  readonly isAfterCitation: boolean;
}

/** A schedule whose last steps are repeated. */
export interface Window {
  readonly opening: readonly Step[];
  readonly block: readonly Step[];
  readonly times: number;
}

/** The repeats of a block should fill this many seconds, within these numbers. */
const REPEATS = { seconds: 6, least: 2, most: 8 };

/** Does a step end all faults? */
export const endsEpisode = ({ do: verb, on }: Step) => verb === "heal" && on?.kind === "all";

/** Does a step begin a fault or an operation? */
export const isAction = (step: Step) =>
  isInjection(step) || isDuring(step) || isOnVolume(step) || step.do === "failover";

/** A mark, a clone and a noted time each take a name, which can be used only once. */
function canRepeat(step: Step): boolean {
  return partsOf(step).every(({ mark, as, moment }) => (mark ?? as ?? moment) === undefined);
}

/** Splits a list before each item for which `begins` is true, given the item before it. */
export function splitAt<Item>(
  items: readonly Item[],
  begins: (item: Item, previous: Item) => boolean,
): Item[][] {
  const parts: Item[][] = [];
  for (const [i, item] of items.entries()) {
    if (i === 0 || begins(item, items[i - 1]!)) parts.push([]);
    parts.at(-1)!.push(item);
  }
  return parts;
}

/** The episodes of some steps. Steps without an action stay with the episode before them. */
function episodesIn(steps: readonly TimedStep[]): TimedStep[][] {
  const stretches = splitAt(steps, (_, previous) => endsEpisode(previous.step));
  return splitAt(stretches, (stretch) => stretch.some(({ step }) => isAction(step)))
    .map((parts) => parts.flat());
}

function windowOf(opening: readonly TimedStep[], episodes: readonly TimedStep[]): Window {
  const block = episodes.map(({ byRole }) => byRole);
  const seconds = episodes.reduce((sum, one) => sum + one.seconds, 0);
  const { least, most } = REPEATS;
  const times = Math.max(least, Math.min(most, Math.round(REPEATS.seconds / seconds)));
  const isHealed = block.findLastIndex(endsEpisode) > block.findLastIndex(isInjection);
  return {
    opening: opening.map(({ step }) => step),
    block: isHealed ? block : [...block, HEAL_ALL],
    times: block.every(canRepeat) ? times : 1,
  };
}

/**
 * The windows that may be enough for a failure: the last one, two and four episodes, and those around
 * the first cited transaction. Each follows the first episode, which sets the clients up.
 *
 * @param steps The steps that had begun at the violation.
 */
export function windowsIn(steps: readonly TimedStep[]): Window[] {
  const [first = [], ...others] = episodesIn(steps);
  if (others.length === 0) return first.length > 0 ? [windowOf([], first)] : [];
  const { length } = others;
  const cited = others.filter(([one]) => !one!.isAfterCitation).length;
  const ranges = [[length - 1, length], [length - 2, length], [cited - 2, cited + 1], [length - 4]]
    .map(([from = 0, to = length]) => [Math.max(0, from), Math.min(length, to)] as const);
  return [...new Map(ranges.map((range) => [range.join(), range])).values()]
    .map(([from, to]) => windowOf(first, others.slice(from, to).flat()));
}

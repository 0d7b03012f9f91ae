/**
 * Shrinks a failing schedule, and measures how often the result fails. The search begins with the
 * episodes that the evidence points to, and then removes ever smaller pieces, which it tries side by side.
 * Source: Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002.
 *
 * @module
 */
import { endsEpisode, isAction, splitAt, type Window } from "./episodes.ts";
import { type Plan, stepCountOf, withSteps } from "./plan.ts";
import type { Recurrence } from "./rate.ts";
import type { Step } from "./step.ts";

/** The result of shrinking a failing schedule. */
export interface ShrunkSchedule {
  /** The number of steps before shrinking. */
  readonly from: number;
  /** True if removing any one remaining step made the failure disappear. */
  readonly isMinimal: boolean;
  /** For each variant that was tried with another value: true if the schedule then passed. */
  readonly needsVariant?: Readonly<Record<string, boolean>>;
}

/** What shrinking may use. */
export interface ShrinkLimits {
  readonly isVirtual: boolean;
  /** Real time, also for a store with virtual time. */
  readonly seconds: number;
  /** How long the failing run has taken, in real time. Unit: seconds. */
  readonly runSeconds?: number;
  /** How many steps had begun at the violation. Default: all. */
  readonly stepsBefore?: number | undefined;
  /** The parts of the schedule that may be enough. */
  readonly windows?: readonly Window[];
  /** The variants that may be changed, each with its values. */
  readonly variants?: readonly (readonly [name: string, values: readonly string[]])[];
}

/** One run that the shrinker asks for. */
export interface ShrinkRun {
  readonly plan: Plan;
  /** Asked before the run begins. */
  readonly isWanted: () => boolean;
  /** Returns true to end the run early. */
  readonly isCut?: () => boolean;
  /** Called once the run has ended. Returns true if its plan is the shortest failing plan from now on. */
  readonly onEnd: (hasFailed: boolean) => boolean;
}

/** Carries out a run as soon as the machine has room. Resolves when the run has ended, or is not wanted. */
export type StartRun = (run: ShrinkRun) => Promise<void>;

/** The number of seeds to try per shorter schedule. Removing a step changes all later timing. */
const SEEDS_IN_VIRTUAL_TIME = 4;

/** How often a schedule on real servers must fail to be adopted. One failure may be luck. */
const FAILURES_TO_ADOPT = 2;

/** The most runs in which a shorter schedule may show a flaky failure. */
const MOST_TRIES = 4;

/** The runs that measure a rate, if all of them fail, and otherwise. */
const MEASURED = { steady: 5, flaky: 20 };

/**
 * Shares of the time for shrinking: the least and the most for the search, the share after the search in
 * which measuring runs begin, and the share by which those runs may overrun.
 */
const SHARES = { leastSearch: 0.35, mostSearch: 0.7, measurement: 0.15, overtime: 0.1 };

/** The search leaves this many times the duration of the failing run for the runs that measure the rate. */
const RUNS_TO_RESERVE = 1.3;

/** A step of a candidate. Equal steps are different items. */
interface Item {
  readonly step: Step;
  readonly isInBlock: boolean;
}

interface Candidate {
  readonly items: readonly Item[];
  readonly times: number;
  readonly seed: number;
  /** True if the schedule begins with `clients 0`. */
  readonly isQuiet?: boolean;
}

type Change = (candidate: Candidate) => Candidate;

/** A failure that needs no concurrent clients is easier to read, and usually less flaky. */
const withoutClients: Change = (candidate) => {
  const items = candidate.items.filter(({ step }) => step.do !== "clients");
  return { ...candidate, items, isQuiet: true };
};

function without(piece: readonly Item[]): Change {
  return (one) => ({ ...one, items: one.items.filter((item) => !piece.includes(item)) });
}

/** The ways to cut a schedule into pieces, coarsest first: into episodes, and at each fault or operation. */
const CUTS: readonly ((item: Item, previous: Item) => boolean)[] = [
  (_, previous) => endsEpisode(previous.step),
  ({ step }) => isAction(step),
];

class Shrinker {
  readonly #began = performance.now();
  #best: Candidate;
  /** How many runs the best candidate takes for one failure. */
  #tries = 1;
  /** The share of the time after which the search ends. */
  readonly #searchShare: number;

  constructor(readonly first: Plan, readonly start: StartRun, readonly limits: ShrinkLimits) {
    this.#best = this.#candidateOf({ opening: first.steps, block: [], times: 1 });
    if (limits.isVirtual) this.#tries = SEEDS_IN_VIRTUAL_TIME;
    const reserved = limits.runSeconds ? RUNS_TO_RESERVE * limits.runSeconds / limits.seconds : 0;
    this.#searchShare = Math.max(SHARES.leastSearch, Math.min(SHARES.mostSearch, 1 - reserved));
  }

  /** The shortest failing plan so far. */
  get plan(): Plan {
    return this.#planOf(this.#best);
  }

  #candidateOf({ opening, block, times }: Window): Candidate {
    const items = [...opening, ...block].map((step, i) => (
      { step, isInBlock: i >= opening.length }
    ));
    return { items, times, seed: this.first.seed };
  }

  #planOf({ items, times, seed, isQuiet }: Candidate): Plan {
    const { opening = [], block = [] } = Object.groupBy(
      items,
      ({ isInBlock }) => isInBlock ? "block" : "opening",
    );
    const stepsOf = (part: readonly Item[]) => part.map(({ step }) => step);
    const quiet = isQuiet ? [{ do: "clients", count: 0 }] : [];
    return withSteps({ ...this.first, seed }, [...quiet, ...stepsOf(opening)], {
      block: stepsOf(block),
      times,
    });
  }

  get #spentShare(): number {
    return (performance.now() - this.#began) / (this.limits.seconds * 1000);
  }

  #hasTime(share: number): boolean {
    return this.#spentShare < share;
  }

  /** Runs the windows and the whole schedule in turns, until one has failed often enough to be adopted. */
  async chooseWindow(): Promise<void> {
    const { stepsBefore, windows = [] } = this.limits;
    const whole = { opening: this.first.steps.slice(0, stepsBefore), block: [], times: 1 };
    const entrants = [whole, ...windows].map((window) => this.#candidateOf(window))
      .sort((a, b) => a.items.length - b.items.length)
      .map((candidate) => ({ candidate, runs: 0, failures: 0 }));
    let leader: typeof entrants[number] | undefined;
    const isWanted = () =>
      (leader?.failures ?? 0) < FAILURES_TO_ADOPT && this.#hasTime(this.#searchShare);
    const enter = (entrant: typeof entrants[number]) => {
      const onEnd = (hasFailed: boolean) => {
        if (!isWanted()) return false;
        entrant.runs++;
        if (hasFailed) entrant.failures++;
        if (entrant.failures <= (leader?.failures ?? 0)) return false;
        leader = entrant;
        this.#best = entrant.candidate;
        return true;
      };
      const plan = this.#planOf(entrant.candidate);
      return this.start({ plan, isWanted, isCut: () => !isWanted(), onEnd });
    };
    while (isWanted()) await Promise.all(entrants.flatMap((one) => [enter(one), enter(one)]));
    const { runs = Infinity, failures = 1 } = leader ?? {};
    this.#tries = Math.min(MOST_TRIES, Math.ceil(runs / failures));
  }

  /**
   * Does a candidate fail `needed` times in `runs` runs?
   *
   * @param isAdopted True if the candidate then becomes the best.
   */
  async #fails(candidate: Candidate, needed: number, runs: number, isAdopted: boolean) {
    const count = { failures: 0, passes: 0 };
    const isWanted = () =>
      count.failures < needed && count.passes <= runs - needed && this.#hasTime(this.#searchShare);
    await Promise.all(Array.from({ length: runs }, (_, nth) => {
      const seeded = { ...candidate, seed: candidate.seed + (this.limits.isVirtual ? nth : 0) };
      const onEnd = (hasFailed: boolean) => {
        count[hasFailed ? "failures" : "passes"]++;
        const isBest = isAdopted && hasFailed && count.failures === needed;
        if (isBest) this.#best = seeded;
        return isBest;
      };
      return this.start({ plan: this.#planOf(seeded), isWanted, isCut: () => !isWanted(), onEnd });
    }));
    return count.failures >= needed;
  }

  /** Tries each change alone, and then adopts as many of the harmless changes as fail together. */
  async #apply(changes: readonly Change[]): Promise<void> {
    const isHarmless = await Promise.all(
      changes.map((change) => this.#fails(change(this.#best), 1, this.#tries, false)),
    );
    await this.#adopt(changes.filter((_, i) => isHarmless[i]));
  }

  async #adopt(changes: readonly Change[]): Promise<void> {
    if (changes.length === 0) return;
    const changed = changes.reduce((candidate, change) => change(candidate), this.#best);
    const needed = this.limits.isVirtual ? 1 : FAILURES_TO_ADOPT;
    // A steady failure may pass once, so that one unlucky run does not keep many steps.
    const runs = this.limits.isVirtual ? this.#tries : needed * this.#tries + 1;
    if (await this.#fails(changed, needed, runs, true) || changes.length === 1) return;
    const half = Math.ceil(changes.length / 2);
    await this.#adopt(changes.slice(0, half));
    await this.#adopt(changes.slice(half));
  }

  /** Removes ever smaller pieces. Returns true if no single step is left that can be removed. */
  async removePieces(): Promise<boolean> {
    let others = [withoutClients];
    for (const cut of CUTS) {
      const pieces = splitAt(
        this.#best.items,
        (item, previous) => item.isInBlock !== previous.isInBlock || cut(item, previous),
      );
      if (pieces.length <= 2) continue;
      await this.#apply([...others, ...pieces.reverse().map(without)]);
      others = [];
    }
    // One removal can make another possible, so single steps are tried until none is removed.
    let before: Candidate | undefined;
    while (before !== this.#best) {
      before = this.#best;
      await this.#apply([...others, ...before.items.toReversed().map((item) => without([item]))]);
      others = [];
    }
    const isMinimal = this.#hasTime(this.#searchShare);
    // The repeats stay unless the failure is steady without them.
    const { steady } = MEASURED;
    if (this.plan.repeat) await this.#fails({ ...this.#best, times: 1 }, steady, steady, true);
    return isMinimal;
  }

  /** Runs the best plan again. The runs that have selected it do not count, because they would flatter it. */
  async measure(): Promise<Recurrence> {
    const rate = { runs: 0, failures: 0 };
    const onEnd = (hasFailed: boolean) => {
      rate.runs++;
      if (hasFailed) rate.failures++;
      return false;
    };
    // The last runs of the search may have ended late, and a failure without a rate cannot be replayed.
    const searched = Math.max(this.#searchShare, this.#spentShare);
    const isWanted = () => this.#hasTime(searched + SHARES.measurement);
    // A run that is cut counts as one without a failure, which can only make a replay stricter.
    const isCut = () =>
      !this.#hasTime(Math.max(1, searched + SHARES.measurement) + SHARES.overtime);
    const run = { plan: this.plan, isWanted, isCut, onEnd };
    const runUpTo = (total: number) =>
      Promise.all(Array.from({ length: total - rate.runs }, () => this.start(run)));
    const isKnownAsFlaky = this.#tries > 1 && !this.limits.isVirtual;
    if (!isKnownAsFlaky) await runUpTo(MEASURED.steady);
    if (isKnownAsFlaky || rate.failures < rate.runs) await runUpTo(MEASURED.flaky);
    return rate;
  }

  /** For each variant that there is time for: does the best plan pass with another value? */
  async tryVariants(): Promise<Record<string, boolean>> {
    const { plan, limits: { variants = [] } } = this;
    const hasPassed = new Map<string, boolean>();
    await Promise.all(variants.map(async ([name, values]) => {
      const other = values.find((value) => value !== plan.variant?.[name]);
      if (other === undefined) return;
      const onEnd = (hasFailed: boolean) => {
        hasPassed.set(name, !hasFailed);
        return false;
      };
      const variant = { ...plan.variant, [name]: other };
      await this.start({ plan: { ...plan, variant }, isWanted: () => this.#hasTime(1), onEnd });
    }));
    // The runs end in any order, and a report names the variants in the order of the store's file.
    const tried = variants.map(([name]) => name).filter((name) => hasPassed.has(name));
    return Object.fromEntries(tried.map((name) => [name, hasPassed.get(name)!]));
  }
}

/** Shrinks a failing plan, and returns how often the shortest plan then fails. */
export async function shrunk(
  first: Plan,
  start: StartRun,
  limits: ShrinkLimits,
): Promise<ShrunkSchedule & { readonly again: Recurrence }> {
  const shrinker = new Shrinker(first, start, limits);
  if (!limits.isVirtual) await shrinker.chooseWindow();
  const isMinimal = await shrinker.removePieces();
  const again = await shrinker.measure();
  const outcome = { from: stepCountOf(first), isMinimal, again };
  // A pass says nothing about a variant if the failure is flaky.
  if (!limits.variants?.length || again.failures < again.runs) return outcome;
  return { ...outcome, needsVariant: await shrinker.tryVariants() };
}

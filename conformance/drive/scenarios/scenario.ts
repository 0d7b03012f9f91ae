/**
 * What a scenario is: a name for the plans of some runs. The plans follow from the store's
 * declarations and the seed, so they are the same on every machine.
 *
 * @module
 */
import { Random } from "../../../model/checker/mod.ts";
import type { Tolerance } from "../../../spec/history/mod.ts";
import type { BucketRequest, FileCall, Store, Variant } from "../api/adapter.ts";
import { type Lack, type Need, needingEveryStep, type RunFacts } from "../schedule/evidence.ts";
import type { Plan } from "../schedule/plan.ts";
import type { Sample } from "../schedule/sample.ts";
import { actionsIn, parseSchedule, STEPS, supportedSteps, whyUnsupported } from "../steps/mod.ts";
import { needsInterceptor, type Schedule } from "../schedule/step.ts";
import { hasVirtualTime, whyNoClock, whyNoWatch } from "../schedule/support.ts";
import { inEachVariant } from "../schedule/variants.ts";
import type { Mechanism } from "../../../spec/mechanisms.ts";
import { hasMechanism, whyNotTolerated } from "../schedule/mechanisms.ts";

/** The distance between the seeds of a scenario's runs with the same schedule. */
export const SEED_STRIDE = 1000;

/** How much a scenario runs. */
export interface Budget {
  readonly seed: number;
  /** The number of runs of a random scenario. Default: what the scenario chooses for the store. */
  readonly runs?: number | undefined;
  /** The limit on a scenario's crash states or a sweep's trials. Default: depends on the store. */
  readonly states?: number | undefined;
  /** The values of the store's variants that all runs have. The others are drawn. */
  readonly variant?: Variant | undefined;
}

/** A run that has violated no rule, and the points that its step `watch` has seen. */
export interface Watched {
  readonly plan: Plan;
  readonly calls: readonly FileCall[];
  readonly requests: readonly BucketRequest[];
}

/**
 * Why a fixed schedule is kept: it is the plain scenario of a fault or an operation, or it finds a row of
 * `stores/losses.ts`, a mutant of `stores/model/catches.json`, or a planted bug or misconfiguration.
 */
export type Justification = `${"plain" | "loss in" | "mutant" | "bug"} ${string}`;

/** A test of a store. */
export interface Scenario {
  readonly name: string;
  /** What the scenario tests, in one sentence. */
  readonly summary: string;
  readonly mechanisms: readonly Mechanism[];
  /** The words that select the scenario besides its name and its mechanisms, such as `power-cuts`. */
  readonly groups: readonly string[];
  /** The schedule, if it is the same for every store. */
  readonly script?: Schedule | undefined;
  /** True if the generator draws the schedules, so that each seed gives others. */
  readonly isDrawn?: boolean;
  /** Why the suite has the scenario, if it is a story. */
  readonly earnedBy?: readonly Justification[] | undefined;
  /** The number of the one run that is wanted, from 1. Default: all runs. */
  readonly run?: number;
  /** Present if all runs repeat one plan. */
  readonly replay?: {
    /** The time after which no further step is taken. Default: no limit. */
    readonly seconds: number | undefined;
    /** True if a run takes so long that an inconclusive one is not repeated. */
    readonly isLong: boolean;
  };
  /** The plans of the runs, or the reason why the scenario does not apply to the store. */
  plans(store: Store, budget: Budget): readonly Plan[] | string;
  /** For a sweep: the trials at the points that the runs of `plans` have watched. */
  sample?(watched: readonly Watched[], store: Store, budget: Budget): Sample;
  /** What a run without a violation lacks to be evidence, if anything. */
  lacks(run: RunFacts): Lack | undefined;
}

/** The declarations that a story may need, and why the story is skipped without each. */
const WITHOUT = {
  reusesNames: "the store does not declare `reusesNames`",
  replicas: "the store has no replicas",
} as const;

/** The settings of a story. */
export interface StoryOptions extends Pick<Scenario, "earnedBy"> {
  /** What a run needs besides its steps. */
  readonly needs?: readonly Need[];
  /** True to run often enough to try every kind of backup with every variant of the store. */
  readonly triesEachVariant?: boolean;
  /** What the store must declare. */
  readonly declares?: keyof typeof WITHOUT;
  /** The nodes that the store must tolerate being down. */
  readonly down?: Tolerance;
  /** The number of runs on a store with virtual time, each with its own seed. Default: 1. */
  readonly seeds?: number;
}

/**
 * Makes a scenario with a fixed schedule, whose steps are separated by semicolons. A step that ends with
 * `?` is left out for a store that cannot take it.
 */
export function story(
  name: string,
  mechanisms: readonly Mechanism[],
  summary: string,
  steps: string,
  options: StoryOptions = {},
): Scenario {
  const { needs = [], triesEachVariant, declares, down = "none", seeds = 1, earnedBy } = options;
  const script = parseSchedule(steps.replaceAll("?", ""));
  const required = parseSchedule(steps.replace(/[^;]*\?/g, ""));
  return {
    name,
    summary,
    mechanisms,
    script,
    earnedBy,
    groups: STEPS.groupsOf(actionsIn(required)).slice(-1),
    lacks: needingEveryStep(...needs),
    plans(store, budget) {
      const undeclared = declares !== undefined && !store[declares] ? WITHOUT[declares] : undefined;
      const reason = whyUnsupported(required, store) ?? undeclared ??
        whyNoMechanism(store, mechanisms) ?? whyNotTolerated(store, down) ??
        whyNoClock(actionsIn(script), store) ??
        (script.some(needsInterceptor) ? whyNoWatch(store) : undefined);
      if (reason !== undefined) return reason;
      const length = hasVirtualTime(store) ? seeds : 1;
      const steps = supportedSteps(script, store);
      const plans = Array.from(
        { length },
        (_, nth) => ({ seed: budget.seed + SEED_STRIDE * nth, steps }),
      );
      return triesEachVariant ? inEachVariant(name, plans, store, budget) : plans;
    },
  };
}

/** Returns the steps of a story for a store, or those of each of its runs. */
export type StepsFor = (
  store: Pick<Store, "capabilities" | "maintenance" | "nodes" | "feed" | "transactionSize">,
  random: Random,
) => string | readonly string[];

/** Like {@link story}, with steps that depend on the store and on the seed. */
export function fittedStory(
  name: string,
  mechanisms: readonly Mechanism[],
  summary: string,
  stepsFor: StepsFor,
  options: StoryOptions = {},
): Scenario {
  const on = (store: Parameters<StepsFor>[0], seed: number) =>
    [stepsFor(store, new Random(seed))].flat()
      .map((steps) => story(name, mechanisms, summary, steps, options));
  return {
    ...on({ capabilities: [], maintenance: [], nodes: [], feed: {}, transactionSize: 1 }, 1)[0]!,
    script: undefined,
    plans(store, budget) {
      const all = on(store, budget.seed).map((one) => one.plans(store, budget));
      const reason = all.find((plans) => typeof plans === "string");
      return reason ?? all.filter((plans) => typeof plans !== "string").flat();
    },
  };
}

/** A step for each maintenance operation. Each needs a run, because one could hide what the next shows. */
export function maintenanceSteps({ maintenance }: Pick<Store, "maintenance">): string[] {
  return (maintenance.length > 0 ? maintenance : ["next"]).map((name) => `maintain v1 ${name}`);
}

/** Repeats some steps. */
export function times(count: number, steps: string): string {
  return Array(count).fill(steps).join("; ");
}

/** Why a scenario that tests only failover does not apply to a store, or undefined. */
export function whyNoMechanism(store: Store, mechanisms: readonly Mechanism[]): string | undefined {
  const isAboutFailover = mechanisms.length === 1 && mechanisms[0] === "failover";
  if (!isAboutFailover || hasMechanism(store, "failover")) return undefined;
  return "the store has no failover";
}

/**
 * What a scenario is: a name for the plans of some runs. The plans follow from the store's
 * declarations and the seed, so they are the same on every machine.
 *
 * @module
 */
import type { RuleName, Tolerance } from "../../../spec/history/mod.ts";
import type { FileCall, Store } from "../api/adapter.ts";
import { NodeLayout, type NumberedSet } from "./node_sets.ts";
import type { Plan } from "./plan.ts";
import { whyNoWatch } from "./points.ts";
import { actionsIn, needsGate, type Schedule } from "./step.ts";
import { parseSchedule } from "./step_grammar.ts";
import { supportedSteps, whyUnsupported } from "./support.ts";

/** The five mechanisms, as the report lists them. */
export const MECHANISMS = [
  "quorum writes",
  "ordered commit",
  "failover",
  "backtrack",
  "clones",
] as const;

/** One of the {@link MECHANISMS}. */
export type Mechanism = typeof MECHANISMS[number];

/** The distance between the seeds of a scenario's runs with the same schedule. */
export const SEED_STRIDE = 1000;

/** How much a scenario runs. */
export interface Budget {
  readonly seed: number;
  /** The number of runs of a random scenario. Default: what the scenario chooses for the store. */
  readonly runs?: number | undefined;
  /** The most crash states, failed calls or overlaps of a scenario. Default: by the kind of store. */
  readonly states?: number | undefined;
}

/** A run that has passed, and the system calls of its step `watch`. */
export interface Watched {
  readonly plan: Plan;
  readonly calls: readonly FileCall[];
}

/** A test of a store. */
export interface Scenario {
  readonly name: string;
  /** What the scenario tests, in one sentence. */
  readonly summary: string;
  readonly mechanisms: readonly Mechanism[];
  /** The actions that the scenario is about. A run counts only if one of them has happened. */
  readonly about: readonly string[];
  /** Further actions, whose groups select the scenario too. */
  readonly involves?: readonly string[];
  /** True if the budget decides how many runs the scenario has. */
  readonly isRandom?: boolean;
  /** True if each plan runs often enough to try every kind with every variant of the store. */
  readonly triesEachVariant?: boolean;
  /** True if the scenario opens only a small sample of its crash states. */
  readonly isSample?: boolean;
  /** True if the scenario is about a store that has no data yet, and so cannot follow another. */
  readonly needsNewStore?: boolean;
  /** A scenario that tests all that this one does. If that one runs, this one is skipped. */
  readonly coveredBy?: string | undefined;
  /** The number of the one run that is wanted, from 1. Default: all runs. */
  readonly run?: number;
  /** True if all runs have one plan, and a failure does not end them. */
  readonly isReplay?: boolean;
  /** The folder of a saved run whose crash state is opened, in place of a run of the plan. */
  readonly opens?: string;
  /** The schedule, if it is the same for every store. A run then counts only if all steps happen. */
  readonly script?: Schedule;
  /** True if a run counts only if all its steps happen, except a `during` or a `watch`. */
  readonly needsPlainSteps?: boolean;
  /** What a run must trigger besides `commit-is-never-lost`: a rule, or that of the store's level. */
  readonly triggers?: RuleName | "consistency";
  /** True if a run counts only if an operation has overlapped a transaction or another operation. */
  readonly needsOverlap?: boolean;
  /** The members that return in the steps. A run counts only if one of them then answers a read. */
  readonly returningMember?: NumberedSet;
  /** The plans of further runs, at the system calls that the runs of `plans` have watched. */
  followUps?(watched: readonly Watched[], store: Store, budget: Budget): readonly Plan[];
  /** The plans of the runs, or the reason why the scenario does not apply to the store. */
  plans(store: Store, budget: Budget): readonly Plan[] | string;
}

/** The claims of a hello that a story may need, and why the story is skipped without each. */
const WITHOUT = {
  inheritsMarks: "the store does not claim that clones inherit marks",
  reusesNames: "the store does not claim that names can be used again",
  replicas: "the store has no replicas",
} as const;

/** The settings of a story. */
export interface StoryOptions extends
  Pick<
    Scenario,
    | "triggers"
    | "triesEachVariant"
    | "needsNewStore"
    | "coveredBy"
    | "needsOverlap"
    | "returningMember"
  > {
  /** What the store must claim. */
  readonly needs?: keyof typeof WITHOUT;
  /** The nodes that the store must claim to commit without. */
  readonly down?: Tolerance;
  /** The number of seeds to run on a store with virtual time. Default: 1. */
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
  { needs, down = "none", seeds = 1, ...settings }: StoryOptions = {},
): Scenario {
  const script = parseSchedule(steps.replaceAll("?", ""));
  const required = parseSchedule(steps.replace(/[^;]*\?/g, ""));
  return {
    name,
    summary,
    mechanisms,
    script,
    about: actionsIn(required),
    ...settings,
    plans(store, { seed }) {
      const unclaimed = needs !== undefined && !store[needs] ? WITHOUT[needs] : undefined;
      const reason = whyUnsupported(required, store) ?? unclaimed ??
        whyNoMechanism(store, mechanisms) ?? whyNotTolerated(store, down) ??
        (script.some(needsGate) ? whyNoWatch(store) : undefined);
      if (reason !== undefined) return reason;
      const length = hasVirtualTime(store) ? seeds : 1;
      const steps = supportedSteps(script, store);
      return Array.from({ length }, (_, nth) => ({ seed: seed + SEED_STRIDE * nth, steps }));
    },
  };
}

/** Repeats some steps. */
export function times(count: number, steps: string): string {
  return Array(count).fill(steps).join("; ");
}

/** Does a store have a clock of its own, so that its runs are cheap and repeat exactly? */
export function hasVirtualTime({ capabilities }: Store): boolean {
  return capabilities.includes("tick");
}

/** Can a store have a mechanism, by what it claims? The requests that it lacks are not considered. */
export function hasMechanism(store: Store, mechanism: Mechanism): boolean {
  const { nodes, tolerates: { down, wiped }, capabilities, fixedLeader } = store;
  if (mechanism === "failover") {
    return fixedLeader === undefined && (down !== "none" || capabilities.includes("failover"));
  }
  return mechanism !== "quorum writes" || nodes.length > 1 && (down !== "none" || wiped !== "none");
}

/** Why a scenario about failover alone does not apply to a store, if it does not. */
export function whyNoMechanism(store: Store, mechanisms: readonly Mechanism[]): string | undefined {
  const isAboutFailover = mechanisms.length === 1 && mechanisms[0] === "failover";
  if (!isAboutFailover || hasMechanism(store, "failover")) return undefined;
  return "the store has no failover";
}

/** Says that a store does not claim to commit with some nodes down, if that is so. */
export function whyNotTolerated(store: Store, down: Tolerance): string | undefined {
  if (new NodeLayout(store).toleratesDown(down)) return undefined;
  return `the store does not claim to commit with "${down}" down`;
}

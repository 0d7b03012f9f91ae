/**
 * Draws the trials of a sweep. Each kind of point gets one trial before any kind gets two. If the actions
 * of most trials do not come inside their operations, further trials are drawn at other points.
 *
 * @module
 */
import type { FileCall } from "../api/adapter.ts";
import type { Plan } from "./plan.ts";
import { siteOf } from "./step.ts";

/** A run that a sweep can make: one action at one point of one operation. */
export interface Trial {
  readonly plan: Plan;
  /** The operation and the kind of its point, such as a read of the log in a recovery. */
  readonly kind: string;
  /** The operation and what happens at its point. */
  readonly action: string;
  /** How often the action is drawn, relative to the others. */
  readonly weight: number;
}

/** A system call that has failed, and what the store has done then. */
export interface CallHit {
  readonly call: FileCall;
  /** In a cluster: the node that has made the call. */
  readonly member?: string;
  /** The name of the error. */
  readonly fault: string;
  /**
   * - `refused`: a request of the step has failed.
   * - `went on`: all requests of the step have succeeded.
   * - `ignored a sync`: all requests have succeeded, although a sync failed and was not repeated.
   * - `exited`, `crashed`: the store's process has ended by itself, or by a signal.
   * - `hung`: the store has given no answer for its whole time to recover.
   */
  readonly reaction: "refused" | "went on" | "ignored a sync" | "exited" | "crashed" | "hung";
}

/** How a trial has ended. */
export interface TrialOutcome {
  /** False if the action did not come inside its operation. */
  readonly hasHappened: boolean;
  /** True if the trial has shown a failure that is not known. */
  readonly hasFailed: boolean;
  readonly hit?: CallHit | undefined;
}

/** The size of a sweep. */
export interface TrialCounts {
  readonly possible: number;
  readonly tried: number;
  /** The trials whose action came inside its operation. */
  readonly happened: number;
}

/** A sweep goes beyond its limit until this share of the limit has happened. */
const LEAST_HAPPENED = 0.5;

/** A sweep tries at most this many times its limit. */
const MOST_TRIES = 2;

/** The trials of one sweep, in rounds. */
export class Sample {
  readonly #limit: number;
  readonly #followUpsOf: (plan: Plan, hit: CallHit) => readonly Plan[];
  /** For each kind of point, the trials that have not been drawn, the preferred ones first. */
  readonly #waiting: Map<string, Trial[]>;
  readonly #drawn = new Map<Plan, Trial>();
  /** How often each kind and each action has been drawn. */
  readonly #draws = new Map<string, number>();
  /** For each kind and each action that has been tried: true if one of its trials has happened. */
  readonly #hasHappened = new Map<string, boolean>();
  readonly #failedSites = new Set<string | undefined>();
  #followUps: Plan[] = [];
  readonly #counts = { possible: 0, tried: 0, happened: 0 };

  /**
   * @param limit The number of trials, unless too few of them happen.
   * @param followUpsOf Gives the further trials that a store's reaction to a failed call asks for.
   */
  constructor(
    trials: readonly Trial[],
    limit: number,
    followUpsOf: (plan: Plan, hit: CallHit) => readonly Plan[] = () => [],
  ) {
    this.#limit = limit;
    this.#followUpsOf = followUpsOf;
    this.#waiting = Map.groupBy(trials, ({ kind }) => kind);
    this.#counts.possible = trials.length;
  }

  get counts(): TrialCounts {
    return { ...this.#counts };
  }

  /** The plans of the next round, or none if the sweep is over. Note their outcomes before the next call. */
  draw(): Plan[] {
    const { tried, happened } = this.#counts;
    const missing = Math.ceil(LEAST_HAPPENED * this.#limit) - happened;
    const size = Math.min(Math.max(this.#limit - tried, missing), MOST_TRIES * this.#limit - tried);
    for (const [kind, trials] of this.#waiting) {
      this.#waiting.set(kind, trials.filter((trial) => this.#isPromising(trial)));
    }
    const round: Plan[] = [];
    while (round.length < size) {
      const trial = this.#takeNext();
      if (trial === undefined) break;
      round.push(trial.plan);
    }
    return [...round, ...this.#followUps.splice(0)];
  }

  /** False if an earlier trial has failed at the same site, so that this plan would show the same loss. */
  isWanted({ steps }: Plan): boolean {
    return !this.#failedSites.has(siteOf(steps));
  }

  /** Notes how the run of a drawn plan has ended. */
  note(plan: Plan, { hasHappened, hasFailed, hit }: TrialOutcome): void {
    this.#counts.tried++;
    if (hasHappened) this.#counts.happened++;
    if (hasFailed) this.#failedSites.add(siteOf(plan.steps));
    const trial = this.#drawn.get(plan);
    if (trial === undefined) return;
    for (const key of [trial.kind, trial.action]) {
      this.#hasHappened.set(key, hasHappened || this.#hasHappened.get(key) === true);
    }
    const followUps = hit === undefined ? [] : this.#followUpsOf(plan, hit);
    this.#followUps.push(...followUps);
    this.#counts.possible += followUps.length;
  }

  /** A trial is not promising if all earlier trials of both its kind and its action have missed. */
  #isPromising({ plan, kind, action }: Trial): boolean {
    return this.isWanted(plan) && (this.#isOpen(kind) || this.#isOpen(action));
  }

  /** False for a kind or an action whose trials have all missed. */
  #isOpen(key: string): boolean {
    return this.#hasHappened.get(key) ?? true;
  }

  /** Takes a trial of the least drawn kind and action. Kinds and actions that always missed are last. */
  #takeNext(): Trial | undefined {
    const drawsOf = (key: string) => this.#draws.get(key) ?? 0;
    const penaltyOf = (key: string) => this.#isOpen(key) ? 0 : this.#limit;
    const kinds = [...this.#waiting].filter(([, trials]) => trials.length > 0);
    const [, trials] = leastOf(kinds, ([kind]) => drawsOf(kind) + penaltyOf(kind)) ?? [];
    if (trials === undefined) return undefined;
    const trial = leastOf(
      trials,
      ({ action, weight }) => drawsOf(action) / weight + penaltyOf(action),
    )!;
    trials.splice(trials.indexOf(trial), 1);
    for (const key of [trial.kind, trial.action]) this.#draws.set(key, drawsOf(key) + 1);
    this.#drawn.set(trial.plan, trial);
    return trial;
  }
}

/** The first of the items with the least cost. */
function leastOf<Item>(items: readonly Item[], costOf: (item: Item) => number): Item | undefined {
  const least = items.reduce((cost, item) => Math.min(cost, costOf(item)), Infinity);
  return items.find((item) => costOf(item) === least);
}

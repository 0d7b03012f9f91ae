/**
 * Runs scenarios side by side, each on an instance of the adapter that has nothing else to do.
 *
 * @module
 */
import type { StoreSource } from "../host/task.ts";
import type { Store, Target } from "../protocol/connection.ts";
import type { ScenarioResult } from "./result.ts";
import { fitsInBatch } from "../run/runner.ts";
import { hasChain } from "../schedule/known_failures.ts";
import type { Plan } from "../schedule/plan.ts";
import type { Scenario } from "../schedule/scenario.ts";
import { Suite, type SuiteOptions } from "./suite.ts";

/** How a list of scenarios is run. */
export interface JobOptions extends SuiteOptions {
  /** How many scenarios run at once. Default: what the adapter's hello says. */
  readonly jobs?: number | undefined;
  /** True to stop after the first unexpected failure. */
  readonly failFast?: boolean | undefined;
  /** Receives what the store says about itself, before any scenario runs. */
  readonly onStart?: (store: Store) => void;
  /**
   * Receives each result once, even if an error ends the suite: a failure as soon as it is shrunk,
   * and the others in the order of the scenarios.
   */
  readonly onResult?: (result: ScenarioResult) => void;
}

/** The results so far, by the index of their scenario. */
class Results {
  readonly #all: (ScenarioResult | undefined)[];
  readonly #handedOver = new Set<number>();
  readonly #onResult: JobOptions["onResult"];

  constructor(length: number, onResult: JobOptions["onResult"]) {
    this.#all = Array.from({ length });
    this.#onResult = onResult;
  }

  /** Is a failure being shrunk? */
  get isShrinking(): boolean {
    return this.#all.some((one, i) => one?.verdict === "failed" && !this.#handedOver.has(i));
  }

  get hasFailure(): boolean {
    return this.#all.some((one) => one?.verdict === "failed");
  }

  /** Notes a failure whose shrinking has not ended. */
  note(index: number, failure: ScenarioResult): void {
    this.#all[index] = failure;
  }

  /** Takes a final result, and hands over those that are due. */
  add(index: number, result: ScenarioResult): void {
    this.#all[index] = result;
    for (const [i, one] of this.#all.entries()) {
      if (one === undefined) break;
      if (one.verdict !== "failed") this.#handOver(i);
    }
    if (result.verdict === "failed") this.#handOver(index);
  }

  /** Hands over the remaining results, and returns all. */
  close(): ScenarioResult[] {
    for (const i of this.#all.keys()) this.#handOver(i);
    return this.#all.filter((one) => one !== undefined);
  }

  #handOver(index: number): void {
    const result = this.#all[index];
    if (result === undefined || this.#handedOver.has(index)) return;
    this.#handedOver.add(index);
    this.#onResult?.(result);
  }
}

/** The reason for which `failFast` stops the scenarios that still run. */
const FAILED_FAST = Symbol("failed fast");

/**
 * Starts the adapter, runs the scenarios, and stops it. An adapter object has only one instance.
 *
 * @throws {AdapterError} The first error of an instance. The others are stopped.
 */
export async function runScenarios(
  subject: Target | StoreSource,
  scenarios: readonly Scenario[],
  options: JobOptions,
): Promise<{ readonly store: Store; readonly results: readonly ScenarioResult[] }> {
  const stop = new AbortController();
  const signal = AbortSignal.any([stop.signal, ...options.signal ? [options.signal] : []]);
  const results = new Results(scenarios.length, options.onResult);
  const onFailure = (failure: ScenarioResult) => {
    results.note(scenarios.findIndex(({ name }) => name === failure.name), failure);
    options.onFailure?.(failure);
  };
  const first = await Suite.open(subject, { ...options, signal, onFailure });
  const { store } = first;
  options.onStart?.(store);
  const tasks = await tasksOn(first, scenarios);
  const applicable = tasks.filter(({ plans }) => typeof plans !== "string");
  const jobs = "hello" in subject ? 1 : Math.min(options.jobs ?? store.jobs, applicable.length);
  const ordered = jobs > 1 ? longFirst(tasks, store) : tasks;
  const queue = inGroups(ordered, store.batches ? GROUP : 1).values();
  const work = async (opening: Suite | Promise<Suite>) => {
    await using suite = await opening;
    for (const group of queue) {
      for (const [i, { scenario, index, plans }] of group.entries()) {
        const later = group.slice(i + 1).flatMap((task) => task.plans as Plan[]);
        results.add(index, await suite.test(scenario, plans, later));
        if (!options.failFast || !results.hasFailure) continue;
        if (!results.isShrinking) stop.abort(FAILED_FAST);
        return;
      }
    }
  };
  const others = Array.from({ length: jobs - 1 }, () => first.openAnother());
  await Promise.all([first, ...others].map((one) => work(one).catch((error) => stop.abort(error))));
  const all = results.close();
  if (stop.signal.reason !== FAILED_FAST) stop.signal.throwIfAborted();
  return { store, results: all };
}

/** A scenario, its place among the results, and its plans or the reason why it has none. */
interface Task {
  readonly scenario: Scenario;
  readonly index: number;
  readonly plans: readonly Plan[] | string;
}

/** Plans the scenarios. If that fails, the suite is closed. */
async function tasksOn(suite: Suite, scenarios: readonly Scenario[]): Promise<Task[]> {
  try {
    return scenarios.map((scenario, index) => ({
      scenario,
      index,
      plans: suite.plansOf(scenario),
    }));
  } catch (error) {
    await suite[Symbol.asyncDispose]();
    throw error;
  }
}

/** The number of steps in all runs from which a scenario counts as long. */
const LONG_SCENARIO = 200;

/**
 * Moves the long scenarios to the front, so that none runs alone at the end. The others keep their
 * order, in which their results are due. A known failure is long, because it is run again without
 * each link of its chain, and so is a run with crash states.
 */
function longFirst(tasks: readonly Task[], { knownFailures }: Store): Task[] {
  const isRepeated = (plan: Plan) =>
    plan.isRecorded || knownFailures.some((known) => hasChain(plan, known));
  const isLong = ({ plans }: Task) =>
    typeof plans !== "string" &&
    (plans.flatMap(({ steps }) => steps).length >= LONG_SCENARIO || plans.some(isRepeated));
  return tasks.toSorted((a, b) => Number(isLong(b)) - Number(isLong(a)));
}

/** The most scenarios that share a batch. */
const GROUP = 16;

/** Gathers the scenarios whose few runs fit in a batch. Each other scenario is a group of its own. */
function inGroups(tasks: readonly Task[], size: number): Task[][] {
  const groups: Task[][] = [];
  let open: Task[] = [];
  for (const task of tasks) {
    const { plans } = task;
    const isPlain = typeof plans !== "string" && !task.scenario.isRandom &&
      !task.scenario.isReplay && plans.every(fitsInBatch);
    if (!isPlain) {
      groups.push([task]);
      continue;
    }
    if (open.length === size) open = [];
    if (open.length === 0) groups.push(open);
    open.push(task);
  }
  return groups;
}

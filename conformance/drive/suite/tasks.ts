/**
 * Plans the scenarios of a suite for one seed, gathers those that can share a batch, and keeps their
 * results.
 *
 * @module
 */
import type { Store } from "../api/adapter.ts";
import { fitsInBatch } from "../run/batch.ts";
import type { Plan } from "../schedule/plan.ts";
import type { Scenario } from "../scenarios/scenario.ts";
import { QUICK } from "../scenarios/select.ts";
import { untestableIn } from "../schedule/support.ts";
import type { ScenarioResult } from "./result.ts";
import type { Suite } from "./suite.ts";

/** A scenario, and its plans or the reason why it has none. */
export interface Task {
  readonly scenario: Scenario;
  readonly plans: readonly Plan[] | string;
  /** Present unless the task has the suite's own seed. */
  readonly seed?: number;
}

/** The plans of a task that this machine can carry out. */
export function runnableIn({ plans }: Task, store: Store): readonly Plan[] {
  return typeof plans === "string"
    ? []
    : plans.filter((plan) => untestableIn(plan, store).length === 0);
}

/**
 * Plans some scenarios.
 *
 * @throws {UsageError} As {@link Suite.plansOf} does.
 */
export function tasksOf(suite: Suite, scenarios: readonly Scenario[], seed?: number): Task[] {
  return scenarios.map((scenario) => (
    { scenario, plans: suite.plansOf(scenario, seed), ...seed !== undefined && { seed } }
  ));
}

/** The results so far, by their tasks. */
export class TaskResults {
  readonly #all = new Map<Task, ScenarioResult | undefined>();
  readonly #handedOver = new Set<Task>();

  constructor(readonly onResult?: (result: ScenarioResult) => void) {}

  /** Is a failure being shrunk? */
  get isShrinking(): boolean {
    return this.#all.entries()
      .some(([task, one]) => one?.verdict === "failed" && !this.#handedOver.has(task));
  }

  /** The names of the scenarios that have failed. */
  get failed(): string[] {
    return [...this.#all.values()].flatMap((one) => one?.verdict === "failed" ? one.name : []);
  }

  /** Gives some tasks their places among the results. */
  expect(tasks: readonly Task[]): void {
    for (const task of tasks) this.#all.set(task, undefined);
  }

  /** Notes a provisional result, in case the task ends early. Only a shorter failure replaces a failure. */
  note(task: Task, result: ScenarioResult): void {
    if (this.#all.get(task)?.verdict === "failed" && result.verdict !== "failed") return;
    this.#all.set(task, { ...result, ...task.seed !== undefined && { seed: task.seed } });
  }

  /** Takes a final result, and hands it over. */
  add(task: Task, result: ScenarioResult): void {
    this.note(task, result);
    this.#handOver(task);
  }

  /** Hands over the remaining results, and returns all. */
  close(): ScenarioResult[] {
    for (const task of this.#all.keys()) this.#handOver(task);
    return [...this.#all.values()].filter((one) => one !== undefined);
  }

  #handOver(task: Task): void {
    const result = this.#all.get(task);
    if (result === undefined || this.#handedOver.has(task)) return;
    this.#handedOver.add(task);
    this.onResult?.(result);
  }
}

/** The most scenarios that share a batch. */
const LARGEST_GROUP = 16;

/** A sweep or a random scenario fills a batch by itself. */
function canShare(task: Task, store: Store): boolean {
  const { groups, replay, sample } = task.scenario;
  const isFixed = !groups.includes("random") && !replay && !sample;
  return store.batches && isFixed && runnableIn(task, store).every(fitsInBatch);
}

/**
 * Gathers the runnable tasks that can share a batch. Each other task is a group of its own. The scenarios
 * of `--quick` share only with each other, so that they end first.
 */
export function inGroups(tasks: readonly Task[], store: Store): Task[][] {
  const groups: Task[][] = [];
  for (const part of Map.groupBy(tasks, ({ scenario }) => QUICK.includes(scenario.name)).values()) {
    let open: Task[] = [];
    for (const task of part) {
      if (!canShare(task, store)) {
        groups.push([task]);
        continue;
      }
      if (open.length === LARGEST_GROUP) open = [];
      if (open.length === 0) groups.push(open);
      open.push(task);
    }
  }
  return groups;
}

/**
 * Plans the scenarios of a suite for one seed, and gathers those that can share the store's processes.
 *
 * @module
 */
import type { Store } from "../api/adapter.ts";
import { fitsInBatch } from "../run/batch.ts";
import { fitsInChain, LONGEST_CHAIN } from "../schedule/chains.ts";
import type { Plan } from "../schedule/plan.ts";
import type { Scenario } from "../schedule/scenario.ts";
import { FIRST_TIER } from "../schedule/select.ts";
import { untestableIn } from "../schedule/support.ts";
import type { Suite } from "./suite.ts";

/** A scenario, and its plans or the reason why it has none. */
export interface Task {
  readonly scenario: Scenario;
  readonly plans: readonly Plan[] | string;
  /** The plans of a covered scenario. They run only if its cover ends as unknown or skipped. */
  readonly coveredPlans?: readonly Plan[];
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
 * Plans some scenarios, and skips those that another of them covers.
 *
 * @throws {UsageError} As {@link Suite.plansOf} does.
 */
export function tasksOf(suite: Suite, scenarios: readonly Scenario[], seed?: number): Task[] {
  const tasks = scenarios.map((scenario): Task => (
    { scenario, plans: suite.plansOf(scenario, seed), ...seed !== undefined && { seed } }
  ));
  const running = tasks.filter((task) => runnableIn(task, suite.store).length > 0)
    .map(({ scenario }) => scenario.name);
  return tasks.map((task) => {
    const { plans, scenario: { coveredBy = "" } } = task;
    const isCovered = typeof plans !== "string" && running.includes(coveredBy);
    return isCovered ? { ...task, plans: `covered by ${coveredBy}`, coveredPlans: plans } : task;
  });
}

/** The most scenarios that share a batch. */
const LARGEST_BATCH = 16;

function canShare(task: Task, store: Store): boolean {
  const { isRandom, isReplay, triggers, needsNewStore, followUps } = task.scenario;
  const plans = runnableIn(task, store);
  if (plans.length === 0 || isRandom || isReplay || followUps) return false;
  if (store.batches) return plans.every(fitsInBatch);
  // In a chain, another story could trigger the rule that a story is about.
  return !triggers && !needsNewStore && plans.every((plan) => fitsInChain(plan, store));
}

/**
 * Gathers the runnable tasks that can share a batch or a chain, within each tier. Each other task is a group of
 * its own. So is the first that runs on a cluster, because a chain would delay the first verdict.
 */
export function inGroups(tasks: readonly Task[], store: Store): Task[][] {
  const size = store.batches ? LARGEST_BATCH : LONGEST_CHAIN;
  const first = store.batches ? undefined : tasks[0];
  const tiers = Map.groupBy(tasks, ({ scenario }) => FIRST_TIER.includes(scenario.name));
  const groups: Task[][] = [];
  for (const tier of tiers.values()) {
    let open: Task[] = [];
    for (const task of tier) {
      if (task === first || !canShare(task, store)) {
        groups.push([task]);
        continue;
      }
      if (open.length === size) open = [];
      if (open.length === 0) groups.push(open);
      open.push(task);
    }
  }
  return groups;
}

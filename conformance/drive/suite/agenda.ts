/**
 * The order in which the instances of an adapter take their tasks.
 *
 * @module
 */
import { whyNoStorms } from "../scenarios/drawn.ts";
import { PLAIN_FIRST } from "../scenarios/select.ts";
import type { Suite } from "./suite.ts";
import { inGroups, runnableIn, type Task, type TaskResults, tasksOf } from "./tasks.ts";

/** The distance between the seeds of the suite's rounds. The seeds of a campaign lie between them. */
const ROUND_STRIDE = 100_000;

/** The share of `--time` for drawn runs. They find the most on a replicated store, and sweeps on others. */
const SHARE_OF_DRAWN = { replicated: 0.7, other: 0.3 };

/** The least time that a group of tasks is assumed to take, while it runs. Unit: milliseconds. */
const ASSUMED_MS = 20_000;

/** Some tasks that one instance takes together. */
export interface Turn {
  readonly tasks: readonly Task[];
  /** Notes that the tasks have ended. */
  readonly end: () => void;
}

/** Groups of tasks in their order, with a share of the time. */
class Queue {
  #spent = 0;
  readonly #running = new Set<{ readonly began: number }>();

  constructor(readonly groups: Iterator<Task[]>, readonly share: number) {}

  /** The time that the queue has had, relative to its share. */
  get usage(): number {
    const now = performance.now();
    const open = [...this.#running].map(({ began }) => Math.max(ASSUMED_MS, now - began));
    return open.reduce((sum, time) => sum + time, this.#spent) / this.share;
  }

  next(): Turn | undefined {
    const { value: tasks } = this.groups.next();
    if (tasks === undefined) return undefined;
    const turn = { began: performance.now() };
    this.#running.add(turn);
    const end = () => {
      this.#running.delete(turn);
      this.#spent += performance.now() - turn.began;
    };
    return { tasks, end };
  }
}

/**
 * Hands out tasks in their order. With `isTimed`, the drawn and the fixed scenarios each take turns among
 * themselves, and repeat with new seeds until they fail.
 */
export class Agenda {
  /** True once every task has been handed out. */
  isEmpty = false;
  readonly #first: Queue;
  readonly #repeated: readonly Queue[];

  constructor(suite: Suite, tasks: readonly Task[], results: TaskResults, isTimed: boolean) {
    const { store } = suite;
    const runnable = tasks.filter((task) => runnableIn(task, store).length > 0);
    // Tasks that cannot run come first, so that a suite that ends early does not count them as not run.
    const skipped = tasks.filter((task) => !runnable.includes(task)).map((task) => [task]);
    const isDrawn = ({ scenario }: Task) => scenario.isDrawn === true;
    const first = runnable.filter(({ scenario }) =>
      !isTimed || PLAIN_FIRST.includes(scenario.name)
    );
    const share = SHARE_OF_DRAWN[whyNoStorms(store) ? "other" : "replicated"];
    const queueOf = (all: readonly Task[], share: number) =>
      new Queue(inRounds(suite, all, first, results), share);
    results.expect(tasks);
    this.#first = new Queue([...skipped, ...inGroups(first, store)].values(), 1);
    this.#repeated = !isTimed ? [] : [
      queueOf(runnable.filter(isDrawn), share),
      queueOf(runnable.filter((task) => !isDrawn(task)), 1 - share),
    ];
  }

  next(): Turn | undefined {
    const queues = [this.#first, ...this.#repeated.toSorted((a, b) => a.usage - b.usage)];
    const turn = queues.values().map((queue) => queue.next()).find(Boolean);
    this.isEmpty = turn === undefined;
    return turn;
  }
}

/** The groups of the tasks that are not `taken`, and then those of all their scenarios with new seeds. */
function* inRounds(
  suite: Suite,
  first: readonly Task[],
  taken: readonly Task[],
  results: TaskResults,
) {
  yield* inGroups(first.filter((task) => !taken.includes(task)), suite.store);
  for (let round = 1;; round++) {
    const scenarios = first.map(({ scenario }) => scenario)
      .filter(({ name }) => !results.failed.includes(name));
    const tasks = tasksOf(suite, scenarios, suite.seed + ROUND_STRIDE * round)
      .filter((task) => runnableIn(task, suite.store).length > 0);
    if (tasks.length === 0) return;
    results.expect(tasks);
    yield* inGroups(tasks, suite.store);
  }
}

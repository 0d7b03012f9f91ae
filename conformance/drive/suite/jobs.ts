/**
 * Runs scenarios concurrently, each on an idle instance of the adapter.
 *
 * @module
 */
import type { StoreSource } from "../host/task.ts";
import type { Store, Target } from "../protocol/connection.ts";
import type { ScenarioResult } from "./result.ts";
import type { Scenario } from "../scenarios/scenario.ts";
import { Suite, type SuiteOptions } from "./suite.ts";
import { runnableIn, type Task, TaskResults, tasksOf } from "./tasks.ts";
import { Agenda } from "./agenda.ts";
import { Headroom } from "./headroom.ts";

/** How a list of scenarios is run. */
export interface JobOptions extends SuiteOptions {
  /** How many scenarios run at once. Default: the hello's `jobs`, or on the testbed as many as fit. */
  readonly jobs?: number | undefined;
  /** Receives the store's declarations, and the number of scenarios that will run. */
  readonly onStart?: (store: Store, applicable: number) => void;
  /** Receives each result once, as soon as it is final, or when an error ends the suite. */
  readonly onResult?: (result: ScenarioResult) => void;
}

/** What a suite has found when it has ended without an error. */
export interface SuiteResults {
  readonly store: Store;
  /** The results in the order of the scenarios, and then those with new seeds. */
  readonly results: readonly ScenarioResult[];
  /** True if the option `seconds` has ended the suite. */
  readonly isTimeUp: boolean;
}

/** The reasons for which the suite stops the scenarios that still run, without an error. */
const FAILED_FAST = Symbol("failed fast");
const TIME_IS_UP = Symbol("time is up");

/** The longest time for which the first instance works alone, so that the first verdict comes early. */
const HEAD_START_MS = 2000;

/** While the machine has room, a store on the testbed gets this many times its `jobs`, up to `most`. */
const WITH_ROOM = { factor: 3, most: 32 };

/** An instance costs about as much to start as a run does, so a further one must get this many tasks. */
const TASKS_PER_START = 4;

/** How many instances work in any case, and how many at most if the machine has room. */
function instancesFor(suite: Suite, jobs: number | undefined): { least: number; most: number } {
  const least = jobs ?? suite.store.jobs;
  if (jobs !== undefined || !suite.isOnTestbed) return { least, most: least };
  return { least, most: Math.min(WITH_ROOM.factor * least, WITH_ROOM.most) };
}

/**
 * Starts the adapter, runs the scenarios, and stops it. An adapter object has only one instance.
 *
 * @throws {AdapterError} The first error of an instance. The others are stopped.
 */
export async function runScenarios(
  subject: Target | StoreSource,
  scenarios: readonly Scenario[],
  options: JobOptions,
): Promise<SuiteResults> {
  const began = performance.now();
  const stop = new AbortController();
  const signal = AbortSignal.any([stop.signal, ...options.signal ? [options.signal] : []]);
  const results = new TaskResults(options.onResult);
  const first = await Suite.open(subject, { ...options, signal });
  const { store } = first;
  const tasks = await tasksOn(first, scenarios);
  const applicable = tasks.filter((task) => runnableIn(task, store).length > 0);
  options.onStart?.(store, applicable.length);
  const isTimed = options.seconds !== undefined;
  const agenda = new Agenda(first, tasks, results, isTimed);
  const headroom = new Headroom();
  const headStart = Promise.withResolvers<void>();
  signal.addEventListener("abort", () => headStart.resolve());
  const hasFailedFast = () => options.failFast === true && results.failed.length > 0;
  const isOver = () => signal.aborted || agenda.isEmpty || hasFailedFast();
  const take = async (suite: Suite, group: readonly Task[]) => {
    for (const [i, task] of group.entries()) {
      const later = group.slice(i + 1).flatMap((one) => runnableIn(one, store));
      const onPartial = (result: ScenarioResult) => results.note(task, result);
      results.add(task, await suite.test(task.scenario, { ...task, later, onPartial }));
      if (applicable.includes(task)) headStart.resolve();
      if (hasFailedFast()) break;
    }
    if (hasFailedFast() && !results.isShrinking) stop.abort(FAILED_FAST);
  };
  const { least, most } = instancesFor(first, "hello" in subject ? 1 : options.jobs);
  const work = async (nth: number) => {
    const awaitRoom = () => nth < least ? undefined : headroom.admit(isOver);
    if (nth > 0) await headStart.promise.then(awaitRoom);
    if (nth >= least && isOver()) return;
    await using suite = nth === 0 ? first : await first.openAnother();
    while (!hasFailedFast()) {
      const turn = agenda.next();
      if (turn === undefined) return;
      await take(suite, turn.tasks).finally(turn.end);
      await awaitRoom();
    }
  };
  // Under `--time`, one scenario can run with several seeds at once.
  const tasksInAll = isTimed && applicable.length > 0 ? Infinity : applicable.length;
  const worthwhile = Math.max(least, Math.floor(tasksInAll / TASKS_PER_START));
  const length = Math.max(1, Math.min(most, worthwhile, tasksInAll));
  // A number of jobs that the user or the adapter has set is a limit, for example because of ports.
  if (least < most) first.allowSpareRunners(most - 1, (isOver) => headroom.admit(isOver));
  else first.allowSpareRunners(most - length, () => Promise.resolve());
  const headStartTimer = setTimeout(headStart.resolve, HEAD_START_MS);
  const timer = options.seconds &&
    setTimeout(() => stop.abort(TIME_IS_UP), began + 1000 * options.seconds - performance.now());
  await Promise.all(
    Array.from({ length }, (_, nth) => work(nth).catch((error) => stop.abort(error))),
  );
  clearTimeout(timer);
  clearTimeout(headStartTimer);
  const all = results.close();
  const { reason } = stop.signal;
  if (reason !== FAILED_FAST && reason !== TIME_IS_UP) stop.signal.throwIfAborted();
  return { store, results: all, isTimeUp: reason === TIME_IS_UP };
}

/** Plans the scenarios. If that fails, the suite is closed. */
async function tasksOn(suite: Suite, scenarios: readonly Scenario[]): Promise<Task[]> {
  try {
    return tasksOf(suite, scenarios);
  } catch (error) {
    await suite[Symbol.asyncDispose]();
    throw error;
  }
}

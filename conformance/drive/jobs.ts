/**
 * Runs scenarios side by side, each on an instance of the adapter that has nothing else to do.
 *
 * @module
 */
import type { StoreSource } from "./host_task.ts";
import type { Store, Target } from "./protocol/connection.ts";
import type { Plan } from "./run/run.ts";
import type { Scenario } from "./scenarios/scenario.ts";
import { secondsOfEach } from "./scenarios/select.ts";
import { type ScenarioResult, Suite, type SuiteOptions } from "./suite.ts";

/** How a list of scenarios is run. */
export interface JobOptions extends SuiteOptions {
  /** The time that the random scenarios share. Unit: seconds. */
  readonly seconds: number;
  /** How many scenarios run at once. Default: what the adapter's hello says. */
  readonly jobs?: number | undefined;
  /** Replaces the plans of the scenarios, to replay a run. */
  readonly plan?: Plan | undefined;
  /** Receives the results in the order of the scenarios, as soon as each is due. */
  readonly onResult?: (result: ScenarioResult) => void;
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
): Promise<{ readonly store: Store; readonly results: readonly ScenarioResult[] }> {
  const failure = new AbortController();
  const signal = AbortSignal.any([failure.signal, ...options.signal ? [options.signal] : []]);
  const first = await Suite.open(subject, { ...options, signal });
  const { store } = first;
  const applicable = scenarios.filter((one) => first.whySkipped(one) === undefined);
  const seconds = secondsOfEach(applicable, options.seconds);
  const jobs = "hello" in subject ? 1 : Math.min(options.jobs ?? store.jobs, applicable.length);
  const queue = (jobs > 1 ? longFirst(scenarios) : [...scenarios.entries()]).values();
  const results: ScenarioResult[] = [];
  let reported = 0;
  const work = async (opening: Suite | Promise<Suite>) => {
    await using suite = await opening;
    for (const [i, scenario] of queue) {
      results[i] = await suite.test(scenario, { seconds, plan: options.plan });
      for (; results[reported] !== undefined; reported++) options.onResult?.(results[reported]!);
    }
  };
  const others = Array.from({ length: jobs - 1 }, () => first.openAnother());
  await Promise.all(
    [first, ...others].map((one) => work(one).catch((error) => failure.abort(error))),
  );
  failure.signal.throwIfAborted();
  return { store, results };
}

/** The number of steps from which a schedule counts as long. */
const LONG_SCHEDULE = 16;

/**
 * Moves the long schedules to the front, with their indexes, so that none runs alone at the end. The
 * others keep their order, in which their results are due.
 */
function longFirst(scenarios: readonly Scenario[]): [number, Scenario][] {
  const isLong = ({ steps = [] }: Scenario) => steps.length >= LONG_SCHEDULE;
  return [...scenarios.entries()].sort(([, a], [, b]) => Number(isLong(b)) - Number(isLong(a)));
}

/**
 * The conformance suite in a test of any runner, as one step for each scenario.
 *
 * @module
 */
import { testCaseOf } from "./report.ts";
import type { Adapter } from "./protocol/protocol.ts";
import { secondsOfEach, selectScenarios } from "./scenarios/select.ts";
import { DEFAULT_SECONDS, Suite } from "./suite.ts";

/** How a store is tested. */
export interface DriveOptions {
  /** Scenarios, mechanisms such as `quorum-writes`, `named` or `random`. Default: all. */
  readonly only?: readonly string[];
  /** How long the random scenarios run together. Unit: seconds. Default: 30. */
  readonly seconds?: number;
  /** The seed of the workload and of the random schedules. Default: 1. */
  readonly seed?: number;
  /** The scenarios that may fail. */
  readonly expectedFailures?: readonly string[];
  /** The folder in which failed runs are kept. Default: `counterexamples`. */
  readonly out?: string;
}

/** One scenario as a step of a test: `await t.step(step)`. */
export interface ScenarioStep {
  /** The name of the scenario, and why it is skipped if it is. */
  readonly name: string;
  /** True if the adapter lacks what the scenario needs. */
  readonly ignore: boolean;
  /**
   * Starts the adapter, runs the scenario and stops the adapter. Throws if the verdict is unknown,
   * or if the scenario fails and is not among `expectedFailures`.
   */
  readonly fn: () => Promise<void>;
}

/**
 * Asks an adapter what it can do, and gives a step for each scenario.
 *
 * @param adapter A function that makes an adapter, or a program with its arguments.
 * @throws {Error} If the adapter does not start, a scenario name is unknown, or none applies.
 */
export async function scenarioSteps(
  adapter: (() => Adapter | Promise<Adapter>) | readonly string[],
  { only, seconds = DEFAULT_SECONDS, seed = 1, expectedFailures = [], out = "counterexamples" }:
    DriveOptions = {},
): Promise<ScenarioStep[]> {
  const scenarios = selectScenarios(only);
  const expected = selectScenarios(expectedFailures);
  const options = { seed, out, seconds: secondsOfEach(scenarios, seconds), shrinkSeconds: seconds };
  const open = async () =>
    Suite.open(typeof adapter === "function" ? await adapter() : adapter, options);
  await using first = await open();
  const steps = scenarios.map((scenario): ScenarioStep => {
    const reason = first.whySkipped(scenario);
    const fn = async () => {
      await using suite = await open();
      const result = await suite.test(scenario);
      const { outcome, message, text } = testCaseOf(result);
      if (outcome === "passed") return;
      const isAllowed = outcome === "skipped" || result.failure && expected.includes(scenario);
      if (!isAllowed) throw new Error(text.join("\n"));
      console.warn(`${scenario.name} ${message}`);
    };
    return { name: reason ? `${scenario.name}: ${reason}` : scenario.name, ignore: !!reason, fn };
  });
  if (steps.every(({ ignore }) => ignore)) throw new Error("No scenario applies to this adapter");
  return steps;
}

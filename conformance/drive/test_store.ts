/**
 * The conformance suite in a test of any runner, as one step for each scenario.
 *
 * @module
 */
import { isStoreDefinition, type StoreDefinition } from "./testbed/store.ts";
import type { Adapter } from "./protocol/protocol.ts";

/** How a store is tested. */
export interface DriveOptions {
  /** Scenarios, mechanisms such as `quorum-writes`, faults such as `power-cuts`, `named` or `random`. Default: all. */
  readonly only?: readonly string[];
  /** How long the random scenarios run together. Unit: seconds. Default: 30. */
  readonly seconds?: number;
  /** The seed of the workload and of the random schedules. Default: 1. */
  readonly seed?: number;
  /** The scenarios that may fail. */
  readonly expectedFailures?: readonly string[];
  /** The folder in which failed runs are kept. Default: `counterexamples`. */
  readonly out?: string;
  /** The file system of the testbed's disks. Default: `ext4`. */
  readonly disk?: "ext4" | "xfs";
  /** True to damage files on as many nodes as may be wiped. Default: false. */
  readonly damageFiles?: boolean;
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
 * @param adapter A store from `defineStore`, a function that makes an adapter, or a program with its arguments.
 * @throws {Error} If the adapter does not start, a scenario name is unknown, or none applies.
 */
export async function scenarioSteps(
  adapter: StoreDefinition | (() => Adapter | Promise<Adapter>) | readonly string[],
  options: DriveOptions = {},
): Promise<ScenarioStep[]> {
  // A store's file imports this module with `defineStore`, at every start of an embedded store.
  const { sourceOf } = await import("./launch.ts");
  const { testCaseOf, withExpectation } = await import("./report.ts");
  const { secondsOfEach, selectScenarios } = await import("./scenarios/select.ts");
  const { DEFAULT_SECONDS, Suite } = await import("./suite.ts");
  const { seconds = DEFAULT_SECONDS, seed = 1, out = "counterexamples", damageFiles } = options;
  const scenarios = selectScenarios(options.only);
  const expected = selectScenarios(options.expectedFailures ?? []).map(({ name }) => name);
  const how = { seed, out, damageFiles, fileSystem: options.disk, shrinkSeconds: seconds };
  const subject = isStoreDefinition(adapter) ? await sourceOf(adapter) : adapter;
  const open = async () =>
    Suite.open(typeof subject === "function" ? await subject() : subject, how);
  await using first = await open();
  const each = secondsOfEach(scenarios.filter((one) => !first.whySkipped(one)), seconds);
  const steps = scenarios.map((scenario): ScenarioStep => {
    const reason = first.whySkipped(scenario);
    const fn = async () => {
      await using suite = await open();
      const result = withExpectation(await suite.test(scenario, { seconds: each }), expected);
      const { outcome, message, text } = testCaseOf(result);
      if (outcome === "passed") return;
      if (outcome === "failed") throw new Error(text.join("\n"));
      console.warn(
        `${scenario.name} ${message}${result.knownCause ? `: ${result.knownCause}` : ""}`,
      );
    };
    return { name: reason ? `${scenario.name}: ${reason}` : scenario.name, ignore: !!reason, fn };
  });
  if (steps.every(({ ignore }) => ignore)) throw new Error("No scenario applies to this adapter");
  return steps;
}

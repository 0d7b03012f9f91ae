/**
 * The conformance suite in a test of any runner, as one step for each scenario.
 *
 * @module
 */
import { whyNodeIsTooOld } from "../runtime/node_version.ts";
import { sourceOf } from "./host_task.ts";
import { type Adapter, AdapterError, type ExpectedFailure } from "./protocol/protocol.ts";
import type { ScenarioResult } from "./suite.ts";

/** How a store is tested. */
export interface DriveOptions {
  /** Scenarios, mechanisms such as `quorum-writes`, faults such as `power-cuts`, `named` or `random`. Default: all. */
  readonly only?: readonly string[];
  /** How long the random scenarios run together. Unit: seconds. Default: 30. */
  readonly seconds?: number;
  /** The seed of the workload and of the random schedules. Default: 1. */
  readonly seed?: number;
  /** The rules that scenarios may violate, besides the store's `knownFailures`. */
  readonly expectedFailures?: readonly ExpectedFailure[];
  /** The folder in which failed runs are kept. Default: `counterexamples`. */
  readonly out?: string;
  /** The file system of the testbed's disks. Default: `ext4`. */
  readonly disk?: "ext4" | "xfs";
  /** True to damage files on as many nodes as may be wiped. Default: false. */
  readonly damageFiles?: boolean;
}

/** One scenario as a step of a test: `await t.step(step)`. */
export interface ScenarioStep {
  /** The name of the scenario, and why it is ignored if it is. */
  readonly name: string;
  /** True if the scenario does not apply to the store, or has failed as expected. */
  readonly ignore: boolean;
  /** Throws if the scenario has failed, or its verdict is unknown. */
  readonly fn: () => Promise<void>;
}

/**
 * Runs the scenarios, and gives a step with the result of each. Only a run can show that a scenario
 * does not apply, and a test runner must know that before the step begins. Failures are also printed
 * as they happen. If an error of the adapter ends the suite, a last step throws it.
 *
 * @param adapter The URL of a store's file, a function that makes an adapter, or a program with its arguments.
 * @throws {Error} If the adapter does not start, a name is unknown, or none applies.
 */
export async function scenarioSteps(
  adapter: URL | (() => Adapter | Promise<Adapter>) | readonly string[],
  options: DriveOptions = {},
): Promise<ScenarioStep[]> {
  const tooOld = whyNodeIsTooOld();
  if (tooOld !== undefined) throw new Error(tooOld);
  // A store's file imports this module with `defineStore`, at every start of an embedded store.
  const { mistakeIn } = await import("./expectations.ts");
  const { runScenarios } = await import("./jobs.ts");
  const { testCaseOf } = await import("./report.ts");
  const { selectScenarios } = await import("./schedule/select.ts");
  const { DEFAULT_SECONDS } = await import("./suite.ts");
  if ("isStoreDefinition" in adapter) {
    throw new TypeError('name the store by its file, as in new URL("./store.ts", import.meta.url)');
  }
  const { seconds = DEFAULT_SECONDS, expectedFailures: expected = [] } = options;
  const scenarios = selectScenarios(options.only);
  const mistake = await mistakeIn(expected);
  if (mistake !== undefined) throw new Error(`In expectedFailures, ${mistake}`);
  const subject = adapter instanceof URL ? sourceOf(adapter) : adapter;
  const results = new Map<string, ScenarioResult>();
  let hasStarted = false;
  let adapterError: AdapterError | undefined;
  await runScenarios(typeof subject === "function" ? await subject() : subject, scenarios, {
    seconds,
    expected,
    seed: options.seed ?? 1,
    out: options.out ?? "counterexamples",
    damageFiles: options.damageFiles,
    fileSystem: options.disk,
    shrinkSeconds: seconds,
    onStart: () => hasStarted = true,
    onFailure: ({ name, failure }) => console.error(`${name} violates ${failure!.rules[0]}`),
    onResult: (result) => results.set(result.name, result),
  }).catch((error) => {
    if (!hasStarted || !(error instanceof AdapterError)) throw error;
    adapterError = error;
  });
  if (scenarios.every(({ name }) => results.get(name)?.verdict === "skipped")) {
    throw new Error("No scenario applies to this adapter");
  }
  const steps = scenarios.flatMap(({ name }) => results.get(name) ?? []).map((result) => {
    const { name, outcome, message, text } = testCaseOf(result);
    const hasNote = outcome === "skipped" || outcome === "passed" && result.expected !== undefined;
    const error = outcome === "failed" ? new Error(text.join("\n")) : undefined;
    return stepOf(hasNote ? `${name} (${message})` : name, outcome === "skipped", error);
  });
  return adapterError ? [...steps, stepOf("the adapter works", false, adapterError)] : steps;
}

function stepOf(name: string, ignore: boolean, error: Error | undefined): ScenarioStep {
  return { name, ignore, fn: () => error ? Promise.reject(error) : Promise.resolve() };
}

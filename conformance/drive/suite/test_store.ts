/**
 * The conformance suite in a test of any runner, as one step for each scenario.
 *
 * @module
 */
import { whyNodeIsTooOld } from "../../cli/node_version.ts";
import { sourceOf } from "../api/import_store.ts";
import { type Adapter, AdapterError, type KnownFailure, type Variant } from "../api/adapter.ts";
import type { ScenarioResult } from "./result.ts";

/** How a store is tested. */
export interface DriveOptions {
  /** Scenarios, mechanisms such as `quorum-writes`, faults such as `power-cuts`, `named` or `random`. Default: all. */
  readonly only?: readonly string[];
  /** What to leave out, in the same words as `only`. A group's faults are left out of every schedule. */
  readonly skip?: readonly string[];
  /** The number of runs of each random scenario. Default: depends on the size of the store. */
  readonly runs?: number;
  /** True to ignore a scenario that is unknown, or that this machine cannot test. Default: false. */
  readonly allowUnknown?: boolean;
  /** The seed of the workload and of the random schedules. Default: 1. */
  readonly seed?: number;
  /** The values of the store's `variants` that every run has. Default: they vary between runs. */
  readonly variant?: Variant;
  /** The failures that are known, besides the store's `knownFailures`. */
  readonly expectedFailures?: readonly KnownFailure[];
  /** The folder in which failed runs are kept. Default: `counterexamples`. */
  readonly out?: string;
  /** The file system of the testbed's disks. Default: `ext4`. */
  readonly disk?: "ext4" | "xfs";
  /** True to damage files on as many nodes as may be wiped. Default: false. */
  readonly damageFiles?: boolean;
}

/** One scenario as a step of a test: `await t.step(step)`. */
export interface ScenarioStep {
  /** The name of the scenario, followed by the reason if it is ignored. */
  readonly name: string;
  /** True if the scenario does not apply to the store, or has failed as expected. */
  readonly ignore: boolean;
  /** Throws if the scenario has failed, its verdict is unknown, or this machine cannot test it. */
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
  const { runScenarios } = await import("./jobs.ts");
  const { testCaseOf } = await import("./report/test_cases.ts");
  const { selectScenarios } = await import("../scenarios/select.ts");
  const { SHRINK_SECONDS } = await import("./suite.ts");
  if ("isStoreDefinition" in adapter) {
    throw new TypeError('name the store by its file, as in new URL("./store.ts", import.meta.url)');
  }
  const { skip, runs, expectedFailures: expected = [] } = options;
  const scenarios = selectScenarios(options.only, skip);
  const subject = adapter instanceof URL ? sourceOf(adapter) : adapter;
  const results = new Map<string, ScenarioResult>();
  let hasStarted = false;
  let adapterError: AdapterError | undefined;
  await runScenarios(typeof subject === "function" ? await subject() : subject, scenarios, {
    skip,
    runs,
    expected,
    seed: options.seed ?? 1,
    variant: options.variant,
    out: options.out ?? "counterexamples",
    damageFiles: options.damageFiles,
    fileSystem: options.disk,
    shrinkSeconds: SHRINK_SECONDS,
    onStart: () => hasStarted = true,
    onFailure: ({ name, failure }) => console.error(`${name} violates ${failure!.rules[0]}`),
    onResult: (result) => results.set(result.name, result),
  }).catch((error) => {
    if (!hasStarted || !(error instanceof AdapterError)) throw error;
    adapterError = error;
  });
  if (scenarios.every(({ name }) => results.get(name)?.verdict === "skipped")) {
    const reasons = new Set(results.values().map(({ reason }) => reason));
    throw new Error(`No scenario applies to this store: ${[...reasons].join("; ")}`);
  }
  const steps = scenarios.flatMap(({ name }) => results.get(name) ?? []).map((result) => {
    const { name, outcome, message, text } = testCaseOf(result, options);
    const error = outcome === "failed" ? new Error(text.join("\n")) : undefined;
    return stepOf(
      outcome === "skipped" ? `${name} (${message})` : name,
      outcome === "skipped",
      error,
    );
  });
  return adapterError ? [...steps, stepOf("the adapter works", false, adapterError)] : steps;
}

function stepOf(name: string, ignore: boolean, error: Error | undefined): ScenarioStep {
  return { name, ignore, fn: () => error ? Promise.reject(error) : Promise.resolve() };
}

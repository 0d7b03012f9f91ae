/**
 * What the tests of live adapters assert: a safe store passes, an unsafe store is caught, and
 * neither leaves a process or a file.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { StoreSource } from "../host/task.ts";
import { type JobOptions, runScenarios } from "../suite/jobs.ts";
import type { ScenarioResult } from "../suite/result.ts";
import { replayScenario } from "../scenarios/replay.ts";
import { parseSchedule } from "../steps/mod.ts";
import { selectScenarios } from "../scenarios/select.ts";
import { emptyTempFolder, leftovers } from "../../cli/testing/commands.ts";

/** A store for the testbed, or an adapter program. */
type Subject = StoreSource | readonly string[];

/** Options that leave the readers out, so that a known bug of a feed cannot turn `passed` into `expected`. */
export const WITHOUT_READERS = { skip: ["feeds"] } as const;

/** Runs scenarios side by side, each random one once, and asserts that nothing is left behind. */
export async function resultsOf(
  subject: Subject,
  only: readonly string[],
  options: Partial<JobOptions> = {},
): Promise<readonly ScenarioResult[]> {
  await using temp = await emptyTempFolder();
  const how = { seed: 1, runs: 1, ...options };
  const { results } = await runScenarios(subject, selectScenarios(only), how);
  assertEquals(await leftovers(temp), []);
  return results;
}

/** Runs a schedule once on a store for the testbed. */
export async function resultOnTestbed(
  source: StoreSource,
  schedule: string,
  options: Partial<JobOptions> = {},
): Promise<ScenarioResult> {
  const scenario = replayScenario({ seed: 1, steps: parseSchedule(schedule) });
  const { results } = await runScenarios(source, [scenario], { seed: 1, runs: 1, ...options });
  return results[0]!;
}

/** Asserts in a step for each scenario that the store passes it, or fails it as it has announced. */
export async function assertPasses(
  t: Deno.TestContext,
  subject: Subject,
  only: readonly string[],
  options: Partial<JobOptions> = {},
): Promise<void> {
  const results = await resultsOf(subject, only, options);
  assert(results.length > 0, "no scenario has run");
  for (const { name, store, verdict, reason, failure } of results) {
    await t.step(`${store} has no unexpected failure in the scenario ${name}`, () => {
      const why = failure?.values.invariants.flatMap(({ violation }) => violation ?? []);
      if (verdict !== "expected") assertEquals(verdict, "passed", reason ?? JSON.stringify(why));
    });
  }
}

/** Asserts that at least one of the selected scenarios violates one of the rules. */
export async function assertCaught(
  subject: Subject,
  only: string | readonly string[],
  ...rules: string[]
): Promise<void> {
  const results = await resultsOf(subject, [only].flat());
  const violated = results.flatMap(({ failure }) => failure?.rules ?? []);
  const verdicts = results.map(({ verdict, reason = "" }) => `${verdict} ${reason}`);
  assert(violated.some((rule) => rules.includes(rule)), `${verdicts}: ${violated}`);
}

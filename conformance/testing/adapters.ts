/**
 * What the tests of live adapters assert: a safe store passes, an unsafe store is caught, and
 * neither leaves a process or a file.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { Target } from "../drive/protocol/connection.ts";
import { selectScenarios } from "../drive/scenarios/select.ts";
import { Suite } from "../drive/suite.ts";
import { emptyTempFolder, leftovers } from "./commands.ts";

type Open = () => Target | Promise<Target>;

/** Runs each scenario that applies as a step. `only` selects scenarios as `--only` does. */
export function assertPasses(t: Deno.TestContext, open: Open, only?: string[]): Promise<void> {
  return withSuite(open, async (suite) => {
    const scenarios = selectScenarios(only).filter((one) => suite.whySkipped(one) === undefined);
    assert(scenarios.length > 0, "every scenario is skipped");
    for (const scenario of scenarios) {
      await t.step(`the store passes the fault scenario ${scenario.name}`, async () => {
        const { verdict, reason, failure } = await suite.test(scenario);
        assertEquals(verdict, "passed", reason ?? JSON.stringify(failure));
      });
    }
  });
}

/** Asserts that a scenario fails, and violates at least one of the rules. */
export function assertCaught(open: Open, scenario: string, ...rules: string[]): Promise<void> {
  return withSuite(open, async (suite) => {
    const { verdict, failure } = await suite.test(selectScenarios([scenario])[0]!);
    assert(failure?.rules.some((rule) => rules.includes(rule)), `${verdict}: ${failure?.rules}`);
  });
}

async function withSuite(open: Open, use: (suite: Suite) => Promise<void>): Promise<void> {
  await using temp = await emptyTempFolder();
  {
    // With no seconds to spend, each random scenario runs once.
    await using suite = await Suite.open(await open(), { seed: 1, seconds: 0 });
    await use(suite);
  }
  assertEquals(await leftovers(temp), []);
}

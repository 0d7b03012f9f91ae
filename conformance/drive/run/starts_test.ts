import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { it } from "@std/testing/bdd";
import { type Adapter, AdapterError } from "../api/adapter.ts";
import { selectScenarios } from "../scenarios/select.ts";
import { runScenarios } from "../suite/jobs.ts";
import { driveReport } from "../suite/report/report.ts";
import { majorityStore } from "../testing/stores.ts";

/** The report on three scenarios of one run each, on a store some of whose starts fail. */
async function reportIf(fails: (start: number) => boolean) {
  const store = majorityStore();
  let starts = 0;
  const reset: Adapter["reset"] = (request) => {
    starts++;
    return fails(starts) ? { outcome: "failed", error: "no table" } : store.reset(request);
  };
  const scenarios = selectScenarios(["concurrent-commits", "az-down", "node-down"]);
  const findings = await runScenarios({ ...store, reset }, scenarios, { seed: 1, runs: 1 });
  return driveReport(scenarios, findings, "");
}

for (const [which, start] of [["first", 1], ["second", 2]] as const) {
  it(`a run is begun again if the ${which} start of a store fails, and the report says so`, async () => {
    const { verdict, notes } = await reportIf((nth) => nth === start);
    assertEquals(verdict, "passed");
    assertMatch(notes.join(), /did not start 1 time, and the run was retried.*: no table/);
  });
}

it("a scenario for which the store keeps failing to start is unknown, and the suite goes on", async () => {
  const { scenarios } = await reportIf((nth) => nth >= 2 && nth <= 4);
  assertEquals(scenarios.map(({ verdict }) => verdict), ["passed", "unknown", "passed"]);
  assertEquals(scenarios[1]!.reason, "the store did not start in 3 attempts: no table");
});

it("a store that never starts ends the suite with its error", async () => {
  await assertRejects(() => reportIf(() => true), AdapterError, "cannot reset: no table");
});

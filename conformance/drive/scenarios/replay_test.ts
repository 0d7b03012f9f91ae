import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { PLAIN_PAGE } from "../../cli/terminal.ts";
import { losingStore } from "../testing/stores.ts";
import type { Adapter } from "../api/adapter.ts";
import { scenarioLine } from "../suite/report/text.ts";
import { Suite, type SuiteOptions } from "../suite/suite.ts";
import { replayScenario } from "./replay.ts";
import { parseSchedule } from "../steps/mod.ts";

const PLAN = { seed: 7, steps: parseSchedule("commit 2; mark v1 m1; cut-power node1; wait 5") };

async function replayed(store: Adapter, options: Partial<SuiteOptions>) {
  await using suite = await Suite.open(store, { seed: 1, ...options });
  return await suite.test(replayScenario(PLAN));
}

describe("a replay repeats a saved schedule, and says how often it failed", () => {
  it("a replay goes on after a failure, and counts the runs of a flaky failure", async () => {
    const store = losingStore(["cut-power"]);
    let cuts = 0;
    const flaky: Adapter = {
      ...store,
      "cut-power"(request) {
        cuts++;
        return store[cuts % 2 === 0 ? "cut-power" : "crash"]!(request);
      },
    };
    const result = await replayed(flaky, { runs: 5 });
    assertEquals([result.verdict, result.replays], ["failed", { runs: 5, failures: 2 }]);
    assertMatch(scenarioLine(result, PLAIN_PAGE), /; failed 2 of 5 times$/m);
  });

  it("a replay of a fixed bug passes, and says that no run failed", async () => {
    const { verdict, replays } = await replayed(losingStore([]), { runs: 2 });
    assertEquals([verdict, replays], ["passed", { runs: 2, failures: 0 }]);
  });

  it("a replay shrinks its schedule if it is given time for that", async () => {
    const { failure } = await replayed(losingStore(["cut-power"]), { shrinkSeconds: 60 });
    assertEquals(failure!.steps, ["clients 0", "commit 2", "cut-power node1"]);
  });
});

import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Hello } from "../../api/adapter.ts";
import { runScenarios } from "../../suite/jobs.ts";
import { driveReport } from "../../suite/report/report.ts";
import { diskStore } from "../../testing/stores.ts";
import { selectScenarios } from "../select.ts";

const ONE_NODE = {
  nodes: [{ name: "a", az: "a" }],
  tolerates: { down: "none", wiped: "none" },
} as const;

const failed = () => ({ outcome: "failed" }) as const;

/** The report on a store that has the requests of the interceptor, for one story and the failed calls. */
async function reportOn(hello: Partial<Hello>) {
  const store = {
    ...diskStore({}, { ...ONE_NODE, ...hello }),
    "intercept-call": failed,
    release: failed,
  };
  const scenarios = selectScenarios(["all-nodes-crash", "failed-calls-sample"]);
  return driveReport(scenarios, await runScenarios(store, scenarios, { seed: 1 }), "drive");
}

describe("the scenarios with failed calls say when they have not run", () => {
  it("a machine that refuses the interceptor gives a note, and the suite still passes", async () => {
    const { verdict, notes } = await reportOn({ untestable: { "intercept-call": "needs Linux" } });
    assertEquals(verdict, "passed");
    assertMatch(notes.join(), /^failed-calls-sample: not tested, because .* it needs Linux$/);
  });
});

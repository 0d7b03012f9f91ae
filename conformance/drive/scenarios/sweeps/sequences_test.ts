import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { versionedStore } from "../../testing/stores.ts";
import { Suite } from "../../suite/suite.ts";
import type { Plan } from "../../schedule/plan.ts";
import { SHORT_SEQUENCES } from "./sequences.ts";
import { stepText } from "../../schedule/step.ts";

describe("`drive` enumerates all short sequences of operations over two connections", () => {
  it("five operations on two connections give 10, 100 and 1,000 different schedules, in that order", async () => {
    await using suite = await Suite.open(versionedStore(), { seed: 1 });
    const plans = SHORT_SEQUENCES.plans(suite.store, { seed: 1, runs: 2000 }) as Plan[];
    const positions = [9, 109, 1109].map((i) => plans[i]!.position!.replace(/^all .* and /, ""));
    assertEquals(positions, [
      "10 of 10 of length 1",
      "100 of 100 of length 2",
      "1000 of 1000 of length 3",
    ]);
    assertEquals(new Set(plans.map(({ steps }) => steps.map(stepText).join())).size, 1110);
  });

  it("the enumeration is unknown if one kind of its steps never happens", async () => {
    const store = { ...versionedStore(), maintain: () => ({ outcome: "failed" } as const) };
    await using suite = await Suite.open(store, { seed: 1 });
    const plans = SHORT_SEQUENCES.plans(suite.store, { seed: 1, runs: 10 });
    const result = await suite.test(SHORT_SEQUENCES, { plans });
    assertEquals(result.verdict, "unknown");
  });

  it("the enumeration finds a garbage collection that trusts a stale connection", async () => {
    await using suite = await Suite.open(versionedStore("collects-from-its-cache"), { seed: 1 });
    const { failure } = await suite.test(SHORT_SEQUENCES);
    assertEquals(failure?.steps.slice(-2), ["use c2", "maintain v1 gc"]);
  });
});

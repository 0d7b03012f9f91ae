import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { temporaryFolder } from "../../cli/file_system.ts";
import { diskStore, majorityStore } from "../testing/stores.ts";
import { NEEDS_ROOT } from "../api/adapter.ts";
import { scenarioSteps } from "./test_store.ts";

/** A store that declares it commits with an availability zone down, but has two of its three nodes in one. */
const lopsided = () =>
  majorityStore({ nodes: ["a", "b", "c"].map((name) => ({ name, az: name === "a" ? "x" : "y" })) });

describe("`scenarioSteps` turns scenarios into the steps of a test", () => {
  it("the steps of `scenarioSteps` pass, are ignored or fail as their scenarios do", async () => {
    await using out = await temporaryFolder();
    const options = { only: ["az-down", "clone-outlives-source"], out: out.path };
    const [passing, skipped] = await scenarioSteps(majorityStore, options);
    await passing!.fn();
    assertEquals([passing!.ignore, skipped!.ignore], [false, true]);
    const refusing = () => ({
      ...majorityStore(),
      clone: () => ({ outcome: "unsupported" }) as const,
    });
    assertEquals((await scenarioSteps(refusing, options)).map(({ ignore }) => ignore), [
      false,
      true,
    ]);
    const [stalling] = await scenarioSteps(lopsided, options);
    await assertRejects(stalling!.fn, Error, "store-makes-progress");
  });

  it("`scenarioSteps` throws if no scenario applies, and says why", async () => {
    const steps = () => scenarioSteps(majorityStore, { only: ["clones"] });
    await assertRejects(
      steps,
      Error,
      "No scenario applies to this store: the store has no ",
    );
  });

  it("without root, the step of a power cut fails and names root, unless `allowUnknown` is set", async () => {
    const store = () => diskStore({}, { untestable: { "cut-power": NEEDS_ROOT } });
    const only = ["power-cut-under-load"];
    const [strict] = await scenarioSteps(store, { only });
    await assertRejects(strict!.fn, Error, "needs root");
    const [lenient] = await scenarioSteps(store, { only, allowUnknown: true });
    assertEquals(lenient!.ignore, true);
    assertStringIncludes(lenient!.name, "needs root");
  });
});

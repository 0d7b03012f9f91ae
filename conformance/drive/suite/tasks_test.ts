import { assert, assertEquals, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { Interrupted } from "../../cli/processes.ts";
import type { Adapter } from "../api/adapter.ts";
import { story } from "../schedule/scenario.ts";
import { losingStore } from "../testing/losing_stores.ts";
import { diskStore } from "../testing/stores.ts";
import { selectScenarios } from "../schedule/select.ts";
import { runScenarios } from "./jobs.ts";

/** A store in real time, as only those get chains, and the number of its resets. */
function counted({ tick: _, ...store }: Adapter) {
  const count = { resets: 0 };
  const reset: Adapter["reset"] = (request) => {
    count.resets++;
    return store.reset(request);
  };
  return { store: { ...store, reset }, count };
}

const STORIES = ["commit 1", "commit 2; crash node2", "commit 2; failover", "commit 2; wipe node3"]
  .map((steps) => story(steps, ["quorum writes"], "", steps));

describe("stories on a cluster share one run", () => {
  it("a chain resets the store once, and gives each story only its own faults", async () => {
    const { store, count } = counted(diskStore());
    const { results } = await runScenarios(store, STORIES, { seed: 1 });
    assertEquals(results.map(({ verdict, faults }) => [verdict, faults]), [
      ["passed", {}],
      ["passed", { crash: 1 }],
      ["passed", { failover: 1 }],
      ["passed", { wipe: 1 }],
    ]);
    // The trial of padding and the first story have a run of their own.
    assertEquals(count.resets, 3);
  });

  it("a story with much data joins no chain, whose later stories would all rewrite that data", async () => {
    const { store, count } = counted(diskStore());
    const large = story("large", ["quorum writes"], "", "bulk-insert 200");
    await runScenarios(store, [...STORIES, large], { seed: 1 });
    assertEquals(count.resets, 4);
  });

  it("a chain that fails is split, and only the story that fails alone is blamed", async () => {
    const { results } = await runScenarios(counted(losingStore(["failover"])).store, STORIES, {
      seed: 1,
    });
    assertEquals(results.map(({ verdict }) => verdict), ["passed", "passed", "failed", "passed"]);
  });

  it("a chain is reported as the failure if none of its stories fails alone", async () => {
    const { store } = counted(losingStore(["failover wipe"]));
    const { results } = await runScenarios(store, STORIES, { seed: 1 });
    assert(results.at(-1)!.failure!.steps.includes("next-story"));
  });

  it("a long story comes last in its chain, and the chain's failure is still reported", async () => {
    const long = story("long", ["quorum writes"], "", "commit 1; commit 1; wipe node3");
    const { store } = counted(losingStore(["failover wipe"]));
    const { results } = await runScenarios(store, [STORIES[0]!, long, STORIES[2]!], { seed: 1 });
    assertEquals(results.map(({ verdict }) => verdict), ["passed", "passed", "failed"]);
  });

  it("a chain that has failed leaves an unknown verdict if the suite ends before it is split", async () => {
    const { store, count } = counted(losingStore(["failover"]));
    const stop = new AbortController();
    const verdicts: string[] = [];
    await assertRejects(() =>
      runScenarios(store, STORIES, {
        seed: 1,
        signal: stop.signal,
        onProgress: () => count.resets > 3 && stop.abort(),
        onResult: ({ verdict }) => verdicts.push(verdict),
      }), Interrupted);
    assertEquals(verdicts, ["passed", "unknown"]);
  });
});

it("a scenario is skipped only while the one that covers it runs", async () => {
  const reasonWith = async (...only: string[]) =>
    (await runScenarios(diskStore(), selectScenarios(only), { seed: 1 })).results.at(-1)!.reason;
  assertEquals(await reasonWith("disk-full"), undefined);
  assertEquals(
    await reasonWith("disk-full", "disk-full-then-power-cut"),
    "covered by disk-full-then-power-cut",
  );
});

it("a covered scenario runs after all if the one that covers it has shown nothing", async () => {
  const store: Adapter = { ...diskStore(), "cut-power": () => ({ outcome: "unsupported" }) };
  const scenarios = selectScenarios(["disk-full", "disk-full-then-power-cut"]);
  const { results } = await runScenarios(store, scenarios, { seed: 1 });
  assertEquals(results.map(({ verdict }) => verdict), ["skipped", "passed"]);
});

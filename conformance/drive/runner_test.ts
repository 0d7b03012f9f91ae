import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { resultOf } from "../testing/stores.ts";
import { versionedStore, type VersionQuirk } from "../testing/versioned_stores.ts";
import { runScenarios } from "./jobs.ts";
import type { Adapter } from "./protocol/protocol.ts";
import { selectScenarios } from "./schedule/select.ts";

/**
 * A store that can set runs aside. `slots` gets the slot of each run, or -1 for a run on its own.
 *
 * @param quirkOf The quirk of a run, by whether the run is in a batch.
 */
function batchingStore(slots: number[], quirkOf: (isInBatch: boolean) => VersionQuirk | undefined) {
  const runs: Adapter[] = [];
  let run = versionedStore();
  return {
    ...run,
    reset(request) {
      slots.push(request.slot ?? -1);
      run = versionedStore(quirkOf(request.slot !== undefined));
      runs[request.slot ?? 0] = run;
      return run.reset(request);
    },
    resume({ slot }) {
      run = runs[slot]!;
      return { outcome: "ok" };
    },
    transact: (request) => run.transact(request),
    mark: (request) => run.mark!(request),
    backtrack: (request) => run.backtrack!(request),
    maintain: (request) => run.maintain!(request),
  } satisfies Adapter;
}

const sequencesOn = (store: Adapter, runs: number) => resultOf(store, "short-sequences", { runs });

describe("runs without faults share one start of the store, in batches", () => {
  it("70 runs of a correct store pass in a batch of 64 and a batch of 6", async () => {
    const slots: number[] = [];
    const { verdict, runs } = await sequencesOn(batchingStore(slots, () => undefined), 70);
    assertEquals([verdict, runs], ["passed", 70]);
    assertEquals(slots, [...Array(64).keys(), ...Array(6).keys()]);
  });

  it("scenarios with one run each share a batch, and each gets its own verdict", async () => {
    const slots: number[] = [];
    const store = batchingStore(slots, () => "collects-marks");
    const names = ["concurrent-commits", "backtrack-to-a-mark", "maintenance-keeps-marks"];
    const { results } = await runScenarios(store, selectScenarios(names), { seed: 1 });
    assertEquals(results.map(({ verdict }) => verdict), ["passed", "passed", "failed"]);
    assertEquals(slots, [0, 1, 2, -1]);
  });

  it("a run that fails in a batch is repeated alone before the store is accused", async () => {
    const slots: number[] = [];
    const { verdict } = await sequencesOn(
      batchingStore(slots, () => "collects-from-its-cache"),
      10,
    );
    assertEquals([verdict, slots.slice(9)], ["failed", [9, -1]]);
  });

  it("a run that fails only in a batch fails its scenario, and is marked as such", async () => {
    const store = batchingStore(
      [],
      (isInBatch) => isInBatch ? "collects-from-its-cache" : undefined,
    );
    const { verdict, failure } = await sequencesOn(store, 10);
    assertEquals([verdict, failure?.isInBatch], ["failed", true]);
  });

  it("a store that cannot resume a run has all its runs one by one", async () => {
    const slots: number[] = [];
    const resume = () => ({ outcome: "failed" }) as const;
    const { verdict } = await sequencesOn({ ...batchingStore(slots, () => undefined), resume }, 3);
    assertEquals([verdict, slots], ["passed", [0, 1, 2, -1, -1, -1]]);
  });
});

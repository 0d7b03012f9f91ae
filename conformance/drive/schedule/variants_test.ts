import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { applicationStore, resultOf, resultOfSchedule } from "../testing/stores.ts";
import type { Adapter, Kinds } from "../api/adapter.ts";
import { Suite } from "../suite/suite.ts";
import type { Plan } from "./plan.ts";
import { soak } from "../scenarios/drawn.ts";
import { hasKinds } from "./step.ts";
import { varied } from "./variants.ts";
import { story } from "../scenarios/scenario.ts";

/** A correct store with some kinds. `marks` gets the kinds of the marks of each run, after its variant. */
function recordingStore(kinds: Kinds, marks: string[][] = []): Adapter {
  const store = applicationStore(undefined, { kinds });
  return {
    ...store,
    reset(request) {
      marks.push([request.variant!.mode!]);
      return store.reset(request);
    },
    mark(request) {
      marks.at(-1)!.push(request.kind!);
      return store.mark!(request);
    },
  };
}

const MARKS = ["full", "incremental"];

describe("runs try the kinds of backup that a store declares", () => {
  it("a story on backups tries each kind with each variant, and then increments on a full backup", async () => {
    const marks: string[][] = [];
    await resultOf(recordingStore({ mark: MARKS }, marks), "flushed-marks-across-a-backtrack");
    const mixed = marks.pop()!;
    assertEquals(marks.map((run) => [...new Set(run)].join(" ")).sort(), [
      "careful full",
      "careful incremental",
      "fast full",
      "fast incremental",
    ]);
    assertEquals(mixed.slice(1), ["full", "incremental", "incremental"]);
  });

  it("a run ends by restoring a mark in every way that fits it", async () => {
    const store = recordingStore({ mark: MARKS, backtrack: ["delta", "copy"] });
    const { variants } = await resultOfSchedule(store, "commit 2; mark v1 m1");
    assertEquals([variants!["backtrack:delta"], variants!["backtrack:copy"]], [1, 1]);
  });

  it("a mark that is cloned has a kind from which the store can clone", async () => {
    const store = recordingStore({ mark: MARKS, clone: ["full"] });
    await using suite = await Suite.open(
      { ...store, clone: () => ({ outcome: "ok" }) },
      { seed: 1 },
    );
    const scenario = story("own", [], "", "commit 10; mark v1 m1; commit 10; clone v1 v2 m1");
    const plans = scenario.plans(suite.store, { seed: 1 }) as Plan[];
    const steps = varied(scenario.name, Array(4).fill(plans[0]), suite.store, { seed: 1 })
      .flatMap((plan) => plan.steps.filter(hasKinds));
    assertEquals(new Set(steps.map(({ kind }) => kind)), new Set(["full"]));
  });

  it("a soak sets marks of several kinds", async () => {
    await using suite = await Suite.open(recordingStore({ mark: MARKS }), { seed: 1 });
    const [plan] = suite.plansOf(soak(3600)) as Plan[];
    const marks = plan!.steps.filter(hasKinds).filter((step) => step.do === "mark");
    assertEquals(new Set(marks.map(({ kind }) => kind)), new Set(MARKS));
  });

  it("a story whose marks are restored only at its end counts for backtrack", async () => {
    const { verdict, mechanisms } = await resultOf(applicationStore(), "marks-outlive-expiry");
    assertEquals([verdict, mechanisms], ["passed", ["backtrack"]]);
  });

  it("a story on marks is skipped if the store declines to restore any", async () => {
    const store: Adapter = { ...applicationStore(), backtrack: () => ({ outcome: "unsupported" }) };
    assertEquals((await resultOf(store, "marks-outlive-expiry")).verdict, "skipped");
  });
});

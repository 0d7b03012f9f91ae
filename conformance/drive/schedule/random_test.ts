import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { diskStore, resultOf, rulesOf, runOfPlan } from "../testing/stores.ts";
import { DRAWN_FAULTS } from "../faults/of_nodes.ts";
import { type Hello, NEEDS_ROOT } from "../api/adapter.ts";
import { Suite, type SuiteOptions } from "../suite/suite.ts";
import { NodeLayout } from "./node_sets.ts";
import type { Plan } from "./plan.ts";
import { RANDOM } from "./random.ts";
import { faultsIn, stepText } from "./step.ts";
import { whyUnsupported } from "./support.ts";

const SINGLE = {
  nodes: [{ name: "a", az: "a" }],
  tolerates: { down: "none", wiped: "none" },
} as const;

/** The plans of each random scenario that applies to a store. */
async function drawn(hello: Partial<Hello>, runs: number, options: Partial<SuiteOptions> = {}) {
  const all = { seed: 1, runs, damageFiles: true, ...options };
  await using suite = await Suite.open(diskStore({}, hello), all);
  const plans = RANDOM.map((one) => suite.plansOf(one)).filter((one) => typeof one !== "string")
    .flat();
  return { store: suite.store, plans, steps: plans.flatMap(({ steps }) => steps) };
}

const textOf = ({ steps }: Plan) => steps.map(stepText).join("; ");

describe("a random schedule follows from the seed and the store's declarations alone", () => {
  it("a seed gives the same random schedules on a machine that lacks some faults", async () => {
    const { plans } = await drawn({}, 4);
    const untestable = { "cut-power": NEEDS_ROOT, partition: NEEDS_ROOT };
    assertEquals((await drawn({ untestable }, 4)).plans, plans);
    assertNotEquals((await drawn({}, 4, { seed: 2 })).plans.map(textOf), plans.map(textOf));
  });

  it("a larger budget of runs begins with the random schedules of a smaller one", async () => {
    const more = (await drawn({}, 4)).plans;
    assertEquals((await drawn({}, 2)).plans, more.filter((_, i) => i % 4 < 2));
  });

  it("a machine that lacks a fault runs the other schedules, and leaves the scenario untested", async () => {
    const store = diskStore({}, { untestable: { "fail-sync": NEEDS_ROOT } });
    const { verdict, runs, untested, faults } = await resultOf(store, "random-disk-faults", {
      runs: 12,
    });
    assertEquals([verdict, untested, faults["fail-sync"]], ["untested", ["fail-sync"], undefined]);
    assert(runs > 0 && runs < 12, `${runs} runs`);
  });
});

describe("randomly generated schedules contain only steps that the store under test supports", () => {
  it("every step of a random schedule is supported by a store of one or three nodes", async () => {
    for (const hello of [{}, SINGLE]) {
      const { store, steps } = await drawn(hello, 8);
      assertEquals(steps.filter((step) => whyUnsupported([step], store)).map(stepText), []);
    }
  });

  it("random schedules use every kind of fault that the store supports, unless it is turned off", async () => {
    const faultsOf = async (hello: Partial<Hello>, options?: Partial<SuiteOptions>) =>
      faultsIn((await drawn(hello, 12, options)).steps).map(({ name }) => name);
    const without = (all: string[], some: string[]) =>
      all.filter((one) => !some.includes(one)).sort();
    const every = await faultsOf({});
    const lacking = ["close", "isolate", "pause", "relaunch", "revert-disk", "snapshot-disk"];
    assertEquals(without(DRAWN_FAULTS.map(({ name }) => name), every), lacking);
    const declared = await faultsOf({ survivesPowerCuts: false }, { damageFiles: false });
    assertEquals(without(every, declared), ["cut-power", "damage", "fail-sync"]);
    const chosen = await faultsOf({}, { skip: ["disk-faults"] });
    assertEquals(without(every, chosen), ["fail-sync", "fill-disk"]);
  });

  it("random schedules wipe each of the 12 sets of an AZ and a node, on six nodes in three AZs", async () => {
    const nodes = ["a1", "a2", "b1", "b2", "c1", "c2"].map((name) => ({ name, az: name[0]! }));
    const { store, steps } = await drawn({ nodes, tolerates: { down: "az", wiped: "az+1" } }, 30);
    const layout = new NodeLayout(store);
    const wiped = steps.flatMap((step) =>
      step.do === "inject" && step.fault.name === "wipe" && step.on.kind === "losable"
        ? layout.select(step.on).join()
        : []
    );
    assertEquals(new Set(wiped).size, 12);
  });

  it("random-backtracks is skipped for a store that has marks but cannot backtrack", async () => {
    const { backtrack: _, ...store } = diskStore();
    const { verdict, reason } = await resultOf(store, "random-backtracks");
    assertEquals([verdict, reason], ["skipped", "the store has no backtrack"]);
  });

  it("a correct store that stops committing after a disk fault passes random schedules", async () => {
    const { plans } = await drawn({}, 2);
    assert(plans.length > 0);
    for (const plan of plans) {
      const store = diskStore({ quirks: ["gives-up-after-disk-fault", "damaged-node-refuses"] });
      assertEquals(rulesOf(await runOfPlan(store, plan)), [], textOf(plan));
    }
  });

  it("no step of a random schedule is ruled out by the steps before it, if all of those happen", async () => {
    const hello = { ...SINGLE, inheritsMarks: true, reusesNames: true };
    for (const plan of (await drawn(hello, 8)).plans) {
      const [miss] = (await runOfPlan(diskStore({}, hello), plan)).misses;
      const isRuledOut = miss?.kind === "impossible";
      assert(!isRuledOut, `${miss && stepText(miss.step)}: ${miss?.reason}, in ${textOf(plan)}`);
    }
  });
});

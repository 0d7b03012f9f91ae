import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { diskStore, resultOf, runOf } from "../../testing/stores.ts";
import type { Hello } from "../protocol/protocol.ts";
import { Suite } from "../suite.ts";
import { draw, RANDOM, schedulesOf } from "./random.ts";
import { faultsIn, isStep, type Schedule, whyUnsupported } from "./schedule.ts";

/** Some schedules of each random scenario that applies to a store. */
async function drawn(hello: Partial<Hello>, count: number, damageFiles = true) {
  await using suite = await Suite.open(diskStore({}, hello), { seed: 1, damageFiles });
  const { store } = suite;
  const all: Schedule[] = RANDOM.flatMap((scenario) => {
    const schedules = schedulesOf(scenario, store);
    if (typeof schedules === "string") return [];
    return Array.from({ length: count }, (_, seed) => draw(schedules, seed));
  });
  return { store, all };
}

describe("randomly generated fault schedules contain only steps that the store under test supports", () => {
  it("every step of a random fault schedule is valid, and supported by a store of one or three nodes", async () => {
    const single = {
      nodes: [{ name: "a", az: "a" }],
      tolerates: { down: "none", wiped: "none" },
    } as const;
    for (const hello of [{}, single]) {
      const { store, all } = await drawn(hello, 8);
      const steps = [...new Set(all.flat())];
      assertEquals(steps.filter((step) => !isStep(step) || whyUnsupported(step, store)), []);
    }
  });

  it("random fault schedules use every type of fault that the store supports, unless it is turned off", async () => {
    const faultsOf = ({ all }: { all: Schedule[] }) => new Set(faultsIn(all.flat()));
    const every = faultsOf(await drawn({}, 8));
    const some = faultsOf(await drawn({ survivesPowerCuts: false }, 8, false));
    assertEquals(every.size, 10);
    assertEquals([...every.difference(some)].sort(), ["cut-power", "damage", "fail-sync"]);
  });

  it("random-backtracks is skipped for a store that has marks but cannot backtrack", async () => {
    const { backtrack: _, ...store } = diskStore();
    const { verdict, reason } = await resultOf(store, "random-backtracks");
    assertEquals([verdict, reason], ["skipped", "the adapter has no backtrack"]);
  });

  it("a correct store that stops committing after a disk fault passes random fault schedules", async () => {
    const { all } = await drawn({}, 2);
    assert(all.length > 0);
    for (const steps of all) {
      const store = diskStore({ onDiskFault: "gives-up", onDamage: "refuses" });
      const { violated } = await runOf(store, steps.join("; "));
      assertEquals(violated.map(({ id }) => id), [], steps.join("; "));
    }
  });
});

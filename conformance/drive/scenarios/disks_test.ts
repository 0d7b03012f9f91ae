import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { diskStore, type Quirks, resultOf, SYNCING } from "../../testing/stores.ts";
import { Suite } from "../suite.ts";
import { selectScenarios } from "./select.ts";

/** The named scenarios that some words select. */
const named = (...words: string[]) => selectScenarios(words).filter(({ steps }) => steps);

const STALL = "store-makes-progress";
const POWER_CUTS = named("power-cuts").map(({ name }) => name);

/** The scenarios that a store does not pass, each with the first violated rule or the verdict. */
async function notPassed(quirks: Quirks, ...words: string[]): Promise<Record<string, string>> {
  await using suite = await Suite.open(diskStore(quirks), { seed: 1, damageFiles: true });
  const results: Record<string, string> = {};
  for (const scenario of named(...words)) {
    const { verdict, failure } = await suite.test(scenario);
    if (verdict !== "passed") results[scenario.name] = failure?.rules[0] ?? verdict;
  }
  return results;
}

describe("the power-cut scenarios find a missing sync, which no crash shows", () => {
  it("a store that syncs passes every scenario with power cuts, disk faults or damage", async () => {
    assertEquals(await notPassed({}, "power-cuts", "disk-faults", "damaged-files"), {});
  });

  it("a store that never syncs fails every power-cut scenario, and passes those with crashes", async () => {
    const crashes = ["all-nodes-crash", "writer-crashes", "lagging-node-returns-alone"];
    const results = await notPassed({ unsynced: SYNCING }, "power-cuts", ...crashes);
    assertEquals(results, Object.fromEntries(POWER_CUTS.map((name) => [name, STALL])));
  });

  it("a store that syncs only its creation loses a commit in the scenarios about commits", async () => {
    const unsynced = SYNCING.filter((operation) => operation !== "creation");
    const names = POWER_CUTS.filter((name) => !/creation|mark|clone|restore|delete/.test(name));
    const results = await notPassed({ unsynced }, ...names);
    assertEquals(Object.keys(results), names);
    assertEquals(Object.values(results).filter((rule) => [STALL, "unknown"].includes(rule)), []);
  });

  for (const operation of SYNCING.filter((one) => one !== "commit")) {
    const name = `power-cut-after-${operation}`;
    it(`a store that omits only the sync of one operation fails ${name} and no other`, async () => {
      assertEquals(Object.keys(await notPassed({ unsynced: [operation] }, "power-cuts")), [name]);
    });
  }

  it("a store that does not claim to survive power cuts skips every scenario that has one", async () => {
    const store = diskStore({ unsynced: SYNCING }, { survivesPowerCuts: false });
    for (const name of [...POWER_CUTS, "random-power-cuts", "sync-fails-then-power-cut"]) {
      const { verdict, reason } = await resultOf(store, name);
      assertEquals([verdict, reason], [
        "skipped",
        "the store does not claim to survive power cuts",
      ]);
    }
    assertEquals((await resultOf(store, "random-disk-faults")).verdict, "passed");
  });
});

describe("the disk-fault scenarios let a store reject commits or give up, but not lose any", () => {
  it("a store that builds on a failed write fails only the chains with a restart", async () => {
    assertEquals(Object.keys(await notPassed({ onDiskFault: "builds-on-it" }, "disk-faults")), [
      "disk-full-then-restart-and-power-cut",
      "sync-fails-then-restart-and-power-cut",
      "sync-fails-in-an-az",
    ]);
  });

  it("a store that rejects commits from a disk fault until its restart passes", async () => {
    assertEquals(await notPassed({ onDiskFault: "gives-up" }, "disk-faults"), {});
  });
});

describe("the damage scenarios let a node refuse to work, but not serve wrong data", () => {
  it("no file is damaged unless the user asks for it", async () => {
    for (const { name } of selectScenarios(["damaged-files"])) {
      const { verdict, reason } = await resultOf(diskStore(), name);
      assertEquals([verdict, reason], ["skipped", "off unless --damage-files is given"]);
    }
  });

  it("a store passes if its damaged node refuses to start, or blocks commits until it is wiped", async () => {
    assertEquals(await notPassed({ onDamage: "refuses" }, "damaged-files"), {});
    assertEquals(await notPassed({ onDamage: "blocks-commits" }, "damaged-files"), {});
  });

  it("a store that spreads the damage of a node fails every damage scenario", async () => {
    assertEquals(await notPassed({ onDamage: "spreads-it" }, "damaged-files"), {
      "damaged-follower": "commit-is-never-lost",
      "damaged-node-returns-first": "commit-is-never-lost",
    });
  });
});

import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type Behaviour, SYNCING } from "../../testing/memory/behaviour.ts";
import { diskStore, replicatedStore, resultOf, resultOfSchedule } from "../../testing/stores.ts";
import type { Adapter } from "../../api/adapter.ts";
import { Suite } from "../../suite/suite.ts";
import { selectScenarios } from "../select.ts";
import { actionsIn } from "../../steps/mod.ts";

/** The named scenarios that some words select, unless they need `close` or `relaunch`. */
const named = (...words: string[]) =>
  selectScenarios(words).filter(({ script }) =>
    script && !actionsIn(script).some((action) => action === "close" || action === "relaunch")
  );

const STALL = "store-makes-progress";
const POWER_CUTS = named("power-cuts").map(({ name }) => name);

/** The scenarios that a store does not pass, each with the first violated rule or the verdict. */
async function notPassed(
  behaviour: Behaviour,
  ...words: string[]
): Promise<Record<string, string>> {
  await using suite = await Suite.open(diskStore(behaviour), { seed: 1, damageFiles: true });
  const results: Record<string, string> = {};
  for (const scenario of named(...words)) {
    const { verdict, failure } = await suite.test(scenario);
    if (verdict !== "passed") results[scenario.name] = failure?.rules[0] ?? verdict;
  }
  return results;
}

describe("the power-cut scenarios catch a missing fsync, which process crashes do not reveal", () => {
  it("a store that fsyncs correctly passes every scenario with power cuts, disk faults or corrupted files", async () => {
    assertEquals(await notPassed({}, "power-cuts", "disk-faults", "damaged-files"), {});
  });

  it("a store that never fsyncs fails every power-cut scenario, but passes those with process crashes", async () => {
    const crashes = ["all-nodes-crash", "writer-crashes", "lagging-node-returns-alone"];
    const results = await notPassed({ unsynced: SYNCING }, "power-cuts", ...crashes);
    assertEquals(results, Object.fromEntries(POWER_CUTS.map((name) => [name, STALL])));
  });

  it("a store that fsyncs only when it is created fails the power-cut scenarios that test commits", async () => {
    const unsynced = SYNCING.filter((operation) => operation !== "creation");
    const names = POWER_CUTS.filter((name) => !/creation|mark|clone/.test(name));
    const results = await notPassed({ unsynced }, ...names);
    assertEquals(Object.keys(results), names);
    assertEquals(Object.values(results).filter((rule) => [STALL, "unknown"].includes(rule)), []);
  });

  for (const operation of ["creation", "first-commit", "mark", "clone"] as const) {
    const name = `power-cut-after-${operation}`;
    it(`a store that omits the fsync of just one operation fails the scenario ${name} and no other`, async () => {
      assertEquals(Object.keys(await notPassed({ unsynced: [operation] }, "power-cuts")), [name]);
    });
  }

  for (
    const [operation, steps] of [
      ["restart", "commit 3; crash all; heal all; commit 1"],
      ["backtrack", "commit 3; mark v1 m1; commit 3; backtrack v1 m1"],
      ["restore", "commit 3; mark v1 m1; commit 3; clone v1 v2 m1"],
      ["delete", "commit 3; clone v1 v2; commit 2; delete v1"],
    ] as const
  ) {
    it(`a store that omits the fsync of a ${operation} fails if a power cut follows directly`, async () => {
      const schedule = `clients 0; ${steps}; cut-power all; heal all; commit 2`;
      const verdictOn = async (behaviour: Behaviour) =>
        (await resultOfSchedule(diskStore(behaviour), schedule)).verdict;
      assertEquals(
        [await verdictOn({}), await verdictOn({ unsynced: [operation] })],
        ["passed", "failed"],
      );
    });
  }

  it("power cuts and failed syncs are skipped for a store that does not declare that it survives power cuts", async () => {
    const store = diskStore({ unsynced: SYNCING }, { survivesPowerCuts: false });
    for (const name of [...POWER_CUTS, "random-power-cuts", "sync-fails"]) {
      const { verdict, reason } = await resultOf(store, name);
      assertEquals(
        [verdict, reason],
        ["skipped", "the store does not declare that it survives power cuts"],
      );
    }
    assertEquals((await resultOf(store, "random-disk-faults")).verdict, "passed");
  });
});

describe("under disk faults, a store may reject commits or stop, but must not lose an acknowledged commit", () => {
  it("a store that carries on as if a failed disk write had succeeded fails only scenarios that restart it", async () => {
    assertEquals(
      Object.keys(await notPassed({ quirks: ["builds-on-failed-write"] }, "disk-faults")),
      [
        "sync-fails-then-restart-and-power-cut",
        "sync-fails-in-an-az",
      ],
    );
  });

  it("a full disk lasts until a write fails, even if dozens of commits fit into the log's last block", async () => {
    const store = diskStore({ quirks: ["builds-on-failed-write"], roomInLastBlock: 80 });
    const { failure } = await resultOfSchedule(
      store,
      "clients 0; commit 5; fill-disk all; clients 4; commit 100; crash all; heal all; commit 10; " +
        "cut-power all",
    );
    assertEquals(failure?.rules[0], "commit-is-never-lost");
  });

  it("a store passes the disk-fault scenarios if it rejects all commits from the fault until its restart", async () => {
    assertEquals(await notPassed({ quirks: ["gives-up-after-disk-fault"] }, "disk-faults"), {});
  });
});

describe("a node with a corrupted file may refuse to work, but must not serve wrong data", () => {
  it("`drive` corrupts no file unless the user asks for it", async () => {
    for (const { name } of selectScenarios(["damaged-files"])) {
      const { verdict, reason } = await resultOf(diskStore(), name);
      assertEquals([verdict, reason], ["skipped", "off unless --damage-files is given"]);
    }
  });

  it("a store passes if a node with a corrupted file refuses to start, or blocks commits until it is wiped", async () => {
    assertEquals(await notPassed({ quirks: ["damaged-node-refuses"] }, "damaged-files"), {});
    assertEquals(await notPassed({ quirks: ["damaged-node-blocks"] }, "damaged-files"), {});
  });

  it("a store that spreads one node's corrupted data fails every file-corruption scenario", async () => {
    assertEquals(await notPassed({ quirks: ["spreads-damage"] }, "damaged-files"), {
      "damaged-node-returns-first": "commit-is-never-lost",
    });
  });
});

describe("a disk that returns with older contents is a tolerance of its own", () => {
  const DECLARED = { tolerates: { down: "node", wiped: "node", reverted: "node" } } as const;
  const SCENARIO = "older-disk-meets-a-lagging-node";

  it("a store whose quorums meet in one copy fails if it declares that it survives an older disk", async () => {
    const { failure } = await resultOf(replicatedStore("trusts-older-disk", DECLARED), SCENARIO);
    assertEquals(failure?.rules[0], "commit-is-never-lost");
  });

  it("no disk of a store returns with older contents unless the store declares `tolerates.reverted`", async () => {
    const { verdict, reason } = await resultOf(replicatedStore(), SCENARIO);
    assertEquals(
      [verdict, reason],
      ["skipped", "the store does not declare that it survives a disk with older contents"],
    );
  });

  it("a store that repairs an older disk passes every scenario with older disks", async () => {
    const store = diskStore({}, DECLARED);
    const repairing: Adapter = {
      ...store,
      "snapshot-disk": () => ({ outcome: "ok" }),
      "revert-disk": ({ node }) => store.crash!({ node }),
    };
    for (const { name } of selectScenarios(["older-disks"])) {
      const { verdict, faults } = await resultOf(repairing, name, { runs: 4 });
      assertEquals([verdict, faults["revert-disk"]! > 0], ["passed", true], name);
    }
  });
});

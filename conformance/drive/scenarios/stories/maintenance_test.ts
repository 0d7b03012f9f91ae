import { assert, assertEquals, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Quirk } from "../../testing/memory/behaviour.ts";
import { diskStore, majorityStore, resultOf, runOf, versionedStore } from "../../testing/stores.ts";
import { type Adapter, AdapterError } from "../../api/adapter.ts";
import { Suite } from "../../suite/suite.ts";
import { selectScenarios } from "../select.ts";

/** The verdicts of the scenarios with maintenance or stale connections that apply to the store. */
async function verdictsOn(quirk?: Quirk): Promise<Record<string, string>> {
  await using suite = await Suite.open(versionedStore(quirk), { seed: 1, runs: 4 });
  const verdicts: Record<string, string> = {};
  for (const scenario of selectScenarios(["maintenance", "stale-connections"])) {
    const { verdict } = await suite.test(scenario);
    if (verdict !== "skipped") verdicts[scenario.name] = verdict;
  }
  return verdicts;
}

describe("`drive` finds data loss by maintenance and by stale client connections", () => {
  it("a correct store passes maintenance scenarios, also if it rejects stale connections", async () => {
    for (const quirk of [undefined, "rejects-when-stale"] as const) {
      const verdicts = Object.entries(await verdictsOn(quirk));
      assert(verdicts.length >= 10);
      assertEquals(verdicts.filter(([, verdict]) => verdict !== "passed"), [], quirk);
    }
  });

  for (
    const [bug, quirk, scenario] of [
      ["drops a marked version", "collects-marks", "maintenance-keeps-marks"],
      ["trusts a stale connection", "collects-from-its-cache", "stale-maintenance-after-commits"],
    ] as const
  ) {
    it(`a store whose garbage collection ${bug} fails a scripted scenario`, async () => {
      const { failure } = await resultOf(versionedStore(quirk), scenario);
      assert(failure!.steps.includes("maintain v1 gc"));
      assertEquals((await resultOf(versionedStore(quirk), "concurrent-commits")).verdict, "passed");
    });
  }

  it("a store whose stale connection overwrites newer commits is reported as losing them", async () => {
    const store = versionedStore("writes-from-its-cache");
    const { failure } = await resultOf(store, "stale-commit-after-commits");
    assertEquals(failure?.rules[0], "commit-is-never-lost");
  });

  it("a run records and counts each maintenance operation, and reads last on a new connection", async () => {
    const { history, happened } = await runOf(
      versionedStore(),
      "use c2; commit 1; maintain v1 all",
    );
    const done = history.actions.filter(({ f, type }) => f === "maintain" && type === "ok");
    assertEquals(done.map((one) => `${one.operation} ${one.connection}`), ["compact c2", "gc c2"]);
    assertEquals([happened.get("maintain"), [...history].at(-1)!.connection], [2, "c3"]);
  });

  it("an adapter that lists maintenance operations but cannot run them is rejected", async () => {
    const opening = () => Suite.open(majorityStore({ maintenance: ["gc"] }), { seed: 1 });
    await assertRejects(opening, AdapterError, "need each other");
  });
});

/** A store that loses all data if the second of its maintenance operations directly follows `op`. */
function storeThatNeedsUseAfter(op: "backtrack" | "clone" | "restart"): Adapter {
  const correct = diskStore({}, { maintenance: ["compact", "gc"] });
  let isUnused = false;
  let isEmptied = false;
  return {
    ...correct,
    [op](request: never) {
      isUnused = true;
      return correct[op]!(request);
    },
    maintain({ operation }) {
      isEmptied ||= isUnused && operation === "gc";
      isUnused = false;
      return { outcome: "ok" };
    },
    async transact(request) {
      isUnused = false;
      const reply = await correct.transact(request);
      return isEmptied && reply.reads ? { ...reply, reads: reply.reads.map(() => []) } : reply;
    },
  };
}

for (
  const [op, scenario] of [
    ["backtrack", "maintenance-right-after-a-backtrack"],
    ["clone", "maintenance-right-after-a-clone"],
    ["restart", "maintenance-right-after-recovery"],
  ] as const
) {
  it(`a store fails if it loses data when maintenance is its first use after a ${op}`, async () => {
    const verdictOf = async (name: string) =>
      (await resultOf(storeThatNeedsUseAfter(op), name)).verdict;
    assertEquals(await verdictOf(scenario), "failed");
    assertEquals(await verdictOf("maintenance-under-load"), "passed");
  });
}

describe("`drive` tests inherited marks and reused volume names if a store declares them", () => {
  const DECLARED = { inheritsMarks: true, reusesNames: true };
  const NAMES = ["backtrack-to-an-inherited-mark", "name-of-a-deleted-volume"];

  it("a correct store passes with inherited marks and reused names, and skips them undeclared", async () => {
    for (const name of [...NAMES, "random-clones"]) {
      assertEquals((await resultOf(diskStore({}, DECLARED), name)).verdict, "passed", name);
    }
    for (const name of NAMES) assertEquals((await resultOf(diskStore(), name)).verdict, "skipped");
  });

  it("a store whose clone ignores a backtrack to an inherited mark fails", async () => {
    const store = { ...diskStore({}, DECLARED), backtrack: () => ({ outcome: "ok" } as const) };
    assertEquals((await resultOf(store, NAMES[0]!)).failure?.rules[0], "backtrack-restores-mark");
  });

  it("a store that gives a new clone the data of a deleted volume of the same name fails", async () => {
    const correct = diskStore({}, DECLARED);
    const made = new Set(["v1"]);
    const store: Adapter = {
      ...correct,
      delete: () => ({ outcome: "ok" }),
      clone(request) {
        if (made.has(request.as)) return { outcome: "ok" };
        made.add(request.as);
        return correct.clone!(request);
      },
    };
    assertEquals((await resultOf(store, NAMES[1]!)).verdict, "failed");
  });
});

it("after a commit that probes a lagging node, the last reads on the writer are repeated", async () => {
  const store = majorityStore({ replicas: true, readsOnEveryNode: true });
  const transact: Adapter["transact"] = (request) =>
    request.replica
      ? { outcome: "ok", reads: request.operations.map(() => []) }
      : store.transact(request);
  const { history } = await runOf({ ...store, transact }, "commit 5");
  const last = [...history].at(-1)!;
  assertEquals([last.replica, last.value![0]![0]], [undefined, "read"]);
});

import { assert, assertEquals, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Quirk } from "../../testing/memory/behaviour.ts";
import {
  diskStore,
  majorityStore,
  resultOf,
  resultOfSchedule,
  runOf,
  versionedStore,
} from "../../testing/stores.ts";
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
      assert(verdicts.length >= 9);
      assertEquals(verdicts.filter(([, verdict]) => verdict !== "passed"), [], quirk);
    }
  });

  it("a store whose garbage collection drops a marked version fails after maintenance", async () => {
    const store = versionedStore("collects-marks");
    const { failure } = await resultOf(store, "maintenance-after-an-overtake");
    assert(failure!.steps.includes("maintain v1 gc"));
    assertEquals((await resultOf(store, "concurrent-commits")).verdict, "passed");
  });

  it("a store whose garbage collection trusts a stale connection fails a scripted scenario", async () => {
    const store = versionedStore("collects-from-its-cache");
    const { failure } = await resultOf(store, "stale-maintenance-after-commits");
    assert(failure!.steps.includes("maintain v1 gc"));
    assertEquals((await resultOf(store, "concurrent-commits")).verdict, "passed");
  });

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

it("a store fails if it loses data when maintenance is its first use after a backtrack", async () => {
  const verdictOf = async (name: string) =>
    (await resultOf(storeThatNeedsUseAfter("backtrack"), name)).verdict;
  assertEquals(await verdictOf("maintenance-right-after-a-backtrack"), "failed");
  assertEquals(await verdictOf("maintenance-under-load"), "passed");
});

for (
  const [op, steps] of [
    ["clone", "clone v1 v2; maintain v2 gc"],
    ["restart", "crash all; heal all; maintain v1 gc"],
  ] as const
) {
  it(`a store fails if it loses data when maintenance is its first use after a ${op}`, async () => {
    const schedule = `clients 0; commit 10; ${steps}; commit 2`;
    assertEquals((await resultOfSchedule(storeThatNeedsUseAfter(op), schedule)).verdict, "failed");
    assertEquals(
      (await resultOf(storeThatNeedsUseAfter(op), "maintenance-under-load")).verdict,
      "passed",
    );
  });
}

describe("`drive` tests inherited marks and reused volume names if a store declares them", () => {
  const DECLARED = { connections: true, inheritsMarks: true, reusesNames: true };
  const INHERITED_MARKS = "commit 5; mark v1 m1; commit 5; mark v1 m2; commit 5; clone v1 v2; " +
    "commit 5; backtrack v2 m2; commit 5; delete v1; commit 2; backtrack v2 m1; commit 5";
  const REUSED_NAME = "stale-commit-after-a-name-is-reused";

  it("a correct store passes with inherited marks and reused names, and skips undeclared reuse", async () => {
    const store = diskStore({}, DECLARED);
    assertEquals((await resultOfSchedule(store, INHERITED_MARKS)).verdict, "passed");
    for (const name of [REUSED_NAME, "random-clones"]) {
      assertEquals((await resultOf(store, name)).verdict, "passed", name);
    }
    const { reason } = await resultOf(diskStore({}, { connections: true }), REUSED_NAME);
    assertEquals(reason, "the store does not declare `reusesNames`");
  });

  it("a store whose clone ignores a backtrack to an inherited mark fails", async () => {
    const store = { ...diskStore({}, DECLARED), backtrack: () => ({ outcome: "ok" } as const) };
    assertEquals(
      (await resultOfSchedule(store, INHERITED_MARKS)).failure?.rules[0],
      "backtrack-restores-mark",
    );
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
    assertEquals((await resultOf(store, REUSED_NAME)).verdict, "failed");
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

import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import {
  diskStore,
  majorityStore,
  resultOf,
  resultOfSchedule,
  runOf,
  versionedStore,
} from "../testing/stores.ts";
import { type Adapter, AdapterError } from "../api/adapter.ts";
import { OF_MECHANISMS } from "../scenarios/stories/mechanisms.ts";
import { Suite } from "./suite.ts";
import { story } from "../scenarios/scenario.ts";

const failing = () => ({ outcome: "failed" }) as const;

/** A store that declares it commits with an availability zone down, but has two of its three nodes in one. */
const lopsided = () =>
  majorityStore({ nodes: ["a", "b", "c"].map((name) => ({ name, az: name === "a" ? "x" : "y" })) });

describe("a scenario passes only if the fault was injected and the store kept its guarantees", () => {
  it("a scenario passes on a correct store, and is skipped if the adapter lacks a capability", async () => {
    for (const name of ["az-down", "no-commit-without-quorum", "random-node-faults"]) {
      assertEquals((await resultOf(majorityStore(), name)).verdict, "passed", name);
    }
    const { verdict, reason } = await resultOf(majorityStore(), "clone-outlives-source");
    assertEquals([verdict, reason], ["skipped", "the store has no clone"]);
  });

  it("`--skip backtrack` leaves the backtrack out of random schedules too", async () => {
    const backtracksWith = async (skip: string[]) =>
      (await resultOf(versionedStore(), "random-maintenance", { skip })).faults["backtrack"] ?? 0;
    assert(await backtracksWith([]) > 0);
    assertEquals(await backtracksWith(["backtrack"]), 0);
  });

  it("a scenario's verdict is unknown if the adapter fails to inject the fault", async () => {
    assertEquals(
      (await resultOf({ ...majorityStore(), crash: failing }, "az-down")).verdict,
      "unknown",
    );
  });

  it("a run in which a node may have lost commits is not replaced by a run with another seed", async () => {
    const store = majorityStore({ replicas: true, readsOnEveryNode: true });
    let runs = 0;
    const emptyAtFirst: Adapter = {
      ...store,
      reset(request) {
        runs++;
        return store.reset(request);
      },
      transact: (request) =>
        runs === 1 && request.replica
          ? { outcome: "ok", reads: request.operations.map(() => []) }
          : store.transact(request),
    };
    assertEquals(
      [(await resultOfSchedule(emptyAtFirst, "commit 5")).verdict, runs],
      ["unknown", 1],
    );
  });

  it("a failover that leaves the writer as it was passes no scenario about failovers", async () => {
    const store = { ...diskStore(), failover: () => ({ outcome: "ok" }) as const };
    const { verdict, reason } = await resultOf(store, "healthy-writer-replaced");
    assertEquals(verdict, "unknown");
    assertStringIncludes(reason!, "the writer has never changed");
  });

  it("a scenario fails if the store stalls under a fault that it declares it tolerates", async () => {
    assertEquals((await resultOf(lopsided(), "az-down")).failure?.rules, ["store-makes-progress"]);
  });

  it("a scenario fails if the restore of a mark keeps throwing while no fault is in force", async () => {
    const throwing = () => ({ outcome: "unknown", error: "no such backup" }) as const;
    const { backtrack: _, ...withoutBacktrack } = diskStore();
    for (
      const store of [
        { ...diskStore(), backtrack: throwing },
        { ...withoutBacktrack, clone: throwing },
      ]
    ) {
      const { failure } = await resultOfSchedule(store, "commit 3; mark v1 m1");
      assertEquals(failure?.rules, ["store-makes-progress"]);
    }
  });

  it("a store that never commits ends the test with its own error, whatever the scenario", async () => {
    const transact = () => ({ outcome: "failed", error: "no such file: a.db" }) as const;
    for (const name of ["az-down", "power-cut-after-creation"]) {
      const result = () => resultOf({ ...diskStore(), transact }, name);
      await assertRejects(result, AdapterError, "no such file: a.db");
    }
  });

  it("a store that commits but cannot read ends the test with its own error", async () => {
    const store = majorityStore();
    const transact: Adapter["transact"] = (request) =>
      request.operations.some(([kind]) => kind === "read")
        ? { outcome: "failed", error: "\x1b[31msyntax\x1b[0m error" }
        : store.transact(request);
    await assertRejects(() => resultOf({ ...store, transact }, "az-down"), Error, "syntax error");
  });

  it("a store that works only until its second reset ends the test with its own error", async () => {
    const store = majorityStore();
    let resets = 0;
    await using suite = await Suite.open(
      {
        ...store,
        reset(request) {
          resets++;
          return store.reset(request);
        },
        transact: (request) =>
          resets > 1 ? { outcome: "failed", error: "no table" } : store.transact(request),
      },
      { seed: 1 },
    );
    assertEquals((await suite.test(OF_MECHANISMS[0]!)).verdict, "passed");
    await assertRejects(() => suite.test(OF_MECHANISMS[0]!), AdapterError, "no table");
  });

  it("an inconclusive scenario shows the adapter's error for a request that never worked", async () => {
    const broken = { outcome: "failed", error: "wrong port" } as const;
    const store = diskStore({}, { replicas: true });
    const transact: Adapter["transact"] = (one) => one.replica ? broken : store.transact(one);
    const results = [
      await resultOf({ ...store, transact }, "replica-reads"),
      await resultOf({ ...store, writer: () => broken }, "writer-crashes"),
    ];
    for (const { reason } of results) assertStringIncludes(reason!, "wrong port");
  });

  it("a store must replace a dead writer that holds no data only if it declares another instance", async () => {
    const verdictWith = async (instances: number) => {
      const store = majorityStore({ instances });
      let isDead = false;
      const setDead = (value: boolean) => () => {
        isDead = value;
        return { outcome: "ok" } as const;
      };
      const adapter: Adapter = {
        ...store,
        writer: () => isDead ? failing() : { outcome: "ok", node: "i1" },
        transact: (request) => isDead ? failing() : store.transact(request),
        crash: setDead(true),
        restart: setDead(false),
      };
      return (await resultOfSchedule(adapter, "commit 5; crash writer; commit 5")).verdict;
    };
    assertEquals([await verdictWith(1), await verdictWith(2)], ["skipped", "failed"]);
  });

  it("a scenario that needs a writer is skipped if the store has none without a quorum", async () => {
    const store = diskStore();
    const writer: Adapter["writer"] = async (request) => {
      const { outcome } = await store.transact({ ...request, operations: [["read", 0]] });
      return outcome === "ok" ? store.writer!(request) : { outcome };
    };
    const steps = "commit 1; crash all-but-az1; crash writer";
    assertEquals((await resultOfSchedule({ ...store, writer }, steps)).verdict, "skipped");
    const never = { ...store, writer: failing };
    assertEquals((await resultOfSchedule(never, "commit 1; crash writer")).verdict, "unknown");
  });

  it("a scenario is skipped if the store takes requests for a failover only while all nodes run", async () => {
    const store = { ...diskStore(), failover: failing };
    assertEquals((await resultOfSchedule(store, "crash node2; failover")).verdict, "skipped");
    assertEquals((await resultOfSchedule(store, "failover")).verdict, "unknown");
  });

  it("a store whose writers hold no data need not commit while all of them are dead", async () => {
    const store = majorityStore();
    const dead = new Set<string>();
    const live = () => ["i1", "i2", "i3"].find((node) => !dead.has(node));
    const adapter: Adapter = {
      ...store,
      writer: () => live() ? { outcome: "ok", node: live()! } : failing(),
      transact: (request) => live() ? store.transact(request) : failing(),
      crash({ node }) {
        dead.add(node);
        return { outcome: "ok" };
      },
      restart({ node }) {
        dead.delete(node);
        return { outcome: "ok" };
      },
    };
    const run = await runOf(
      adapter,
      "commit 1; crash writer; crash writer; crash writer; commit 1",
    );
    assertEquals([run.violated, run.misses.map(({ kind }) => kind)], [[], ["unsupported"]]);
  });

  it("a scenario reports a mechanism, such as failover, as passed only if a run exercised it", async () => {
    const ok = () => ({ outcome: "ok", node: "a" }) as const;
    const backtrack = () => ({ outcome: "unsupported" }) as const;
    const refusing = { ...majorityStore(), mark: ok, backtrack };
    assertEquals((await resultOf(refusing, "random-backtracks")).verdict, "skipped");
    await using suite = await Suite.open({ ...majorityStore(), writer: ok }, { seed: 1 });
    const steps = "commit 10; crash writer; commit 10";
    const { verdict, mechanisms } = await suite.test(
      story("own", ["quorum writes", "failover"], "", steps),
    );
    assertEquals([verdict, mechanisms], ["passed", ["quorum writes"]]);
  });

  it("a scenario does not require commits from a single-server store while that server is down", async () => {
    const single = majorityStore({ nodes: [], tolerates: { down: "none", wiped: "none" } });
    const crash = () => {
      single.crash!({ node: "a" });
      return single.crash!({ node: "b" });
    };
    const writer = () => ({ outcome: "ok", node: "a" }) as const;
    const result = await resultOfSchedule({ ...single, crash, writer }, "crash writer; commit 1");
    assertEquals(result.verdict, "passed");
  });

  it("a scenario fails if the store acknowledges a commit without a quorum", async () => {
    const store = { ...majorityStore(), crash: () => ({ outcome: "ok" }) as const };
    const { failure } = await resultOf(store, "no-commit-without-quorum");
    assertEquals(failure?.rules, ["commit-needs-quorum"]);
  });
});

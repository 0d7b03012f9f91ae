import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { temporaryFolder } from "../runtime/file_system.ts";
import { diskStore, majorityStore, resultOf, runOf } from "../testing/stores.ts";
import { snapshotStore } from "../testing/weak_stores.ts";
import { type Adapter, AdapterError, type Reply } from "./protocol/protocol.ts";
import { Layout } from "./schedule/node_sets.ts";
import { isStep } from "./schedule/schedule.ts";
import { NAMED } from "./schedule/stories/mechanisms.ts";
import { MECHANISMS } from "./schedule/scenario.ts";
import { Suite } from "./suite.ts";
import { scenarioSteps } from "./test_store.ts";

const failing = () => ({ outcome: "failed" }) as const;

/** A store that claims to commit with an availability zone down, but has two of its three nodes in one. */
const lopsided = () =>
  majorityStore({ nodes: ["a", "b", "c"].map((name) => ({ name, az: name === "a" ? "x" : "y" })) });

/** The result of a schedule of the user's own, which may test any mechanism. */
async function resultOfSchedule(adapter: Adapter, schedule: string, shrinkSeconds?: number) {
  await using suite = await Suite.open(adapter, { seed: 1, shrinkSeconds });
  const steps = schedule.split("; ");
  return await suite.test({ name: "own", summary: "", mechanisms: MECHANISMS, steps });
}

describe("a fault scenario passes only if the fault was injected and the store kept its guarantees", () => {
  it("a fault scenario passes on a correct store, and is skipped if the adapter lacks a capability", async () => {
    for (const name of ["az-down", "no-commit-without-quorum", "random-node-faults"]) {
      assertEquals((await resultOf(majorityStore(), name)).verdict, "passed", name);
    }
    const { verdict, reason } = await resultOf(majorityStore(), "clone-diverges");
    assertEquals([verdict, reason], ["skipped", "the adapter has no clone"]);
  });

  it("a fault scenario's verdict is unknown if the adapter fails to inject the fault", async () => {
    assertEquals(
      (await resultOf({ ...majorityStore(), crash: failing }, "az-down")).verdict,
      "unknown",
    );
  });

  it("a fault scenario fails if the store stalls under a fault it claims to tolerate", async () => {
    assertEquals((await resultOf(lopsided(), "az-down")).failure?.rules, ["store-makes-progress"]);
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
    await using suite = await Suite.open({
      ...store,
      reset(request) {
        resets++;
        return store.reset(request);
      },
      transact: (request) =>
        resets > 1 ? { outcome: "failed", error: "no table" } : store.transact(request),
    }, { seed: 1 });
    assertEquals((await suite.test(NAMED[0]!)).verdict, "passed");
    await assertRejects(() => suite.test(NAMED[0]!), AdapterError, "no table");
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
    assertEquals([run.violated, run.misses], [[], []]);
  });

  it("a scenario reports a mechanism, such as failover, as passed only if a run exercised it", async () => {
    const ok = () => ({ outcome: "ok", node: "a" }) as const;
    const backtrack = () => ({ outcome: "unsupported" }) as const;
    const refusing = { ...majorityStore(), mark: ok, backtrack };
    assertEquals((await resultOf(refusing, "random-backtracks")).verdict, "unknown");
    const { verdict, mechanisms } = await resultOf(
      { ...majorityStore(), writer: ok },
      "writer-az-down",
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
    await using suite = await Suite.open({ ...single, crash, writer }, { seed: 1 });
    const steps = ["crash writer", "commit 1"];
    assertEquals(
      (await suite.test({ name: "own", summary: "", mechanisms: [], steps })).verdict,
      "passed",
    );
  });

  it("a fault scenario fails if the store acknowledges a commit without a quorum", async () => {
    const store = { ...majorityStore(), crash: () => ({ outcome: "ok" }) as const };
    const { failure } = await resultOf(store, "no-commit-without-quorum");
    assertEquals(failure?.rules, ["commit-needs-quorum"]);
  });

  it("the built-in fault scenarios are valid, and cover each pair of features, such as failover and clone", () => {
    assertEquals(NAMED.flatMap(({ steps }) => steps!).filter((step) => !isStep(step)), []);
    const covered = new Set(NAMED.map(({ mechanisms }) => mechanisms.toSorted().join()));
    assertEquals(covered.size, MECHANISMS.length * (MECHANISMS.length + 1) / 2);
  });
});

describe("a verdict counts only for the features, such as failover or clones, that its runs have used", () => {
  it("a failure with no fault, rewind or clone counts only against ordered commit", async () => {
    const { verdict, mechanisms } = await resultOfSchedule(snapshotStore({}, 3), "commit 30");
    assertEquals([verdict, mechanisms], ["failed", ["ordered commit"]]);
  });

  it("a violation does not count against a rewind, a clone or a fault that came after it", async () => {
    const steps = "cross-reads; commit 10; clients 0; wait 100; crash node2; clone v1 v2";
    const result = await resultOfSchedule(snapshotStore({ consistency: "serializable" }), steps);
    assertEquals([result.verdict, result.mechanisms], ["failed", ["ordered commit"]]);
  });

  it("a failure counts against failover if the store has changed its writer by itself", async () => {
    let asked = 0;
    const writer = () => {
      asked++;
      return { outcome: "ok", node: asked === 1 ? "a" : "b" } as const;
    };
    const { mechanisms } = await resultOfSchedule({ ...snapshotStore({}, 3), writer }, "commit 30");
    assertEquals(mechanisms, ["failover"]);
  });

  it("a minimized failure counts against the features that it still needs", async () => {
    const steps = "commit 5; crash node2; heal all; clone v1 v2; mark v1 m1; backtrack v1 m1";
    const ignoring = { ...diskStore(), backtrack: failing };
    assertEquals((await resultOfSchedule(ignoring, steps, 0)).mechanisms, ["backtrack"]);
    const { mechanisms } = await resultOf(snapshotStore({}, 1), "failovers-in-a-row", {
      shrinkSeconds: 0,
    });
    assertEquals(mechanisms, ["ordered commit"]);
  });

  it("a store on one node passes random crashes, but gets no credit for quorum writes", async () => {
    const hello = {
      nodes: [{ name: "a", az: "a" }],
      tolerates: { down: "none", wiped: "none" },
    } as const;
    const store = majorityStore(hello);
    // The majority store stops only when two nodes are down.
    const both = (handle: (request: { node: string }) => Reply | Promise<Reply>) => () => {
      handle({ node: "a" });
      return handle({ node: "b" });
    };
    const single = { ...store, crash: both(store.crash!), restart: both(store.restart!) };
    const { verdict, mechanisms } = await resultOf(single, "random-node-faults");
    assertEquals([verdict, mechanisms], ["passed", ["ordered commit"]]);
  });
});

describe("an expected failure excuses one rule in one scenario, and hides no other violation", () => {
  const SKEW = "writer-is-strictly-serializable";
  const strict = { consistency: "strict-serializable" } as const;

  it("a lost commit fails a scenario in which only another rule is expected to be violated", async () => {
    const options = { expected: [{ scenario: "concurrent-commits", rule: SKEW }] };
    assertEquals(
      (await resultOf(snapshotStore(strict), "concurrent-commits", options)).verdict,
      "expected",
    );
    const { verdict, failure } = await resultOf(
      snapshotStore(strict, 90),
      "concurrent-commits",
      options,
    );
    assertEquals([verdict, failure?.rules.includes("commit-is-never-lost")], ["failed", true]);
  });

  it("a scenario goes on after an expected failure, and fails if a later run loses a commit", async () => {
    const stores = [snapshotStore(strict), snapshotStore(strict, 5)];
    let runs = 0;
    const adapter: Adapter = {
      hello: async () => ({ ...await stores[0]!.hello(), maintenance: [] }),
      reset(request) {
        runs++;
        return stores[runs - 1]!.reset(request);
      },
      transact: (request) => stores[runs - 1]!.transact(request),
      tick: (request) => stores[runs - 1]!.tick!(request),
    };
    const scenario = { name: "own", summary: "", mechanisms: [], steps: ["commit 100"], seeds: 2 };
    await using suite = await Suite.open(adapter, {
      seed: 1,
      expected: [{ scenario: "own", rule: SKEW }],
    });
    const { verdict, runs: counted } = await suite.test(scenario);
    assertEquals([verdict, counted], ["failed", 2]);
  });

  it("if a run violates an expected and an unexpected rule, the unexpected one is explained", async () => {
    const store = () => ({ ...snapshotStore({}, 1), backtrack: failing });
    const { rules } = (await resultOf(store(), "backtrack-to-a-mark")).failure!;
    const expected = rules.slice(0, -1).map((rule) => ({ scenario: "backtrack-to-a-mark", rule }));
    const { verdict, failure } = await resultOf(store(), "backtrack-to-a-mark", { expected });
    assertEquals([expected.length > 0, verdict, failure!.rules[0]], [
      true,
      "failed",
      "store-makes-progress",
    ]);
  });
});

describe("symbolic node names in a fault schedule resolve to the right nodes and availability zones", () => {
  const nodes = ["a1", "a2", "b1", "b2", "c1", "c2"].map((name) => ({ name, az: name[0]! }));
  const layout = new Layout(nodes, "b2");

  it("a fault schedule numbers nodes and AZs starting from the writer's node and AZ", () => {
    assertEquals(layout.select("az1+1"), ["b2", "b1", "a1"]);
    assertEquals(layout.select("all-but-az4"), ["a1", "a2", "c1", "c2"]);
  });

  it("tolerating 'AZ' means the loss of one availability zone's nodes, and 'AZ+1' of one more node", () => {
    assert(layout.isWithin(["a1", "a2", "w1"], "az") && !layout.isWithin(["a1", "b1"], "az"));
    assert(layout.isWithin(["a1", "b1"], "az+1") && !layout.isWithin(["a1", "b1", "c1"], "az+1"));
  });
});

it("`scenarioSteps` turns fault scenarios into test steps that pass, skip or fail as the scenario does", async () => {
  await using out = await temporaryFolder();
  const options = { only: ["az-down", "clone-diverges"], out: out.path, seconds: 0 };
  const [passing, skipped] = await scenarioSteps(majorityStore, options);
  await passing!.fn();
  assertEquals([passing!.ignore, skipped!.ignore], [false, true]);
  const refusing = () => ({
    ...majorityStore(),
    clone: () => ({ outcome: "unsupported" }) as const,
  });
  assertEquals((await scenarioSteps(refusing, options)).map(({ ignore }) => ignore), [false, true]);
  const [stalling] = await scenarioSteps(lopsided, options);
  await assertRejects(stalling!.fn, Error, "store-makes-progress");
  await assertRejects(
    () => scenarioSteps(majorityStore, { only: ["clones"] }),
    Error,
    "No scenario",
  );
});

it("a misspelt scenario or rule among a store's known failures is rejected, with a suggestion", async () => {
  for (
    const [scenario, rule, advice] of [
      ["az-dwon", "store-makes-progress", "did you mean az-down"],
      ["az-down", "commit-is-lost", "did you mean commit-is-never-lost"],
      ["az-down", "store-makes-progres", "did you mean store-makes-progress"],
    ] as const
  ) {
    const store = majorityStore({ knownFailures: [{ scenario, rule }] });
    await assertRejects(() => resultOf(store, "az-down"), Error, advice);
  }
});

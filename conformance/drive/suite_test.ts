import { assert, assertEquals, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { temporaryFolder } from "../runtime/file_system.ts";
import { majorityStore, resultOf } from "../testing/stores.ts";
import { Layout } from "./scenarios/node_sets.ts";
import { isStep } from "./scenarios/schedule.ts";
import { NAMED } from "./scenarios/named.ts";
import { MECHANISMS } from "./scenarios/scenario.ts";
import { Suite } from "./suite.ts";
import { scenarioSteps } from "./test_store.ts";

const failing = () => ({ outcome: "failed" }) as const;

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

  it("a fault scenario fails if the store stalls under a fault it claims to tolerate, or never commits", async () => {
    const nodes = ["a", "b", "c"].map((name) => ({ name, az: name === "a" ? "x" : "y" }));
    for (const store of [majorityStore({ nodes }), { ...majorityStore(), transact: failing }]) {
      assertEquals((await resultOf(store, "az-down")).failure?.rules, ["store-makes-progress"]);
    }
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

  it("the built-in fault scenarios are valid, and cover each pair of mechanisms, such as failover and clone", () => {
    assertEquals(NAMED.flatMap(({ steps }) => steps!).filter((step) => !isStep(step)), []);
    const covered = new Set(NAMED.map(({ mechanisms }) => mechanisms.toSorted().join()));
    assertEquals(covered.size, MECHANISMS.length * (MECHANISMS.length + 1) / 2);
  });
});

describe("the node sets that a fault schedule names resolve to the right nodes and AZs", () => {
  const nodes = ["a1", "a2", "b1", "b2", "c1", "c2"].map((name) => ({ name, az: name[0]! }));
  const layout = new Layout(nodes, "b2");

  it("a fault schedule numbers nodes and AZs starting from the writer's node and AZ", () => {
    assertEquals(layout.select("az1+1"), ["b2", "b1", "a1"]);
    assertEquals(layout.select("all-but-az4"), ["a1", "a2", "c1", "c2"]);
  });

  it("a fault tolerance of AZ covers the nodes of one AZ, and AZ+1 covers one more node", () => {
    assert(layout.isWithin(["a1", "a2", "w1"], "az") && !layout.isWithin(["a1", "b1"], "az"));
    assert(layout.isWithin(["a1", "b1"], "az+1") && !layout.isWithin(["a1", "b1", "c1"], "az+1"));
  });
});

it("`scenarioSteps` turns passing, skipped and failing scenarios into matching test steps", async () => {
  await using out = await temporaryFolder();
  const options = { only: ["az-down", "clone-diverges"], out: out.path, seconds: 0 };
  const [passing, skipped] = await scenarioSteps(majorityStore, options);
  await passing!.fn();
  assertEquals([passing!.ignore, skipped!.ignore], [false, true]);
  const [stalling] = await scenarioSteps(
    () => ({ ...majorityStore(), transact: failing }),
    options,
  );
  await assertRejects(stalling!.fn, Error, "store-makes-progress");
  await assertRejects(
    () => scenarioSteps(majorityStore, { only: ["clones"] }),
    Error,
    "No scenario",
  );
});

it("a misspelt scenario among a store's known failures is rejected, with a suggestion", async () => {
  const store = majorityStore({ knownFailures: { "az-dwon": "a typo" } });
  await assertRejects(() => resultOf(store, "az-down"), Error, "did you mean az-down");
});

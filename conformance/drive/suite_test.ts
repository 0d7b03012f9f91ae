import { assert, assertEquals, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { temporaryFolder } from "../runtime/file_system.ts";
import { majorityStore } from "../testing/stores.ts";
import { Layout } from "./scenarios/node_sets.ts";
import type { Adapter } from "./protocol/protocol.ts";
import { isStep } from "./scenarios/schedule.ts";
import { NAMED } from "./scenarios/named.ts";
import { MECHANISMS } from "./scenarios/scenario.ts";
import { selectScenarios } from "./scenarios/select.ts";
import { Suite, type SuiteOptions } from "./suite.ts";
import { scenarioSteps } from "./test_store.ts";

async function resultOf(adapter: Adapter, name: string, options: Partial<SuiteOptions> = {}) {
  await using suite = await Suite.open(adapter, { seed: 1, seconds: 0, ...options });
  return await suite.test(selectScenarios([name])[0]!);
}

const failing = () => ({ outcome: "failed" }) as const;

describe("a scenario", () => {
  it("passes on a correct store, and is skipped where the adapter lacks a request", async () => {
    for (const name of ["az-down", "no-commit-without-quorum", "random-node-faults"]) {
      assertEquals((await resultOf(majorityStore(), name)).verdict, "passed", name);
    }
    const { verdict, reason } = await resultOf(majorityStore(), "clone-diverges");
    assertEquals([verdict, reason], ["skipped", "the adapter has no clone"]);
  });

  it("is unknown if its fault does not happen", async () => {
    assertEquals(
      (await resultOf({ ...majorityStore(), crash: failing }, "az-down")).verdict,
      "unknown",
    );
  });

  it("fails if the store stalls under a fault that it claims to tolerate, or commits nothing", async () => {
    const nodes = ["a", "b", "c"].map((name) => ({ name, az: name === "a" ? "x" : "y" }));
    for (const store of [majorityStore({ nodes }), { ...majorityStore(), transact: failing }]) {
      assertEquals((await resultOf(store, "az-down")).failure?.rules, ["store-makes-progress"]);
    }
  });

  it("credits a mechanism only if a run has exercised it", async () => {
    const ok = () => ({ outcome: "ok", node: "a" }) as const;
    const refusing = { ...majorityStore(), mark: ok, backtrack: failing };
    assertEquals((await resultOf(refusing, "random-backtracks")).verdict, "unknown");
    const { verdict, mechanisms } = await resultOf(
      { ...majorityStore(), writer: ok },
      "writer-az-down",
    );
    assertEquals([verdict, mechanisms], ["passed", ["quorum writes"]]);
  });

  it("expects no commit while the only server is down, even if that is not a storage node", async () => {
    const single = majorityStore({ nodes: [], tolerates: { down: "none", wiped: "none" } });
    const crash = () => (single.crash!({ node: "a" }), single.crash!({ node: "b" }));
    const writer = () => ({ outcome: "ok", node: "a" }) as const;
    await using suite = await Suite.open({ ...single, crash, writer }, { seed: 1, seconds: 0 });
    const steps = ["crash writer", "commit 1"];
    assertEquals(
      (await suite.test({ name: "own", summary: "", mechanisms: [], steps })).verdict,
      "passed",
    );
  });

  it("fails if the store commits without a quorum", async () => {
    const store = { ...majorityStore(), crash: () => ({ outcome: "ok" }) as const };
    const { failure } = await resultOf(store, "no-commit-without-quorum");
    assertEquals(failure?.rules, ["commit-needs-quorum"]);
  });

  it("has well-formed steps, and every mechanism and every pair has one", () => {
    assertEquals(NAMED.flatMap(({ steps }) => steps!).filter((step) => !isStep(step)), []);
    const covered = new Set(NAMED.map(({ mechanisms }) => mechanisms.toSorted().join()));
    assertEquals(covered.size, MECHANISMS.length * (MECHANISMS.length + 1) / 2);
  });
});

describe("sets of nodes", () => {
  const nodes = ["a1", "a2", "b1", "b2", "c1", "c2"].map((name) => ({ name, az: name[0]! }));
  const layout = new Layout(nodes, "b2");

  it("are numbered from the writer on", () => {
    assertEquals(layout.select("az1+1"), ["b2", "b1", "a1"]);
    assertEquals(layout.select("all-but-az4"), ["a1", "a2", "c1", "c2"]);
  });

  it("are within a tolerance up to its size", () => {
    assert(layout.isWithin(["a1", "a2", "w1"], "az") && !layout.isWithin(["a1", "b1"], "az"));
    assert(layout.isWithin(["a1", "b1"], "az+1") && !layout.isWithin(["a1", "b1", "c1"], "az+1"));
  });
});

describe("the steps of a test", () => {
  it("pass, are ignored or throw, as the scenarios do", async () => {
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
});

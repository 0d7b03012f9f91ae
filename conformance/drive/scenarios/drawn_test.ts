import { assert, assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Adapter } from "../api/adapter.ts";
import { needingEnough } from "../schedule/evidence.ts";
import { parseSchedule } from "../steps/mod.ts";
import { Suite } from "../suite/suite.ts";
import { SLOW_OPERATIONS } from "../testing/memory/behaviour.ts";
import {
  diskStore,
  logStore,
  replicatedStore,
  resultOf,
  rulesOf,
  runOf,
  slowStore,
} from "../testing/stores.ts";
import { story } from "./scenario.ts";

/** The result of a schedule that counts as drawn. */
async function resultAsDrawn(adapter: Adapter, steps: string) {
  await using suite = await Suite.open(adapter, { seed: 1 });
  return await suite.test({ ...story("own", [], "", steps), lacks: needingEnough([]) });
}

describe("a drawn run goes on after a step that does not happen", () => {
  it("a rejected operation and a fault without a node are recorded, and the run passes", async () => {
    const store: Adapter = { ...diskStore(), mark: () => ({ outcome: "failed", error: "busy" }) };
    const steps = "commit 3; crash follower1; mark v1 m1; crash former-writer; commit 3";
    const { verdict, missed } = await resultAsDrawn(store, steps);
    assertEquals([verdict, missed], ["passed", { mark: 1, crash: 1 }]);
    const reasons = (await runOf(store, steps)).takenSteps.map(({ missed }) => missed);
    assertEquals(reasons.slice(2, 5), [
      'the store answered "failed": busy',
      "no such node is in service",
      undefined,
    ]);
  });

  it("a run whose only step of its subject no longer applies does not spoil the other runs", async () => {
    const plans = ["cut-power former-writer", "cut-power follower1"].map((step) => (
      { seed: 1, steps: parseSchedule(`commit 3; ${step}; crash all; heal all; commit 3`) }
    ));
    await using suite = await Suite.open(diskStore(), { seed: 1 });
    const scenario = { ...story("own", [], "", ""), lacks: needingEnough(["cut-power"]) };
    assertEquals((await suite.test(scenario, { plans })).verdict, "passed");
    assertEquals((await suite.test(scenario, { plans: plans.slice(0, 1) })).verdict, "unknown");
  });

  it("a run is unknown if a healthy store rejects every step of some verb", async () => {
    const store: Adapter = {
      ...diskStore(),
      maintain: () => ({ outcome: "failed", error: "busy" }),
    };
    const { verdict, reason } = await resultAsDrawn(store, "commit 3; maintain v1 nothing");
    assertEquals(verdict, "unknown");
    assertMatch(reason!, /"maintain v1 nothing" did not happen/);
  });

  it("a run is unknown if most of its faults do not happen", async () => {
    const steps = "commit 3; crash former-writer; crash faulty1; crash follower1";
    const { verdict, reason } = await resultAsDrawn(diskStore(), steps);
    assertEquals(verdict, "unknown");
    assertMatch(reason!, /^only 1 of 3 drawn faults happened/);
  });

  it("a run is unknown if the store hardly commits between its faults", async () => {
    const { reason } = await resultAsDrawn(
      diskStore(),
      `clients 0; ${"crash all; heal all; ".repeat(40)}`,
    );
    assertMatch(reason!, /^the store committed too little/);
  });
});

describe("a step chooses its nodes by the roles that they have when it runs", () => {
  const nodesOf = async (steps: string) =>
    (await runOf(logStore(), steps)).takenSteps.map(({ nodes }) => Object.values(nodes).join());

  it("`faulty1` is the node with the oldest fault, and a follower is in service", async () => {
    const steps = "crash follower2; crash follower2; heal faulty1; crash writer+follower1";
    assertEquals(await nodesOf(steps), ["c", "b", "c", "a,c"]);
  });

  it("`former-writer` is the writer before the last change", async () => {
    const nodes = await nodesOf(
      "crash writer; commit 1; heal all; crash writer; crash former-writer",
    );
    assertEquals([nodes[0], nodes[3], nodes[4]], ["a", "b", "a"]);
  });
});

it("a partition counts as partial once a node of its side has returned", async () => {
  const store = diskStore();
  let isCutOff = false;
  const stalling: Adapter = {
    ...store,
    transact: (request) => isCutOff ? { outcome: "failed" } : store.transact(request),
    partition(request) {
      isCutOff = true;
      return store.partition!(request);
    },
    heal(request) {
      if (request.node === "c") isCutOff = false;
      return store.heal!(request);
    },
  };
  const hasStalled = async (steps: string) =>
    (await runOf(stalling, `commit 1; ${steps}; commit 1`)).hasStalled;
  assertEquals(await hasStalled("partition node3"), true);
  assertEquals(await hasStalled("partition all-but-node1; heal node2"), false);
});

it("the store in memory adds no member from a stale half of its members", async () => {
  const steps = "clients 0; crash node1; commit 3; remove-member node3; isolate node2; " +
    "heal all-but-node2; add-member all; takeover";
  assertEquals(rulesOf(await runOf(replicatedStore(), steps)), []);
});

it("a burst sends every node many reads, without a pause in the schedule", async () => {
  const readsWith = async (steps: string) =>
    [...(await runOf(diskStore(), `clients 1; ${steps}; linger 100`)).history]
      .filter(({ type, f, node }) => type === "invoke" && f === "txn" && node === "c").length;
  assertEquals(await readsWith(""), 0);
  assert(await readsWith("burst 100") > 100);
});

describe("the generator finds the planted bugs that have no story", () => {
  const HOLDING = ["begin", "prepare", "finish"] as const;
  const cases: readonly (readonly [bug: string, scenario: string, store: () => Adapter])[] = [
    [
      "failover-drops-prepared",
      "random-held-transactions",
      () => logStore("failover-drops-prepared", {}, HOLDING),
    ],
    ["trusts-old-data", "random-disk-faults", () => logStore("trusts-old-data", {}, ["damage"])],
    ["half-is-a-quorum", "random-members", () => replicatedStore("half-is-a-quorum")],
    ...(["restart", "backtrack", "restore", "delete"] as const).map((operation) =>
      [
        `unsynced ${operation}`,
        "random-power-cuts",
        () => diskStore({ unsynced: [operation] }),
      ] as const
    ),
    ...SLOW_OPERATIONS.map((operation) =>
      [`unsafe ${operation}`, "random-interruptions", () => slowStore(operation)] as const
    ),
  ];
  for (const [bug, scenario, store] of cases) {
    it(`${scenario} finds the bug ${bug}`, async () => {
      const { verdict } = await resultOf(store(), scenario, { runs: 24, damageFiles: true });
      assertEquals(verdict, "failed");
    });
  }
});

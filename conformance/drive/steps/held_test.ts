import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Adapter, Reply } from "../api/adapter.ts";
import { selectScenarios } from "../scenarios/select.ts";
import { Suite } from "../suite/suite.ts";
import type { Bug } from "../testing/memory/behaviour.ts";
import { diskStore, resultOf, rulesOf, runOf } from "../testing/stores.ts";

function holdingStore(bug?: Bug): Adapter {
  const requests = ["begin", "prepare", "finish", "shut-down", "changes"] as const;
  return diskStore({ quirks: bug ? [bug] : [] }, {}, requests);
}

describe("the stories of a held transaction", () => {
  it("a correct store passes every story", async () => {
    await using suite = await Suite.open(holdingStore(), { seed: 1 });
    for (const story of selectScenarios(["held-transactions"])) {
      const { verdict, reason } = await suite.test(story);
      assertEquals(verdict, "passed", `${story.name}: ${reason}`);
    }
  });

  const bugs = [
    ["maintenance-commits-held", "open-transaction-across-maintenance", "failed-never-appears"],
    ["restart-forgets-savepoints", "prepared-transaction-across-restarts", "commit-is-never-lost"],
  ] as const;
  for (const [bug, story, rule] of bugs) {
    it(`the story ${story} finds the bug ${bug}`, async () => {
      assertEquals((await resultOf(holdingStore(bug), story)).failure?.rules[0], rule);
    });
  }

  it("the report of a prepared transaction that cannot be committed calls it lost", async () => {
    const run = await runOf(
      holdingStore("failover-drops-prepared"),
      "prepare; failover; commit-held",
    );
    assertEquals(rulesOf(run)[0], "store-makes-progress");
    assertMatch(run.violated[0]!.violation!.so[0]!, /has lost the prepared transaction/);
  });

  it("the end of a prepared transaction is requested again after an unknown outcome", async () => {
    const store = holdingStore();
    const replies = [{ outcome: "unknown" } as const].values();
    const finish: Adapter["finish"] = (request) => replies.next().value ?? store.finish!(request);
    const run = await runOf({ ...store, finish }, "prepare; commit-held");
    assertEquals([rulesOf(run), run.happened.get("finish")], [[], 1]);
  });

  it("a story is unknown if none of its transactions could be ended", async () => {
    const store = { ...holdingStore(), finish: () => ({ outcome: "unknown" }) as const };
    const { verdict, reason } = await resultOf(store, "open-transaction-across-maintenance");
    assertEquals([verdict, reason!.split(";")[0]], ["unknown", "no finish has succeeded"]);
  });

  it("a held transaction ends early if maintenance waits for its locks", async () => {
    const store = holdingStore();
    const { promise: unlocked, resolve: unlock } = Promise.withResolvers<Reply>();
    const finish: Adapter["finish"] = (request) => {
      unlock({ outcome: "ok" });
      return store.finish!(request);
    };
    const steps = "begin; maintain v1 nothing; roll-back-held";
    const run = await runOf({ ...store, maintain: () => unlocked, finish }, steps);
    const ends = run.history.actions.filter(({ type, f }) => type === "ok" && f!.endsWith("-held"));
    assertEquals([rulesOf(run), run.misses, ends.map(({ f }) => f)], [[], [], ["roll-back-held"]]);
  });

  it("maintenance that has failed beside a held transaction is repeated only after that", async () => {
    const store = holdingStore();
    const replies = [{ outcome: "unknown" }, { outcome: "ok" }] as const;
    const maintain = replies.values();
    const steps = "crash node2; heal all; begin; maintain v1 nothing; commit-held";
    const run = await runOf({ ...store, maintain: () => maintain.next().value! }, steps);
    const done = run.history.actions.filter(({ type, node }) => type === "ok" && !node);
    assertEquals(done.map(({ f }) => f), ["begin", "commit-held", "maintain"]);
  });

  it("a transaction that is still held at the end of a run commits", async () => {
    const run = await runOf(holdingStore("restart-forgets-savepoints"), "prepare; close node2");
    assertEquals(rulesOf(run)[0], "commit-is-never-lost");
  });
});

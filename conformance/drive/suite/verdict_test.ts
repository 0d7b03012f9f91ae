import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import {
  diskStore,
  majorityStore,
  resultOf,
  resultOfSchedule,
  snapshotStore,
} from "../testing/stores.ts";
import type { Reply } from "../api/adapter.ts";

const failing = () => ({ outcome: "failed" }) as const;

describe("a verdict counts only for the features, such as failover or clones, that its runs have used", () => {
  it("a failure with no fault, backtrack or clone counts only against ordered commit", async () => {
    const { verdict, mechanisms } = await resultOfSchedule(snapshotStore({}, 3), "commit 30");
    assertEquals([verdict, mechanisms], ["failed", ["ordered commit"]]);
  });

  it("a violation does not count against a backtrack, a clone or a fault that came after it", async () => {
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

  it("a shrunk failure counts against the features that it still needs", async () => {
    const steps = "commit 5; crash node2; heal all; clone v1 v2; mark v1 m1; backtrack v1 m1";
    const ignoring = { ...diskStore(), backtrack: failing };
    assertEquals((await resultOfSchedule(ignoring, steps, { shrinkSeconds: 60 })).mechanisms, [
      "backtrack",
    ]);
    const { mechanisms } = await resultOf(snapshotStore({}, 1), "healthy-writer-replaced", {
      shrinkSeconds: 60,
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

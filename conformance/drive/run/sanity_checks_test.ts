import { assertEquals, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { diskStore, majorityStore, resultOf, resultOfSchedule } from "../testing/stores.ts";
import { type Adapter, AdapterError, type NodeReport, type Reply } from "../api/adapter.ts";

const assertUnfit = (store: Adapter, scenario: string, advice: string) =>
  assertRejects(() => resultOf(store, scenario), AdapterError, advice);

/** A correct store, whose adapter reports the same of each node. */
function inspected(report: Omit<NodeReport, "name">): Adapter {
  const nodes = ["a", "b", "c"].map((name) => ({ name, ...report }));
  return { ...diskStore(), inspect: () => ({ outcome: "ok", nodes }) };
}

describe("a store whose adapter has a mistake gets advice, and neither a pass nor an accusation", () => {
  it("a store that keeps the data of its last run is told that it is not empty after a reset", async () => {
    const store: Adapter = { ...majorityStore(), reset: () => ({ outcome: "ok" }) };
    assertEquals((await resultOf(store, "az-down")).verdict, "passed");
    await assertUnfit(store, "az-down", "is not empty after a reset");
  });

  it("a store that has written to no disk cannot pass a power cut, but can pass a crash", async () => {
    const store = inspected({ hasWritten: false });
    await assertUnfit(store, "power-cut-under-load", "wrote nothing to any node's disk");
    assertEquals((await resultOf(store, "all-nodes-crash")).verdict, "passed");
    const writing = inspected({ hasWritten: true });
    assertEquals((await resultOf(writing, "power-cut-under-load")).verdict, "passed");
  });

  it("a store that writes only to a temporary folder is told where it wrote", async () => {
    const store = inspected({ hasWritten: false, writtenElsewhere: ["/tmp/my.db"] });
    await assertUnfit(store, "all-nodes-crash", "it wrote to /tmp/my.db");
  });

  it("a store that returns its values as text is told to return numbers", async () => {
    const store = majorityStore();
    const transact: Adapter["transact"] = (request) => {
      const reply = store.transact(request) as Reply;
      return { ...reply, reads: reply.reads!.map((list) => list.map(String)) };
    };
    await assertUnfit({ ...store, transact }, "concurrent-commits", "return numbers");
  });

  for (const outcome of ["failed", "unknown"] as const) {
    it(`a store that answers "${outcome}" to every transaction with two appends is shown its error`, async () => {
      const store = majorityStore();
      const transact: Adapter["transact"] = (request) =>
        request.operations.filter(([kind]) => kind === "append").length > 1
          ? { outcome, error: "batch is not a function" }
          : store.transact(request);
      await assertUnfit({ ...store, transact }, "concurrent-commits", "batch is not a function");
    });
  }

  it("a store passes if reads of several keys fail alone at first, and succeed as final reads", async () => {
    const store = majorityStore();
    let failures = 0;
    const transact: Adapter["transact"] = (request) => {
      const keys = new Set(request.operations.map(([, key]) => key));
      const isSlow = keys.size > 1 && keys.size === request.operations.length &&
        request.operations.every(([kind]) => kind === "read");
      if (!isSlow || failures === 5) return store.transact(request);
      failures++;
      return { outcome: "unknown", error: "timed out" };
    };
    const { verdict } = await resultOfSchedule({ ...store, transact }, "clients 0");
    assertEquals([verdict, failures], ["passed", 5]);
  });

  it("a store passes if a shape of transaction fails three times alone, and then works", async () => {
    const store = majorityStore();
    let shape: string | undefined;
    let failures = 0;
    const transact: Adapter["transact"] = (request) => {
      const kinds = request.operations.map(([kind]) => kind).join();
      if (kinds.includes("append")) shape ??= kinds;
      // One failure is in the run, and three are alone.
      if (kinds !== shape || failures === 4) return store.transact(request);
      failures++;
      return { outcome: "failed", error: "no writer" };
    };
    const { verdict } = await resultOfSchedule({ ...store, transact }, "clients 0");
    assertEquals([verdict, failures], ["passed", 4]);
  });

  it("a store passes if its writes reach a follower, which still answers reads", async () => {
    const store = majorityStore();
    const transact: Adapter["transact"] = (request) =>
      request.node === undefined && request.operations.some(([kind]) => kind === "append")
        ? { outcome: "failed", error: "not the leader" }
        : store.transact(request);
    const { verdict } = await resultOfSchedule({ ...store, transact }, "roam; commit 3");
    assertEquals(verdict, "passed");
  });

  it("a store passes if transactions with two appends fail only while others are open", async () => {
    const store = majorityStore();
    let open = 0;
    const transact: Adapter["transact"] = async (request) => {
      open++;
      await Promise.resolve();
      const isAlone = open === 1;
      await Promise.resolve();
      open--;
      const isLarge = request.operations.filter(([kind]) => kind === "append").length > 1;
      return isLarge && !isAlone ? { outcome: "failed" } : store.transact(request);
    };
    const contended = { ...store, transact };
    assertEquals((await resultOf(contended, "concurrent-commits")).verdict, "passed");
  });
});

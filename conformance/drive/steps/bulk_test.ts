import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { applicationStore, majorityStore, resultOfSchedule } from "../testing/stores.ts";
import type { Adapter } from "../api/adapter.ts";

/** A store that rejects the bulk inserts with some numbers. `sizes` gets the size of each other one. */
function rejectingStore(rejects: (nth: number) => boolean, sizes: number[] = []): Adapter {
  const store = majorityStore();
  let count = 0;
  return {
    ...store,
    reset(request) {
      count = 0;
      return store.reset(request);
    },
    transact(request) {
      const { length } = request.operations.filter(([kind]) => kind === "append");
      if (length <= 4) return store.transact(request);
      count++;
      if (rejects(count)) return { outcome: "failed", error: "too large" };
      sizes.push(length);
      return store.transact(request);
    },
  };
}

describe("a scenario passes only if its bulk work has happened", () => {
  const schedule = "clients 0; bulk-insert 96";

  it("the rest of a bulk insert is sent again after one transaction has failed", async () => {
    const sizes: number[] = [];
    const { verdict } = await resultOfSchedule(rejectingStore((nth) => nth === 2, sizes), schedule);
    assertEquals([verdict, sizes], ["passed", [32, 32, 32]]);
  });

  it("a bulk insert is completed although two of three of its transactions fail", async () => {
    const sizes: number[] = [];
    const store = rejectingStore((nth) => nth % 3 !== 0, sizes);
    const { verdict } = await resultOfSchedule(store, schedule);
    assertEquals([verdict, sizes], ["passed", [32, 32, 32]]);
  });

  it("a bulk delete of which no transaction is acknowledged leaves the verdict unknown", async () => {
    const store = applicationStore();
    let deletes = 0;
    const reset: Adapter["reset"] = (request) => {
      deletes = 0;
      return store.reset(request);
    };
    const transact: Adapter["transact"] = (request) => {
      const isDelete = request.operations.some(([kind]) => kind === "delete");
      if (isDelete) deletes++;
      return isDelete && deletes <= 2 ? { outcome: "unknown" } : store.transact(request);
    };
    const steps = "clients 0; bulk-insert 56; bulk-delete";
    assertEquals((await resultOfSchedule({ ...store, reset, transact }, steps)).verdict, "unknown");
  });

  it("a bulk insert that keeps failing leaves the verdict unknown, with the store's error", async () => {
    const { verdict, reason } = await resultOfSchedule(rejectingStore((nth) => nth > 1), schedule);
    assertEquals(verdict, "unknown");
    assertStringIncludes(reason!, "fails even alone (too large)");
  });
});

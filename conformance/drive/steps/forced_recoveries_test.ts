import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Adapter, Reply } from "../api/adapter.ts";
import type { Quirk } from "../testing/memory/behaviour.ts";
import { diskStore, resultOf, runOf, scheduledActions } from "../testing/stores.ts";

const storeWith = (quirks: readonly Quirk[] = []) => diskStore({ quirks }, {}, ["force-recovery"]);

describe("a forced recovery keeps every acknowledged commit", () => {
  for (const name of ["forced-recovery", "random-forced-recoveries"]) {
    it(`${name} passes a correct store, and fails one that diverges at a later restart`, async () => {
      assertEquals((await resultOf(storeWith(), name)).verdict, "passed");
      const { failure } = await resultOf(storeWith(["recovered-writer-diverges"]), name);
      assert(failure!.rules.includes("commit-is-never-lost"));
    });
  }

  it("the writer is killed last, is named to the procedure, and may return last", async () => {
    const run = await runOf(storeWith(), "commit 2; force-recovery writer");
    const requests = scheduledActions(run).filter(({ type, f }) =>
      type === "ok" && f !== "failover"
    )
      .map(({ f, node }) => `${f} ${node}`);
    assertEquals(
      requests.join(", "),
      "crash b, crash c, crash a, force-recovery a, restart b, restart c, restart a",
    );
  });

  it("a node that only claims to be the writer is not named to the procedure", async () => {
    const store = storeWith();
    let elapsed = 0;
    const stale: Adapter = {
      ...store,
      tick(request) {
        elapsed += request.ms;
        return store.tick!(request);
      },
      writer: (request) => elapsed < 3000 ? { outcome: "ok", node: "c" } : store.writer!(request),
      transact: (request) => ({ ...store.transact(request) as Reply, node: "a" }),
    };
    const { history } = await runOf(stale, "commit 2; force-recovery");
    assertEquals(history.actions.find(({ f }) => f === "force-recovery")?.node, "a");
  });

  it("the other nodes may wait for the late writer before they commit", async () => {
    const store = storeWith();
    let awaited: string | undefined;
    const waiting: Adapter = {
      ...store,
      "force-recovery"(request) {
        awaited = request.node;
        return store["force-recovery"]!(request);
      },
      restart(request) {
        if (request.node === awaited) awaited = undefined;
        return store.restart!(request);
      },
      transact: (request) => awaited ? { outcome: "failed" } : store.transact(request),
    };
    assertEquals((await resultOf(waiting, "forced-recovery")).verdict, "passed");
  });

  it("no recovery is forced while a node has a fault, because the writer may then be unknown", async () => {
    const { misses } = await runOf(storeWith(), "commit 2; crash node2; force-recovery");
    assertEquals(misses.map(({ reason }) => reason), ["a node has a fault"]);
  });
});

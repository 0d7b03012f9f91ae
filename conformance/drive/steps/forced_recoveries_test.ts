import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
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

  it("no recovery is forced while a node has a fault, because the writer may then be unknown", async () => {
    const { misses } = await runOf(storeWith(), "commit 2; crash node2; force-recovery");
    assertEquals(misses.map(({ reason }) => reason), ["a node has a fault"]);
  });
});

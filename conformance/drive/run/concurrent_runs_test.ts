import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { setImmediate } from "node:timers/promises";
import { majorityStore, runOf } from "../testing/stores.ts";
import type { Adapter } from "../api/adapter.ts";
import { ConcurrentRuns } from "./concurrent_runs.ts";

/**
 * The rules that a store violates if it commits nothing until `readyAt`, while another run is at work
 * until `aloneAt`. The processors have idle time for `idleShare` of all time. The store may take 2000 to recover. Unit: milliseconds.
 */
async function rulesOfSlowStore(
  readyAt: number,
  aloneAt: number,
  idleShare = 0,
): Promise<string[]> {
  let now = 0;
  const concurrentRuns = new ConcurrentRuns(() => now, () => ({
    lengthSince: (since) => idleShare * (now - since),
    [Symbol.dispose]() {},
  }));
  const other = await concurrentRuns.enter();
  using cpuShare = await concurrentRuns.enter();
  const store = majorityStore();
  const slow: Adapter = {
    ...store,
    tick({ ms }) {
      if (now === aloneAt) other[Symbol.dispose]();
      now += ms;
      return { outcome: "ok" };
    },
    transact: (request) => now < readyAt ? { outcome: "failed" } : store.transact(request),
  };
  const { violated } = await runOf(slow, "commit 1", cpuShare);
  return violated.map(({ id }) => id);
}

describe("a store that is slowed down by parallel runs is not reported as stalled", () => {
  it("a store slowed by a parallel run gets its full recovery timeout once that run has ended", async () => {
    assertEquals(await rulesOfSlowStore(7500, 6000), []);
  });

  it("a store is reported as stalled if it misses its recovery timeout with no other run under way", async () => {
    assertEquals(await rulesOfSlowStore(9000, 6000), ["store-makes-progress"]);
    assertEquals(await rulesOfSlowStore(3000, 0), ["store-makes-progress"]);
  });

  it("beside other runs, only the time in which the processors have idle time counts for a stall", async () => {
    assertEquals(await rulesOfSlowStore(3000, 6000, 1), ["store-makes-progress"]);
    assertEquals(await rulesOfSlowStore(3000, 6000, 0.5), []);
  });

  it("no new run starts while another waits to see whether its slow store recovers", async () => {
    const concurrentRuns = new ConcurrentRuns();
    const waiting = await concurrentRuns.enter();
    waiting.reserve();
    const next = concurrentRuns.enter().then(() => "started");
    assertEquals(await Promise.race([next, setImmediate("held back")]), "held back");
    waiting[Symbol.dispose]();
    assertEquals(await next, "started");
  });

  it("a run that has waited for its store lets new runs start once it takes another step", async () => {
    const concurrentRuns = new ConcurrentRuns();
    using cpuShare = await concurrentRuns.enter();
    cpuShare.reserve();
    const next = concurrentRuns.enter().then(() => "started");
    await runOf(majorityStore(), "commit 1", cpuShare);
    assertEquals(await Promise.race([next, setImmediate("held back")]), "started");
  });

  it("two parallel runs that both wait for a slow store do not deadlock on each other", async () => {
    let now = 1;
    const concurrentRuns = new ConcurrentRuns(() => now);
    using first = await concurrentRuns.enter();
    using second = await concurrentRuns.enter();
    first.reserve();
    now = 2;
    second.reserve();
    now = 9;
    assertEquals([first.reserve(), second.reserve()], [2, 1]);
  });
});

import { assert, assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Hello } from "../api/adapter.ts";
import type { Quirk } from "../testing/memory/behaviour.ts";
import { diskStore, resultOf, rulesOf, runOf, withExits } from "../testing/stores.ts";

const storeWith = (quirks: readonly Quirk[] = [], hello: Partial<Hello> = {}) =>
  diskStore({ quirks }, hello, ["step-clock", "restore"]);

/** The offsets that a schedule requests, each with its node. */
async function offsetsIn(schedule: string, store = storeWith()): Promise<string[]> {
  const { history: { actions } } = await runOf(store, schedule);
  return actions.filter(({ f, type }) => f === "step-clock" && type === "ok")
    .map(({ node, offset }) => `${node} ${offset}`);
}

describe("a store must lose nothing when a wall clock steps", () => {
  for (const name of ["clocks-step-back-and-forward", "random-clocks"]) {
    it(`${name} passes a correct store, and fails one in which the last stamp wins`, async () => {
      assertEquals((await resultOf(storeWith(), name)).verdict, "passed");
      const { failure } = await resultOf(storeWith(["last-stamp-wins"]), name, { runs: 6 });
      assert(failure!.rules.includes("commit-is-never-lost"));
    });
  }

  it("steps of one clock add up, outlast a restart, and end with the run", async () => {
    const schedule = "clock-back 30 node1; crash node1; clock-forward 5 node1; heal all; commit 2";
    assertEquals(await offsetsIn(schedule), ["a -30", "a -25", "a 0"]);
  });

  it("a store may reject requests while a clock is wrong, and then gets the right time", async () => {
    const run = await runOf(storeWith(["rejects-wrong-clocks"]), "clock-back 30 node2; commit 5");
    assertEquals([rulesOf(run), run.happened.get("refused-clock")], [[], 1]);
    assert(run.commits >= 5);
  });

  it("a server that has exited under a wrong clock is restarted when the clock is right", async () => {
    const store = withExits(storeWith(), "step-clock", ({ offset }) => offset !== 0);
    const { history } = await runOf(store, "clock-back 30 node2; commit 2; reset-clocks; commit 2");
    const requests = history.actions.filter(({ type }) => type === "ok").slice(0, 4);
    assertEquals(
      requests.map(({ f, node }) => `${f} ${node}`),
      ["step-clock b", "step-clock b", "crash b", "restart b"],
    );
  });

  it("a machine that cannot step clocks skips their scenarios, and says why", async () => {
    const store = storeWith([], { untestable: { "step-clock": "needs x86-64" } });
    for (const name of ["clocks-step-back-and-forward", "random-clocks"]) {
      const { verdict, reason } = await resultOf(store, name);
      assertEquals(
        [verdict, reason],
        ["skipped", "this machine cannot step clocks: it needs x86-64"],
      );
    }
  });

  it("a store that needs synchronized clocks gets no step", async () => {
    const store = storeWith(["last-stamp-wins"], { needsSynchronizedClocks: true });
    const { verdict, reason } = await resultOf(store, "random-clocks");
    assertEquals(verdict, "skipped");
    assertMatch(reason!, /needsSynchronizedClocks/);
  });
});

describe("a point-in-time restore is not asked for a time that a clock step has made ambiguous", () => {
  const missesOf = async (schedule: string) =>
    (await runOf(storeWith(), schedule)).misses.map(({ reason }) => reason);
  const AMBIGUOUS = ["a clock step has made t1 ambiguous"];

  it("a time at which a clock was wrong is ambiguous", async () => {
    assertEquals(await missesOf("commit 2; clock-forward 60 all; commit 2; moment t1"), AMBIGUOUS);
  });

  it("a time that a clock has shown again is ambiguous", async () => {
    const schedule = "commit 2; moment t1; wait 100; clock-back 2 all; wait 300";
    assertEquals(await missesOf(schedule), AMBIGUOUS);
  });

  it("a time that a wrong clock has never shown is restored", async () => {
    const schedule = "commit 2; moment t1; wait 100; clock-back 60 all; wait 300; reset-clocks";
    const { misses, happened } = await runOf(storeWith(), schedule);
    assertEquals([misses, happened.get("restore")], [[], 1]);
  });
});

import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Adapter } from "../api/adapter.ts";
import { AdapterConnection } from "../protocol/connection.ts";
import { Values } from "../run/workload/values.ts";
import { Recovery } from "./recovery.ts";
import { expectedAfter } from "./expected_state.ts";

const IN_A_BACKTRACK = expectedAfter([
  { type: "ok", f: "mark", volume: "v1", mark: "m1" },
  { type: "invoke", f: "backtrack", volume: "v1", mark: "m1", kind: "copy" },
]);

/** A server that exits at its start until it has had some backtracks, which need no server. */
function restoredOffline(backtracksNeeded: number): Adapter {
  let backtracks = 0;
  const isWhole = () => backtracks >= backtracksNeeded;
  return {
    hello: () => ({
      name: "a server",
      nodes: [{ name: "n1", az: "az1" }],
      tolerates: { down: "none", wiped: "none" },
    }),
    reset: () => ({ outcome: "ok" }),
    transact: () => ({ outcome: "ok", reads: [] }),
    mark: () => ({ outcome: "ok" }),
    crash: () => ({ outcome: "ok" }),
    backtrack() {
      backtracks++;
      return { outcome: "ok" };
    },
    restart: () => isWhole() ? { outcome: "ok" } : { outcome: "failed", error: "no control file" },
    inspect: () => ({
      outcome: "ok",
      nodes: [{ name: "n1", hasWritten: true, ...!isWhole() && { exit: "code 1" } }],
    }),
  };
}

async function recoveryOf(adapter: Adapter): Promise<Recovery> {
  await using connection = await AdapterConnection.open(adapter);
  const context = { keys: 1, values: new Values({}), variant: undefined };
  const recovery = new Recovery(connection, IN_A_BACKTRACK, { context, isPatient: true });
  await recovery.resume(undefined, false);
  return recovery;
}

describe("the recovery from a crash state finishes a backtrack that the crash has interrupted", () => {
  it("a server recovers from a crash state if it starts only once its backtrack is repeated", async () => {
    const { type, f } = (await recoveryOf(restoredOffline(1))).events.at(-1)!;
    assertEquals([type, f], ["ok", "txn"]);
  });

  it("a server has stalled on a crash state if it does not start even after a repeated backtrack", async () => {
    const { type, awaited } = (await recoveryOf(restoredOffline(Infinity))).events.at(-1)!;
    assertEquals([type, awaited], ["timeout", "return"]);
  });

  it("a backtrack that a crash state has interrupted is repeated with its own kind", async () => {
    const { events } = await recoveryOf(restoredOffline(0));
    assertEquals(events.find(({ f }) => f === "backtrack")?.kind, "copy");
  });
});

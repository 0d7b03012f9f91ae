import { assertMatch, assertRejects } from "@std/assert";
import { it } from "@std/testing/bdd";
import { AdapterError, type Reply } from "../api/adapter.ts";
import { diskStore } from "../testing/stores.ts";
import { AdapterConnection } from "./connection.ts";

/** Sends a request that is never answered, and waits ten times as long as the store may recover. */
async function outwait(op: "intercept-call" | "failover"): Promise<void> {
  const never = () => new Promise<Reply>(() => {});
  const store = { ...diskStore(), "intercept-call": never, release: never, failover: never };
  await using connection = await AdapterConnection.open(store);
  await connection.call("reset", { volume: "v1", seed: 1, logs: "", events: false, faults: [] });
  connection.send(op, op === "failover" ? { volume: "v1" } : {}, () => {});
  while (connection.now < 10_000 * connection.store.recoverySeconds) await connection.wait();
}

it("a request that waits for a system call may stay open, and any other shows that the adapter hangs", async () => {
  await outwait("intercept-call");
  const { message } = await assertRejects(() => outwait("failover"), AdapterError);
  assertMatch(message, /hangs/);
});

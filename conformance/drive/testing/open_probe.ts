/**
 * Sends single requests to a store on a real testbed.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { emptyTempFolder } from "../../cli/testing/commands.ts";
import type { Requests } from "../api/adapter.ts";
import { AdapterConnection } from "../protocol/connection.ts";

/**
 * Starts an adapter and resets it. `ask` sends a request that must succeed, `read` reads a key on
 * `n1`, and `script` has the `scripted` store run a shell script, as a transaction that writes.
 */
export async function openProbe(command: readonly string[], faults: string[] = []) {
  await using stack = new AsyncDisposableStack();
  const { folder: logs } = stack.use(await emptyTempFolder());
  const connection = stack.use(await AdapterConnection.open(command));
  const ask = async <Name extends keyof Requests>(
    op: Name,
    fields: Requests[Name],
    slot?: number,
  ) => {
    const reply = await (slot === undefined ? connection : connection.inSlot(slot)).call(
      op,
      fields,
    );
    assertEquals(reply.outcome, "ok", reply.error);
    return reply;
  };
  const reset = (slot?: number) =>
    ask("reset", { volume: "v1", seed: 1, logs, events: false, faults }, slot);
  const read = (key: number) =>
    connection.call("transact", { volume: "v1", node: "n1", operations: [["read", key]] });
  const script = async (volume: string, node = "n1") => {
    const operations = [["append", 1, 1], ["read", 1]] as const;
    return (await ask("transact", { volume, node, operations })).reads![0]!;
  };
  await reset();
  return Object.assign(stack.move(), { ask, reset, read, script, logs, connection });
}

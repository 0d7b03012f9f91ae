/**
 * Finds out whether a store's file takes the padding of an append, which is optional.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import type { Connection } from "../store/connection.ts";

/**
 * Resets a store, and sees whether it returns a padded value as it was, or as its number.
 *
 * @param size Unit: bytes.
 * @throws {AdapterError} If the adapter is at fault, which may be for the padding alone.
 */
export async function takesPadding(
  connection: Connection,
  size: number,
  logs: string,
): Promise<boolean> {
  const volume = FIRST_VOLUME;
  const padded = "1:".padEnd(size, "x");
  // In a slot, the run needs no disk of its own, which would take longer than the run.
  const cheap = connection.store.batches ? connection.inSlot(0) : connection;
  const reset = await cheap.call("reset", { volume, seed: 1, logs, events: false, faults: [] });
  if (reset.outcome !== "ok") return false;
  await cheap.call("transact", { volume, operations: [["append", 0, 1, padded]] });
  const { reads } = await cheap.call("transact", { volume, operations: [["read", 0]] });
  const [value] = reads?.[0] ?? [];
  return value === padded || value === 1;
}

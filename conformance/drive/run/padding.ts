/**
 * Finds out whether a store's file takes the padding of an append, which is optional.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import { MAX_VALUE_SIZE } from "../schedule/plan.ts";
import type { Connection } from "../store/connection.ts";
import { SIZE_COUNT, Values } from "../workload/values.ts";

/**
 * Resets a store, and writes a padded value. Returns undefined if the store takes no such value, and
 * false if it gives back a number. A value that is acknowledged and then missing, cut short or
 * unreadable counts as kept, so that the runs report the loss.
 *
 * @throws {AdapterError} If the adapter is at fault, which may be for the padding alone.
 */
export async function keepsPadding(
  connection: Connection,
  logs: string,
): Promise<boolean | undefined> {
  const volume = FIRST_VOLUME;
  const values = new Values({ maxValueSize: MAX_VALUE_SIZE });
  const write = values.write(0, SIZE_COUNT - 1, connection.store.overwrites ? [] : undefined);
  // In a slot, the run needs no disk of its own, which would take longer than the run.
  const cheap = connection.store.batches ? connection.inSlot(0) : connection;
  const reset = await cheap.call("reset", { volume, seed: 1, logs, events: false, faults: [] });
  if (reset.outcome !== "ok") return undefined;
  const { outcome } = await cheap.call("transact", { volume, operations: [write] });
  if (outcome !== "ok") return undefined;
  const { reads } = await cheap.call("transact", { volume, operations: [["read", 0]] });
  return typeof reads?.[0]?.[0] !== "number";
}

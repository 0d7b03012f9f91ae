/**
 * Finds out whether a store's file takes the padding of an append, which is optional.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import { AdapterError, type ListOperation } from "../api/adapter.ts";
import { MAX_VALUE_SIZE } from "../schedule/plan.ts";
import type { AdapterConnection } from "../protocol/connection.ts";
import { ResetError } from "./starts.ts";
import { SIZE_COUNT, Values } from "./workload/values.ts";

/** What a store does with padding. `rejected` padding may have broken the adapter. */
export type Padding = "kept" | "ignored" | "rejected";

/** The most small writes of the check. */
const ATTEMPTS = 10;
/** The check ends once this many large writes have failed. */
const REJECTIONS = 3;
/** The pause after a small write has failed. */
const PAUSE_MS = 200;

/**
 * Resets a store, and writes a padded value. Large values are turned off only on evidence, so the
 * padding counts as kept if the store commits nothing, or if an acknowledged value is missing,
 * truncated or unreadable. The runs then report that failure.
 *
 * @throws {AdapterError} If the store does not start, or the adapter is at fault before it has seen any padding.
 */
export async function tryPadding(connection: AdapterConnection, logs: string): Promise<Padding> {
  // In a slot, the run needs no disk of its own, which would take longer than the run.
  const cheap = connection.store.batches ? connection.inSlot(0) : connection;
  const fields = { volume: FIRST_VOLUME, seed: 1, logs, events: false, faults: [] };
  const { outcome, error = outcome } = await cheap.call("reset", fields);
  if (outcome !== "ok") throw new ResetError(connection, error);
  try {
    return await writeLargeValue(cheap);
  } catch (error) {
    if (error instanceof AdapterError) return "rejected";
    throw error;
  }
}

/** A slow or starting store fails writes of any size, so each large write follows a small commit. */
async function writeLargeValue(connection: AdapterConnection): Promise<Padding> {
  const transact = (operation: ListOperation) =>
    connection.call("transact", { volume: FIRST_VOLUME, operations: [operation] });
  const large = new Values({ maxValueSize: MAX_VALUE_SIZE });
  const plain = new Values({});
  const commits = async (key: number, values: Values) => {
    const write = values.write(key, SIZE_COUNT - 1, connection.store.overwrites ? [] : undefined);
    return (await transact(write)).outcome === "ok";
  };
  let rejections = 0;
  for (let attempt = 0; attempt < ATTEMPTS && rejections < REJECTIONS; attempt++) {
    if (!await commits(1, plain)) {
      await sleep(PAUSE_MS);
    } else if (await commits(0, large)) {
      const { reads } = await transact(["read", 0]);
      return typeof reads?.[0]?.[0] === "number" ? "ignored" : "kept";
    } else {
      rejections++;
    }
  }
  return rejections > 0 ? "rejected" : "kept";
}

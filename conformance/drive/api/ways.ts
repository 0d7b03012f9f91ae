/**
 * Notes which way to write `wayFor` chooses for each value of a transaction, so that the report of a
 * loss can name it.
 *
 * @module
 */
import type { ChosenWay, ListOperation } from "./adapter.ts";

type Listener = (way: ChosenWay) => void;

/** The listeners are global, because the store's file may import another copy of Redoubt. */
const shared = globalThis as { [key: symbol]: Set<Listener> | undefined };
const listeners = shared[Symbol.for("redoubt.ways")] ??= new Set();

/** A longer text, such as a statement, is not used as a name. Unit: characters. */
const LONGEST_NAME = 40;

/** Tells the open transactions that a value is written by the way with an index. */
export function noteWay(value: number, ways: readonly unknown[], index: number): void {
  const chosen = ways[index];
  const name: unknown = typeof chosen === "string" ? chosen : Object(chosen).name;
  const isNamed = typeof name === "string" && name !== "" && name.length <= LONGEST_NAME;
  announceWay({ value, number: index + 1, of: ways.length, ...isNamed && { name } });
}

/** Runs a transaction, and adds the first way that is chosen for each of its values to `ways`. */
export async function notingWays<Result>(
  operations: readonly ListOperation[],
  ways: ChosenWay[],
  transact: () => Result,
): Promise<Awaited<Result>> {
  const awaited = new Set(operations.map(([, , value]) => value));
  const listener: Listener = (way) => {
    if (awaited.delete(way.value)) ways.push(way);
  };
  listeners.add(listener);
  try {
    return await transact();
  } finally {
    listeners.delete(listener);
  }
}

/** Tells the open transactions of a way, which may have been chosen in another process. */
export function announceWay(way: ChosenWay): void {
  for (const listener of listeners) listener(way);
}

/** A helper for the embedded stores whose glue, in these examples, allows no overlapping calls. */
import type { StoreDefinition } from "@redoubt/redoubt/drive";

/** Keeps all connections in one process, where their calls take turns. They still become stale. */
export function takingTurns(store: StoreDefinition): StoreDefinition {
  let last: Promise<unknown> = Promise.resolve();
  function inTurns(field: unknown): unknown {
    if (field instanceof Function) {
      return (...args: unknown[]) => {
        const turn = last.then(() => field(...args));
        last = turn.catch(() => {});
        return turn;
      };
    }
    if (field?.constructor !== Object) return field;
    return Object.fromEntries(Object.entries(field).map(([key, one]) => [key, inTurns(one)]));
  }
  return { ...inTurns(store) as StoreDefinition, connections: "one-process" } as StoreDefinition;
}

/** A helper for the embedded stores whose glue, in these examples, allows no overlapping calls. */
import type { StoreDefinition } from "@redoubt/redoubt/drive";

/** Keeps all connections in one process, and runs one call at a time. Connections still become stale. */
export function withSerializedCalls(store: StoreDefinition): StoreDefinition {
  let last: Promise<unknown> = Promise.resolve();
  function serialized(field: unknown): unknown {
    if (field instanceof Function) {
      return (...args: unknown[]) => {
        const call = last.then(() => field(...args));
        last = call.catch(() => {});
        return call;
      };
    }
    if (field?.constructor !== Object) return field;
    return Object.fromEntries(Object.entries(field).map(([key, one]) => [key, serialized(one)]));
  }
  return { ...serialized(store) as StoreDefinition, connections: "one-process" } as StoreDefinition;
}

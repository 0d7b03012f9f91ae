/** A helper for the embedded stores whose glue, in these examples, allows no overlapping calls. */
import type { EmbeddedStore } from "@redoubt/redoubt/drive";

/** Keeps all connections in one process, where their calls take turns. They still become stale. */
export function takingTurns<Database>(store: EmbeddedStore<Database>): EmbeddedStore<Database> {
  let last: Promise<unknown> = Promise.resolve();
  const inTurn = (call: (...args: unknown[]) => unknown) => (...args: unknown[]) => {
    const turn = last.then(() => call(...args));
    last = turn.catch(() => {});
    return turn;
  };
  const wrap = (fields: object) =>
    Object.fromEntries(
      Object.entries(fields).map(([key, one]) => [key, one instanceof Function ? inTurn(one) : one]),
    );
  const maintenance = wrap(store.maintenance ?? {});
  return { ...store, ...wrap(store), maintenance, connections: "one-process" };
}

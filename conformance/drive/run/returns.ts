/**
 * Finds in a history whether a member has shown its data to a client since it has returned.
 *
 * @module
 */
import { isWrite, REMEDIES } from "../../../spec/history/mod.ts";
import type { Journal } from "./journal.ts";

/** Has a member answered a read after its return? Returns after the line `until` are ignored. */
export function isReadAfterReturn(history: Journal, member: string, until: number): boolean {
  const returned = history.actions.findLast(({ line, type, f, node }) =>
    line <= until && type === "ok" && node === member && REMEDIES.includes(f!)
  );
  return returned !== undefined &&
    history.entries().some(([line, { type, f, node, value = [] }]) =>
      line > returned.line && type === "ok" && f === "txn" && node === member &&
      !value.every(isWrite)
    );
}

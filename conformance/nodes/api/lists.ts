/**
 * The state machine that the clients of a simulated store expect.
 *
 * @module
 */
import type { AppendOrRead } from "./contract.ts";

/** Runs the operations of a transaction on some lists by key, and returns the `reads` of its reply. */
export function applyOperations(
  lists: Map<number, number[]>,
  operations: readonly AppendOrRead[],
): number[][] {
  const reads = [];
  for (const [kind, key, value] of operations) {
    if (kind === "append") lists.getOrInsert(key, []).push(value);
    else reads.push([...lists.get(key) ?? []]);
  }
  return reads;
}

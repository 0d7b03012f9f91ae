/**
 * What an adapter has answered correctly. A malformed answer is a failure of the store if a
 * transaction of the same shape was answered correctly before. Otherwise it is a mistake in the
 * adapter.
 *
 * @module
 */
import { isWrite } from "../../../spec/history/mod.ts";
import type { ListOperation, Reply } from "../api/adapter.ts";

/** The most operations in a transaction that is not bulk work. */
export const ORDINARY_SIZE = 4;

/** Transactions have the same shape if they agree in all that an adapter may treat differently. */
export function transactionShapeOf(
  operations: readonly ListOperation[],
  isBulk = operations.length > ORDINARY_SIZE,
): string {
  const writes = operations.filter(isWrite).length;
  const reads = operations.filter((operation) => !isWrite(operation));
  const deletes = operations.some(([kind]) => kind === "delete");
  const repeatsKey = (some: readonly ListOperation[]) =>
    new Set(some.map(([, key]) => key)).size < some.length;
  const counts = [Math.min(writes, 2), Math.min(reads.length, 2)];
  return [...counts, repeatsKey(operations), repeatsKey(reads), deletes, isBulk].join();
}

/** The well-formed answers of one adapter, in all its runs. */
export class RightAnswers {
  /** The types of the values that reads have returned. */
  readonly valueTypes = new Set<string>();
  readonly #shapes = new Set<string>();

  add(operations: readonly ListOperation[], reads: Reply["reads"] = []): void {
    this.#shapes.add(transactionShapeOf(operations));
    for (const [first] of reads) if (first !== undefined) this.valueTypes.add(typeof first);
  }

  /** Has a transaction of the same shape as this one been answered? */
  hasShapeOf(operations: readonly ListOperation[]): boolean {
    return this.#shapes.has(transactionShapeOf(operations));
  }
}

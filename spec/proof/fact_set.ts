/**
 * A set of facts such as `voted(a1, 2, 7)`.
 *
 * @module
 */
import { addToList } from "../monitor/collections.ts";
import { type Bits, hasBit, valuesIn } from "./bits.ts";
import type { Value } from "./evaluate.ts";

/** The facts of one relation that differ only in their last value, an epoch or an LSN. */
interface Row {
  readonly relation: string;
  readonly first: readonly Value[];
  last: Bits;
}

function isRowOf(row: Row, relation: string, values: readonly Value[]): boolean {
  if (row.relation !== relation) return false;
  for (let nth = 0; nth < row.first.length; nth++) if (row.first[nth] !== values[nth]) return false;
  return true;
}

export class FactSet {
  /** A list, because most sets last for one step and have too few rows to repay an index. */
  readonly #rows: Row[] = [];

  get isEmpty(): boolean {
    return this.#rows.length === 0;
  }

  /** Adds one fact for each of the last values. */
  add(relation: string, first: readonly Value[], last: Bits): void {
    if (last === 0n) return;
    const row = this.#rowOf(relation, first);
    if (row) row.last |= last;
    else this.#rows.push({ relation, first, last });
  }

  /** Removes one fact for each of the last values. */
  delete(relation: string, first: readonly Value[], last: Bits): void {
    const row = this.#rowOf(relation, first);
    if (row) row.last &= ~last;
  }

  addAll(other: FactSet): void {
    for (const { relation, first, last } of other.#rows) this.add(relation, first, last);
  }

  has(relation: string, values: readonly Value[]): boolean {
    const row = this.#rowOf(relation, values);
    return row !== undefined && hasBit(row.last, values.at(-1) as number);
  }

  /** The facts that are in none of the other sets, grouped by relation. */
  without(...others: readonly FactSet[]): Map<string, Value[][]> {
    const facts = new Map<string, Value[][]>();
    for (const { relation, first, last } of this.#rows) {
      let left = last;
      for (const other of others) {
        const known = left === 0n ? undefined : other.#rowOf(relation, first);
        if (known) left &= ~known.last;
      }
      if (left === 0n) continue;
      for (const value of valuesIn(left)) addToList(facts, relation, [...first, value]);
    }
    return facts;
  }

  /** Searches from the end, where the rows of the latest epochs are. */
  #rowOf(relation: string, values: readonly Value[]): Row | undefined {
    for (let nth = this.#rows.length - 1; nth >= 0; nth--) {
      if (isRowOf(this.#rows[nth]!, relation, values)) return this.#rows[nth];
    }
    return undefined;
  }
}

/**
 * A set of facts such as `voted(a1, 2, 7)`.
 *
 * @module
 */
import type { Value } from "./evaluate.ts";

/** The facts of one relation that differ only in their last value, an epoch or an LSN. */
interface Row {
  readonly relation: string;
  readonly first: readonly Value[];
  readonly last: Set<number>;
}

const keyOf = (relation: string, first: readonly Value[]) => `${relation} ${first.join(" ")}`;

export class FactSet {
  readonly #rows = new Map<string, Row>();

  /** Adds one fact for each of the last values. */
  add(relation: string, first: readonly Value[], last: Iterable<number | bigint>): void {
    const key = keyOf(relation, first);
    const row = this.#rows.get(key) ?? { relation, first, last: new Set<number>() };
    this.#rows.set(key, row);
    for (const value of last) row.last.add(Number(value));
  }

  addAll(other: FactSet): void {
    for (const { relation, first, last } of other.#rows.values()) this.add(relation, first, last);
  }

  has(relation: string, values: readonly Value[]): boolean {
    const row = this.#rows.get(keyOf(relation, values.slice(0, -1)));
    return row?.last.has(values.at(-1) as number) ?? false;
  }

  /** The facts that are in none of the other sets, grouped by relation. */
  without(...others: readonly FactSet[]): Map<string, Value[][]> {
    const facts = new Map<string, Value[][]>();
    for (const [key, { relation, first, last }] of this.#rows) {
      const known = others.flatMap((other) => other.#rows.get(key)?.last ?? []);
      for (const value of last) {
        if (known.some((values) => values.has(value))) continue;
        if (!facts.has(relation)) facts.set(relation, []);
        facts.get(relation)!.push([...first, value]);
      }
    }
    return facts;
  }
}

/**
 * Packs the many variables of the facts into a few history variables. A line is memoized by the small
 * variables that it reads, while the checker stores and tests short state vectors.
 *
 * @module
 */
import type { HistoryVariable, ReadHistory, RenamableValues } from "../../../model/checker/mod.ts";

/** One variable of the facts. */
export interface FactVariable {
  readonly values: RenamableValues;
  /** The name of the history variable that holds this variable. */
  readonly bundle: string;
  /** The actor that the whole bundle is about. */
  readonly actor?: string;
}

/** Interns tuples of ids, each from its own table. */
class TupleTable implements RenamableValues {
  readonly tuples: (readonly number[])[] = [];
  readonly #ids = new Map<string, number>();
  readonly #keys: string[] = [];

  constructor(readonly tables: readonly RenamableValues[]) {}

  idOf(tuple: readonly number[]): number {
    const id = this.#ids.getOrInsert(tuple.join(), this.tuples.length);
    this.tuples[id] ??= tuple;
    return id;
  }

  keyOf(id: number): string {
    this.#keys[id] ??= this.tables.map((table, at) => table.keyOf(this.tuples[id]![at]!)).join();
    return this.#keys[id];
  }

  renamed(id: number, rename: (value: unknown) => unknown): number {
    return this.idOf(this.tables.map((table, at) => table.renamed(this.tuples[id]![at]!, rename)));
  }
}

/** The bundles of some variables. In the bundles' first values, every variable is 0. */
export class Bundles {
  readonly all: readonly (Omit<HistoryVariable, "initial"> & { readonly values: TupleTable })[];
  readonly #places: { readonly bundle: number; readonly at: number }[] = [];

  constructor(variables: readonly FactVariable[]) {
    const bundles = Map.groupBy(variables, ({ bundle }) => bundle);
    // The bundles of interchangeable actors must share a table.
    const byFirstTable = new Map<RenamableValues, TupleTable>();
    this.all = [...bundles.values()].map((members, bundle) => {
      members.forEach((one, at) => this.#places[variables.indexOf(one)] = { bundle, at });
      const tables = members.map(({ values }) => values);
      const { actor } = members[0]!;
      if (actor === undefined) return { values: new TupleTable(tables) };
      return { actor, values: byFirstTable.getOrInsert(tables[0]!, new TupleTable(tables)) };
    });
    for (const { values } of this.all) values.idOf(values.tables.map(() => 0));
  }

  /** Reads the variables through their bundles. */
  unpacked(read: ReadHistory): ReadHistory {
    return (variable) => {
      const { bundle, at } = this.#places[variable]!;
      return this.all[bundle]!.values.tuples[read(bundle)]![at]!;
    };
  }

  /** The changes of bundles that make these changes of variables. */
  packed(changes: ReadonlyMap<number, number>, read: ReadHistory): Map<number, number> {
    const packed = new Map<number, number>();
    for (const [variable, value] of changes) {
      const { bundle, at } = this.#places[variable]!;
      const { values } = this.all[bundle]!;
      packed.set(
        bundle,
        values.idOf(values.tuples[packed.get(bundle) ?? read(bundle)]!.with(at, value)),
      );
    }
    return packed;
  }
}

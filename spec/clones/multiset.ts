/**
 * A multiset that mostly has one key. Each physical page has two of them, and a `Map` for each would
 * take a third of the memory of a volume.
 *
 * @module
 */

export class Multiset<K> {
  #first: K | undefined;
  #firstCount = 0;
  #others: Map<K, number> | undefined;

  get isEmpty(): boolean {
    return this.#firstCount === 0 && !this.#others?.size;
  }

  /** Each key once. */
  *keys(): Generator<K> {
    if (this.#firstCount > 0) yield this.#first!;
    if (this.#others !== undefined) yield* this.#others.keys();
  }

  /** Counts a key up or down; `-Infinity` removes it. */
  add(key: K, change = 1): void {
    if (key === (this.#first ??= key)) {
      this.#firstCount = Math.max(0, this.#firstCount + change);
      return;
    }
    const count = (this.#others?.get(key) ?? 0) + change;
    if (count > 0) (this.#others ??= new Map()).set(key, count);
    else this.#others?.delete(key);
  }
}

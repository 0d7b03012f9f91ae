/**
 * Lists of integers for histories with millions of operations.
 *
 * @module
 */

const PAGE_BITS = 12;
const PAGE_SIZE = 2 ** PAGE_BITS;
/** The first page begins small, because a history with deletes may be checked thousands of times. */
const FIRST_SIZE = 16;

/** A list of 32-bit integers in pages outside the heap, which the garbage collector does not scan. */
export class Column {
  readonly #pages = [new Int32Array(FIRST_SIZE)];
  #capacity = FIRST_SIZE;
  length = 0;

  get(index: number): number {
    return this.#pages[index >>> PAGE_BITS]![index & (PAGE_SIZE - 1)]!;
  }

  set(index: number, item: number): void {
    this.#pages[index >>> PAGE_BITS]![index & (PAGE_SIZE - 1)] = item;
  }

  /** Appends an integer, and returns its index. */
  push(item: number): number {
    const index = this.length;
    if (index === this.#capacity) this.#grow();
    this.set(index, item);
    this.length++;
    return index;
  }

  #grow(): void {
    if (this.#capacity < PAGE_SIZE) {
      this.#capacity *= 4;
      const larger = new Int32Array(this.#capacity);
      larger.set(this.#pages[0]!);
      this.#pages[0] = larger;
    } else {
      this.#capacity += PAGE_SIZE;
      this.#pages.push(new Int32Array(PAGE_SIZE));
    }
  }

  /** Removes the last integer, and returns it. */
  pop(): number {
    this.length--;
    return this.get(this.length);
  }

  /** Replaces the contents by `length` copies of an integer. The memory is used again. */
  reset(length = 0, item = 0): void {
    this.length = 0;
    while (this.length < length) this.push(item);
  }

  /**
   * In a sorted column, the index of the first integer that is at least `item`, or the length.
   *
   * @param from The lowest index to return. The search is exponential, and so is fast near it.
   */
  firstAtLeast(item: number, from = 0): number {
    let low = from;
    let high = from;
    while (high < this.length && this.get(high) < item) {
      low = high + 1;
      high = Math.min(this.length, 2 * high - from + 1);
    }
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.get(middle) < item) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

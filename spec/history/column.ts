/**
 * Lists of integers for histories with millions of operations.
 *
 * @module
 */

const PAGE_BITS = 10;
const PAGE_SIZE = 2 ** PAGE_BITS;

/**
 * A list of 32-bit integers in pages outside the heap. It grows without being copied, and the
 * garbage collector does not scan it.
 */
export class Column {
  readonly #pages: Int32Array[] = [];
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
    if (index === this.#pages.length * PAGE_SIZE) this.#pages.push(new Int32Array(PAGE_SIZE));
    this.set(index, item);
    this.length++;
    return index;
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

  /** In a sorted column, the index of the first integer that is at least `item`, or the length. */
  firstAtLeast(item: number): number {
    let low = 0;
    let high = this.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.get(middle) < item) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

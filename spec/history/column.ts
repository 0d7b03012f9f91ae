/**
 * Lists of integers for histories with millions of operations.
 *
 * @module
 */

const PAGE_BITS = 12;
const PAGE_SIZE = 2 ** PAGE_BITS;
/** The first page begins small, because a search through versions makes thousands of short columns. */
const FIRST_SIZE = 16;

/**
 * A list of 32-bit integers in pages outside the heap, which the garbage collector does not scan.
 * Neighbours are mostly close, as line numbers are, so a page stores 16-bit differences from its first
 * integer until one does not fit.
 */
export class Column {
  readonly #pages: (Int16Array | Int32Array)[] = [new Int32Array(FIRST_SIZE)];
  /** For each page, the integer that its entries are added to. */
  readonly #bases = [0];
  #capacity = FIRST_SIZE;
  length = 0;

  get(index: number): number {
    const page = index >>> PAGE_BITS;
    return this.#bases[page]! + this.#pages[page]![index & (PAGE_SIZE - 1)]!;
  }

  set(index: number, item: number): void {
    const page = index >>> PAGE_BITS;
    this.#pages[page]![index & (PAGE_SIZE - 1)] = item - this.#bases[page]!;
    if (this.get(index) === item) return;
    const base = this.#bases[page]!;
    this.#pages[page] = new Int32Array(this.#pages[page]!).map((entry) => base + entry);
    this.#bases[page] = 0;
    this.#pages[page][index & (PAGE_SIZE - 1)] = item;
  }

  /** Appends an integer, and returns its index. */
  push(item: number): number {
    const index = this.length;
    if (index === this.#capacity) this.#grow(item);
    this.set(index, item);
    this.length++;
    return index;
  }

  #grow(next: number): void {
    if (this.#capacity < PAGE_SIZE) {
      this.#capacity *= 4;
      const larger = new Int32Array(this.#capacity);
      larger.set(this.#pages[0]!);
      this.#pages[0] = larger;
    } else {
      this.#capacity += PAGE_SIZE;
      this.#pages.push(new Int16Array(PAGE_SIZE));
      this.#bases.push(next);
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

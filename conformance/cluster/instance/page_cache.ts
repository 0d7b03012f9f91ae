/**
 * The pages that an instance keeps in memory. An evicted page is never written back. S17 §4.2.3.
 *
 * @module
 */

/** Pages by number. The page that was used longest ago is evicted first. */
export class PageCache {
  readonly #pages = new Map<number, Uint8Array>();
  readonly #capacity: number;

  /** @param capacity Unit: pages. */
  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  get(number: number): Uint8Array | undefined {
    const page = this.#pages.get(number);
    if (page !== undefined) this.set(number, page);
    return page;
  }

  delete(number: number): void {
    this.#pages.delete(number);
  }

  set(number: number, page: Uint8Array): void {
    this.#pages.delete(number);
    this.#pages.set(number, page);
    if (this.#pages.size > this.#capacity) this.#pages.delete(this.#pages.keys().next().value!);
  }
}

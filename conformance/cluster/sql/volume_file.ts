/**
 * The database file as one connection sees it: a view of storage, under the connection's own writes.
 *
 * @module
 */

import { PAGE_SIZE, pageCountIn, type PageSnapshot, type Storage } from "./storage.ts";

/** The file of one connection. Nothing goes to storage from here: the session sends it. */
export class VolumeFile {
  readonly #storage: Storage;
  #view: PageSnapshot | undefined;
  /** What SQLite has written in a transaction that may still roll back. */
  readonly #dirty = new Map<number, Uint8Array>();
  /** What SQLite has committed during the running statement. */
  #committed = new Map<number, Uint8Array>();

  constructor(storage: Storage) {
    this.#storage = storage;
  }

  /** The view of the running transaction, if the transaction has read a page. */
  get view(): PageSnapshot | undefined {
    return this.#view;
  }

  get hasCommitted(): boolean {
    return this.#committed.size > 0;
  }

  page(number: number): Uint8Array | Promise<Uint8Array> {
    this.#view ??= this.#storage.begin();
    return this.#dirty.get(number) ?? this.#committed.get(number) ?? this.#view.page(number);
  }

  /** The size of the file. Unit: pages. */
  size(firstPage: Uint8Array): number {
    let pages = pageCountIn(firstPage);
    for (const number of this.#dirty.keys()) pages = Math.max(pages, number + 1);
    return pages;
  }

  write(offset: number, page: Uint8Array): void {
    this.#dirty.set(offset / PAGE_SIZE, page);
  }

  truncate(bytes: number): void {
    for (const number of this.#dirty.keys()) {
      if (number * PAGE_SIZE >= bytes) this.#dirty.delete(number);
    }
  }

  commit(): void {
    for (const [number, page] of this.#dirty) this.#committed.set(number, page);
    this.#dirty.clear();
  }

  /** Forgets the pages that a large transaction spilled before it rolled back. */
  rollBack(): void {
    this.#dirty.clear();
  }

  /** Hands over the committed pages. */
  takeCommitted(): ReadonlyMap<number, Uint8Array> {
    const pages = this.#committed;
    this.#committed = new Map();
    return pages;
  }

  /** Hands over the view, for the caller to end. The next read begins a new view. */
  takeView(): PageSnapshot | undefined {
    const view = this.#view;
    this.#view = undefined;
    return view;
  }
}

/**
 * A `Storage` in memory, whose durability a test can hold back.
 *
 * @module
 */

import { EMPTY_PAGE, type PageSnapshot, type Storage } from "../storage.ts";

/** A writer, or a replica of one. */
export class MemoryStorage implements Storage {
  readonly isReadOnly: boolean;
  readonly #pages: Map<number, Uint8Array>;
  readonly #closing = new AbortController();
  readonly closed: AbortSignal = this.#closing.signal;
  #held: PromiseWithResolvers<void> | undefined;
  /** If present, every page comes after a call of this function has ended, as on a miss in a cache. */
  slowness: (() => Promise<unknown>) | undefined;
  writes = 0;
  openViews = 0;

  /** With `writer`, makes a replica of that storage. */
  constructor(writer?: MemoryStorage) {
    this.isReadOnly = writer !== undefined;
    this.#pages = writer ? writer.#pages : new Map();
  }

  /** Makes every wait for durability last until `release` or `close`. */
  hold(): void {
    this.#held = Promise.withResolvers();
  }

  release(): void {
    this.#held?.resolve();
  }

  close(reason: string): void {
    this.#closing.abort(new Error(reason));
    this.release();
  }

  begin(): PageSnapshot {
    const pages = new Map(this.#pages);
    const { writes } = this;
    const durable = async () => {
      await this.#held?.promise;
      this.closed.throwIfAborted();
    };
    this.openViews++;
    return {
      page: (number) => {
        const page = pages.get(number) ?? EMPTY_PAGE;
        return this.slowness?.().then(() => page) ?? page;
      },
      isLatest: () => this.writes === writes,
      write: (changed) => {
        if (this.closed.aborted) return Promise.reject(this.closed.reason);
        for (const [number, page] of changed) this.#pages.set(number, page);
        this.writes++;
        return Promise.resolve();
      },
      durable,
      commit: () => {
        this.openViews--;
        return durable();
      },
      abandon: () => {
        this.openViews--;
      },
    };
  }
}

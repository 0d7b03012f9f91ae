/**
 * The SQL engine's storage on a replica: a client of the replica machine. A transaction is a read view,
 * whose pages come from the segments as of its read point.
 *
 * @module
 */
import { type Lsn, type Message, type MessageTo, NO_LSN } from "../../../model/protocol/mod.ts";
import type { Piece } from "../redo.ts";
import type { PageSnapshot, Storage } from "../sql/storage.ts";
import { PageCache } from "./page_cache.ts";
import { PageReads, type StorageSite } from "./page_reads.ts";

/** The storage of a replica while it follows one writer. */
export class ReplicaStorage implements Storage {
  readonly isReadOnly = true;
  readonly closed: AbortSignal;
  readonly #name: string;
  readonly #give: (event: MessageTo<"replica">) => boolean;
  readonly #reads: PageReads;
  readonly #cachePages: number;
  /** The read point of the latest view, and the pages that were read there. */
  #latest: { readonly at: Lsn; readonly cache: PageCache };
  #views = 0;

  /** @param name Distinguishes these read views from those that the replica has had before. */
  constructor(
    name: string,
    give: (event: MessageTo<"replica">) => boolean,
    closed: AbortSignal,
    site: StorageSite,
  ) {
    this.#name = name;
    this.#give = give;
    this.closed = closed;
    this.#reads = new PageReads(closed, site.clock);
    this.#cachePages = site.cachePages;
    this.#latest = { at: NO_LSN, cache: new PageCache(site.cachePages) };
  }

  begin(): PageSnapshot {
    this.#views++;
    const view = `${this.#name}.${this.#views}`;
    this.#give({ type: "openView", view });
    this.closed.throwIfAborted();
    const { cache } = this.#latest;
    const load = async (number: number) => {
      const page = await this.#reads.read(
        number,
        (event) => this.#give({ ...event, view }),
        view,
      );
      cache.set(number, page);
      return page;
    };
    const abandon = () => {
      if (!this.closed.aborted) this.#give({ type: "closeView", view });
    };
    const confirm = () =>
      this.closed.aborted ? Promise.reject(this.closed.reason) : Promise.resolve();
    return {
      page: (number) => cache.get(number) ?? load(number),
      write: () => Promise.reject(new Error("a replica cannot write")),
      durable: confirm,
      commit() {
        abandon();
        return confirm();
      },
      abandon,
    };
  }

  /** Takes a message of the replica to its client. */
  onMessage(message: Message, pieces?: readonly Piece[]): void {
    if (message.type === "page") this.#reads.take(message, pieces![0]!.bytes);
    if (message.type === "viewOpened" && message.at !== this.#latest.at) {
      this.#latest = { at: message.at, cache: new PageCache(this.#cachePages) };
    }
  }
}

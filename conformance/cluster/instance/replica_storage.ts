/**
 * The SQL engine's storage on a replica: a client of the replica machine. A transaction is a read view,
 * whose pages come from the segments as of its read point. The cache moves on to each new read point
 * without the pages that the segments name as changed.
 *
 * @module
 */
import { type Lsn, type Message, type MessageTo, NO_LSN } from "../../../model/protocol/mod.ts";
import { GROUPS } from "../directory.ts";
import { ALL_PAGES } from "../page_request.ts";
import type { Piece } from "../redo.ts";
import type { PageSnapshot, Storage } from "../sql/storage.ts";
import { PageCache } from "./page_cache.ts";
import { type PageReader, PageReads, ReadAhead, type StorageSite } from "./page_reads.ts";

/** A read point, and the pages that are known as of that point. */
interface Generation {
  readonly at: Lsn;
  cache: PageCache;
  /** Resolves when the generation has taken over what is still valid in the cache before it. */
  filling?: Promise<void>;
}

/** The storage of a replica while it follows one writer. */
export class ReplicaStorage implements Storage {
  readonly isReadOnly = true;
  readonly closed: AbortSignal;
  readonly #name: string;
  readonly #give: (event: MessageTo<"replica">) => boolean;
  readonly #reads: PageReads;
  readonly #site: StorageSite;
  /** The generation of the latest view, and the read point that the replica has given last. */
  #latest: Generation;
  #readPoint = NO_LSN;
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
    this.#site = site;
    this.#latest = { at: NO_LSN, cache: this.#newCache() };
  }

  #newCache(): PageCache {
    return new PageCache(this.#site.limits.cachePages);
  }

  begin(): PageSnapshot {
    this.#views++;
    const view = `${this.#name}.${this.#views}`;
    this.#give({ type: "openView", view });
    this.closed.throwIfAborted();
    const reader: PageReader = { view, ask: (event) => this.#give({ ...event, view }) };
    if (this.#readPoint !== this.#latest.at) this.#advance(reader);
    const generation = this.#latest;
    const ahead = new ReadAhead(this.#site.limits);
    const load = async (number: number) => {
      await generation.filling;
      const cached = generation.cache.get(number);
      if (cached !== undefined) return cached;
      const pieces = await this.#reads.readExtent(ahead.extentFor(number), reader);
      for (const { page, bytes } of pieces) generation.cache.set(page, bytes);
      return pieces.find(({ page }) => page === number)!.bytes;
    };
    const abandon = () => {
      if (!this.closed.aborted) this.#give({ type: "closeView", view });
    };
    const confirm = () =>
      this.closed.aborted ? Promise.reject(this.closed.reason) : Promise.resolve();
    return {
      page: (number) => generation.cache.get(number) ?? load(number),
      isLatest: () => false,
      write: () => Promise.reject(new Error("a replica cannot write")),
      durable: confirm,
      commit() {
        abandon();
        return confirm();
      },
      abandon,
    };
  }

  /** Begins the generation of a new read point. Older views go on with an empty cache. */
  #advance(reader: PageReader): void {
    const before = this.#latest;
    const next: Generation = { at: this.#readPoint, cache: this.#newCache() };
    this.#latest = next;
    if (before.at === NO_LSN) return;
    const reads = GROUPS.map((pg) => this.#reads.read(pg, { pg, changedAfter: before.at }, reader));
    const takeOver = ([, ...changes]: [void, ...(readonly Piece[])[]]) => {
      const changed = changes.flat().map(({ page }) => page);
      if (changed.includes(ALL_PAGES)) return;
      for (const page of changed) before.cache.delete(page);
      [next.cache, before.cache] = [before.cache, next.cache];
    };
    // If the segments do not answer, the read of a page will say so.
    next.filling = Promise.all([before.filling, ...reads]).then(takeOver, () => {});
  }

  /** Takes a message of the replica to its client. */
  onMessage(message: Message, pieces?: readonly Piece[]): void {
    if (message.type === "page") this.#reads.take(message, pieces!);
    if (message.type === "viewOpened") this.#readPoint = message.at;
  }
}

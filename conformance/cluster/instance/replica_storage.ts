/**
 * The SQL engine's storage on a replica: a client of the replica machine. A transaction is a read view,
 * whose pages come from the segments as of its read point. The cache moves on to each new read point
 * without the pages that the machine has invalidated.
 *
 * @module
 */
import type {
  Lsn,
  Message,
  MessageTo,
  ProtocolStep,
  RedoRecord,
} from "../../../model/protocol/mod.ts";
import type { Piece } from "../redo.ts";
import type { PageSnapshot, Storage } from "../sql/storage.ts";
import { PageCache } from "./page_cache.ts";
import { type PageReader, PageReads, ReadAhead, type StorageSite } from "./page_reads.ts";

/** The pages that are known as of one read point. */
interface Generation {
  cache: PageCache;
}

/** The storage of a replica while it follows one writer. */
export class ReplicaStorage implements Storage {
  readonly isReadOnly = true;
  readonly closed: AbortSignal;
  readonly #name: string;
  readonly #give: (event: MessageTo<"replica">) => boolean;
  readonly #reads: PageReads;
  readonly #site: StorageSite;
  /** The generation of the latest view. */
  #latest: Generation;
  /** The pages that have changed since the read point of that view, unless any page may have. */
  #stale: Set<number> | "all" = new Set();
  /** The pages of the records that the replica has received and not applied, by LSN. */
  readonly #pending = new Map<Lsn, readonly Piece[]>();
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
    this.#latest = { cache: this.#newCache() };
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
    this.#advance();
    const generation = this.#latest;
    const ahead = new ReadAhead(this.#site.limits);
    const load = async (number: number) => {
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

  /** Begins a generation if the read point has moved. Older views go on with an empty cache. */
  #advance(): void {
    const stale = this.#stale;
    if (stale !== "all" && stale.size === 0) return;
    const before = this.#latest;
    this.#latest = { cache: this.#newCache() };
    this.#stale = new Set();
    if (stale === "all") return;
    for (const page of stale) before.cache.delete(page);
    [this.#latest.cache, before.cache] = [before.cache, this.#latest.cache];
  }

  /** Notes the pages of the records that the replica takes in a step. */
  follow({ event }: ProtocolStep, pieces: readonly Piece[] = []): void {
    if (event.type !== "stream") return;
    for (const [lsn, pages] of Map.groupBy(pieces, ({ lsn }) => lsn)) this.#pending.set(lsn, pages);
  }

  /** Takes a message of the replica to its client. */
  onMessage(message: Message, pieces?: readonly Piece[]): void {
    if (message.type === "page") this.#reads.take(message, pieces!);
    if (message.type === "invalidate") this.#invalidate(message.records);
  }

  /** A record whose pages the writer has not named may change any page. */
  #invalidate(records: readonly RedoRecord[] | undefined): void {
    if (records === undefined) {
      this.#pending.clear();
      this.#stale = "all";
      return;
    }
    for (const { lsn } of records) {
      const pieces = this.#pending.get(lsn);
      this.#pending.delete(lsn);
      if (this.#stale === "all") continue;
      for (const { page } of pieces ?? []) this.#stale.add(page);
      if (pieces === undefined || this.#stale.size > this.#site.limits.cachePages) {
        this.#stale = "all";
      }
    }
  }
}

/**
 * The SQL engine's storage on the writer: a client of the writer machine.
 *
 * @module
 */
import {
  type ClockReading,
  type Lsn,
  MARK_INTERVAL,
  type Message,
  type MessageTo,
  type ProtocolStep,
  type RedoRecord,
  type Time,
  type TxnId,
} from "../../../model/protocol/mod.ts";
import type { ClusterLimits } from "../directory.ts";
import type { Extent } from "../page_request.ts";
import type { Clock } from "../platform/platform.ts";
import type { Piece } from "../redo.ts";
import { EMPTY_PAGE, pageCountIn, type PageSnapshot, type Storage } from "../sql/storage.ts";
import { PageBatch } from "./batch.ts";
import { PageCache } from "./page_cache.ts";
import { PageReads, PATIENCE_MS, ReadAhead, type StorageSite } from "./page_reads.ts";
import { MOST_EARLIER_PAGES, Snapshot } from "./snapshot.ts";

/** The next batch stays open, and grows, while this many wait for their quorums. */
const MOST_IN_FLIGHT = 2;

/** Reads a page for one transaction. */
type PageOf = PageSnapshot["page"];

/** The storage of one open writer. */
export class WriterStorage implements Storage {
  readonly isReadOnly = false;
  readonly closed: AbortSignal;
  /** The size of the volume, once page 0 has been read. Unit: pages. */
  pageCount: number | undefined;
  readonly #name: string;
  readonly #give: (event: MessageTo<"writer">) => boolean;
  readonly #clock: Clock;
  readonly #limits: ClusterLimits;
  readonly #cache: PageCache;
  readonly #reads: PageReads;
  readonly #snapshots = new Set<Snapshot>();
  /** The batch that takes the next transaction, unless it is empty. */
  #open: PageBatch | undefined;
  /** The batches that have LSNs and are not durable, in the order of the log. */
  #inFlight: PageBatch[] = [];
  /** The pages that the latest records change, oldest record first. */
  readonly #pagesByLsn = new Map<Lsn, readonly number[]>();
  #batches = 0;
  #isSubmissionDue = false;
  /** The batch that takes the next transaction that has only read. */
  #reading: PageBatch | undefined;
  /** The batches of reads that the writer has not confirmed yet. */
  readonly #unconfirmed = new Set<PageBatch>();
  /** When VCL has last advanced, by `clock.now()`. */
  #lastProgress = 0;
  /** The last reading that a commit or a mark has got, and what the wall clock really showed then. */
  #last = { time: 0, serial: 0, shown: 0 };
  /** The stamp of the last commit, until a mark has that commit. */
  #unmarked: PageBatch["stamp"];

  /** @param name Distinguishes this writer's batches from those of all other writers. */
  constructor(
    name: string,
    give: (event: MessageTo<"writer">) => boolean,
    closed: AbortSignal,
    site: StorageSite,
  ) {
    this.#name = name;
    this.#give = give;
    this.closed = closed;
    this.#clock = site.clock;
    this.#limits = site.limits;
    this.#cache = new PageCache(site.limits.cachePages);
    this.#reads = new PageReads(closed, site.clock);
    closed.addEventListener("abort", () => {
      for (const batch of [...this.#inFlight, this.#open, ...this.#unconfirmed]) {
        batch?.end(closed.reason);
      }
    });
  }

  /** Reads page 0, for `pageCount`. After a failure, the first transaction does that. */
  async readSize(): Promise<void> {
    const view = this.begin();
    await Promise.resolve(view.page(0)).catch(() => {});
    view.abandon();
  }

  begin(): PageSnapshot {
    this.closed.throwIfAborted();
    let own: PageBatch | undefined;
    const snapshot = new Snapshot();
    const ahead = new ReadAhead(this.#limits);
    this.#snapshots.add(snapshot);
    const load = async (number: number) => {
      const pieces = await this.#fetch(ahead.extentFor(number), snapshot);
      return snapshot.earlier(number) ?? pieces.find(({ page }) => page === number)!.bytes;
    };
    const page = (number: number) =>
      snapshot.earlier(number) ?? this.#atHand(number) ?? load(number);
    // A view shows no later commit, so one confirmation covers all its reads.
    let confirmation: Promise<void> | undefined;
    const confirm = () => {
      confirmation ??= this.#confirm();
      return confirmation;
    };
    const abandon = () => {
      this.#snapshots.delete(snapshot);
    };
    return {
      page,
      isLatest: () => snapshot.isLatest,
      write: async (pages) => {
        own = await this.#write(pages, page);
      },
      durable: confirm,
      commit() {
        abandon();
        return own?.durable ?? confirm();
      },
      abandon,
    };
  }

  /** The latest version of a page, unless only storage has it. */
  #atHand(number: number): Uint8Array | undefined {
    const changes = (batch: PageBatch | undefined) => batch?.changes.has(number);
    return this.#cache.get(number) ??
      [...this.#inFlight, this.#open].findLast(changes)?.changes.get(number)?.after;
  }

  /** Reads pages from storage, and caches those that no transaction has changed meanwhile. */
  async #fetch(extent: Extent, snapshot: Snapshot): Promise<Piece[]> {
    // The writer machine waits for the changes that have LSNs, and knows nothing of these.
    const unlogged = this.#open?.changes;
    const pieces = await this.#reads.readExtent(extent, { ask: this.#give });
    for (const { page, bytes } of pieces) {
      if (!snapshot.hasChanged(page) && !unlogged?.has(page)) this.#keep(page, bytes);
    }
    return pieces;
  }

  #keep(number: number, page: Uint8Array): void {
    if (number === 0) this.pageCount = pageCountIn(page);
    if (page === EMPTY_PAGE) this.#cache.delete(number);
    else this.#cache.set(number, page);
  }

  /** Adds the pages of a transaction to the open batch, and returns that. */
  async #write(pages: ReadonlyMap<number, Uint8Array>, pageOf: PageOf): Promise<PageBatch> {
    const oldCount = pageCountIn(await pageOf(0));
    const changed = withEndEmptied(pages, oldCount);
    const earlier = new Map(changed.keys().map((number) => [number, this.#atHand(number)]));
    if (this.#snapshots.size > 1 && changed.size <= MOST_EARLIER_PAGES) {
      for (const [number, page] of earlier) {
        if (page === undefined && number < oldCount) earlier.set(number, await pageOf(number));
      }
    }
    const batch = this.#openBatch();
    for (const [number, after] of changed) {
      for (const snapshot of this.#snapshots) snapshot.noteChange(number, earlier.get(number));
      const { before } = batch.changes.get(number) ?? { before: earlier.get(number) };
      batch.changes.set(number, { before, after });
      this.#keep(number, after);
    }
    return batch;
  }

  /** A read of changes that the writer does not have yet ends with the commit of those changes. */
  async #confirm(): Promise<void> {
    this.closed.throwIfAborted();
    await (this.#open ?? this.#readingBatch()).durable;
  }

  #readingBatch(): PageBatch {
    if (this.#reading !== undefined) return this.#reading;
    const batch = this.#newBatch();
    this.#reading = batch;
    this.#unconfirmed.add(batch);
    this.#clock.soon(() => {
      this.#reading = undefined;
      if (!this.closed.aborted) this.#give({ type: "confirm", txn: batch.txn });
    });
    return batch;
  }

  #newBatch(): PageBatch {
    this.#batches++;
    const batch = new PageBatch(`${this.#name}.${this.#batches}`);
    // A large transaction, and those behind it, may take long while the log advances.
    const giveUpIfStalled = () => {
      const left = this.#lastProgress + PATIENCE_MS - this.#clock.now();
      if (left > 0) cancelTimer = this.#clock.after(left, giveUpIfStalled);
      else batch.end(new Error(`no write quorum has answered for ${PATIENCE_MS / 1000} s`));
    };
    let cancelTimer = this.#clock.after(PATIENCE_MS, giveUpIfStalled);
    batch.durable.catch(() => {}).then(() => cancelTimer());
    return batch;
  }

  #openBatch(): PageBatch {
    this.closed.throwIfAborted();
    this.#open ??= this.#newBatch();
    this.#submitSoon();
    return this.#open;
  }

  /** The writer may decline a batch, as while it learns new members. Its next step brings another try. */
  #submitSoon(): void {
    if (
      this.#isSubmissionDue || this.#open === undefined || this.#inFlight.length >= MOST_IN_FLIGHT
    ) return;
    this.#isSubmissionDue = true;
    this.#clock.soon(() => {
      if (!this.closed.aborted) this.#give({ type: "submit", mtr: this.#open!.cut(this.#limits) });
      this.#isSubmissionDue = false;
    });
  }

  /** Notes the mark or the LSNs of a step of the writer, before its messages are sent. */
  follow({ sent, before, after }: ProtocolStep): void {
    if (after.context.vcl !== before.context.vcl) this.#lastProgress = this.#clock.now();
    const allocated = sent.find((message) => message.type === "allocated");
    if (allocated === undefined) return this.#submitSoon();
    for (const [lsn, pages] of this.#open!.allocate(allocated.records)) {
      this.#pagesByLsn.set(lsn, pages);
      // The writer streams from its log and its backlog, and each is about as long as LAL at most.
      this.#pagesByLsn.delete(lsn - 2n * this.#limits.lal);
    }
    this.#open!.stamp = { ...this.#read(1), lsn: allocated.records.at(-1)!.lsn };
    this.#inFlight.push(this.#open!);
    this.#open = undefined;
  }

  /** The time of a commit that is not durable yet. */
  timeOf(txn: TxnId): Time | undefined {
    return this.#inFlight.find((one) => one.txn === txn)?.stamp?.time;
  }

  /**
   * True if the last commit is old and has no mark, as after a slow commit or a long statement. The next
   * mark then has the time of that commit, so that the mark after it shows the times since to be idle.
   */
  get hasOldCommit(): boolean {
    return this.#unmarked !== undefined &&
      this.#clock.wallTime() - this.#unmarked.time > MARK_INTERVAL;
  }

  /** A time at which the log has ended at VDL: that of an old commit, just before the next, or else now. */
  readingAt(vdl: Lsn): ClockReading {
    const old = this.hasOldCommit && this.#unmarked;
    this.#unmarked = undefined;
    if (old && old.lsn === vdl) return { time: old.time, serial: old.serial };
    const next = this.#inFlight.find(({ stamp }) => stamp!.lsn > vdl)?.stamp;
    return next === undefined ? this.now() : { time: next.time - 1, serial: next.serial - 1 };
  }

  /** The present time, which is not before any commit so far, and is before the next commit. */
  now(): ClockReading {
    return this.#read(0);
  }

  /** Reads the clock, at least some milliseconds after the last reading, unless the clock has gone back. */
  #read(distance: number): ClockReading {
    const shown = Math.floor(this.#clock.wallTime());
    const time = shown < this.#last.shown ? shown : Math.max(shown, this.#last.time + distance);
    // The number in between is for the moment just before a commit.
    this.#last = { time, serial: this.#last.serial + 2, shown };
    return { time, serial: this.#last.serial };
  }

  /** The pages that some records change, without their bytes. None if they would fill a cache. */
  pagesOf(records: readonly RedoRecord[]): Piece[] {
    const bytes = new Uint8Array();
    const pieces = records.flatMap(({ lsn }) =>
      this.#pagesByLsn.get(lsn)?.map((page) => ({ lsn, page, bytes })) ?? []
    );
    return pieces.length < this.#limits.cachePages ? pieces : [];
  }

  /** The redo of a record that is not durable yet. */
  redoOf(lsn: Lsn): readonly Piece[] | undefined {
    return this.#inFlight.values().map((batch) => batch.redoOf(lsn)).find(Boolean);
  }

  /** Takes a message of the writer to its client. */
  onMessage(message: Message, pieces?: readonly Piece[]): void {
    if (message.type === "fetched") this.#reads.take(message, pieces!);
    if (message.type === "confirmed") this.#onConfirmed(message.txn);
    if (message.type === "committed") this.#onCommitted(message.txn);
  }

  #onConfirmed(txn: TxnId): void {
    const batch = this.#unconfirmed.values().find((one) => one.txn === txn)!;
    this.#unconfirmed.delete(batch);
    batch.end();
  }

  #onCommitted(txn: TxnId): void {
    const batch = this.#inFlight.find((one) => one.txn === txn)!;
    this.#inFlight = this.#inFlight.filter((one) => one !== batch);
    this.#unmarked = batch.stamp;
    batch.end();
    this.#submitSoon();
  }
}

/** The pages of a transaction, with those beyond the volume's new end emptied, so that disks free them. */
function withEndEmptied(pages: ReadonlyMap<number, Uint8Array>, oldCount: number) {
  const count = pages.has(0) ? pageCountIn(pages.get(0)!) : oldCount;
  const changed = new Map(pages.entries().filter(([number]) => number < count));
  for (let number = count; number < oldCount; number++) changed.set(number, EMPTY_PAGE);
  return changed;
}

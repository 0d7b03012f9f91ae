/**
 * The SQL engine's storage on the writer: a client of the writer machine. The transactions of one turn
 * form a batch, which is one mini-transaction of redo, with a record for each group that it changes.
 *
 * @module
 */
import {
  type Lsn,
  type Message,
  type MessageTo,
  type ProtocolStep,
  type RedoRecord,
  type TxnId,
  type WorkloadRecord,
} from "../../../model/protocol/mod.ts";
import { groupOfPage, GROUPS } from "../directory.ts";
import type { CancelTimer, Clock } from "../platform/platform.ts";
import { type Piece, redoBetween } from "../redo.ts";
import type { PageSnapshot, Storage } from "../sql/storage.ts";
import { PageCache } from "./page_cache.ts";
import { PageReads, PATIENCE_MS, type StorageSite } from "./page_reads.ts";

/** The next batch stays open, and grows, while this many wait for their quorums. */
const MOST_IN_FLIGHT = 2;

/** Some transactions, until they are durable. Those that have only read wait to be confirmed. */
class Batch {
  /** The pages that the batch changes, each before and after. A page that was not cached has no `before`. */
  readonly pages = new Map<
    number,
    { readonly before: Uint8Array | undefined; readonly after: Uint8Array }
  >();
  /** The redo of each record, once the batch has its LSNs. */
  readonly redo = new Map<Lsn, readonly Piece[]>();
  readonly txn: TxnId;
  readonly #durability = Promise.withResolvers<void>();
  readonly #cancelTimer: CancelTimer;

  constructor(txn: TxnId, clock: Clock) {
    this.txn = txn;
    // Nobody may be waiting when the batch fails.
    this.durable.catch(() => {});
    const giveUp = () =>
      this.end(new Error(`no write quorum has answered for ${PATIENCE_MS / 1000} s`));
    this.#cancelTimer = clock.after(PATIENCE_MS, giveUp);
  }

  /** Rejects if the clients are to stop waiting. The batch may still commit. */
  get durable(): Promise<void> {
    return this.#durability.promise;
  }

  get mtr(): WorkloadRecord[] {
    const changed = GROUPS.filter((pg) =>
      this.pages.keys().some((page) => groupOfPage(page) === pg)
    );
    const last = changed.pop()!;
    return [...changed.map((pg) => ({ pg })), { pg: last, commits: this.txn }];
  }

  allocate(records: readonly RedoRecord[]): void {
    for (const { lsn, pg } of records) {
      const pieces = [...this.pages].filter(([page]) => groupOfPage(page) === pg)
        .map(([page, { before, after }]) => ({ lsn, page, bytes: redoBetween(before, after) }));
      this.redo.set(lsn, pieces);
    }
  }

  end(error?: Error): void {
    this.#cancelTimer();
    if (error) this.#durability.reject(error);
    else this.#durability.resolve();
  }
}

/** The storage of one open writer. */
export class WriterStorage implements Storage {
  readonly isReadOnly = false;
  readonly closed: AbortSignal;
  /** The point of this writer's last mark, unless pages have changed since. */
  currentMark: Lsn | undefined;
  readonly #name: string;
  readonly #give: (event: MessageTo<"writer">) => boolean;
  readonly #clock: Clock;
  readonly #cache: PageCache;
  readonly #reads: PageReads;
  /** The batch that takes the next transaction, unless it is empty. */
  #open: Batch | undefined;
  /** The batches that have LSNs and are not durable, in the order of the log. */
  #inFlight: Batch[] = [];
  #batches = 0;
  #isSubmissionDue = false;
  /** The batch that takes the next transaction that has only read. */
  #reading: Batch | undefined;
  /** The batches of reads that the writer has not confirmed yet. */
  readonly #unconfirmed = new Set<Batch>();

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
    this.#cache = new PageCache(site.cachePages);
    this.#reads = new PageReads(closed, site.clock);
    closed.addEventListener("abort", () => {
      for (const batch of [...this.#inFlight, this.#open, ...this.#unconfirmed]) {
        batch?.end(closed.reason);
      }
    });
  }

  begin(): PageSnapshot {
    this.closed.throwIfAborted();
    let own: Batch | undefined;
    // No other transaction commits while a view is open, so one confirmation covers all its reads.
    let confirmation: Promise<void> | undefined;
    const confirm = () => {
      confirmation ??= this.#confirm();
      return confirmation;
    };
    return {
      page: (number) => this.#cached(number) ?? this.#fetch(number),
      write: (pages) => {
        own = this.#openBatch();
        for (const [number, after] of pages) {
          const { before } = own.pages.get(number) ?? { before: this.#cache.get(number) };
          own.pages.set(number, { before, after });
          this.#cache.set(number, after);
        }
        return Promise.resolve();
      },
      durable: confirm,
      commit: () => own?.durable ?? confirm(),
      abandon() {},
    };
  }

  #cached(number: number): Uint8Array | undefined {
    return this.#cache.get(number) ?? this.#open?.pages.get(number)?.after;
  }

  /** A read of changes that the writer does not have yet ends with the commit of those changes. */
  async #confirm(): Promise<void> {
    this.closed.throwIfAborted();
    await (this.#open ?? this.#readingBatch()).durable;
  }

  #readingBatch(): Batch {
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

  #newBatch(): Batch {
    this.#batches++;
    return new Batch(`${this.#name}.${this.#batches}`, this.#clock);
  }

  async #fetch(number: number): Promise<Uint8Array> {
    const page = await this.#reads.read(number, this.#give);
    this.#cache.set(number, page);
    return page;
  }

  #openBatch(): Batch {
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
      if (!this.closed.aborted) this.#give({ type: "submit", mtr: this.#open!.mtr });
      this.#isSubmissionDue = false;
    });
  }

  /** Notes the mark or the LSNs of a step of the writer, before its messages are sent. */
  follow({ sent }: ProtocolStep): void {
    for (const message of sent) if (message.type === "mark") this.currentMark = message.point;
    const allocated = sent.find((message) => message.type === "allocated");
    if (allocated === undefined) return this.#submitSoon();
    this.#open!.allocate(allocated.records);
    this.#inFlight.push(this.#open!);
    this.#open = undefined;
  }

  /** The redo of a record that is not durable yet. */
  redoOf(lsn: Lsn): readonly Piece[] | undefined {
    return this.#inFlight.find(({ redo }) => redo.has(lsn))?.redo.get(lsn);
  }

  /** Takes a message of the writer to its client. */
  onMessage(message: Message, pieces?: readonly Piece[]): void {
    if (message.type === "fetched") this.#reads.take(message, pieces![0]!.bytes);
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
    this.currentMark = undefined;
    batch.end();
    this.#submitSoon();
  }
}

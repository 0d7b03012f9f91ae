/**
 * The transactions of one turn on the writer, from their commit until they are durable. They form one
 * mini-transaction of redo, whose records each have a bounded number of pages.
 *
 * @module
 */
import type {
  ClockReading,
  Lsn,
  RedoRecord,
  TxnId,
  WorkloadRecord,
} from "../../../model/protocol/mod.ts";
import { type ClusterLimits, groupOfPage, GROUPS } from "../directory.ts";
import { type Piece, redoBetween } from "../redo.ts";

/** A page before and after. A page that was not at hand has no `before`. */
interface Change {
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array;
}

/** Some transactions. Those that have only read are a batch without pages, which waits to be confirmed. */
export class PageBatch {
  readonly txn: TxnId;
  readonly changes = new Map<number, Change>();
  /** When the batch has got its LSNs, and the last of them. */
  stamp: ClockReading & { readonly lsn: Lsn } | undefined;
  readonly #durability = Promise.withResolvers<void>();
  /** The pages of each record: in the order of the last `cut`, and by LSN once they have one. */
  #parts: readonly (readonly number[])[] = [];
  readonly #pagesByLsn = new Map<Lsn, readonly number[]>();
  readonly #redo = new Map<Lsn, readonly Piece[]>();

  constructor(txn: TxnId) {
    this.txn = txn;
    // Nobody may be waiting when the batch fails.
    this.durable.catch(() => {});
  }

  /** Rejects if the clients are to stop waiting. The batch may still commit. */
  get durable(): Promise<void> {
    return this.#durability.promise;
  }

  /** Cuts the changes into records. A mini-transaction must fit the LAL, so a huge one has larger records. */
  cut({ stepPages, lal }: ClusterLimits): WorkloadRecord[] {
    const mostRecords = Math.floor(Number(lal) / GROUPS.length);
    const byGroup = Map.groupBy(this.changes.keys(), groupOfPage);
    this.#parts = GROUPS.flatMap((pg) => {
      const pages = byGroup.get(pg) ?? [];
      const size = Math.max(stepPages, Math.ceil(pages.length / mostRecords));
      const length = Math.ceil(pages.length / size);
      return Array.from({ length }, (_, nth) => pages.slice(nth * size, (nth + 1) * size));
    });
    const records = this.#parts.map(([page]) => ({ pg: groupOfPage(page!) }));
    return [...records.slice(0, -1), { ...records.at(-1)!, commits: this.txn }];
  }

  /** Takes the LSNs of the records of the last `cut`. Returns the pages of each record, by its LSN. */
  allocate(records: readonly RedoRecord[]): ReadonlyMap<Lsn, readonly number[]> {
    for (const [nth, { lsn }] of records.entries()) this.#pagesByLsn.set(lsn, this.#parts[nth]!);
    return this.#pagesByLsn;
  }

  /** The redo of one of the batch's records. It is made when it is first sent. */
  redoOf(lsn: Lsn): readonly Piece[] | undefined {
    const pieces = this.#redo.get(lsn) ?? this.#pagesByLsn.get(lsn)?.map((page) => {
      const { before, after } = this.changes.get(page)!;
      return { lsn, page, bytes: redoBetween(before, after) };
    });
    if (pieces !== undefined) this.#redo.set(lsn, pieces);
    return pieces;
  }

  end(error?: Error): void {
    if (error) this.#durability.reject(error);
    else this.#durability.resolve();
  }
}

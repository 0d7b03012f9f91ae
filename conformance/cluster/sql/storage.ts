/**
 * All that the SQL engine asks of the volume below it.
 *
 * @module
 */

/** The size of a page. Unit: bytes. */
export const PAGE_SIZE = 4096;

/** A page that was never written, or that lies beyond the end of the database. */
export const EMPTY_PAGE: Uint8Array = new Uint8Array(PAGE_SIZE);

/** Where SQLite's header, on page 0, has the number of pages. Unit: bytes. */
const PAGE_COUNT_OFFSET = 28;

/** The size of a database, by its page 0. Unit: pages. */
export function pageCountIn(firstPage: Uint8Array): number {
  return new DataView(firstPage.buffer, firstPage.byteOffset).getUint32(PAGE_COUNT_OFFSET);
}

/** One history of a volume, as one instance sees it: as its writer, or as a replica. */
export interface Storage {
  /** True on a replica. */
  readonly isReadOnly: boolean;
  /** Aborted, with an error that says why, when the instance stops serving this history. */
  readonly closed: AbortSignal;
  /** Begins a transaction, whose view shows no later commit. */
  begin(): PageSnapshot;
}

/** The pages that one transaction sees. Every promise rejects once the storage is closed. */
export interface PageSnapshot {
  /** A page, which the caller must not change. Pages count from 0. An unwritten page is zeros. */
  page(number: number): Uint8Array | Promise<Uint8Array>;
  /** True if nothing has been written since the view began. Only such a view may write. */
  isLatest(): boolean;
  /**
   * Logs the new contents of some pages atomically, and keeps the arrays. Resolves when the change
   * has its place in the log, which is before it is durable. Later views show the change. Only one
   * view may write at a time.
   */
  write(pages: ReadonlyMap<number, Uint8Array>): Promise<void>;
  /** Resolves when all that the view has shown is durable. */
  durable(): Promise<void>;
  /**
   * Ends the view. Resolves when a client may hear of the transaction: all that it has read or
   * written is durable, and the instance still served the volume after the transaction began.
   */
  commit(): Promise<void>;
  /** Ends the view of a transaction that has written nothing, and has no result for a client. */
  abandon(): void;
}

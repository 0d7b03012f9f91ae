/**
 * All that the SQL engine asks of the volume below it.
 *
 * @module
 */

/** The size of a page. Unit: bytes. */
export const PAGE_SIZE = 4096;

/** One history of a volume, as one instance sees it: as its writer, or as a replica. */
export interface Storage {
  /** True on a replica. */
  readonly isReadOnly: boolean;
  /** Aborted, with an error that says why, when the instance stops serving this history. */
  readonly closed: AbortSignal;
  /**
   * Begins a transaction. On a replica, its view keeps one read point. On the writer, every view
   * shows the latest pages, so the engine must not let one transaction commit while another reads.
   */
  begin(): PageSnapshot;
}

/** The pages that one transaction sees. Every promise rejects once the storage is closed. */
export interface PageSnapshot {
  /** A page, which the caller must not change. Pages count from 0. An unwritten page is zeros. */
  page(number: number): Uint8Array | Promise<Uint8Array>;
  /**
   * Logs the new contents of some pages atomically, and keeps the arrays. Resolves when the change
   * has its place in the log, which is before it is durable. Later views show the change.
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

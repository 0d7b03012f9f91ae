/**
 * The state that one transaction sees on the writer: the latest pages, but for those that others have
 * changed since it began. Of those it keeps the earlier versions.
 *
 * @module
 */
import { SqlError } from "../sql/errors.ts";

/** The most earlier versions that a snapshot keeps: 32 MiB. */
export const MOST_EARLIER_PAGES = 8192;

/** The pages that have changed since a transaction began. */
export class Snapshot {
  /** The earlier version of each, unless that was not kept. */
  readonly #earlier = new Map<number, Uint8Array | undefined>();
  #kept = 0;

  get isLatest(): boolean {
    return this.#earlier.size === 0;
  }

  hasChanged(number: number): boolean {
    return this.#earlier.has(number);
  }

  /** Notes that a page changes. `before` is its contents so far, if they are at hand. */
  noteChange(number: number, before: Uint8Array | undefined): void {
    if (this.#earlier.has(number)) return;
    if (before !== undefined) this.#kept++;
    this.#earlier.set(number, this.#kept <= MOST_EARLIER_PAGES ? before : undefined);
  }

  /**
   * The earlier version of a page. Absent if the page has not changed.
   *
   * @throws {SqlError} If that version was not kept.
   */
  earlier(number: number): Uint8Array | undefined {
    const page = this.#earlier.get(number);
    if (page !== undefined || !this.#earlier.has(number)) return page;
    throw new SqlError(
      "40001",
      "the snapshot is too old: too many pages have changed since it began",
      {
        hint: "Run the transaction again, or on a replica.",
      },
    );
  }
}

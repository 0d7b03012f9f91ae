/**
 * The pages that an instance waits for. A page is asked of the segment that answered last, and then of
 * all. Source: S18 §3.1.
 *
 * @module
 */
import type { PageId, PgId, ReadRequest, SegmentId } from "../../../model/protocol/mod.ts";
import { type ClusterLimits, groupOfPage, GROUPS } from "../directory.ts";
import { type Extent, nameOfExtent } from "../page_request.ts";
import type { CancelTimer, Clock } from "../platform/platform.ts";
import type { Piece } from "../redo.ts";

/** The bounds on the wait before a read is repeated, which doubles each time. Unit: milliseconds. */
const WAIT_MS = { least: 20, most: 640 };

/**
 * The wait before a read is first repeated, as a multiple of the average read latency. With a fixed
 * wait, every read from slow nodes would go to all six, and slow them further.
 */
const WAIT_FACTOR = 3;

/** The weight of the latest read in the exponential moving average of read latency. */
const SMOOTHING = 1 / 4;

/** How long a client waits for storage. Unit: milliseconds. */
export const PATIENCE_MS = 10_000;

/** What the storage of a writer or a replica needs of its instance. */
export interface StorageSite {
  readonly clock: Clock;
  readonly limits: ClusterLimits;
}

/** Who reads. */
export interface PageReader {
  /** Gives a `tellRead` event to the actor. */
  readonly ask: (event: ReadRequest) => void;
  /** The read view, on a replica. */
  readonly view?: string;
}

interface Read {
  readonly page: PageId;
  readonly pg: PgId;
  readonly view: string | undefined;
  readonly end: (result: readonly Piece[] | Error) => void;
}

/**
 * Chooses what one transaction reads for each page that is not cached. If that page is near the last
 * such page, the transaction probably scans, and reads the whole extent around it.
 */
export class ReadAhead {
  readonly #length: number;
  #last = Infinity;

  constructor({ stepPages, cachePages }: ClusterLimits) {
    this.#length = Math.min(stepPages, cachePages / 2);
  }

  extentFor(page: number): Extent {
    const isScan = Math.abs(page - this.#last) <= 2 * this.#length;
    const first = page - page % this.#length;
    // Every transaction begins with page 0.
    if (page > 0) this.#last = page;
    return isScan ? { first, last: first + this.#length - 1 } : { first: page, last: page };
  }
}

/** The reads of one writer or replica. */
export class PageReads {
  readonly #reads = new Set<Read>();
  readonly #fastest = new Map<PgId, SegmentId>();
  readonly #closed: AbortSignal;
  readonly #clock: Clock;
  /** The moving average of the time from a request to its answer. Unit: milliseconds. */
  #latency = 0;

  constructor(closed: AbortSignal, clock: Clock) {
    this.#clock = clock;
    this.#closed = closed;
    closed.addEventListener("abort", () => this.#reads.forEach(({ end }) => end(closed.reason)));
  }

  /** Reads the pages of an extent, from all groups at once. */
  async readExtent({ first, last }: Extent, reader: PageReader): Promise<Piece[]> {
    const firsts = GROUPS.map((_, nth) => first + nth).filter((page) => page <= last);
    const reads = firsts.map((page) => this.#read({ first: page, last }, reader));
    return (await Promise.all(reads)).flat();
  }

  /** Asks a group until the answer arrives. */
  #read(extent: Extent, { ask, view }: PageReader): Promise<readonly Piece[]> {
    const page = nameOfExtent(extent);
    const pg = groupOfPage(extent.first);
    const request: ReadRequest = { type: "tellRead", page, pg };
    return new Promise((resolve, reject) => {
      this.#closed.throwIfAborted();
      let cancelTimer: CancelTimer;
      const began = this.#clock.now();
      const end = (result: readonly Piece[] | Error) => {
        cancelTimer();
        this.#reads.delete(read);
        if (result instanceof Error) return reject(result);
        this.#latency += SMOOTHING * (this.#clock.now() - began - this.#latency);
        resolve(result);
      };
      const repeatAfter = (ms: number, waited: number) => {
        cancelTimer = this.#clock.after(ms, () => {
          if (waited >= PATIENCE_MS) return end(new Error(`no storage node of ${pg} answers`));
          repeatAfter(Math.min(2 * ms, WAIT_MS.most), waited + ms);
          ask({ ...request, isRepeated: true });
        });
      };
      const read = { page, pg, view, end };
      this.#reads.add(read);
      repeatAfter(Math.min(Math.max(WAIT_FACTOR * this.#latency, WAIT_MS.least), WAIT_MS.most), 0);
      const segment = this.#fastest.get(pg);
      ask({ ...request, ...segment && { segment } });
    });
  }

  /** Takes an answer that the actor has accepted, with the bytes that came with it. */
  take(
    { page, views, from }: { page: string; views?: readonly string[]; from?: SegmentId },
    pieces: readonly Piece[],
  ): void {
    for (const read of this.#reads) {
      if (read.page !== page || read.view && !views?.includes(read.view)) continue;
      this.#fastest.set(read.pg, from!);
      read.end(pieces);
    }
  }
}

/**
 * The pages that an instance waits for. A page is asked of the segment that answered last, and then of
 * all. Source: S18 §3.1.
 *
 * @module
 */
import type { PgId, ReadRequest, SegmentId } from "../../../model/protocol/mod.ts";
import { groupOfPage } from "../directory.ts";
import type { CancelTimer, Clock } from "../platform/platform.ts";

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
  /** The most pages in one cache. */
  readonly cachePages: number;
}

interface Read {
  readonly page: number;
  readonly view: string | undefined;
  readonly end: (result: Uint8Array | Error) => void;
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

  /**
   * Asks for a page until it arrives.
   *
   * @param ask Gives a `tellRead` event to the actor.
   * @param view The read view, on a replica.
   */
  read(
    page: number,
    ask: (event: ReadRequest) => void,
    view?: string,
  ): Promise<Uint8Array> {
    const pg = groupOfPage(page);
    const request: ReadRequest = { type: "tellRead", page: `${page}`, pg };
    return new Promise((resolve, reject) => {
      this.#closed.throwIfAborted();
      let cancelTimer: CancelTimer;
      const began = this.#clock.now();
      const end = (result: Uint8Array | Error) => {
        cancelTimer();
        this.#reads.delete(read);
        if (result instanceof Error) return reject(result);
        this.#latency += SMOOTHING * (this.#clock.now() - began - this.#latency);
        resolve(result);
      };
      const repeatAfter = (ms: number, waited: number) => {
        cancelTimer = this.#clock.after(ms, () => {
          if (waited >= PATIENCE_MS) return end(new Error(`no storage node serves page ${page}`));
          repeatAfter(Math.min(2 * ms, WAIT_MS.most), waited + ms);
          ask({ ...request, isRepeated: true });
        });
      };
      const read = { page, view, end };
      this.#reads.add(read);
      repeatAfter(Math.min(Math.max(WAIT_FACTOR * this.#latency, WAIT_MS.least), WAIT_MS.most), 0);
      const segment = this.#fastest.get(pg);
      ask({ ...request, ...segment && { segment } });
    });
  }

  /** Takes a page that the actor has accepted, with the bytes that came with the segment's answer. */
  take(
    { page, views, from }: { page: string; views?: readonly string[]; from?: SegmentId },
    bytes: Uint8Array,
  ): void {
    for (const read of this.#reads) {
      if (`${read.page}` !== page || read.view && !views?.includes(read.view)) continue;
      this.#fastest.set(groupOfPage(read.page), from!);
      read.end(bytes);
    }
  }
}

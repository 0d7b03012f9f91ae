/**
 * Overlaps the runs of a batch as far as the store's speed allows, like the slow start of TCP.
 *
 * @module
 */

/** The limits on a slow start. */
export interface SlowStartLimits {
  /** The timeout of a client. Unit: seconds. */
  readonly timeoutSeconds: number;
  /** The most items in one round. Default: no limit. */
  readonly most?: number;
  /** Asked before each round but the first. Default: all items are worked on. */
  readonly isOver?: () => boolean;
}

/**
 * Works on items concurrently, in rounds. The first round has one item. Each further round has as many
 * items as should take a quarter of a timeout together, so that no request waits long, and at most
 * twice as many as the previous round.
 */
export async function withSlowStart<T>(
  items: readonly T[],
  { timeoutSeconds, most = Infinity, isOver }: SlowStartLimits,
  work: (item: T, index: number) => Promise<void>,
): Promise<void> {
  let done = 0;
  let size = 1;
  while (done < items.length && !(done > 0 && isOver?.())) {
    const began = performance.now();
    const round = items.slice(done, done + size).map((item, i) => work(item, done + i));
    // An error is thrown only when no other work is under way.
    await Promise.allSettled(round);
    await Promise.all(round);
    done += size;
    const eachMs = (performance.now() - began) / size;
    size = Math.max(1, Math.min(most, 2 * size, Math.floor(timeoutSeconds * 1000 / 4 / eachMs)));
  }
}

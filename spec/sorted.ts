/**
 * Searches in what is kept in order: a recovery or a backtrack finds what it takes back without a pass
 * over all that stays.
 *
 * @module
 */
import type { Lsn } from "../model/basics.ts";

/** The length of the prefix that meets a condition, which no later element may meet. */
export function countWhile<T>(list: readonly T[], meets: (element: T) => boolean): number {
  let [low, high] = [0, list.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (meets(list[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** An index takes at least so many notes before it is built again. */
const MIN_NOTES = 64;

/**
 * The keys of a map, by an LSN that each has. Notes that are out of date are not removed: once they
 * may be the most, the index is dropped, and the next question builds it again.
 */
export class LsnIndex<K> {
  readonly #entries: () => Iterable<readonly [K, Lsn]>;
  /** A binary heap: the note with the highest LSN comes first. */
  #heap: (readonly [K, Lsn])[] | undefined;
  #room = 0;

  /** `entries` gives each key with the LSN that it has now. */
  constructor(entries: () => Iterable<readonly [K, Lsn]>) {
    this.#entries = entries;
  }

  /** A key has this LSN now. */
  note(key: K, lsn: Lsn): void {
    if (this.#room-- === 0) this.#heap = undefined;
    const heap = this.#heap;
    if (heap === undefined) return;
    let at = heap.length;
    for (let parent = at - 1 >> 1; at > 0 && heap[parent]![1] < lsn; parent = at - 1 >> 1) {
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = [key, lsn];
  }

  /** Removes and returns the keys with an LSN above a point, and perhaps some that once had one. */
  takeAbove(point: Lsn): K[] {
    if (this.#heap === undefined) {
      this.#heap = [...this.#entries()].sort(([, one], [, other]) => one > other ? -1 : 1);
      this.#room = Math.max(MIN_NOTES, this.#heap.length);
    }
    const keys: K[] = [];
    for (const heap = this.#heap; heap.length > 0 && heap[0]![1] > point; dropHighest(heap)) {
      keys.push(heap[0]![0]);
    }
    return keys;
  }
}

function dropHighest<K>(heap: (readonly [K, Lsn])[]): void {
  const last = heap.pop()!;
  if (heap.length === 0) return;
  let at = 0;
  for (let child = 1; child < heap.length; child = 2 * at + 1) {
    if (child + 1 < heap.length && heap[child + 1]![1] > heap[child]![1]) child++;
    if (heap[child]![1] <= last[1]) break;
    heap[at] = heap[child]!;
    at = child;
  }
  heap[at] = last;
}

/**
 * The one clock of a simulation, and the events that are due on it.
 *
 * @module
 */
import { setImmediate } from "node:timers";
import type { CancelTimer } from "../platform/platform.ts";

interface DueEvent {
  readonly at: number;
  /** Orders the events of one moment. */
  readonly nth: number;
  run: (() => void) | undefined;
}

const isBefore = (a: DueEvent, b: DueEvent) => a.at < b.at || a.at === b.at && a.nth < b.nth;

/** Events in the order of their times. Unit of all times: milliseconds. */
export class VirtualTime {
  now = 0;
  /** A binary heap, the earliest event first. */
  readonly #heap: DueEvent[] = [];
  #count = 0;

  /** Runs a function at a time, or as soon as possible if that has passed. */
  at(time: number, run: () => void): CancelTimer {
    this.#count++;
    const event: DueEvent = { at: Math.max(time, this.now), nth: this.#count, run };
    const heap = this.#heap;
    let place = heap.length;
    while (place > 0 && isBefore(event, heap[(place - 1) >> 1]!)) {
      heap[place] = heap[(place - 1) >> 1]!;
      place = (place - 1) >> 1;
    }
    heap[place] = event;
    return () => event.run = undefined;
  }

  /** Runs the events of some time to come. Calls must not overlap. */
  async advance(ms: number): Promise<void> {
    const end = this.now + ms;
    while (this.#heap.length > 0 && this.#heap[0]!.at <= end) {
      const { at, run } = this.#takeFirst();
      if (run === undefined) continue;
      this.now = at;
      run();
      // All promises that an event has settled go on before the next event, and so at its time.
      await new Promise((resolve) => setImmediate(resolve));
    }
    this.now = end;
  }

  #takeFirst(): DueEvent {
    const heap = this.#heap;
    const first = heap[0]!;
    const last = heap.pop()!;
    if (heap.length === 0) return first;
    let place = 0;
    for (let child = 1; child < heap.length; child = 2 * place + 1) {
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child++;
      if (!isBefore(heap[child]!, last)) break;
      heap[place] = heap[child]!;
      place = child;
    }
    heap[place] = last;
    return first;
  }
}

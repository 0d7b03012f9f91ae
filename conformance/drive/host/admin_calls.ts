/**
 * Makes the calls with which an operator runs a store: marks, failovers, repairs and so on. A
 * JavaScript call cannot be cancelled, so an abandoned call keeps running. It is made harmless in two
 * ways: its repeat waits for it, and a node that was killed after it began rejects it.
 *
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { SerialQueue } from "../protocol/serial_queue.ts";
import { NoAnswer } from "./timeout.ts";

/** How long an open call may still take after a fault has begun. */
const AFTER_FAULT_MS = 1000;

/** The start time of the call that the running code belongs to. */
const callBegan = new AsyncLocalStorage<number>();

/** Is the running code part of a call that began before this value of `performance.now()`? */
export function isInCallFromBefore(time: number): boolean {
  return (callBegan.getStore() ?? Infinity) < time;
}

/** The operator's calls in one run. */
export class AdminCalls {
  readonly #limitMs: number;
  readonly #queues = new Map<string, SerialQueue>();
  /** For each open call, a function that abandons the call after some time. */
  readonly #open = new Set<(ms: number, why: string) => void>();

  /** @param limitMs The time that a call has, with its wait for earlier calls. */
  constructor(limitMs: number) {
    this.#limitMs = limitMs;
  }

  /**
   * Runs a call after the earlier calls on the same subject have returned, including abandoned calls.
   * Rejects when its time is up; a call that has not begun by then never begins.
   */
  async call(subject: string, work: () => unknown): Promise<void> {
    const { promise: givenUp, reject } = Promise.withResolvers<never>();
    const timers: ReturnType<typeof setTimeout>[] = [];
    let hasBegun = false;
    const giveUpAfter = (ms: number, why: string) => {
      const giveUp = () =>
        reject(new NoAnswer(hasBegun ? why : `${why}: an earlier call still runs`));
      timers.push(setTimeout(giveUp, ms));
    };
    giveUpAfter(this.#limitMs, `no answer in ${this.#limitMs / 1000} s`);
    this.#open.add(giveUpAfter);
    const turn = this.#queueOf(subject).take(() => {
      if (!this.#open.has(giveUpAfter)) return;
      hasBegun = true;
      return callBegan.run(performance.now(), work);
    });
    try {
      await Promise.race([turn, givenUp]);
    } finally {
      this.#open.delete(giveUpAfter);
      for (const timer of timers) clearTimeout(timer);
    }
  }

  /** Shortens the time of the open calls, because a fault has begun. */
  interrupt(): void {
    for (const giveUpAfter of this.#open) giveUpAfter(AFTER_FAULT_MS, "no answer after a fault");
  }

  #queueOf(subject: string): SerialQueue {
    const queue = this.#queues.get(subject) ?? new SerialQueue();
    this.#queues.set(subject, queue);
    return queue;
  }
}

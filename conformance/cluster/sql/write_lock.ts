/**
 * The lock that lets one transaction write at a time.
 *
 * @module
 */

import type { Clock } from "../platform/platform.ts";
import { SqlError } from "./errors.ts";

/** A lock that is granted in the order of the requests. An owner is any object. */
export class WriteLock {
  #holder: object | undefined;
  /** For each owner that waits, oldest first, the function that ends its wait. */
  readonly #waiting = new Map<object, (error?: Error) => void>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Takes the lock if it is free. Returns whether `owner` holds the lock. */
  tryAcquire(owner: object): boolean {
    this.#holder ??= owner;
    return this.#holder === owner;
  }

  isHeldBy(owner: object): boolean {
    return this.#holder === owner;
  }

  /** True if an owner waits for the lock. */
  get isWanted(): boolean {
    return this.#waiting.size > 0;
  }

  /** Resolves when `owner` holds the lock. `timeout` is the longest wait, or 0. Unit: milliseconds. */
  acquire(owner: object, timeout: number): Promise<void> {
    if (this.tryAcquire(owner)) return Promise.resolve();
    return new Promise((resolve, reject) => {
      const giveUp = () => {
        const message = `another transaction held the write lock for ${timeout} ms`;
        this.stopWaiting(owner, new SqlError("55P03", message));
      };
      const cancelTimer = timeout > 0 ? this.#clock.after(timeout, giveUp) : undefined;
      this.#waiting.set(owner, (error) => {
        cancelTimer?.();
        this.#waiting.delete(owner);
        if (error) reject(error);
        else resolve();
      });
    });
  }

  /** Makes the pending `acquire` of `owner`, if there is one, reject with `error`. */
  stopWaiting(owner: object, error: Error): void {
    this.#waiting.get(owner)?.(error);
  }

  /** Passes the lock on, if `owner` holds it. */
  release(owner: object): void {
    if (this.#holder !== owner) return;
    this.#holder = this.#waiting.keys().next().value;
    if (this.#holder) this.#waiting.get(this.#holder)!();
  }
}

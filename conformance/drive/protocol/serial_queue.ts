/**
 * Work that must not overlap.
 *
 * @module
 */

/** A queue that runs one piece of work at a time. */
export class SerialQueue {
  #last: Promise<unknown> = Promise.resolve();

  /** Runs the work when all earlier work has returned or thrown. */
  take<T>(work: () => T | Promise<T>): Promise<T> {
    const turn = this.#last.then(work);
    this.#last = turn.catch(() => {});
    return turn;
  }
}

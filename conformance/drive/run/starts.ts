/**
 * Retries a run if the store does not start for it. A start may fail by chance, as when an election
 * takes too long on a busy machine.
 *
 * @module
 */
import { AdapterError } from "../api/adapter.ts";
import type { AdapterConnection } from "../protocol/connection.ts";

/** The attempts at one run, for a store that has started before and for a store that never has. */
const ATTEMPTS = { hasStarted: 3, never: 2 };

/** After this many failed starts in a row, the store counts as permanently broken. */
const MOST_IN_A_ROW = 12;

/** The store has not started for one attempt at a run. */
export class ResetError extends AdapterError {
  /** @param reason The store's own error. */
  constructor(connection: AdapterConnection, readonly reason: string) {
    super(connection.error(`cannot reset: ${reason}`).message);
  }
}

/** A store that has started before failed to start in every attempt at a run. The suite can continue. */
export class CannotStart extends AdapterError {}

/** The starts of a store in one suite. */
export class Starts {
  #hasStarted = false;
  #failuresInARow = 0;

  noteSuccess(): void {
    this.#hasStarted = true;
    this.#failuresInARow = 0;
  }

  /**
   * Makes attempts at a run until the store starts for one. Returns the error of each failed start.
   *
   * @throws {ResetError} If the store has never started, or no longer starts at all.
   * @throws {CannotStart} If the store has started for other runs.
   */
  async persist(attempt: () => Promise<void>): Promise<string[]> {
    const errors: string[] = [];
    for (let count = 1;; count++) {
      try {
        await attempt();
        return errors;
      } catch (error) {
        if (!(error instanceof ResetError)) throw error;
        this.#failuresInARow++;
        if (this.#failuresInARow >= MOST_IN_A_ROW) throw error;
        if (!this.#hasStarted && count >= ATTEMPTS.never) throw error;
        if (count >= ATTEMPTS.hasStarted) {
          throw new CannotStart(`the store did not start in ${count} attempts: ${error.reason}`);
        }
        errors.push(error.reason);
      }
    }
  }
}

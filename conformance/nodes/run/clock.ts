/**
 * The virtual time of a run.
 *
 * @module
 */
import TinyQueue from "tinyqueue";

/** Something that is due at a time. Clear `act` to cancel it. */
export interface DueCall {
  readonly at: number;
  readonly rank: number;
  act: (() => void) | undefined;
}

/** The rank of the first decision. Decisions come before whatever else is due at the same time. */
const FIRST_DECISION = -(2 ** 29);

export class RunClock {
  /** Unit: milliseconds. */
  now = 0;
  #alarms = 0;
  readonly #due = new TinyQueue<DueCall>([], (a, b) => a.at - b.at || a.rank - b.rank);

  /** Calls a function after some milliseconds. */
  after(ms: number, act: () => void): DueCall {
    const alarm = { at: this.now + ms, rank: this.#alarms++, act };
    this.#due.push(alarm);
    return alarm;
  }

  /** Like `after`, for the decision with this index. A replay then takes ties in their first order. */
  decideAt(at: number, index: number, act: () => void): void {
    this.#due.push({ at, rank: FIRST_DECISION + index, act });
  }

  /** Moves to the next alarm, and calls its function. */
  advance(): void {
    const { at, act } = this.#due.pop()!;
    this.now = at;
    act?.();
  }
}

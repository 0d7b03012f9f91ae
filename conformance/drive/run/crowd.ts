/**
 * Runs that share one machine. A store that is slow because other runs take the processor has not
 * stalled, so before a run reports a stall, it holds the others back and waits once more, alone.
 *
 * @module
 */

/** One run's share of the machine. */
export interface Seat extends Disposable {
  /**
   * Keeps further runs from starting until this run ends or releases its claim. Returns the
   * last time at which another run was at work: now, if one still is. Unit: milliseconds.
   */
  claim(): number;
  /** Ends a claim, because the store has answered after all. */
  release(): void;
}

/** The seat of a run that has the machine to itself. */
export const ALONE: Seat = { claim: () => -Infinity, release() {}, [Symbol.dispose]() {} };

interface Occupant {
  /** True if the run only waits for its store, which takes no processor time from the others. */
  isClaiming: boolean;
  crowdedUntil: number;
}

/** The runs that are under way. */
export class Crowd {
  readonly #now: () => number;
  readonly #occupants = new Set<Occupant>();
  #change = Promise.withResolvers<void>();

  /** @param now The clock of the runs. Unit: milliseconds. */
  constructor(now = () => performance.now()) {
    this.#now = now;
  }

  /** Waits until no run claims the machine, and returns the seat of a new run. */
  async enter(): Promise<Seat> {
    while (this.#occupants.values().some(({ isClaiming }) => isClaiming)) {
      await this.#change.promise;
    }
    const self = { isClaiming: false, crowdedUntil: -Infinity };
    this.#occupants.add(self);
    return {
      claim: () => this.#claim(self),
      release: () => this.#release(self),
      [Symbol.dispose]: () => this.#leave(self),
    };
  }

  #claim(self: Occupant): number {
    this.#stopWorking(self);
    const isCrowded = this.#occupants.values().some(({ isClaiming }) => !isClaiming);
    return isCrowded ? this.#now() : self.crowdedUntil;
  }

  #leave(self: Occupant): void {
    this.#stopWorking(self);
    this.#occupants.delete(self);
    this.#wakeWaiting();
  }

  #release(self: Occupant): void {
    self.isClaiming = false;
    this.#wakeWaiting();
  }

  #wakeWaiting(): void {
    this.#change.resolve();
    this.#change = Promise.withResolvers();
  }

  #stopWorking(self: Occupant): void {
    if (self.isClaiming) return;
    self.isClaiming = true;
    for (const other of this.#occupants) if (other !== self) other.crowdedUntil = this.#now();
  }
}

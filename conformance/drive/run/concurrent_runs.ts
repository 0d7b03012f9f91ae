/**
 * Runs that share one machine. A store that is slow because other runs take the processor has not
 * stalled. So a stall needs the store's whole time to recover, either while the processors have idle time,
 * or alone, while the run holds the others back.
 *
 * @module
 */
import type { IdlePeriods } from "./processor_load.ts";

/** One run's share of the processor. */
export interface CpuShare extends Disposable {
  /**
   * Keeps further runs from starting until this run ends or releases the machine. Returns the last
   * time at which another run was working, which is now if one still works. Unit: milliseconds.
   */
  reserve(): number;
  /** How long the processors have had idle time since a time. Unit: milliseconds. */
  idleTimeSince(since: number): number;
  /** Ends the reservation, because the store has answered after all. */
  release(): void;
}

/** The share of a run that has the machine to itself. */
export const WHOLE_CPU: CpuShare = {
  reserve: () => -Infinity,
  idleTimeSince: () => 0,
  release() {},
  [Symbol.dispose]() {},
};

interface ActiveRun {
  /** True if the run only waits for its store, and so takes no processor time from the other runs. */
  isWaiting: boolean;
  contendedUntil: number;
}

/** The runs that are under way. */
export class ConcurrentRuns {
  readonly #now: () => number;
  readonly #runs = new Set<ActiveRun>();
  #change = Promise.withResolvers<void>();

  /**
   * @param now The clock of the runs. Unit: milliseconds.
   * @param watchLoad Begins to record when the processors have idle time, on that clock. Without
   * it, only the time alone counts.
   */
  constructor(
    now = () => performance.now(),
    readonly watchLoad?: () => Disposable & Pick<IdlePeriods, "lengthSince">,
  ) {
    this.#now = now;
  }

  /** Waits until no run has reserved the machine, and returns the share of a new run. */
  async enter(): Promise<CpuShare> {
    while (this.#runs.values().some(({ isWaiting }) => isWaiting)) {
      await this.#change.promise;
    }
    const self = { isWaiting: false, contendedUntil: -Infinity };
    const idlePeriods = this.watchLoad?.();
    this.#runs.add(self);
    return {
      idleTimeSince: (since) => idlePeriods?.lengthSince(since) ?? 0,
      reserve: () => this.#reserve(self),
      release: () => {
        self.isWaiting = false;
        this.#wakeWaiting();
      },
      [Symbol.dispose]: () => {
        idlePeriods?.[Symbol.dispose]();
        this.#stopWorking(self);
        this.#runs.delete(self);
        this.#wakeWaiting();
      },
    };
  }

  #reserve(self: ActiveRun): number {
    this.#stopWorking(self);
    const isContended = this.#runs.values().some(({ isWaiting }) => !isWaiting);
    return isContended ? this.#now() : self.contendedUntil;
  }

  #wakeWaiting(): void {
    this.#change.resolve();
    this.#change = Promise.withResolvers();
  }

  #stopWorking(self: ActiveRun): void {
    if (self.isWaiting) return;
    self.isWaiting = true;
    for (const other of this.#runs) if (other !== self) other.contendedUntil = this.#now();
  }
}

/**
 * Admits further runs while the machine has processor time and memory to spare. Runs mostly wait, and
 * how much they work depends on the store, so no fixed number fits.
 *
 * @module
 */
import { cpus, freemem, totalmem } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

/** The time over which the load is measured. One run is admitted in each. Unit: milliseconds. */
const PERIOD_MS = 500;

/** The shares that must be unused. On a machine without idle time, a store's own timeouts expire. */
const SPARE = { processor: 0.3, memory: 0.25 };

/** What the processors have done since the machine started, in any one unit, and the free memory. */
export interface MachineUse {
  readonly idle: number;
  readonly total: number;
  /** The share of the memory that is free. */
  readonly freeMemory: number;
}

function useOfThisMachine(): MachineUse {
  const all = cpus().map(({ times }) => times);
  // A process of low priority gives way to a run.
  const idle = all.reduce((sum, { idle, nice }) => sum + idle + nice, 0);
  const busy = all.reduce((sum, { user, sys, irq }) => sum + user + sys + irq, 0);
  return { idle, total: idle + busy, freeMemory: freemem() / totalmem() };
}

/** The runs that wait for room on the machine. */
export class Headroom {
  #last: Promise<unknown> = Promise.resolve();

  constructor(readonly measure = useOfThisMachine, readonly periodMs = PERIOD_MS) {}

  /** Waits until the earlier callers are admitted, and a whole period has had room, or until `isOver`. */
  admit(isOver: () => boolean): Promise<void> {
    const admission = this.#last.then(() => this.#awaitRoom(isOver));
    this.#last = admission;
    return admission;
  }

  async #awaitRoom(isOver: () => boolean): Promise<void> {
    while (!isOver()) {
      const before = this.measure();
      await sleep(this.periodMs);
      const { idle, total, freeMemory } = this.measure();
      const isIdle = idle - before.idle >= SPARE.processor * (total - before.total);
      if (isIdle && freeMemory >= SPARE.memory) return;
    }
  }
}

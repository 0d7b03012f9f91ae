/**
 * Admits further runs while the machine has processor time and memory to spare. Runs mostly wait, and
 * how much they work depends on the store, so no fixed number fits.
 *
 * @module
 */
import { freemem, totalmem } from "node:os";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { measureIdleShare } from "../run/processor_load.ts";

/** The time over which the load is measured. One run is admitted in each. Unit: milliseconds. */
const PERIOD_MS = 500;

/** Shares of the machine that are unused. */
export interface Spare {
  readonly processor: number;
  readonly memory: number;
}

/** Without idle time, a store's own timeouts expire. The runs under way may fill half of the memory. */
const NEEDED: Spare = { processor: 0.3, memory: 0.5 };

async function spareInOnePeriod(): Promise<Spare> {
  const idleShare = measureIdleShare();
  await sleep(PERIOD_MS);
  // A container has a limit of its own.
  const total = Math.min(totalmem(), process.constrainedMemory() || Infinity);
  const free = Math.min(freemem(), process.availableMemory());
  return { processor: idleShare(), memory: free / total };
}

/** The runs that wait for room on the machine. */
export class Headroom {
  #last: Promise<void> = Promise.resolve();

  constructor(readonly measure = spareInOnePeriod) {}

  /** Waits until the earlier callers are admitted, and a whole period has had room, or until `isOver`. */
  admit(isOver: () => boolean): Promise<void> {
    this.#last = this.#last.then(() => this.#awaitRoom(isOver));
    return this.#last;
  }

  async #awaitRoom(isOver: () => boolean): Promise<void> {
    while (!isOver()) {
      const { processor, memory } = await this.measure();
      if (processor >= NEEDED.processor && memory >= NEEDED.memory) return;
    }
  }
}

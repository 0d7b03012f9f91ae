/**
 * How busy the machine's processors are.
 *
 * @module
 */
import { availableParallelism, cpus, getPriority } from "node:os";

/** The length of one measurement. Unit: milliseconds. */
const PERIOD_MS = 500;

/** Below this idle share, a process may have had to wait for a processor. */
const SATURATED = 0.1;

/** Begins a measurement. The result gives the share of the processor time that has been idle since. */
export function measureIdleShare(): () => number {
  const read = () => {
    const all = cpus().map(({ times }) => times);
    const sumOf = (...kinds: readonly (keyof typeof all[number])[]) =>
      all.flatMap((times) => kinds.map((kind) => times[kind])).reduce((sum, time) => sum + time, 0);
    // A process of low priority gives way to a run, unless the run has a low priority too.
    const busy = sumOf("user", "sys", "irq") + (getPriority() > 0 ? sumOf("nice") : 0);
    return { busy, total: sumOf("user", "sys", "irq", "nice", "idle") };
  };
  const before = read();
  return () => {
    const { busy, total } = read();
    // A container may use only some of the processors, and sees the load of all.
    const usable = (total - before.total) * availableParallelism() / cpus().length;
    return usable > 0 ? Math.max(0, 1 - (busy - before.busy) / usable) : 0;
  };
}

/** The periods in which a process had a processor whenever it needed one. */
export class IdlePeriods implements Disposable {
  readonly #periods: { readonly began: number; readonly ended: number }[] = [];
  readonly #timer: ReturnType<typeof setInterval>;

  constructor() {
    let [began, idleShare] = [performance.now(), measureIdleShare()];
    this.#timer = setInterval(() => {
      const ended = performance.now();
      // A late timer shows that this process, and so every client, was blocked.
      const hadRoom = idleShare() >= SATURATED && ended - began < 2 * PERIOD_MS;
      if (hadRoom) this.#periods.push({ began, ended });
      [began, idleShare] = [ended, measureIdleShare()];
    }, PERIOD_MS);
  }

  /** How long the processors have had idle time since a time of `performance.now()`. Unit: milliseconds. */
  lengthSince(since: number): number {
    const later = this.#periods.slice(
      this.#periods.findLastIndex(({ began }) => began < since) + 1,
    );
    return later.reduce((sum, { began, ended }) => sum + ended - began, 0);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}

/**
 * One life of a process in virtual time. It runs one task at a time, and tasks take time.
 *
 * A task runs whole at its start, while the process's own clock runs ahead by what the task costs. So a
 * kill may come in the middle of a task that has already run. The later effects of that task, such as a
 * sync or a message, are then undone.
 *
 * @module
 */
import type { CancelTimer, Clock } from "../platform/platform.ts";
import type { VirtualTime } from "./virtual_time.ts";

/** What every task costs. Unit: milliseconds. */
const TASK_MS = 0.02;

/** The wall clock at the start of a simulation. Unit: milliseconds since 1970. */
const FIRST_WALL_TIME = Date.UTC(2030, 0);

/** A process, which is its own clock. */
export class VirtualProcess implements Clock {
  /** The name of the process, and of its machine. */
  readonly name: string;
  isDead = false;
  /** How far the wall clock is ahead. Unit: milliseconds. */
  clockOffset = 0;
  /** How many tasks have begun. */
  tasks = 0;
  /** The functions to call at the end of the process. */
  readonly onEnd = new Set<() => void>();
  readonly #time: VirtualTime;
  readonly #onError: (error: unknown) => void;
  /** The tasks that are due, oldest first. */
  readonly #queue: (() => void)[] = [];
  /** The effects of the last task, each with its time. */
  #effects: { readonly at: number; readonly undo: () => void }[] = [];
  #busyUntil = 0;
  #isPaused = false;
  #isWakeDue = false;

  /** @param onError Called with the error by which the process has ended itself. */
  constructor(name: string, time: VirtualTime, onError: (error: unknown) => void) {
    this.name = name;
    this.#time = time;
    this.#onError = onError;
  }

  now(): number {
    return Math.max(this.#time.now, this.#busyUntil);
  }

  wallTime(): number {
    return FIRST_WALL_TIME + Math.floor(this.now()) + this.clockOffset;
  }

  spend(ms: number): void {
    this.#busyUntil = this.now() + ms;
  }

  /** Gives the process a task at a time. A dead process runs none. */
  at(time: number, task: () => void): CancelTimer {
    let isCancelled = false;
    const run = () => isCancelled || task();
    const cancel = this.#time.at(time, () => this.take(run));
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  /** Like a runtime, waits for at least a millisecond. */
  after(ms: number, run: () => void): CancelTimer {
    return this.at(this.now() + Math.max(1, ms), run);
  }

  every(ms: number, run: () => void): CancelTimer {
    const repeat = () => {
      cancel = this.after(ms, repeat);
      run();
    };
    let cancel = this.after(ms, repeat);
    return () => cancel();
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve));
  }

  soon(run: () => void): void {
    this.at(this.now(), run);
  }

  /** Gives the process a task now. Only an event of the virtual time may call this, and only once. */
  take(task: () => void): void {
    if (this.isDead) return;
    this.#queue.push(task);
    this.#work();
  }

  #work(): void {
    if (this.isDead || this.#isPaused || this.#isWakeDue) return;
    if (this.#busyUntil <= this.#time.now) this.#run(this.#queue.shift()!);
    this.#wakeIfNeeded();
  }

  #wakeIfNeeded(): void {
    if (this.#queue.length === 0 || this.#isWakeDue) return;
    this.#isWakeDue = true;
    this.#time.at(this.#busyUntil, () => {
      this.#isWakeDue = false;
      this.#work();
    });
  }

  #run(task: () => void): void {
    this.tasks++;
    this.#effects = [];
    this.spend(TASK_MS);
    try {
      task();
    } catch (error) {
      this.fail(error);
    }
  }

  /** Notes an effect of the running task, which a kill before this moment must undo. */
  noteEffect(undo: () => void): void {
    this.#effects.push({ at: this.now(), undo });
  }

  /** Freezes the process after its running task. */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#wakeIfNeeded();
  }

  /** Ends the process now, even in the middle of a task. */
  kill(): void {
    if (this.isDead) return;
    for (const { at, undo } of this.#effects.reverse()) if (at > this.#time.now) undo();
    this.#busyUntil = this.#time.now;
    this.#end();
  }

  /** Ends the process from within. The code of its task may still run, and has no effect. */
  fail(error: unknown): void {
    if (this.isDead) return;
    this.#end();
    this.#onError(error);
  }

  #end(): void {
    this.isDead = true;
    for (const end of this.onEnd) end();
  }
}

/**
 * Runs of one scenario side by side, as a replay and shrinking need them.
 *
 * @module
 */
import { Interrupted } from "../../cli/processes.ts";
import { AdapterError } from "../api/adapter.ts";
import type { Runner } from "./runner.ts";

/** Where a pool gets further runners. */
export interface SpareRunners {
  /** The most runners that a pool may open. */
  readonly most: number;
  /** Waits until the machine has room for one more run, or until `isOver`. */
  admit(isOver: () => boolean): Promise<void>;
  open(): Promise<Runner>;
}

/** A scenario's own runner, and further runners that are opened while work waits and the machine has room. */
export class RunnerPool implements AsyncDisposable {
  readonly #spare: SpareRunners | undefined;
  readonly #idle: Runner[];
  readonly #opened: Runner[] = [];
  readonly #waiting: ((runner: Runner) => Promise<void>)[] = [];
  /** The work and the starts that are under way. */
  readonly #pending = new Set<Promise<void>>();
  #starts = 0;
  #isClosed = false;

  constructor(own: Runner, spare?: SpareRunners) {
    this.#idle = [own];
    this.#spare = spare;
  }

  /** Does some work on the next runner that is free. Work begins in the order of the calls. */
  use<Result>(work: (runner: Runner) => Promise<Result>): Promise<Result> {
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    if (this.#isClosed) return promise;
    this.#waiting.push((runner) => work(runner).then(resolve, reject));
    const runner = this.#idle.shift();
    if (runner !== undefined) this.#track(this.#serve(runner));
    else if (this.#starts < (this.#spare?.most ?? 0)) this.#track(this.#grow(this.#spare!));
    return promise;
  }

  #track(task: Promise<void>): void {
    this.#pending.add(task);
    task.then(() => this.#pending.delete(task));
  }

  async #serve(runner: Runner): Promise<void> {
    while (this.#waiting.length > 0) await this.#waiting.shift()!(runner);
    this.#idle.push(runner);
  }

  async #grow({ admit, open }: SpareRunners): Promise<void> {
    const isNeedless = () => this.#waiting.length === 0;
    this.#starts++;
    await admit(isNeedless);
    if (isNeedless()) {
      this.#starts--;
      return;
    }
    const runner = await open().catch((error) => {
      // The other runners do the work, and meet the error themselves if it lasts.
      if (!(error instanceof AdapterError || error instanceof Interrupted)) throw error;
    });
    if (runner === undefined) return;
    this.#opened.push(runner);
    await this.#serve(runner);
  }

  /** Drops the work that has not begun, and all later work, and awaits the rest. */
  async settle(): Promise<void> {
    this.#isClosed = true;
    this.#waiting.length = 0;
    await Promise.all(this.#pending);
  }

  /** Closes the further runners, and so removes the files of their runs. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.settle();
    await Promise.all(this.#opened.splice(0).map((runner) => runner[Symbol.asyncDispose]()));
  }
}

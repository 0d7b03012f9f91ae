/**
 * Runs jobs on all cores. Each thread, the main one too, takes the next job from a shared counter.
 * The results come in the order of the jobs, so they do not depend on the number of threads.
 *
 * @module
 */
import { EventEmitter, once } from "node:events";
import { availableParallelism } from "node:os";
import { setTimeout } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import type { Mutant } from "../../../spec/mod.ts";
import type { DefinedDesign } from "../../../spec/verification.ts";
import { UsageError } from "../../cli/command.ts";
import type { OwnInvariants } from "../report/own_invariants.ts";

/** What the jobs of a command check. */
export interface JobSubject {
  readonly mutant?: Mutant | undefined;
  /** Another thread needs the design's `file`. */
  readonly design?: DefinedDesign & { readonly file?: string } | undefined;
  readonly own: OwnInvariants;
  /** The names of the only invariants to check. */
  readonly only?: readonly string[] | undefined;
}

/** The names and files from which another thread loads a subject. */
export interface JobSubjectNames extends Pick<JobSubject, "only"> {
  readonly mutant: string | undefined;
  readonly design: string | undefined;
  readonly files: readonly string[];
}

/** Shows how far a job has come. */
export type Show = (text: () => string) => void;

/** A kind of job. Its job and its result must be plain data. `worker.ts` lists all tasks. */
export interface JobKind<Job, Result> {
  readonly name: string;
  run(job: Job, subject: JobSubject, show: Show): Result;
}

/** Jobs that the threads share. */
export interface JobBatch {
  readonly id: number;
  readonly task: string;
  readonly jobs: readonly unknown[];
  /** One number in shared memory: how many jobs have been taken. */
  readonly taken: Int32Array;
}

/** How a job has ended. An error loses its class on the way between threads. */
type JobEnd = { readonly result: unknown } | { readonly error: unknown; readonly isUsage: boolean };

/** Takes one job of a batch after another, and yields its index and its end. */
export function* takeJobs(
  { jobs, taken }: JobBatch,
  run: (job: unknown) => unknown,
): Generator<readonly [number, JobEnd]> {
  while (true) {
    const nth = Atomics.add(taken, 0, 1);
    if (nth >= jobs.length) return;
    let end: JobEnd;
    try {
      end = { result: run(jobs[nth]) };
    } catch (error) {
      end = { error, isUsage: error instanceof UsageError };
    }
    yield [nth, end];
  }
}

/** The threads of one command. They start when a batch first has jobs for them. */
export class Threads {
  readonly #workers: Worker[] = [];
  readonly #events = new EventEmitter();
  #batch = 0;
  #messages = 0;
  #ends: JobEnd[] = [];
  #crash: unknown;

  /** @param show Gets the progress of the jobs. */
  constructor(readonly subject: JobSubject, readonly show: Show) {}

  /** Yields the result of each job, or throws its error. Once the caller stops, no further job begins. */
  async *run<Job, Result>(
    task: JobKind<Job, Result>,
    jobs: readonly Job[],
  ): AsyncGenerator<Result> {
    const taken = new Int32Array(new SharedArrayBuffer(4));
    const batch: JobBatch = { id: ++this.#batch, task: task.name, jobs, taken };
    const ends: JobEnd[] = this.#ends = [];
    while (this.#workers.length < Math.min(availableParallelism(), jobs.length) - 1) this.#start();
    for (const worker of this.#workers) worker.postMessage(batch);
    const own = takeJobs(batch, (job) => task.run(job as Job, this.subject, this.show));
    try {
      for (const nth of jobs.keys()) {
        while (ends[nth] === undefined) await this.#work(own);
        const end = ends[nth];
        if ("result" in end) yield end.result as Result;
        else throw end.isUsage ? new UsageError((end.error as Error).message) : end.error;
      }
    } finally {
      Atomics.store(taken, 0, jobs.length);
    }
  }

  /** Ends the threads, also in the middle of a job. */
  async close(): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.terminate()));
  }

  /** Runs a job in the main thread, or waits for another thread if all jobs are taken. */
  async #work(own: ReturnType<typeof takeJobs>): Promise<void> {
    if (this.#crash) throw this.#crash;
    const { value } = own.next();
    if (value === undefined) {
      await once(this.#events, "news");
      return;
    }
    this.#ends[value[0]] = value[1];
    // Lets in what the other threads have sent meanwhile. Deno delivers one message in each turn.
    let seen: number;
    do {
      seen = this.#messages;
      await setTimeout();
    } while (seen < this.#messages);
  }

  #start(): void {
    const { mutant, design, own: { files }, only } = this.subject;
    const workerData: JobSubjectNames = { mutant: mutant?.name, design: design?.file, files, only };
    const file = import.meta.url.endsWith(".js") ? "./verify_worker.js" : "../worker.ts";
    const worker = new Worker(new URL(file, import.meta.url), { workerData })
      .on("message", (message: string | [number, number, JobEnd]) => {
        this.#messages++;
        if (typeof message === "string") return this.show(() => message);
        const [id, nth, end] = message;
        if (id === this.#batch) this.#ends[nth] = end;
        this.#events.emit("news");
      })
      .on("error", (error) => {
        this.#crash = error;
        this.#events.emit("news");
      });
    this.#workers.push(worker);
  }
}

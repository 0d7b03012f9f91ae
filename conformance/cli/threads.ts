/**
 * Runs jobs on all cores. Each thread takes the next job from a shared counter. The results come in
 * the order of the jobs, so they do not depend on the number of threads.
 *
 * @module
 */
import { EventEmitter, once } from "node:events";
import { availableParallelism } from "node:os";
import { setTimeout } from "node:timers/promises";
import { parentPort, type Worker } from "node:worker_threads";
import { UsageError } from "./command.ts";

/** Shows how far a job has come. */
export type Show = (text: () => string) => void;

/** A kind of job. Its job and its result must be plain data. Each thread loads the subject for itself. */
export interface JobKind<Job, Result, Subject> {
  readonly name: string;
  run(job: Job, subject: Subject, show: Show): Result;
}

/** Jobs that the threads share. */
interface JobBatch {
  readonly id: number;
  readonly task: string;
  readonly jobs: readonly unknown[];
  /** One number in shared memory: how many jobs have been taken. */
  readonly taken: Int32Array;
}

/** How a job has ended. An error loses its class on the way between threads. */
type JobEnd = { readonly result: unknown } | { readonly error: unknown; readonly isUsage: boolean };

/** Takes one job of a batch after another, and yields its index and its end. */
async function* takeJobs(
  { jobs, taken }: JobBatch,
  run: (job: unknown) => unknown,
): AsyncGenerator<readonly [number, JobEnd]> {
  while (true) {
    const nth = Atomics.add(taken, 0, 1);
    if (nth >= jobs.length) return;
    let end: JobEnd;
    try {
      end = { result: await run(jobs[nth]) };
    } catch (error) {
      end = { error, isUsage: error instanceof UsageError };
    }
    yield [nth, end];
  }
}

/** Makes this worker take jobs. Await nothing before the call: Deno drops a message that has no listener. */
export function serveJobs<Subject>(
  tasks: readonly JobKind<never, unknown, Subject>[],
  loading: Promise<Subject>,
): void {
  let shown = performance.now();
  const show: Show = (text) => {
    if (performance.now() - shown < 1000) return;
    shown = performance.now();
    parentPort!.postMessage(text());
  };
  const serve = async (batch: JobBatch) => {
    const task = tasks.find(({ name }) => name === batch.task)!;
    const run = async (job: unknown) => task.run(job as never, await loading, show);
    for await (const [nth, end] of takeJobs(batch, run)) {
      parentPort!.postMessage([batch.id, nth, end]);
    }
  };
  let served: Promise<unknown> = loading.catch(() => {});
  parentPort!.on("message", (batch: JobBatch) => served = served.then(() => serve(batch)));
}

/** The threads of one command. They start when a batch first has jobs for them. */
export class Threads<Subject> {
  readonly #workers: Worker[] = [];
  readonly #events = new EventEmitter();
  #batch = 0;
  #messages = 0;
  #ends: JobEnd[] = [];
  #crash: unknown;

  /**
   * @param newWorker Starts a thread that calls {@link serveJobs}.
   * @param show Gets the progress of the jobs.
   * @param subject With a subject, the main thread takes jobs too.
   */
  constructor(readonly newWorker: () => Worker, readonly show: Show, readonly subject?: Subject) {}

  /** Yields the result of each job, or throws its error. Once the caller stops, no further job begins. */
  async *run<Job, Result>(
    task: JobKind<Job, Result, Subject>,
    jobs: readonly Job[],
  ): AsyncGenerator<Awaited<Result>> {
    const { subject, show } = this;
    const taken = new Int32Array(new SharedArrayBuffer(4));
    const batch: JobBatch = { id: ++this.#batch, task: task.name, jobs, taken };
    const ends: JobEnd[] = this.#ends = [];
    const wanted = Math.min(availableParallelism(), jobs.length) - (subject ? 1 : 0);
    while (this.#workers.length < wanted) this.#start();
    for (const worker of this.#workers) worker.postMessage(batch);
    const own = subject ? takeJobs(batch, (job) => task.run(job as Job, subject, show)) : undefined;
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

  /** Makes `run` throw an error instead of waiting for a job. */
  abort(error: unknown): void {
    this.#crash ??= error;
    this.#events.emit("news");
  }

  /** Ends the threads, also in the middle of a job. */
  async close(): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.terminate()));
  }

  /** Runs a job in the main thread, or waits for another thread if none is left for it. */
  async #work(own: ReturnType<typeof takeJobs> | undefined): Promise<void> {
    if (this.#crash) throw this.#crash;
    let seen = this.#messages;
    const value = own && (await own.next()).value;
    if (value === undefined) {
      if (seen === this.#messages) await once(this.#events, "news");
      return;
    }
    this.#ends[value[0]] = value[1];
    // Lets in what the other threads have sent meanwhile. Deno delivers one message in each turn.
    do {
      seen = this.#messages;
      await setTimeout();
    } while (seen < this.#messages);
  }

  #start(): void {
    const worker = this.newWorker()
      .on("message", (message: string | [number, number, JobEnd]) => {
        this.#messages++;
        if (typeof message === "string") this.show(() => message);
        else if (message[0] === this.#batch) this.#ends[message[1]] = message[2];
        this.#events.emit("news");
      })
      .on("error", (error) => this.abort(error))
      .on("exit", () => this.abort(new UsageError("the imported file has called exit()")));
    this.#workers.push(worker);
  }
}

/**
 * Finds a step that never returns. Such a step blocks its own thread, so another thread watches a
 * few numbers in shared memory.
 *
 * @module
 */
import { Worker } from "node:worker_threads";
import type { SimulatedStore } from "../api/store.ts";

/** The number of a thread's current step, or 0 between steps; then the step's seed and node. */
export type StepBeat = Float64Array;

export const newStepBeat = (): StepBeat => new Float64Array(new SharedArrayBuffer(24));

/** What a watcher needs to know. It is plain data. */
interface Watched {
  readonly beats: readonly StepBeat[];
  readonly names: readonly string[];
  readonly seconds: number;
}

const watchedOf = ({ nodes, stepSeconds }: SimulatedStore, beats: readonly StepBeat[]) => ({
  beats,
  names: nodes.map(({ name }) => name),
  seconds: stepSeconds,
});

/** A watchdog runs the source text of this function, so it must use nothing from outside. */
function watch({ beats, names, seconds }: Watched, onHang: (message: string) => void) {
  let before: number[] = [];
  return setInterval(() => {
    const stuck = beats.find(([step], thread) => step !== 0 && step === before[thread]);
    before = beats.map(([step]) => step!);
    if (stuck === undefined) return;
    onHang(
      `seed ${stuck[1]}, node ${names[stuck[2]!]}: a step has not returned in ${seconds} s. ` +
        "Look for an endless loop, or raise `stepSeconds`",
    );
  }, seconds * 1000);
}

/** Watches other threads from this one, until the result is disposed of. */
export function watchThreads(
  store: SimulatedStore,
  beats: readonly StepBeat[],
  onHang: (message: string) => void,
): Disposable {
  const timer = watch(watchedOf(store, beats), onHang);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

/** Watches this thread from a new one. No thread can interrupt the main one, so a hang ends the process. */
export function startWatchdog(store: SimulatedStore, beat: StepBeat): AsyncDisposable {
  const source =
    `(${watch})(process.getBuiltinModule("node:worker_threads").workerData, (message) => {
    process.getBuiltinModule("node:fs").writeSync(2, "\\nerror: " + message + "\\n");
    process.kill(process.pid, "SIGKILL");
  })`;
  const worker = new Worker(source, { eval: true, workerData: watchedOf(store, [beat]) });
  return { [Symbol.asyncDispose]: async () => await worker.terminate().then(() => {}) };
}

/**
 * Runs the seeds of a swarm on all cores. Each thread takes the next seed from a shared counter, so
 * the seeds that have run never have a gap, and the first failure does not depend on the threads.
 *
 * @module
 */
import { availableParallelism } from "node:os";
import { setImmediate, setTimeout } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { invariants as allOfStorage } from "../../../spec/mod.ts";
import { type RunOptions, runSeed } from "../../../spec/simulation/mod.ts";
import { UsageError } from "../../cli/command.ts";
import type { Undecided } from "../report/own_invariants.ts";
import type { SimulationOptions, TriedSeed } from "./report.ts";
import { selectBuiltIn, watchInvariants } from "../search/own_invariants.ts";
import { blamingDesign } from "../../check/design_file.ts";
import { keptBy } from "../../../spec/verification.ts";

/** The seeds `first`, `first + stride` and so on. `count` may be infinite. */
export interface Seeds {
  readonly first: number;
  readonly stride: number;
  readonly count: number;
}

/** What the threads of a swarm share. */
export interface SwarmTask {
  readonly seeds: Seeds;
  /** One number in shared memory: how many seeds have been taken. Negative once the swarm ends. */
  readonly taken: Int32Array;
  readonly mutant: string | undefined;
  /** The files of the user's design and invariants, which each thread loads for itself. */
  readonly design: string | undefined;
  readonly files: readonly string[];
  readonly only: SimulationOptions["only"];
}

/** What a thread sends: a run, or the error that has ended the thread. */
export type SwarmMessage = TriedSeed | { readonly error: unknown; readonly isUsageError: boolean };

/** The options of one run, and the user's invariants that this run turns out not to decide. */
export function runOptionsOf(
  { mutant, design, own, only }: SimulationOptions,
): { readonly run: RunOptions; readonly undecided: Undecided } {
  const { invariants, undecided } = watchInvariants(own.invariants);
  const builtIn = selectBuiltIn(own.invariants, only) ?? keptBy(design, allOfStorage);
  // A design may be safe although the proof does not apply to it.
  const rules = only === undefined && design === undefined;
  const run = { mutant, design, invariants: [...builtIn, ...invariants], rules };
  return { run, undecided };
}

/** The value of the counter once the swarm ends. Each thread adds at most one to it. */
const CLOSED = -(2 ** 30);

/** Takes and runs one seed after another, until none is left or the swarm ends. */
export function* runSeeds(
  { seeds: { first, stride, count }, taken }: SwarmTask,
  options: SimulationOptions,
): Generator<TriedSeed> {
  while (true) {
    const nth = Atomics.add(taken, 0, 1);
    if (nth < 0 || nth >= count) return;
    const seed = first + nth * stride;
    const { run, undecided } = runOptionsOf(options);
    yield { seed, outcome: blamingDesign(options.design, () => runSeed(seed, run)), undecided };
  }
}

/**
 * Runs seeds until all have run, or until `keepGoing` returns false after a run. Calls `onRun` for
 * every seed that was begun, in no fixed order.
 */
export async function runOnAllCores(
  seeds: Seeds,
  options: SimulationOptions,
  onRun: (run: TriedSeed) => void,
  keepGoing: () => boolean,
): Promise<void> {
  const taken = new Int32Array(new SharedArrayBuffer(4));
  const { mutant, design, own, only } = options;
  const names = { mutant: mutant?.name, design: design?.file, files: own.files };
  const task: SwarmTask = { seeds, taken, only, ...names };
  const errors: unknown[] = [];
  let finished = 0;
  const note = (message: SwarmMessage) => {
    if ("error" in message) {
      // An error loses its class on the way between threads.
      const { error, isUsageError } = message;
      errors.push(isUsageError ? new UsageError((error as Error).message) : error);
      return;
    }
    finished++;
    onRun(message);
  };
  const file = import.meta.url.endsWith(".js") ? "./swarm_worker.js" : "./swarm_worker.ts";
  const workers = Array.from(
    { length: Math.min(availableParallelism(), seeds.count) - 1 },
    () =>
      new Worker(new URL(file, import.meta.url), { workerData: task })
        .on("message", note).on("error", (error) => errors.push(error)),
  );
  try {
    for (const run of runSeeds(task, options)) {
      note(run);
      // Lets the results of the other threads in.
      await setImmediate();
      if (errors.length > 0 || !keepGoing()) break;
    }
    const begun = Math.min(Atomics.exchange(taken, 0, CLOSED), seeds.count);
    while (finished < begun && errors.length === 0) await setTimeout(5);
    if (errors.length > 0) throw errors[0];
  } finally {
    await Promise.all(workers.map((worker) => worker.terminate()));
  }
}

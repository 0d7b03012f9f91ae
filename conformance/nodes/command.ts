/**
 * `simulate FILE` for a file of nodes. All other arguments go to the simulation of the model.
 *
 * @module
 */
import { Worker } from "node:worker_threads";
import {
  type CommandModule,
  EXIT,
  type ExitCode,
  readArguments,
  resultsAsJson,
  UsageError,
} from "../cli/command.ts";
import { reportWritten } from "../cli/files.ts";
import { IS_BUNDLED, redoubt } from "../cli/installation.ts";
import {
  countOf,
  type Io,
  pageFor,
  PLAIN_PAGE,
  progressLine,
  shellQuoted,
  type StatusLine,
} from "../cli/terminal.ts";
import { Threads } from "../cli/threads.ts";
import { SIMULATE_OPTIONS, type SimulateValues } from "../verify/simulate/options.ts";
import { seedsOfShard } from "../verify/simulate/seeds.ts";
import type { SimulatedStore } from "./api/store.ts";
import { newStepBeat, type StepBeat, watchThreads } from "./hosts/heartbeat.ts";
import { type NodesFile, nodesFileAmong, storeInFile } from "./nodes_file.ts";
import type { HostedStore } from "./search/jobs.ts";
import { DEFAULT_NODE_RUNS, type JobRunner } from "./search/swarm.ts";
import { type FinishedSimulation, finishReplay, finishSwarm } from "./simulation.ts";

/** The command `simulate`. */
export const simulateCommand: CommandModule = { options: SIMULATE_OPTIONS, run };

async function run(args: string[], io: Io): Promise<ExitCode> {
  const { values, positionals } = readArguments(args, SIMULATE_OPTIONS);
  const path = await nodesFileAmong(positionals);
  if (path === undefined) {
    return await (await import("../verify/simulate/command.ts")).simulateModel(args, io);
  }
  const other = positionals.find((one) => one !== path) ??
    (["steps", "mutant"] as const).filter((name) => name in values).map((name) => `--${name}`)[0];
  if (other !== undefined) throw new UsageError(`${other} does not go with a file of nodes`);
  const file = { path, only: values.only, invariants: values.invariants };
  const store = await storeInFile(file);
  const progress = progressLine(io);
  await using runner = threadsOf(file, store, progress);
  const { result, text } = values.replay === undefined
    ? await swarm(store, runner, { file, args, values, progress, io })
    : await finishReplay(store, runner, values.replay);
  io.out(values.json ? resultsAsJson(result) : text(pageFor(io)));
  if (result.failure?.saved) reportWritten([result.failure.saved], io);
  return EXIT[result.verdict];
}

/** Only other threads run the user's code, so that this one can report a step that never returns. */
function threadsOf(
  file: NodesFile,
  store: SimulatedStore,
  progress: StatusLine,
): JobRunner & AsyncDisposable {
  const beats: StepBeat[] = [];
  const source = new URL(
    IS_BUNDLED ? "./nodes_worker.js" : "./worker.ts",
    import.meta.url,
  );
  const threads = new Threads<HostedStore>(() => {
    beats.push(newStepBeat());
    return new Worker(source, { workerData: { file, beat: beats.at(-1) } });
  }, progress.show);
  const watcher = watchThreads(store, beats, (message) => threads.abort(new UsageError(message)));
  return {
    run: (task, jobs) => threads.run(task, jobs),
    [Symbol.asyncDispose]() {
      progress.done();
      watcher[Symbol.dispose]();
      return threads.close();
    },
  };
}

interface CommandLine {
  readonly file: NodesFile;
  readonly args: readonly string[];
  readonly values: SimulateValues;
  readonly progress: StatusLine;
  readonly io: Io;
}

async function swarm(
  store: SimulatedStore,
  runner: JobRunner,
  { file: { path, only, invariants = [] }, args, values, progress, io }: CommandLine,
): Promise<FinishedSimulation> {
  const { seconds = Infinity, out } = values;
  const { seeds, shard } = await seedsOfShard(args, values, DEFAULT_NODE_RUNS, [path]);
  const words = [
    path,
    ...only ? ["--only", only.join()] : [],
    ...invariants.flatMap((one) => ["--invariants", one]),
  ];
  const simulation = await finishSwarm(store, runner, {
    seeds,
    seconds,
    out,
    replayOf: (folder) =>
      redoubt(`simulate ${[...words, "--replay", folder].map(shellQuoted).join(" ")}`),
    onProgress: ({ runs }) => progress.show(() => `${store.name}  ${countOf(runs, "run")}`),
    onFailure(seed, rule) {
      progress.done();
      io.err(`seed ${seed} violates ${rule}. Shrinking the run.\n`);
    },
  });
  progress.done();
  const { result: { verdict, runs, steps }, text } = simulation;
  const job = `${store.name} from seed ${seeds.first}`;
  await shard?.save([{ job, verdict, text: text(PLAIN_PAGE), counts: { runs, steps } }], io);
  return simulation;
}

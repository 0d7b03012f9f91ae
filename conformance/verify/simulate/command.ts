/**
 * `simulate`: random runs of the simulated cluster, with every invariant and every rule of the
 * proof checked on every step.
 *
 * @module
 */
import { print } from "../../../traces/mod.ts";
import { checkTrace } from "../../check/check_trace.ts";
import {
  type CommandModule,
  EXIT,
  type ExitCode,
  type Options,
  type OptionValues,
  readArguments,
  resultsAsJson,
  SHARD_OPTIONS,
  SHARDING,
  UsageError,
} from "../../cli/command.ts";
import { type Io, pageFor, PLAIN_PAGE, textOf } from "../../cli/terminal.ts";
import { ownRows, ownVerdict } from "../report/own_invariants.ts";
import { hasChecks } from "../report/safety.ts";
import {
  savedRunText,
  type SimulationOptions,
  simulationText,
  simulationToJson,
} from "./report.ts";
import { reportWritten, writeOutput } from "../../cli/files.ts";
import { type JobResult, openShard, verdictOfJobs } from "../../cli/shards.ts";
import { mutantToSimulate } from "../../cli/model_names.ts";
import { loadOwnInvariants } from "../search/own_invariants.ts";
import {
  assertIsSimulated,
  assertRepeatable,
  replaySavedRun,
  saveFailedRun,
  simulateFull,
  simulateSwarm,
} from "./simulation.ts";
import { invariantsAmong } from "../search/seeds.ts";
import { designAmong } from "../../check/design_file.ts";

const options = {
  seed: { type: "number", value: "N", from: 0, summary: "The random seed; default 1" },
  steps: { type: "number", value: "N", summary: "Ends the faults after N steps; default 100,000" },
  seconds: {
    type: "number",
    value: "N",
    summary: "Ends after N seconds. A swarm also stops shrinking then",
  },
  mutant: {
    type: "string",
    value: "NAME",
    summary: "Simulates a mutant: the model with a known bug",
  },
  only: {
    type: "list",
    value: "NAME,...",
    summary:
      "Checks only these invariants and no rule of the proof; a stall counts only with `progress`",
  },
  invariants: {
    type: "string",
    multiple: true,
    value: "FILE",
    summary: "Also checks the invariants that this module exports",
  },
  out: {
    type: "string",
    value: "FILE",
    summary: "Where a failed run is saved, as .json",
  },
  swarm: {
    type: "boolean",
    summary:
      "Makes many short runs on all cores. Each seed selects its own features, faults and speeds",
    besides: [
      "seed",
      "runs",
      "seconds",
      "mutant",
      "only",
      "invariants",
      "out",
      "json",
      ...SHARDING,
    ],
  },
  runs: { type: "number", value: "N", to: 1e7, summary: "Ends a swarm after N seeds; default 600" },
  replay: {
    type: "string",
    value: "FILE",
    summary: "Replays a failed run from its saved file, and writes the trace next to that file",
    besides: ["json", "mutant", "only", "invariants"],
  },
  ...SHARD_OPTIONS,
  json: { type: "boolean", summary: "Prints the report as JSON" },
} as const satisfies Options;

const DEFAULT_STEPS = 100_000;
const DEFAULT_RUNS = 600;

/** The command `simulate`. */
export const simulateCommand: CommandModule = { options, run };

/** Simulates the full system or a swarm, or replays a saved run, and returns the exit code. */
async function run(args: string[], io: Io): Promise<ExitCode> {
  const { values, positionals } = readArguments(args, options);
  const { design, others } = await designAmong(positionals);
  assertConsistent(values, others);
  if (design && values.mutant) throw new UsageError("--mutant does not go with a design");
  const { seed = 1, seconds = Infinity, swarm = false, only, json } = values;
  const own = await loadOwnInvariants(values.invariants, invariantsAmong(only), design);
  if (values.replay !== undefined) {
    return await replayFile(values.replay, { own, design }, values, io);
  }
  const mutant = values.mutant === undefined ? undefined : mutantToSimulate(values.mutant);
  const how = { mutant, design, own, only };
  assertIsSimulated(how);
  assertRepeatable(own.invariants);

  const isTimed = seconds < Infinity;
  const { steps = isTimed ? Infinity : DEFAULT_STEPS, runs = isTimed ? Infinity : DEFAULT_RUNS } =
    values;
  const allSeeds = values.shard ? Array.from({ length: runs }, (_, nth) => seed + nth) : [];
  const shard = await openShard(["simulate", ...args], values, allSeeds, String);
  // A shard has every n-th seed.
  const [first = seed, second = first + 1] = shard?.jobs ?? [];
  const seeds = { first, stride: second - first, count: shard?.jobs.length ?? runs };
  const simulation = swarm
    ? await simulateSwarm(seeds, seconds, how, io)
    : simulateFull(seed, { steps, seconds }, how, io);
  const replay = simulation.shrunk && await saveFailedRun(simulation, values.out, io);
  const { seed: last, error } = simulation.tried.at(-1)!;
  if (error) throw new UsageError(`${error} (with seed ${last}; to replay it: ${replay})`);
  if (json) io.out(resultsAsJson(simulationToJson(simulation, replay)));
  else io.out(simulationText(simulation, replay, pageFor(io)));

  const results = simulation.tried.map(({ seed, outcome, undecided }): JobResult => {
    const job = `seed ${seed}`;
    if (outcome.failure) {
      return { job, verdict: "violated", text: simulationText(simulation, replay, PLAIN_PAGE) };
    }
    if (!hasChecks(outcome)) return { job, verdict: "skipped", text: "" };
    const rows = ownRows(own.invariants, outcome.checks, undecided);
    return { job, verdict: mutant ? "unknown" : ownVerdict(rows), text: "" };
  });
  await shard?.save(results, io);
  const isTriggered = simulation.tried.some(({ outcome }) => outcome.failure || hasChecks(outcome));
  // The report has already named the user's invariants that no run triggers.
  if (!isTriggered && own.invariants.length === 0) {
    throw new UsageError(`nothing in these runs triggers ${only?.join(", ") ?? "a check"}`);
  }
  return EXIT[verdictOfJobs(results)];
}

type SimulateValues = OptionValues<typeof options>;

/** Rejects the combinations of arguments that `besides` cannot express. */
function assertConsistent(values: SimulateValues, positionals: readonly string[]): void {
  const { swarm, replay, runs, shard, seconds, out } = values;
  if (positionals.some((name) => name !== "full" || swarm || replay !== undefined)) {
    throw new UsageError("simulate takes one of `full`, --swarm and --replay");
  }
  if (!swarm && (runs || shard)) throw new UsageError("--runs and --shard need --swarm");
  if (shard && seconds) throw new UsageError("--shard needs --runs, not --seconds");
  if (out !== undefined && !out.endsWith(".json")) {
    throw new UsageError("--out takes a .json file; --replay writes its trace");
  }
}

/** Replays a saved run, writes its trace next to the saved file, and checks the trace. */
async function replayFile(
  path: string,
  { own, design }: Pick<SimulationOptions, "own" | "design">,
  { json, mutant, only }: SimulateValues,
  io: Io,
): Promise<ExitCode> {
  const { saved, lines, skipped, failure, doubts } = await replaySavedRun(path, mutant, {
    own,
    design,
    only,
  });
  const file = `${path.replace(/\.json$/, "")}.trace`;
  const text = textOf(lines.map((line) => print(line)));
  await writeOutput(file, "trace", text, io);
  const invariants = invariantsAmong(only);
  const checked = await checkTrace(text, {
    file,
    invariants: own.invariants,
    ...invariants ? { only: invariants } : { except: design?.givesUp ?? [] },
  });
  const isDoubted = checked.verdict === "holds" && doubts.length > 0;
  const ofTrace = isDoubted ? "unknown" : checked.verdict;
  const verdict = failure ? "violated" : ofTrace;
  const found = { skipped, failure, doubts: verdict === "violated" ? [] : doubts };
  if (json) io.out(resultsAsJson({ ...checked, verdict, ...found }));
  else io.out(savedRunText(saved, checked.files[0]!, { ...found, only, design }, pageFor(io)));
  reportWritten([file], io);
  return EXIT[verdict];
}

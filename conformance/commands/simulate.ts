/**
 * `simulate`: random runs of the simulated cluster, with every invariant checked on every step.
 *
 * @module
 */
import {
  type ExitCode,
  type Options,
  readArguments,
  SHARD_OPTIONS,
  SHARDING,
  UsageError,
} from "../cli/command.ts";
import type { Io } from "../cli/terminal.ts";
import { replayRun, simulateFull, simulateSwarm } from "./simulate_cluster.ts";

export const options = {
  seed: { type: "number", value: "N", from: 0, summary: "The random seed; default 1" },
  steps: { type: "number", value: "N", summary: "Ends after N steps; default 100,000" },
  seconds: { type: "number", value: "N", summary: "Ends after N seconds" },
  mutant: {
    type: "string",
    value: "NAME",
    summary: "Simulates a mutant: the model with one rule replaced",
  },
  only: { type: "list", value: "NAME,...", summary: "Checks only these invariants" },
  rules: {
    type: "boolean",
    summary: "Checks every step against the rules that `prove` assumes, instead of the invariants",
    besides: ["seed", "steps", "seconds", "mutant", "all", "swarm", "runs", "out", "json"],
  },
  all: { type: "boolean", summary: "Lists every invariant" },
  out: {
    type: "string",
    value: "FILE",
    multiple: true,
    summary: "Where a failed run is saved, as .json",
  },
  swarm: {
    type: "boolean",
    summary:
      "Runs the simulated cluster many times, each seed with different bounds, features and faults",
    besides: [..."seed runs seconds mutant only rules all out json".split(" "), ...SHARDING],
  },
  runs: { type: "number", value: "N", to: 1e7, summary: "Ends a swarm after N seeds; default 600" },
  replay: {
    type: "string",
    value: "FILE",
    summary: "Replays the saved file of a failed run of `full` or of a swarm",
    besides: ["json"],
  },
  ...SHARD_OPTIONS,
  json: { type: "boolean", summary: "Prints one JSON document" },
} as const satisfies Options;

/** Simulates the full system or a swarm, or replays a saved run, and returns the exit code. */
export async function run(args: string[], io: Io): Promise<ExitCode> {
  const { values, positionals } = readArguments(args, options);
  const isFull = !values.swarm && values.replay === undefined;
  if (positionals.some((name) => name !== "full" || !isFull)) {
    throw new UsageError("simulate takes one of `full`, --swarm and --replay");
  }
  if (values.replay !== undefined) return await replayRun(values.replay, values, io);
  if (values.swarm) return await simulateSwarm(values, args, io);
  if (values.runs || SHARDING.some((name) => name in values)) {
    throw new UsageError("--runs and --shard need --swarm");
  }
  return await simulateFull(values, io);
}

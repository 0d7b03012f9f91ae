/**
 * `simulate`: random walks through the model, with every invariant checked on every step.
 *
 * @module
 */
import {
  estimateSize,
  type SimulateOptions,
  type SimulationProgress,
  type SizeEstimate,
} from "../../checker/mod.ts";
import type { Mutant } from "../../spec/mod.ts";
import {
  simulateScope,
  type SimulateScopeOptions,
  type SimulationResult,
  systemOfScope,
} from "../../spec/verification.ts";
import {
  EXIT,
  type ExitCode,
  type Options,
  type OptionValues,
  readArguments,
  resultsAsJson,
  SHARD_OPTIONS,
  SHARDING,
  UsageError,
} from "../cli/command.ts";
import { tryExports } from "../reports/export_formats.ts";
import { reportingBeside, reportWritten } from "../runtime/files.ts";
import { redoubt } from "../cli/installation.ts";
import { type TextOptions, verdictLines, violationsText } from "../reports/text.ts";
import {
  countOf,
  formatCount,
  type Io,
  labelled,
  type Page,
  pageFor,
  statusLine,
  wrap,
} from "../cli/terminal.ts";
import { simulateRules } from "./proof_rules.ts";
import { type CheckedCounterexample, writeCounterexamples } from "./replay.ts";
import {
  invariantsAsked,
  mutantNamed,
  replayCommand,
  scopeNames,
  scopesNamed,
  scopeTitle,
  titleOfCode,
} from "./scopes.ts";
import { chartRows, checkRows, isSummedUp } from "./search.ts";

export const options = {
  seed: { type: "number", value: "N", from: 0, summary: "The random seed; default 1" },
  steps: { type: "number", value: "N", summary: "Ends after N steps; default 100,000" },
  seconds: { type: "number", value: "N", summary: "Ends after N seconds in each scope" },
  depth: { type: "number", value: "N", summary: "Ends a walk after N steps; default 200" },
  mutant: {
    type: "string",
    value: "NAME",
    summary: "Simulates a mutant: the model with one rule replaced",
  },
  only: { type: "list", value: "NAME,...", summary: "Checks only these invariants" },
  rules: {
    type: "boolean",
    summary: "Checks every step against the rules that `prove` assumes, instead of the invariants",
    besides: ["seed", "steps", "seconds", "depth", "mutant", "all", "swarm", "runs", "out", "json"],
  },
  all: { type: "boolean", summary: "Lists every invariant and chart" },
  out: {
    type: "string",
    value: "FILE",
    multiple: true,
    summary:
      "Where a counterexample is written: .trace, .jsonl or .mmd; for `full` or a swarm, .json",
  },
  size: {
    type: "boolean",
    summary: "Only estimates how many states `verify` would find",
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

/** The scopes that the help lists. */
export const names = scopeNames;

type SimulateValues = OptionValues<typeof options>;

/** Runs random walks through the named scopes, or all, and returns the exit code. */
export async function run(args: string[], terminal: Io): Promise<ExitCode> {
  const { values, positionals } = readArguments(args, options);
  if (values.swarm || values.replay !== undefined || positionals.includes("full")) {
    return await runCluster(positionals, values, terminal);
  }
  if (values.runs || terminal.distribute) throw new UsageError("--runs and --shard need --swarm");
  const io = reportingBeside(values.out ?? [], terminal);
  await tryExports(values.out);
  const mutant = values.mutant === undefined ? undefined : mutantNamed(values.mutant);
  const scopes = scopesNamed(positionals, mutant);
  if (values.size) return printSizeEstimates(scopes, mutant, values, io);
  if (values.rules && values.out) throw new UsageError("--rules writes no file for a scope");
  if (values.rules) return simulateRules(positionals, values, () => limitsOf(values), io);
  const invariants = invariantsAsked(values);
  const checked = { ...invariants && { invariants }, ...mutant && { mutant } };
  const runs: TimedWalks[] = [];
  const written: string[] = [];
  for (const scope of scopes) {
    const run = walkScope(scope, { ...checked, ...limitsOf(values) }, io);
    runs.push(run);
    const found = await writeViolation(run, values, io);
    written.push(...found?.files ?? []);
    if (values.json) continue;
    io.out(simulationText(run, pageFor(io), values));
    if (found?.report) io.out(violationsText(found.report, pageFor(io)));
  }
  if (values.json) io.out(resultsAsJson(runs.map(simulationToJson)));
  reportWritten(written, io);
  return simulateExitCode(runs);
}

/** Returns the limits for the walks through one scope. The time limit starts now. */
function limitsOf(values: SimulateValues): SimulateOptions {
  const { seed, depth, seconds, steps = seconds === undefined ? undefined : Infinity } = values;
  const start = performance.now();
  return {
    ...seed !== undefined && { seed },
    ...depth !== undefined && { depth },
    ...steps !== undefined && { steps },
    ...seconds !== undefined && { keepGoing: () => performance.now() - start < seconds * 1000 },
  };
}

/** Runs the simulated cluster, whose code is loaded on demand. */
async function runCluster(
  scopes: readonly string[],
  values: SimulateValues,
  io: Io,
): Promise<ExitCode> {
  const { replayRun, simulateFull, simulateSwarm } = await import("./simulate_cluster.ts");
  const isFull = !values.swarm && values.replay === undefined;
  if (scopes.length > (isFull ? 1 : 0)) {
    throw new UsageError("`full`, --swarm and --replay each run alone, without a scope");
  }
  if (!isFull) {
    return await (values.swarm ? simulateSwarm(values, io) : replayRun(values.replay!, values, io));
  }
  const other = ["depth", "size", "runs", ...SHARDING].find((name) => name in values) ??
    (io.distribute && "shard");
  if (other) throw new UsageError(`--${other} does not apply to \`full\``);
  return await simulateFull(values, io);
}

/**
 * Returns 1 for a violation, 2 for a surviving mutant, and otherwise 0. Throws a {@link UsageError}
 * if the walks triggered no invariant.
 */
function simulateExitCode(runs: readonly TimedWalks[]): ExitCode {
  if (runs.some(({ simulation }) => simulation.violation)) return EXIT.violated;
  if (runs.some(({ mutant }) => mutant !== undefined)) return EXIT.unknown;
  const asked = runs.flatMap(({ simulation }) => Object.entries(simulation.checks));
  if (asked.some(([, count]) => count > 0)) return EXIT.holds;
  const codes = [...new Set(asked.map(([code]) => code))].join(", ");
  throw new UsageError(`nothing on these walks triggers ${codes}`);
}

async function writeViolation(
  { scope, mutant, simulation: { violation } }: TimedWalks,
  { out = [] }: SimulateValues,
  io: Io,
): Promise<CheckedCounterexample | undefined> {
  const exploration = { violations: violation ? [violation] : [] };
  return (await writeCounterexamples({ scope, mutant, exploration }, { out }, io))[0];
}

/** Walks through one scope, with its progress on standard error. */
function walkScope(
  scope: string,
  options: SimulateScopeOptions,
  io: Io,
): TimedWalks {
  const progress = statusLine(io);
  const start = performance.now();
  const passed = () => (performance.now() - start) / 1000;
  try {
    const found = simulateScope(scope, {
      ...options,
      onProgress: (walked) => progress.show(() => progressText(scope, walked, passed())),
    });
    return { ...found, seconds: passed() };
  } finally {
    progress.done();
  }
}

function progressText(
  scope: string,
  { walks, steps, states }: SimulationProgress,
  seconds: number,
): string {
  return `${scope}  ${formatCount(steps)} steps  ${formatCount(walks)} walks  ` +
    `${formatCount(states)} states  ${formatCount(Math.round(steps / seconds))} steps/s`;
}

// Reports of random walks, as text and as JSON.

/** The result of the walks through one scope, and their duration in seconds. */
interface TimedWalks extends SimulationResult {
  readonly seconds: number;
}

/** The maximum number of never-taken moves to list. */
const MAX_MOVES_NAMED = 6;

/** Formats the result for one scope. With `all`, adds chart coverage and every invariant. */
function simulationText(run: TimedWalks, page: Page, { all }: TextOptions): string {
  const { size, simulation } = run;
  const row = (label: string, text: string) => labelled(label, text, page);
  const rows = checkRows(simulation.checks);
  return [
    ...scopeTitle(run, page),
    ...row("Bounds", size),
    ...row("Walks", walksText(run)),
    ...row("States", statesText(run)),
    ...row("Moves", movesText(run)),
    ...all ? chartRows(simulation.charts, page) : [],
    // Walks prove nothing about other paths, so no invariant is said to hold.
    ...simulation.violation ? [] : verdictLines(rows, page, { all, held: "unbroken" }),
    "",
    ...conclusion(run, page, isSummedUp(simulation.checks) && !all),
    "",
  ].join("\n");
}

function walksText({ simulation, seconds }: TimedWalks): string {
  const { walks, steps, longest, seed } = simulation;
  const rate = formatCount(Math.round(steps / Math.max(seconds, 1e-3)));
  return `${countOf(walks, "walk")} from seed ${seed}, ${countOf(steps, "step")}, ` +
    `${formatCount(longest)} at most; ${seconds.toFixed(2)} s, ${rate} steps/s`;
}

function statesText({ simulation }: TimedWalks): string {
  const { states, estimatedStates, terminalStates } = simulation;
  return `${formatCount(states)} met, ${
    countOf(terminalStates, "time")
  } in a terminal state; there are about ` +
    `${formatCount(estimatedStates)}, estimated from below`;
}

function movesText(run: TimedWalks): string {
  const { simulation } = run;
  const all = Object.keys(simulation.timesTaken).length;
  const never = neverTaken(run);
  const taken = `${formatCount(all - never.length)} of ${formatCount(all)} taken`;
  if (never.length === 0) return taken;
  const more = never.length > MAX_MOVES_NAMED ? ` and ${never.length - MAX_MOVES_NAMED} more` : "";
  return `${taken}; never ${never.slice(0, MAX_MOVES_NAMED).join(", ")}${more}`;
}

function neverTaken({ simulation }: TimedWalks): string[] {
  return Object.entries(simulation.timesTaken).flatMap(([name, times]) =>
    times === 0 ? [name] : []
  );
}

function conclusion(run: TimedWalks, { style, width }: Page, isShort: boolean): string[] {
  const { violation, brokenAt, unseen } = run.simulation;
  if (violation && brokenAt) {
    const found = brokenAt.steps > violation.path.length
      ? `, of ${countOf(brokenAt.steps, "step")} on walk ${formatCount(brokenAt.walk)}`
      : "";
    const steps = countOf(violation.path.length, "step");
    return [
      `${style.bad("VIOLATED")}  ${titleOfCode(violation.property)}`,
      `  by a path of ${steps}${found}; there may be a shorter one:`,
      ...wrap(violation.path.join(" "), width - 2).map((line) => `  ${line}`),
      "",
      `  ${style.strong("Replay")}    ${replayCommand(run, violation.path)}`,
    ];
  }
  return [
    ...!isShort && unseen.length > 0 ? [...wrap(`Not seen: ${unseen.join(", ")}`, width), ""] : [],
    "No invariant was violated on these walks, but other paths were not checked.",
    ...isShort ? [`${style.strong("Next")}  ${redoubt("verify")} ${run.scope}`] : [],
  ];
}

/** Converts the result of the walks to the `--json` format. */
function simulationToJson(run: TimedWalks): unknown {
  const { scope, mutant, size, simulation, seconds } = run;
  const { violation, timesTaken: _, ...found } = simulation;
  return {
    scope,
    ...mutant && { mutant: mutant.name },
    bounds: size,
    seconds: Number(seconds.toFixed(3)),
    ...found,
    neverTaken: neverTaken(run),
    ...violation && {
      violation: { ...violation, replay: replayCommand(run, violation.path) },
    },
  };
}

// `simulate --size`: estimates how many states an exhaustive search would find.

function printSizeEstimates(
  scopes: readonly string[],
  mutant: Mutant | undefined,
  { seed, json }: SimulateValues,
  io: Io,
): ExitCode {
  const sizes = scopes.map((scope) => {
    const found = estimateSize(systemOfScope(scope, mutant), seed === undefined ? {} : { seed });
    if (!json) io.out(`${scope}  ${sizeEstimateText(found)}\n`);
    return { scope, ...found };
  });
  if (json) io.out(resultsAsJson(sizes));
  return EXIT.holds;
}

function sizeEstimateText({ seen, exact, byRepeatVisits, byLevels }: SizeEstimate): string {
  if (exact) return `${formatCount(seen)} states, all of them`;
  const below = byRepeatVisits > seen
    ? `, ${formatCount(byRepeatVisits)} estimated from below`
    : "";
  const guess = byLevels === undefined
    ? "the growth has not slowed yet, so no estimate is possible"
    // Round the estimate to two significant digits.
    : `about ${formatCount(Number(byLevels.toPrecision(2)))}, give or take a factor of ten`;
  return `more than ${formatCount(seen - 1)} states${below}; ${guess}`;
}

/**
 * `simulate full`, `simulate --swarm` and `simulate --replay`: runs of the simulated cluster.
 *
 * @module
 */
import { readFile } from "node:fs/promises";
import { FULL } from "../../model/simulation/mod.ts";
import type { Mutant } from "../../spec/mod.ts";
import {
  describeDraw,
  type Draw,
  hasMachineOf,
  type Outcome,
  replayDraw,
  type RunOptions,
  runPlan,
  runSeed,
  shrinkPath,
  shrinkSeed,
  STALLED,
} from "../../spec/simulation/mod.ts";
import { print } from "../../traces/mod.ts";
import { checkTrace } from "../check/check_trace.ts";
import {
  EXIT,
  type ExitCode,
  type OptionValues,
  reasonOf,
  resultsAsJson,
  type SHARD_OPTIONS,
  UsageError,
} from "../cli/command.ts";
import { redoubt } from "../cli/installation.ts";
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
import { verdictLines, violationsText } from "../reports/text.ts";
import { readable, reportWritten, writeOutput } from "../runtime/files.ts";
import { type JobResult, openShard } from "../runtime/shards.ts";
import { brokenRuleLines, isRule, obeyedLines, sumOfChecks } from "./proof_rules.ts";
import { invariantsAsked, mutantNamed, titleOfCode } from "./scopes.ts";
import { checkRows } from "./search.ts";

const DEFAULT_STEPS = 100_000;
const DEFAULT_RUNS = 600;

/** The maximum number of steps to print for a failing run. */
const MAX_STEPS_SHOWN = 40;

/** The options of `simulate` that apply to the simulated cluster. */
interface ClusterValues extends OptionValues<typeof SHARD_OPTIONS> {
  readonly seed?: number;
  readonly steps?: number;
  readonly seconds?: number;
  readonly runs?: number;
  readonly mutant?: string;
  readonly only?: readonly string[];
  readonly out?: readonly string[];
  readonly swarm?: boolean;
  readonly rules?: boolean;
  readonly all?: boolean;
  readonly json?: boolean;
}

/** The results of one or more simulated runs. */
interface Findings {
  /** The kind of simulation: `full` or `swarm`. */
  readonly name: string;
  /** Rows for the report: each a label and a text. */
  readonly rows: readonly (readonly [string, string])[];
  readonly outcomes: readonly Outcome[];
  /** The first run that failed, after shrinking. */
  readonly failed?: Outcome & { readonly seed: number };
}

/** The contents of the JSON file from which `--replay` repeats a failed run. */
interface SavedRun {
  readonly simulation: Draw;
  readonly mutant?: string;
  readonly only?: readonly string[];
  readonly rules?: true;
  readonly path: readonly string[];
}

function optionsOf(values: ClusterValues): RunOptions {
  if (values.out?.some((file, nth) => nth > 0 || !file.endsWith(".json"))) {
    throw new UsageError("--out takes one .json file here; --replay writes its trace");
  }
  const mutant = values.mutant === undefined ? undefined : mutantNamed(values.mutant);
  const families = { family: { volumes: {}, sharing: 1 } };
  const systems: Draw[] = values.swarm && !values.rules
    ? [{ plan: FULL }, families]
    : [{ plan: FULL }];
  if (mutant && !systems.some((draw) => hasMachineOf(draw, mutant))) {
    const instead = redoubt(`verify --mutant ${mutant.name}`);
    throw new UsageError(
      `${mutant.name} changes a machine that is not simulated here; try ${instead}`,
    );
  }
  return { mutant, invariants: invariantsAsked(values), rules: values.rules };
}

function stopwatch(): () => number {
  const start = performance.now();
  return () => (performance.now() - start) / 1000;
}

const stepsOf = (outcomes: readonly Outcome[]) =>
  outcomes.reduce((sum, { steps }) => sum + steps, 0);

const speedText = (steps: number, seconds: number) =>
  `${seconds.toFixed(2)} s, ${formatCount(Math.round(steps / Math.max(seconds, 1e-3)))} steps/s`;

/** How often each kind of fault or operator's request happened on a path. */
function faultsText(path: readonly string[]): string {
  const steps = Map.groupBy(path, (step) => step.split(" ")[0]);
  return "drop duplicate cut crash destroy kill fail-over replace backtrack clone delete".split(" ")
    .map((verb) => `${verb} ${formatCount(steps.get(verb)?.length ?? 0)}`).join(", ");
}

/** Simulates one long run of the cluster with every mechanism, and returns the exit code. */
export async function simulateFull(values: ClusterValues, io: Io): Promise<ExitCode> {
  const { seed = 1, seconds = Infinity, steps = seconds < Infinity ? Infinity : DEFAULT_STEPS } =
    values;
  const options = optionsOf(values);
  const progress = statusLine(io);
  const passed = stopwatch();
  let [commits, taken]: [number, readonly string[]] = [0, []];
  const outcome = runPlan(FULL, seed, ({ path, cluster }) => {
    [commits, taken] = [cluster.commits, path];
    progress.show(() => `full  ${formatCount(path.length)} steps  ${countOf(commits, "commit")}`);
    return path.length < steps && passed() < seconds;
  }, options);
  progress.done();
  const done = `${countOf(outcome.steps, "step")} and ${countOf(commits, "commit")}`;
  const rows = [
    ["Bounds", describeDraw(outcome.draw)],
    ["Run", `seed ${seed}, ${done}; ${speedText(outcome.steps, passed())}`],
    ["Faults", faultsText(taken)],
  ] as const;
  const failed = outcome.failure && { ...shrinkPath(outcome, options), seed };
  return await report(
    { name: "full", rows, outcomes: [outcome], ...failed && { failed } },
    options.mutant,
    values,
    io,
  );
}

function runsText(tried: readonly TriedSeed[], outcomes: readonly Outcome[]): string {
  const skipped = tried.length - outcomes.length;
  const seeds = `${countOf(tried.length, "seed")} from ${tried[0]!.seed} to ${tried.at(-1)!.seed}`;
  return `${seeds}, ${countOf(stepsOf(outcomes), "step")}` +
    (skipped > 0 ? `; ${formatCount(skipped)} skipped, which lack the machines to check` : "");
}

/** Simulates many short runs, and stops at the first failure. */
export async function simulateSwarm(
  values: ClusterValues,
  args: readonly string[],
  io: Io,
): Promise<ExitCode> {
  const {
    seed: first = 1,
    seconds = Infinity,
    runs = seconds < Infinity ? Infinity : DEFAULT_RUNS,
  } = values;
  if (values.shard !== undefined && seconds < Infinity) {
    throw new UsageError("--shard needs --runs, not --seconds");
  }
  const options = optionsOf(values);
  const allSeeds = Array.from({ length: values.shard ? runs : 0 }, (_, nth) => first + nth);
  const shard = await openShard(["simulate", ...args], values, allSeeds, String);
  const progress = statusLine(io);
  const passed = stopwatch();
  const tried: TriedSeed[] = [];
  while (tried.length < (shard?.jobs.length ?? runs)) {
    const seed = shard?.jobs[tried.length] ?? first + tried.length;
    progress.show(() => `swarm  seed ${formatCount(seed)}  ${passed().toFixed(0)} s`);
    const outcome = runSeed(seed, options);
    tried.push({ seed, outcome });
    if (outcome?.failure || passed() >= seconds) break;
  }
  const outcomes = tried.flatMap(({ outcome }) => outcome ?? []);
  const rows = [["Runs", runsText(tried, outcomes)]] as const;
  const { seed, outcome } = tried.at(-1)!;
  progress.show(() => `swarm  shrinking seed ${seed}`);
  const failed = outcome?.failure && { ...shrinkSeed(seed, outcome, options), seed };
  progress.done();
  await shard?.save(tried.map((one) => jobResultOf(one, values)), io);
  return await report(
    { name: "swarm", rows, outcomes, ...failed && { failed } },
    options.mutant,
    values,
    io,
  );
}

/** One seed of a swarm. It has no outcome if its system lacks the machines to check. */
interface TriedSeed {
  readonly seed: number;
  readonly outcome: Outcome | undefined;
}

function jobResultOf({ seed, outcome }: TriedSeed, { mutant }: ClusterValues): JobResult {
  const job = `seed ${seed}`;
  if (outcome?.failure) {
    const { property, why } = outcome.failure;
    return { job, verdict: "violated", text: `${job} violates ${property}: ${why}` };
  }
  const isChecked = Object.values(outcome?.checks ?? {}).some((count) => count > 0);
  if (!isChecked) return { job, verdict: "skipped", text: "" };
  return { job, verdict: mutant === undefined ? "holds" : "unknown", text: "" };
}

const TITLES: Readonly<Record<string, string>> = {
  full: "Two groups of six, on which every mechanism and every fault may occur.",
  swarm: "Each seed draws a system, its features and its faults.",
};

const NOT_CAUGHT = "The mutant was not caught: no run reached its fault. Try other seeds, or more.";

async function report(
  findings: Findings,
  mutant: Mutant | undefined,
  values: ClusterValues,
  io: Io,
): Promise<ExitCode> {
  const { name, rows, outcomes, failed } = findings;
  const checks = sumOfChecks(outcomes);
  const target = values.out?.[0] ?? `counterexamples/${name}-${failed?.seed}.json`;
  const file = failed && await save(target, failed, values, io);
  const replay = file && redoubt(`simulate --replay ${file}`);
  const page = pageFor(io);
  if (values.json) {
    const violation = failed &&
      { seed: failed.seed, bounds: failed.draw, ...failed.failure, replay };
    const counts = { runs: outcomes.length, steps: stepsOf(outcomes), checks };
    io.out(
      resultsAsJson({ scope: name, ...mutant && { mutant: mutant.name }, ...counts, violation }),
    );
  } else {
    const [title = "", ...more] = wrap(`${name}  ${mutant?.summary ?? TITLES[name]}`, page.width);
    io.out([
      page.style.strong(name) + title.slice(name.length),
      ...more.map((line) => `  ${line}`),
      ...rows.flatMap(([label, text]) => labelled(label, text, page)),
      ...failed ? failureLines(failed, replay!, page) : passedLines(checks, values, page),
      "",
    ].join("\n"));
  }
  reportWritten(file ? [file] : [], io);
  if (failed) return EXIT.violated;
  if (!Object.values(checks).some((count) => count > 0)) {
    throw new UsageError("nothing in these runs triggers an invariant that is asked for");
  }
  return mutant ? EXIT.unknown : EXIT.holds;
}

function passedLines(
  checks: Readonly<Record<string, number>>,
  { rules, mutant, all = false }: ClusterValues,
  page: Page,
): string[] {
  const held = rules ? "No rule of the proof was broken" : "No invariant was violated";
  const passed = `${held}, and every volume committed again once the faults had ended.`;
  return [
    ...rules
      ? obeyedLines(checks, "events, each taken by one actor", all, page)
      : verdictLines(checkRows(checks), page, { all, held: "unbroken" }),
    "",
    ...wrap(mutant === undefined ? passed : NOT_CAUGHT, page.width),
  ];
}

function failureLines(
  { seed, draw, failure }: NonNullable<Findings["failed"]>,
  replay: string,
  page: Page,
): string[] {
  const { property, why, path } = failure!;
  return [
    "",
    ...isRule(property) ? brokenRuleLines(failure!, page) : [
      `${page.style.bad("VIOLATED")}  ${property === STALLED ? STALLED : titleOfCode(property)}`,
      ...wrap(why, page.width - 2).map((line) => `  ${line}`),
    ],
    ...labelled("Seed", `${seed}, shrunk to ${describeDraw(draw)}`, page),
    ...pathLines(path, page),
    `  ${page.style.strong("Replay")}    ${replay}`,
  ];
}

function pathLines(path: readonly string[], page: Page): string[] {
  const last = path.length > MAX_STEPS_SHOWN ? `, the last ${MAX_STEPS_SHOWN} of them` : "";
  const title = `${countOf(path.length, "step")}${last}:`;
  return labelled("Path", [title, ...path.slice(-MAX_STEPS_SHOWN)], page);
}

async function save(
  file: string,
  { draw, failure }: Outcome,
  { mutant, only, rules }: ClusterValues,
  io: Io,
): Promise<string> {
  const saved: SavedRun = {
    simulation: draw,
    ...mutant !== undefined && { mutant: mutantNamed(mutant).name },
    ...only && { only },
    ...rules && { rules },
    path: failure!.path,
  };
  await writeOutput(file, "simulated run", `${JSON.stringify(saved, null, 2)}\n`, io);
  return file;
}

/** Replays a saved run, writes its trace next to the saved file, and checks the trace. */
export async function replayRun(file: string, { json }: ClusterValues, io: Io): Promise<ExitCode> {
  const { saved, lines, failure } = replayed(file, await readable(file, readFile(file, "utf8")));
  const traceFile = `${file.replace(/\.json$/, "")}.trace`;
  const text = lines.map((line) => `${print(line)}\n`).join("");
  await writeOutput(traceFile, "trace", text, io);
  const checked = await checkTrace(text, {
    file: traceFile,
    ...saved.only && { only: saved.only },
  });
  const page = pageFor(io);
  const isBroken = failure !== undefined && isRule(failure.property);
  const result = isBroken
    ? `${brokenRuleLines(failure, page).join("\n")}\n`
    : checked.verdict === "violated"
    ? violationsText(checked.files[0]!, page)
    : failure
    ? `${page.style.bad("VIOLATED")}  ${STALLED}: ${failure.why}\n`
    : `No invariant is violated on this path, nor once the faults end: ${checked.verdict}.\n`;
  io.out(
    json
      ? resultsAsJson({
        ...checked,
        ...failure && (isBroken ? { broken: failure } : { stalled: failure.why }),
      })
      : [
        ...labelled("Bounds", describeDraw(saved.simulation), page),
        ...saved.mutant ? labelled("Mutant", saved.mutant, page) : [],
        ...pathLines(saved.path, page),
        "",
        result,
      ].join("\n"),
  );
  reportWritten([traceFile], io);
  return failure ? EXIT.violated : EXIT[checked.verdict];
}

function replayed(file: string, text: string): ReturnType<typeof replayDraw> & { saved: SavedRun } {
  try {
    const saved: SavedRun = JSON.parse(text);
    const { simulation, mutant, rules, path } = saved;
    if (!(simulation instanceof Object) || !Array.isArray(path)) {
      throw new TypeError("expected the file that a failed run has written");
    }
    const options = { mutant: mutant === undefined ? mutant : mutantNamed(mutant), rules };
    const replay = replayDraw(simulation, path, options);
    return { saved, ...replay };
  } catch (cause) {
    throw new UsageError(`cannot replay ${file}: ${reasonOf(cause)}`, { cause });
  }
}

/**
 * `drive`: runs a store through the conformance suite.
 *
 * @module
 */
import { stat } from "node:fs/promises";
import { pathToFileURL } from "node:url";
import {
  EXIT,
  type NamedArguments,
  type Options,
  type OptionValues,
  readArguments,
  resultsAsJson,
  SHARD_OPTIONS,
  unknownName,
  UsageError,
} from "../cli/command.ts";
import { redoubt, shipped } from "../cli/installation.ts";
import { type Io, pageFor, shellQuoted } from "../cli/terminal.ts";
import { ADAPTERS, openShipped } from "../drive/adapters/mod.ts";
import { readExpectations } from "../drive/expectations.ts";
import type { StoreSource } from "../drive/host_task.ts";
import { runScenarios } from "../drive/jobs.ts";
import { printedProgress } from "../drive/progress.ts";
import type { Store, Target } from "../drive/store/connection.ts";
import { AdapterError, type ExpectedFailure } from "../drive/protocol/protocol.ts";
import {
  type DriveReport,
  driveReport,
  driveReportText,
  type Findings,
  scenarioText,
  testCasesOf,
} from "../drive/report.ts";
import { readPlan } from "../drive/run/folder.ts";
import { type Plan, WORKLOAD_LIMITS, type WorkloadSettings } from "../drive/schedule/plan.ts";
import { MECHANISMS, type Scenario } from "../drive/schedule/scenario.ts";
import { SCENARIOS, selectScenarios } from "../drive/schedule/select.ts";
import { SOAK, soak } from "../drive/schedule/soak.ts";
import { openPart } from "../drive/shard.ts";
import { DEFAULT_SECONDS, type ScenarioResult } from "../drive/suite.ts";
import { FILE_SYSTEMS, type FileSystem } from "../drive/testbed/disk.ts";
import { recordings, writePage } from "../explorer/write.ts";
import { toJunit } from "../reports/junit.ts";
import {
  readable,
  reportingBeside,
  reportWritten,
  tryFolder,
  tryOutput,
  writeOutput,
} from "../runtime/files.ts";
import { untilInterrupted } from "../runtime/interrupts.ts";
import { ProcessError } from "../runtime/processes.ts";
import { verdictOfJobs } from "../runtime/shards.ts";

export const options = {
  only: {
    type: "list",
    value: "NAME,...",
    summary:
      "Runs only these: scenarios, mechanisms such as quorum-writes, power-cuts, disk-faults, partitions, maintenance, stale-connections, members, named or random",
  },
  seconds: {
    type: "number",
    value: "N",
    fraction: true,
    from: 0,
    summary: `Total duration of the random scenarios (default: ${DEFAULT_SECONDS})`,
  },
  seed: { type: "number", value: "N", from: 0, summary: "The random seed (default: 1)" },
  soak: {
    type: "string",
    value: "DURATION",
    summary: "Runs no scenarios, but one run under full load and faults: 90s, 10m or 2h",
  },
  keys: {
    type: "number",
    value: "N",
    ...WORKLOAD_LIMITS.keys,
    summary: "The keys in use at once (default: 4, or 256 with --soak)",
  },
  clients: {
    type: "number",
    value: "N",
    ...WORKLOAD_LIMITS.clients,
    summary: "The transactions that run at once (default: what the store declares)",
  },
  "value-size": {
    type: "number",
    value: "BYTES",
    ...WORKLOAD_LIMITS.valueSize,
    summary: "Pads each value to this size, and checks the padding",
  },
  mutant: { type: "string", value: "NAME", summary: "For the model: injects this bug" },
  misconfig: {
    type: "string",
    value: "NAME",
    summary: "For a real store: uses this unsafe setting",
  },
  disk: { type: "string", value: "ext4|xfs", summary: "The testbed's file system (default: ext4)" },
  "damage-files": { type: "boolean", summary: "Also damages files on nodes that may be wiped" },
  jobs: {
    type: "number",
    value: "N",
    to: 256,
    summary: "Runs N scenarios at once (default: several on the testbed, otherwise 1)",
  },
  "values-only": { type: "boolean", summary: "Ignores the protocol events of the adapter" },
  expect: {
    type: "string",
    value: "FILE",
    summary: "Lists expected failures: a scenario and a rule on each line",
  },
  "fail-fast": { type: "boolean", summary: "Stops after the first unexpected failure" },
  replay: {
    type: "string",
    value: "DIR",
    summary: "Replays the schedule of a saved run",
    besides: [
      "mutant",
      "misconfig",
      "disk",
      "damage-files",
      "values-only",
      "expect",
      "out",
      "keep",
      "json",
      "junit",
      "html",
    ],
  },
  out: { type: "string", value: "DIR", summary: "Where runs are saved (default: counterexamples)" },
  keep: { type: "boolean", summary: "Also saves runs that pass, each with its history for Jepsen" },
  json: { type: "boolean", summary: "Prints the report as JSON" },
  junit: { type: "string", value: "FILE", summary: "Also writes the report as JUnit XML" },
  html: { type: "string", value: "FILE", summary: "Also writes the saved runs as timelines" },
  list: { type: "boolean", summary: "Lists the scenarios", besides: ["only", "json"] },
  ...SHARD_OPTIONS,
  campaign: { type: "boolean", summary: "Gives each shard all scenarios and a seed of its own" },
} as const satisfies Options;

export const names: NamedArguments = {
  title: "Adapters",
  rows: Object.entries(ADAPTERS).map(([name, { summary }]) => [name, summary]),
  more: `Your own store: ${shipped("docs/test_your_store.md")}`,
};

type Values = OptionValues<typeof options>;

/** An adapter, and the command-line arguments that select it again in a replay command. */
interface Chosen {
  readonly open: () => Promise<Target | StoreSource>;
  readonly args: readonly string[];
}

/** Drives the store that `args` name. Throws a {@link UsageError} for wrong arguments. */
export async function run(args: string[], terminal: Io): Promise<number> {
  const end = [...args, "--"].indexOf("--");
  const { values, positionals } = readArguments(args.slice(0, end), options);
  const io = reportingBeside([values.junit, values.html], terminal);
  if (values.list) return list(selectScenarios(values.only), values, io);
  const adapter = await chosenAdapter(positionals, args.slice(end + 1), values);
  const plan = values.replay === undefined ? undefined : await readPlan(values.replay);
  const scenarios = plan ? [replayed(plan)] : chosenScenarios(values);
  const expected = values.expect === undefined ? [] : await readExpectations(values.expect);
  if (values.junit !== undefined) await tryOutput(values.junit, "JUnit report");
  if (values.html !== undefined) await tryOutput(values.html, "page of the explorer");
  if (values.out !== undefined) await tryFolder(values.out);
  const part = await openPart(args, values, scenarios);
  const replayOf = (folder: string) =>
    redoubt(["drive", "--replay", folder, ...adapter.args].map(shellQuoted).join(" "));
  return await untilInterrupted(
    io,
    "the store is stopped, and there is no verdict",
    async (signal) => {
      const driving = { values, seed: part.seed, plan, expected, replayOf, signal };
      const selected = part.scenarios;
      const findings = await driveAll(adapter, selected, driving, io);
      const again = redoubt(["drive", ...args].map(shellQuoted).join(" "));
      const report = driveReport(selected, findings, again);
      await printReport(report, driving, io);
      if (values.html !== undefined) await writeTimelines(values.html, report.scenarios, io);
      const jobs = await part.finish(report, replayOf, io);
      if (findings.error !== undefined) throw new AdapterError(findings.error);
      return EXIT[verdictOfJobs(jobs)];
    },
  );
}

const SECONDS_PER_UNIT: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600 };
const MAX_SOAK_HOURS = 72;

function chosenScenarios({ only, soak: duration }: Values): Scenario[] {
  if (duration === undefined) return selectScenarios(only);
  if (only !== undefined) throw new UsageError("--soak runs no scenarios, so it takes no --only");
  const [, count, unit = ""] = /^(\d+(?:\.\d+)?)([smh])$/.exec(duration) ?? [];
  const seconds = Number(count) * SECONDS_PER_UNIT[unit]!;
  if (seconds > 0 && seconds <= MAX_SOAK_HOURS * 3600) return [soak(seconds)];
  throw new UsageError(
    `--soak takes a duration of up to ${MAX_SOAK_HOURS}h, such as 90s or 10m, not ${duration}`,
  );
}

function workloadOf({ keys, clients, "value-size": valueSize }: Values): WorkloadSettings {
  return { ...keys && { keys }, ...clients && { clients }, ...valueSize && { valueSize } };
}

function list(scenarios: readonly Scenario[], { json }: Values, io: Io): number {
  if (json) io.out(resultsAsJson(scenarios));
  else io.out(scenarios.map((one) => scenarioText(one, pageFor(io))).join("\n"));
  return EXIT.holds;
}

async function chosenAdapter(
  [name, stray]: readonly string[],
  program: readonly string[],
  { mutant, misconfig, disk, ...values }: Values,
): Promise<Chosen> {
  if (disk !== undefined && !FILE_SYSTEMS.includes(disk as FileSystem)) {
    throw unknownName("file system", disk, FILE_SYSTEMS);
  }
  const flags = [
    ...disk === undefined ? [] : ["--disk", disk],
    ...values["damage-files"] ? ["--damage-files"] : [],
    ...values["values-only"] ? ["--values-only"] : [],
  ];
  const isFile = name !== undefined && /[./\\]/.test(name);
  const option = name === "model" ? "mutant" : "misconfig";
  const setting = mutant ?? misconfig;
  if (mutant !== undefined && name !== "model") throw new UsageError("--mutant is for model");
  if (misconfig !== undefined && (name === undefined || name === "model" || isFile)) {
    throw new UsageError("--misconfig is for the real stores that ship");
  }
  if (name === undefined && program[0]) {
    return { open: () => Promise.resolve(program), args: [...flags, "--", ...program] };
  }
  if (name === undefined || stray !== undefined || program.length > 0) {
    const shipping = Object.keys(ADAPTERS).join(", ");
    throw new UsageError(`name one store (${shipping}, or your file), or a program after --`);
  }
  if (isFile) {
    const [path = "", variant] = name.split("#");
    await readable(path, stat(path));
    const source = { url: pathToFileURL(path).href, ...variant && { name: variant } };
    return { open: () => Promise.resolve(source), args: [...flags, name] };
  }
  if (!Object.hasOwn(ADAPTERS, name)) {
    const { message } = unknownName("adapter", name, Object.keys(ADAPTERS));
    throw new UsageError(
      `${message}\n  for your own store, name its file, or put its adapter after --`,
    );
  }
  const { MISCONFIGURATIONS } = await ADAPTERS[name]!.load();
  if (setting === undefined) return { open: () => openShipped(name), args: [...flags, name] };
  if (!Object.hasOwn(MISCONFIGURATIONS, setting)) {
    const what = name === "model" ? "simulated mutant" : "misconfiguration";
    throw unknownName(what, setting, Object.keys(MISCONFIGURATIONS));
  }
  const args = [...flags, name, `--${option}`, setting];
  return { open: () => openShipped(name, setting), args };
}

/** Converts a saved run to a scenario. A user-written schedule may test any mechanism. */
function replayed({ scenario, steps }: Plan & { readonly scenario?: string }): Scenario {
  if (scenario === SOAK) return soak(0);
  const own = { name: "replay", summary: "", mechanisms: MECHANISMS, steps };
  return SCENARIOS.find(({ name }) => name === scenario) ?? own;
}

interface Driving {
  readonly values: Values;
  readonly seed: number;
  readonly plan: Plan | undefined;
  readonly expected: readonly ExpectedFailure[];
  readonly replayOf: (folder: string) => string;
  readonly signal: AbortSignal;
}

/** Runs the scenarios, and prints their results as they come. An error of the adapter ends them. */
async function driveAll(
  adapter: Chosen,
  scenarios: readonly Scenario[],
  { values, ...driving }: Driving,
  io: Io,
): Promise<Findings> {
  const { seconds = DEFAULT_SECONDS } = values;
  const progress = printedProgress(io, scenarios.length, values.json ?? false, driving.replayOf);
  const results: ScenarioResult[] = [];
  let store: Store | undefined;
  try {
    return await runScenarios(await adapter.open(), scenarios, {
      ...driving,
      ...progress,
      seconds,
      jobs: values.jobs,
      failFast: values["fail-fast"],
      fileSystem: values.disk as FileSystem | undefined,
      damageFiles: values["damage-files"],
      valuesOnly: values["values-only"],
      out: values.out ?? "counterexamples",
      keep: values.keep,
      workload: workloadOf(values),
      // Each attempt to shrink a soak is as long as the soak, so the user has to ask for that.
      shrinkSeconds: driving.plan ? undefined : values.soak ? values.seconds : seconds,
      onStart: (started) => store = started,
      onResult(result) {
        results.push(result);
        progress.onResult(result);
      },
    });
  } catch (error) {
    if (!(error instanceof AdapterError || error instanceof ProcessError)) throw error;
    return { store, results, error: error.message };
  } finally {
    progress.done();
  }
}

async function printReport(
  report: DriveReport,
  { values: { json, junit, expect }, replayOf }: Driving,
  io: Io,
): Promise<void> {
  if (json) io.out(resultsAsJson(report));
  else if (report.scenarios.some(({ runs }) => runs > 0) || !report.error) {
    io.out(driveReportText(report, pageFor(io), expect));
  }
  if (junit === undefined) return;
  await writeOutput(junit, "JUnit report", toJunit([testCasesOf(report, replayOf)]), io);
  reportWritten([junit], io);
}

/** Writes an HTML page with the timelines of the saved runs, failed runs first. */
async function writeTimelines(path: string, results: readonly ScenarioResult[], io: Io) {
  const { failed = [], others = [] } = Object.groupBy(
    results,
    ({ failure }) => failure ? "failed" : "others",
  );
  const folders = [...failed, ...others].flatMap(({ folder }) => folder ?? []);
  if (folders.length > 0) await writePage(path, await recordings(folders, io), io);
  else io.err(`No run was saved, so ${path} is not written. --keep also saves passing runs.\n`);
}

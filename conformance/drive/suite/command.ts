/**
 * `drive`: runs a store through the conformance suite.
 *
 * @module
 */
import { stat } from "node:fs/promises";
import { pathToFileURL } from "node:url";
import {
  type CommandModule,
  durationOption,
  EXIT,
  type NamedArguments,
  type Options,
  type OptionValues,
  readArguments,
  resultsAsJson,
  SHARD_OPTIONS,
  unknownName,
  UsageError,
} from "../../cli/command.ts";
import { redoubt, shipped } from "../../cli/installation.ts";
import { type Io, pageFor, shellQuoted } from "../../cli/terminal.ts";
import { type StoreModule, storesIn } from "../api/import_store.ts";
import { importModel, SHIPPED_STORES, shippedStore } from "./shipped_stores.ts";
import type { StoreSource } from "../host/task.ts";
import { runScenarios } from "./jobs.ts";
import { printedProgress } from "./report/progress.ts";
import type { Store, Target } from "../protocol/connection.ts";
import { AdapterError, type Variant } from "../api/adapter.ts";
import { completeFolders } from "./failure_folders.ts";
import { listScenarios } from "./list.ts";
import { type DriveReport, driveReport, type Findings } from "./report/report.ts";
import { scenarioCasesOf } from "./report/test_cases.ts";
import { driveReportText } from "./report/text.ts";
import type { ScenarioResult } from "./result.ts";
import { readPlan, replayScenario } from "../scenarios/replay.ts";
import { WORKLOAD_LIMITS, type WorkloadSettings } from "../schedule/plan.ts";
import type { Scenario } from "../scenarios/scenario.ts";
import { QUICK, quickAmong, SCENARIOS, selectScenarios, TOPICS } from "../scenarios/select.ts";
import { soak } from "../scenarios/drawn.ts";
import { openPart } from "./shard.ts";
import { SHRINK_SECONDS, type SuiteOptions } from "./suite.ts";
import { FILE_SYSTEMS, type FileSystem } from "../testbed/disk.ts";
import {
  readable,
  reportingBeside,
  reportWritten,
  tryFolder,
  tryOutput,
  writeOutput,
} from "../../cli/files.ts";
import { untilInterrupted } from "../../cli/interrupts.ts";
import { Interrupted } from "../../cli/processes.ts";
import { verdictOfJobs } from "../../cli/shards.ts";

const options = {
  quick: {
    type: "boolean",
    summary: "Runs only the scenarios that find the most bugs per minute",
  },
  time: {
    type: "string",
    value: "DURATION",
    summary:
      "Runs for this long (90s, 10m, 2h). Randomized scenarios repeat with new seeds, and the others run as time allows. Also limits a replay (default: 5m for a saved failure)",
  },
  only: {
    type: "list",
    value: "NAME,...",
    summary:
      `Runs only these scenarios. A name is a scenario, one of its runs (NAME:3), a mechanism such as quorum-writes, or a group: ${
        TOPICS.join(", ")
      }, named or random`,
  },
  skip: {
    type: "list",
    value: "NAME,...",
    summary: "Skips these scenarios; accepts the same names as --only",
  },
  runs: {
    type: "number",
    value: "N",
    to: 1_000_000,
    summary:
      "The number of runs of each randomized scenario or of a replay (default: depends on the store)",
  },
  shrink: {
    type: "number",
    value: "SECONDS",
    from: 0,
    summary:
      `The time limit for shrinking a failure and measuring how often it recurs (default: ${SHRINK_SECONDS}; none for a replay or a soak)`,
  },
  states: {
    type: "number",
    value: "N",
    to: 1_000_000,
    summary:
      "The maximum number of crash states or fault injection trials per scenario (default: 6 to 300)",
  },
  "allow-unknown": {
    type: "boolean",
    summary:
      "Exits with 0 even if a scenario is inconclusive, or this machine cannot inject a fault",
  },
  seed: { type: "number", value: "N", from: 0, summary: "The random seed (default: 1)" },
  soak: {
    type: "string",
    value: "DURATION",
    summary:
      "Runs one long test under full load with faults, instead of the scenarios (90s, 10m, 2h)",
  },
  keys: {
    type: "number",
    value: "N",
    ...WORKLOAD_LIMITS.keys,
    summary: "The number of hot keys, which get most operations (default: 4, or 256 with --soak)",
  },
  clients: {
    type: "number",
    value: "N",
    ...WORKLOAD_LIMITS.clients,
    summary: "The number of concurrent transactions (default: what the store declares)",
  },
  "value-size": {
    type: "number",
    value: "BYTES",
    ...WORKLOAD_LIMITS.valueSize,
    summary: "Pads each value to this size (default: mixed sizes up to 20,000)",
  },
  variant: {
    type: "list",
    value: "NAME=VALUE,...",
    summary: "Pins the store's variants to these values (default: they vary between runs)",
  },
  mutant: {
    type: "string",
    value: "NAME",
    summary: "For the model or the cluster: injects this bug",
  },
  misconfig: {
    type: "string",
    value: "NAME",
    summary: "For a real store: uses this unsafe setting",
  },
  disk: { type: "string", value: "ext4|xfs", summary: "The testbed's file system (default: ext4)" },
  "damage-files": {
    type: "boolean",
    summary: "Also corrupts files on nodes whose disks the store can afford to lose",
  },
  jobs: {
    type: "number",
    value: "N",
    to: 256,
    summary:
      "Runs N scenarios at once (default: as many as fit if the store uses the testbed, otherwise 1)",
  },
  "values-only": {
    type: "boolean",
    summary: "Checks only the client history, and ignores the store's protocol events",
  },
  "fail-fast": { type: "boolean", summary: "Stops after the first unexpected failure" },
  replay: {
    type: "string",
    value: "DIR",
    summary:
      "Runs a saved schedule again. A saved failure is repeated until it recurs, or until it would have recurred with 99% probability",
    besides: [
      "variant",
      "runs",
      "time",
      "fail-fast",
      "states",
      "shrink",
      "jobs",
      "allow-unknown",
      "mutant",
      "misconfig",
      "disk",
      "damage-files",
      "values-only",
      "out",
      "keep",
      "verbose",
      "json",
      "junit",
    ],
  },
  out: {
    type: "string",
    value: "DIR",
    summary: "The directory for saved runs (default: counterexamples)",
  },
  keep: { type: "boolean", summary: "Also saves runs that pass, each with its history for Jepsen" },
  verbose: { type: "boolean", summary: "Also reports what was skipped and why, as --only does" },
  json: { type: "boolean", summary: "Prints the report as JSON" },
  junit: { type: "string", value: "FILE", summary: "Also writes the report as JUnit XML" },
  list: {
    type: "boolean",
    summary:
      "Lists the scenarios. Given a store, lists the applicable scenarios and their schedules",
    besides: [
      ..."only skip quick time fail-fast verbose json seed runs variant".split(" "),
      ..."mutant misconfig disk damage-files".split(" "),
    ],
  },
  ...SHARD_OPTIONS,
  campaign: {
    type: "boolean",
    summary: "Runs all scenarios on every shard, with a different seed per shard",
  },
} as const satisfies Options;

const names: NamedArguments = {
  title: "Stores",
  rows: Object.entries(SHIPPED_STORES).map(([name, { summary }]) => [name, summary]),
  more: `Your own store: ${shipped("docs/test_your_store.md")}`,
};

type Values = OptionValues<typeof options>;

/** An adapter, and the command-line arguments that select it again in a replay command. */
interface Chosen {
  readonly open: () => Promise<Target | StoreSource>;
  readonly args: readonly string[];
  /** The store's file, if it has one. */
  readonly source?: StoreModule;
  /** The path of the user's store file, which the last of the `args` names. */
  readonly path?: string;
  /** The options that the store has even if the command line lacks them. */
  readonly defaults?: Pick<SuiteOptions, "damageFiles" | "workload">;
}

/** The command `drive`. */
export const driveCommand: CommandModule = { options, names, run };

/** Drives the store that `args` name. Throws a {@link UsageError} for wrong arguments. */
async function run(args: string[], terminal: Io): Promise<number> {
  const { own, program } = splitAtDashes(args);
  const { values, positionals } = readArguments(own, options);
  const io = reportingBeside([values.junit], terminal);
  // A replay keeps to its time by itself, and takes no new seeds.
  const isTimed = values.time !== undefined && values.replay === undefined;
  const seconds = isTimed ? durationOption("time", values.time!) : undefined;
  const isWithoutStore = positionals.length + program.length === 0;
  if (values.list && isWithoutStore) {
    return await listScenarios(await chosenScenarios(values), values.json, io);
  }
  const adapter = await chosenAdapter(positionals, program, values);
  const scenarios = await chosenScenarios(values);
  if (values.list) {
    const store = {
      options: { ...suiteOptionsOf(values, adapter), seconds },
      subject: await adapter.open(),
    };
    return await listScenarios(scenarios, values.json, io, store);
  }
  if (values.junit !== undefined) await tryOutput(values.junit, "JUnit report");
  if (values.out !== undefined) await tryFolder(values.out);
  const part = await openPart(args, values, scenarios);
  const replayOf = (folder: string) => replayCommand(adapter, folder);
  return await untilInterrupted(
    io,
    "the store is stopped, and the report is incomplete",
    async (signal) => {
      const driving = { values, seed: part.seed, seconds, replayOf, signal };
      const selected = part.scenarios;
      const findings = await driveAll(adapter, selected, driving, io);
      await writeFolders(findings, adapter, values);
      const again = redoubt(["drive", ...args].map(shellQuoted).join(" "));
      const report = driveReport(selected, findings, again);
      await printReport(report, findings.interruption, driving, io);
      const jobs = await part.finish(report, replayOf, io);
      if (findings.interruption !== undefined) throw findings.interruption;
      if (findings.error !== undefined) throw new AdapterError(findings.error);
      // Only `merge` can tell whether all shards have skipped all their scenarios.
      const isIdleShard = values.shard !== undefined &&
        jobs.every(({ verdict }) => verdict === "skipped");
      return isIdleShard ? EXIT.holds : EXIT[verdictOfJobs(jobs)];
    },
  );
}

/** The command that replays a saved run. A `copy` of the user's file takes the place of that file. */
function replayCommand({ args, path }: Chosen, folder: string, copy?: string): string {
  const store = path && copy ? args.with(-1, copy + args.at(-1)!.slice(path.length)) : args;
  return redoubt(["drive", "--replay", folder, ...store].map(shellQuoted).join(" "));
}

/** Separates the arguments of `drive` from the program that follows `--`. */
function splitAtDashes(args: readonly string[]): { own: string[]; program: string[] } {
  const dashes = args.indexOf("--");
  if (dashes < 0) return { own: [...args], program: [] };
  return { own: args.slice(0, dashes), program: args.slice(dashes + 1) };
}

const NOT_QUICK = SCENARIOS.map(({ name }) => name).filter((name) => !QUICK.includes(name));

async function chosenScenarios(
  { only, skip, quick, time, replay, soak: duration }: Values,
): Promise<Scenario[]> {
  if (replay !== undefined) {
    const { scenario, ...plan } = await readPlan(replay);
    return [
      replayScenario(plan, scenario, time === undefined ? time : durationOption("time", time)),
    ];
  }
  const later = quick && only?.find((word) => NOT_QUICK.includes(word.split(":")[0]!));
  if (later) throw new UsageError(`--quick does not have the scenario ${later}`);
  const selected = quick ? quickAmong(selectScenarios(only, skip)) : selectScenarios(only, skip);
  if (selected.length === 0) {
    throw new UsageError(`${quick ? "--quick, " : ""}--only and --skip leave no scenario`);
  }
  if (duration === undefined) return selected;
  const [other] = Object.entries({ only, quick, time }).find(([, value]) => value) ?? [];
  if (other) throw new UsageError(`--soak runs no scenarios, so it takes no --${other}`);
  return [soak(durationOption("soak", duration))];
}

function workloadOf({ keys, clients, "value-size": valueSize }: Values): WorkloadSettings {
  return { ...keys && { keys }, ...clients && { clients }, ...valueSize && { valueSize } };
}

function variantOf({ variant = [] }: Values): Variant {
  const pairs = variant.map((pair) => pair.split("="));
  if (pairs.every(({ length }) => length === 2)) return Object.fromEntries(pairs);
  throw new UsageError(`--variant takes pairs such as layout=index, not ${variant.join()}`);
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
  const hasMachines = name === "model" || name === "cluster";
  const option = hasMachines ? "mutant" : "misconfig";
  const setting = mutant ?? misconfig;
  if (mutant !== undefined && !hasMachines) {
    throw new UsageError("--mutant is for model and cluster");
  }
  if (misconfig !== undefined && (name === undefined || hasMachines || isFile)) {
    throw new UsageError("--misconfig is only for the real stores that ship with Redoubt");
  }
  if (name === undefined && program[0]) {
    return { open: () => Promise.resolve(program), args: [...flags, "--", ...program] };
  }
  if (name === undefined || stray !== undefined || program.length > 0) {
    const shipping = Object.keys(SHIPPED_STORES).join(", ");
    throw new UsageError(`name one store (${shipping}, or your file), or a program after --`);
  }
  if (isFile) {
    const [path = "", variant] = name.split("#");
    await readable(path, stat(path));
    const source = { url: pathToFileURL(path).href, ...variant && { name: variant } };
    return { open: () => Promise.resolve(source), source, path, args: [...flags, name] };
  }
  if (!Object.hasOwn(SHIPPED_STORES, name)) {
    const { message } = unknownName("adapter", name, Object.keys(SHIPPED_STORES));
    throw new UsageError(
      `${message}\n  for your own store, name its file, or put its adapter after --`,
    );
  }
  const { settings, ...chosen } = await namedAdapter(name, setting);
  if (setting === undefined) return { ...chosen, args: [...flags, name] };
  if (!settings.includes(setting)) {
    throw unknownName(hasMachines ? "mutant" : "misconfiguration", setting, settings);
  }
  return { ...chosen, args: [...flags, name, `--${option}`, setting] };
}

/** Finds the model or a store that ships. With a `setting`, also lists the valid settings. */
async function namedAdapter(
  name: string,
  setting: string | undefined,
): Promise<Omit<Chosen, "args"> & { readonly settings: readonly string[] }> {
  if (name === "model") {
    const { CLUSTER_MUTANTS } = await import("../../cluster/mutants.ts");
    const { MODEL_DEFAULTS, open } = await importModel();
    return {
      open: () => Promise.resolve(open({ mutant: setting })),
      defaults: MODEL_DEFAULTS,
      settings: Object.keys(CLUSTER_MUTANTS),
    };
  }
  const source = shippedStore(name, setting);
  const open = () => Promise.resolve(source);
  if (setting === undefined) return { open, source, settings: [] };
  try {
    const stores = await storesIn(source.url);
    return { open, source, settings: [...stores.keys()].filter((one) => one !== "default") };
  } catch (error) {
    if (!(error instanceof AdapterError)) throw error;
    // A missing server is an error of the suite, which `--json` and `--junit` must report.
    return { open: () => Promise.reject(error), settings: [setting] };
  }
}

/** Each attempt to shrink a soak takes as long as the soak, and a saved run is usually shrunk already. */
function shrinkSecondsOf({ shrink, soak, replay }: Values): number | undefined {
  if (shrink === 0) return undefined;
  return shrink ?? (soak === undefined && replay === undefined ? SHRINK_SECONDS : undefined);
}

interface Driving {
  readonly values: Values;
  readonly seed: number;
  /** The value of `--time`. */
  readonly seconds: number | undefined;
  readonly replayOf: (folder: string) => string;
  readonly signal: AbortSignal;
}

function suiteOptionsOf(values: Values, { defaults }: Chosen): SuiteOptions {
  return {
    seed: values.seed ?? 1,
    runs: values.runs,
    states: values.states,
    skip: values.skip,
    failFast: values["fail-fast"],
    fileSystem: values.disk as FileSystem | undefined,
    damageFiles: values["damage-files"] || defaults?.damageFiles,
    valuesOnly: values["values-only"],
    out: values.out ?? "counterexamples",
    keep: values.keep,
    workload: { ...defaults?.workload, ...workloadOf(values) },
    variant: variantOf(values),
    shrinkSeconds: shrinkSecondsOf(values),
  };
}

/** Runs the scenarios, and prints their results as they come. An error or an interrupt ends them. */
async function driveAll(
  adapter: Chosen,
  scenarios: readonly Scenario[],
  { values, ...driving }: Driving,
  io: Io,
): Promise<Findings & { readonly interruption?: Interrupted }> {
  const progress = printedProgress(io, values.json ?? false);
  const results: ScenarioResult[] = [];
  let store: Store | undefined;
  try {
    return await runScenarios(await adapter.open(), scenarios, {
      ...suiteOptionsOf(values, adapter),
      ...driving,
      ...progress,
      jobs: values.jobs,
      onStart(started, applicable) {
        store = started;
        progress.onStart(started, applicable);
      },
      onResult(result) {
        results.push(result);
        progress.onResult(result);
      },
    });
  } catch (error) {
    if (error instanceof Interrupted) return { store, results, interruption: error };
    if (!(error instanceof AdapterError)) throw error;
    return { store, results, error: error.message };
  } finally {
    progress.done();
  }
}

/** Completes the folders of the failures. */
async function writeFolders({ store, results }: Findings, adapter: Chosen, values: Values) {
  if (store === undefined) return;
  await completeFolders(results, {
    store,
    source: adapter.source,
    setting: values.mutant ?? adapter.source?.name,
    replayOf: (folder, copy) => replayCommand(adapter, folder, copy),
    fileSystem: values.disk ?? "ext4",
  });
}

/** Writes the files first, because Ctrl-C may also have ended the reader of standard output. */
async function printReport(
  report: DriveReport,
  interruption: Interrupted | undefined,
  { values, replayOf }: Driving,
  io: Io,
): Promise<void> {
  const { json, junit, "allow-unknown": allowUnknown } = values;
  const { verbose, only, replay, soak } = values;
  const hasRun = report.scenarios.some(({ runs }) => runs > 0);
  const isBrief = hasRun && !(verbose || only || replay || soak);
  if (junit !== undefined) {
    const cases = scenarioCasesOf(report, { allowUnknown, replayOf }, interruption?.message);
    const { toJunit } = await import("../../check/report/junit.ts");
    await writeOutput(junit, "JUnit report", toJunit([cases]), io);
  }
  if (json) io.out(resultsAsJson(report));
  else if (hasRun || !report.error) {
    io.out(driveReportText(report, pageFor(io), { isBrief, replayOf }));
  }
  if (junit !== undefined) reportWritten([junit], io);
}

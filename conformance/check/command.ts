/**
 * `check`: checks invariants on recorded traces.
 *
 * @module
 */
import { type Level, LEVELS } from "../../spec/history/mod.ts";
import { type Located, print, readTrace } from "../../traces/mod.ts";
import {
  acceptedLines,
  checkBatches,
  checkInput,
  type CheckOptions,
  hasHexLsns,
} from "./check_trace.ts";
import { withExpected } from "./expected.ts";
import { findTraces, type InputTrace, tracesAt } from "./inputs.ts";
import { mergedIfOneRun } from "./merge.ts";
import {
  type FileReport,
  passes,
  type Report,
  reportOf,
  untriggeredOwn,
  violatedIn,
} from "./report/report.ts";
import { selectInvariants } from "./selection.ts";
import { shrink } from "./shrink.ts";
import { traceBytes } from "./sniff.ts";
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
  unknownName,
  UsageError,
} from "../cli/command.ts";
import { redoubt, shipped } from "../cli/installation.ts";
import {
  countOf,
  formatCount,
  type Io,
  pageFor,
  PLAIN_PAGE,
  printable,
  printableLines,
  shellQuoted,
  statusLine,
  wrap,
} from "../cli/terminal.ts";
import { testCasesOf } from "./report/test_cases.ts";
import { errorText, fileRow, fileText, summaryText, violationsText } from "./report/text.ts";
import { titleOf } from "./report/violation.ts";
import { reportingBeside, reportWritten, STDIN, tryOutput, writeOutput } from "../cli/files.ts";
import { type JobResult, openShard } from "../cli/shards.ts";

const CHECKING = ["only", "except", "invariants", "merge", "separate", "allow-unknown"];
const REPORTING = [...CHECKING, "consistency", "retain", "html", "junit", ...SHARDING];

const options = {
  all: { type: "boolean", summary: "Lists every invariant, and explains every violation" },
  "allow-unknown": { type: "boolean", summary: "Exits with 0 even if an invariant is unknown" },
  consistency: {
    type: "string",
    value: "LEVEL",
    summary: `Checks a client history at this level: ${LEVELS.join(", ")} (default: the first)`,
  },
  only: {
    type: "list",
    value: "NAME,...",
    summary: "Checks only these invariants, by name or code; D1 means D1a, D1b and so on",
  },
  except: { type: "list", value: "NAME,...", summary: "Skips these invariants" },
  invariants: {
    type: "string",
    multiple: true,
    value: "FILE",
    summary: "Also checks the invariants that this module exports",
  },
  merge: {
    type: "boolean",
    summary: "Merges per-node traces into one (default if they appear to come from the same run)",
  },
  separate: { type: "boolean", summary: "Checks each trace on its own" },
  retain: {
    type: "number",
    value: "N",
    summary: "Keeps at least the latest N records in memory (default: 100000)",
  },
  json: { type: "boolean", summary: "Prints the report as JSON", besides: REPORTING },
  junit: { type: "string", value: "FILE", summary: "Also writes the report as JUnit XML" },
  html: {
    type: "string",
    value: "FILE",
    summary:
      "Also writes an HTML explorer page that contains the traces and opens at the violation",
  },
  shrink: {
    type: "boolean",
    summary: "Prints a minimal trace with the same first violation",
    besides: CHECKING,
  },
  ...SHARD_OPTIONS,
} as const satisfies Options;

type CheckValues = OptionValues<typeof options>;

/** The page for `check --html`, prepared before the traces are checked and written afterwards. */
export interface TracePage {
  /** The input traces, buffered so that even standard input can be read again. */
  readonly traces: readonly InputTrace[];
  /**
   * Writes the page. `options` are those of the command line that decide the verdict.
   *
   * @throws {UsageError} If the traces are too large for a page.
   */
  write(report: Report, options: string, io: Io): Promise<void>;
}

/** Prepares the page at `path`. Throws a {@link UsageError} if it cannot be written. */
export type PrepareTracePage = (
  path: string,
  inputs: readonly InputTrace[],
) => Promise<TracePage>;

/** The command `check`. */
export function checkCommand(preparePage: PrepareTracePage): CommandModule {
  return { options, run: (args, io) => run(args, io, preparePage) };
}

/** Checks the traces at a path as `check --only` does, and prints the result without the skipped files. */
export async function checkPath(
  path: string,
  io: Io,
  how: Pick<CheckValues, "only"> = {},
): Promise<Report> {
  const traces = await mergedAsAsked(await tracesAt(path, new Set()), {}, io);
  const report = reportOf(await checkEach(traces, how, {}, io));
  io.out(summaryText(report, shrinkCommand(report, [path], how), pageFor(io), {}));
  return report;
}

/** Checks the traces that `args` name. Throws a {@link UsageError} for wrong arguments. */
async function run(args: string[], terminal: Io, preparePage: PrepareTracePage): Promise<ExitCode> {
  const { values, positionals } = readArguments(args, options);
  const { junit, html } = values;
  const io = reportingBeside([junit, html], terminal);
  const consistency = levelNamed(values.consistency);
  const how = { ...values, consistency, invariants: await ownInvariants(values.invariants) };
  selectInvariants(how); // rejects a wrong name before any trace is read
  if (positionals.length === 0) throw new UsageError("no trace is named: a file, a folder or -");
  if (junit !== undefined) await tryOutput(junit, "JUnit report");
  const inputs = await findTraces(positionals, io);
  const page = html === undefined ? undefined : await preparePage(html, inputs);
  const traces = await mergedAsAsked(page?.traces ?? inputs, values, io);
  if (values.shrink) return await printShrunk(traces, how, values, io);
  const paths = [...inputs.map(({ name }) => name), ...values.invariants ?? []];
  const shard = await openShard(["check", ...args], values, traces, ({ name }) => name, paths);
  const files = await checkEach(shard?.jobs ?? traces, how, values, io);
  if (consistency !== undefined && !files.some(({ isHistory }) => isHistory)) {
    io.err("note: --consistency had no effect: it applies to client histories, not to traces\n");
  }
  const report = reportOf(files, values["allow-unknown"]);
  if (values.json) io.out(resultsAsJson(report));
  else io.out(summaryText(report, shrinkCommand(report, args, values), pageFor(io), values));
  if (junit !== undefined) await writeJunit(junit, report, io);
  await shard?.save(files.map((file) => jobResultOf(file, values)), io);
  await page?.write(report, verdictOptionsText(values), io);
  return EXIT[report.verdict];
}

/** The options that decide a verdict, as on a command line. */
function verdictOptionsText(values: CheckValues): string {
  const names = ["invariants", "only", "except", "consistency", "retain", "allow-unknown"] as const;
  return names.flatMap((name) => {
    const value = values[name];
    if (value === undefined) return [];
    return value === true ? `--${name}` : [value].flat().map((one) => `--${name} ${one}`);
  }).join(" ");
}

function levelNamed(name: string | undefined): Level | undefined {
  const level = LEVELS.find((level) => level === name);
  if (level !== name) throw unknownName("consistency level", name!, LEVELS);
  return level;
}

function jobResultOf(file: FileReport, values: CheckValues): JobResult {
  const { verdict } = reportOf([file], values["allow-unknown"]);
  const checked = verdict === "unreadable" ? "" : fileText(file, PLAIN_PAGE, values);
  const text = checked + (errorText(file) ?? "");
  // A trace of another shard may trigger the user's invariants that this trace does not.
  const isSkipped = untriggeredOwn([file]).length > 0 && passes(file, values["allow-unknown"]);
  return { job: file.file, verdict: isSkipped ? "skipped" : verdict, text, report: file };
}

async function ownInvariants(paths: readonly string[] = []) {
  if (paths.length === 0) return [];
  return await (await import("./invariant_file.ts")).loadInvariants(paths);
}

async function mergedAsAsked(
  traces: readonly InputTrace[],
  { merge, separate }: CheckValues,
  io: Io,
): Promise<readonly InputTrace[]> {
  if (merge && separate) throw new UsageError("--merge and --separate cannot be given together");
  return await mergedIfOneRun(
    traces,
    (note) => io.err(`note: ${note}\n`),
    separate ? false : merge,
  );
}

/** Checks the traces in order, and prints each result as soon as it is known. */
async function checkEach(
  traces: readonly InputTrace[],
  how: CheckOptions,
  values: CheckValues,
  io: Io,
): Promise<FileReport[]> {
  const files: FileReport[] = [];
  for (const trace of traces) {
    const file = await checkFile(trace, how, io);
    files.push(file);
    if (!values.json) printFile(file, traces.length === 1, values, io);
  }
  return files;
}

/** Checks one trace, and shows its progress if standard error is a terminal. */
async function checkFile(trace: InputTrace, how: CheckOptions, io: Io): Promise<FileReport> {
  const { name: file, size } = trace;
  const status = io.terminal ? statusLine(io) : undefined;
  const start = performance.now();
  let read = 0;
  const counter = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, controller) {
      read += chunk.length;
      controller.enqueue(chunk);
    },
  });
  const showProgress = (events: number) =>
    status?.show(() => {
      const rate = Math.round(1000 * events / (performance.now() - start));
      const part = size ? `  ${Math.min(99, Math.floor(100 * read / size))}%` : "";
      return `${file}${part}  ${formatCount(events)} events  ${formatCount(rate)}/s`;
    });
  try {
    const open = status ? async () => (await trace.open()).pipeThrough(counter) : trace.open;
    const report = await checkInput({ ...trace, open }, how, showProgress);
    return trace.placed ? report : await withExpected(report);
  } finally {
    status?.done();
  }
}

/**
 * Prints the result for one trace: in full if it is the only trace. Otherwise prints its
 * violations, and a summary row if it is unknown or `--all` is set.
 */
function printFile(file: FileReport, isSingle: boolean, values: CheckValues, io: Io): void {
  const page = pageFor(io);
  if (file.verdict !== "unreadable") {
    io.out(isSingle ? fileText(file, page, values) : violationsText(file, page, values));
    if (!isSingle && (file.verdict === "unknown" || values.all)) io.out(fileRow(file, page));
  }
  printError(file, io);
}

/** Prints why a trace cannot be read to its end, if that is so. */
function printError(file: FileReport, io: Io): void {
  if (file.error === undefined) return;
  const format = file.error.line === undefined
    ? ""
    : `  format: ${shipped(file.isHistory ? "docs/client_histories.md" : "traces/README.md")}\n`;
  const label = file.verdict === "violated" ? "note" : "error";
  io.err(`${label}: ${printableLines(errorText(file)!)}\n${format}`);
}

/** Returns the command that shrinks the checked trace, if `--shrink` can be added to this one. */
function shrinkCommand(
  { files }: Report,
  args: readonly string[],
  values: CheckValues,
): string | undefined {
  if (files.length > 1 || files[0]!.file === STDIN || files[0]!.isHistory) return undefined;
  if (Object.keys(values).some((name) => name !== "all" && !CHECKING.includes(name))) {
    return undefined;
  }
  const same = args.filter((arg) => arg !== "--all").map(shellQuoted);
  return [redoubt("check"), ...same, "--shrink"].join(" ");
}

async function writeJunit(path: string, report: Report, io: Io): Promise<void> {
  const { toJunit } = await import("./report/junit.ts");
  await writeOutput(path, "JUnit report", toJunit(testCasesOf(report)), io);
  reportWritten([path], io);
}

/** Prints a minimal trace with the same first violation. The exit code is that of the check. */
async function printShrunk(
  [trace, ...others]: readonly InputTrace[],
  how: CheckOptions,
  values: CheckValues,
  io: Io,
): Promise<ExitCode> {
  if (trace === undefined || others.length > 0) throw new UsageError("--shrink takes one trace");
  const { file, lines } = await readUpToViolation(trace, how);
  const shrunk = file.verdict === "violated" ? shrinkViolation(file, lines, how) : undefined;
  if (shrunk === undefined) {
    if (file.error !== undefined) printFile(file, true, values, io);
    else io.err(`${printable(file.file)}: no violation was found, so there is nothing to shrink\n`);
    return EXIT[reportOf([file], values["allow-unknown"]).verdict];
  }
  const { lines: left, found, isMinimal } = shrunk;
  const lsn = left.some(({ text }) => hasHexLsns(text)) ? "hex" : "decimal";
  const title = `Violates ${titleOf(found.invariant)}: ${printable(found.violation.why)}`;
  for (const line of wrap(title, io.columns - 2)) io.out(`# ${line}\n`);
  for (const { event, line } of left) {
    io.out(`${print(event, { lsn })}${line === found.line ? "  # violation" : ""}\n`);
  }
  const note = isMinimal ? "" : "; stopped at the work limit, so shrinking again may remove more";
  io.err(`${formatCount(left.length)} of ${countOf(file.events, "event")} left${note}\n`);
  printError(file, io);
  return EXIT.violated;
}

function shrinkViolation(file: FileReport, lines: readonly Located[], how: CheckOptions) {
  const { event: header } = lines[0]!;
  const invariants = selectInvariants(how, header.kind === "trace" ? header : undefined);
  if (file.error === undefined) return shrink(lines, invariants);
  // Other invariants may seem violated only because the rest of the trace is missing.
  const violated = violatedIn(file).map(({ id }) => id);
  return shrink(acceptedLines(lines), invariants.filter(({ id }) => violated.includes(id)));
}

/** Checks a whole trace, and keeps its lines until a violation is found. */
async function readUpToViolation(trace: InputTrace, how: CheckOptions) {
  const { name, placed, hasWholePast } = trace;
  const bytes = await traceBytes(trace, "--shrink");
  const lines: Located[] = [];
  let isViolated = false;
  async function* batches() {
    for await (const batch of readTrace(bytes, { file: name })) {
      if (!isViolated) { for (const located of batch) lines.push(located); }
      yield batch;
    }
  }
  const file = await checkBatches(
    batches(),
    { ...how, file: name, hasWholePast },
    (_, is) => isViolated = is,
  );
  return { file: placed?.(file) ?? file, lines };
}

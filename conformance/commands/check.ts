/**
 * `check`: judges recorded traces.
 *
 * @module
 */
import {
  type FirstViolation,
  type Invariant,
  invariants,
  type LineOrders,
  ordersOf,
  TraceChecker,
} from "../../spec/mod.ts";
import { type Located, print, readTrace, TraceError, type TraceEvent } from "../../traces/mod.ts";
import {
  EXIT,
  type ExitCode,
  type Options,
  type OptionValues,
  readArguments,
  SHARD_OPTIONS,
  SHARDING,
  UsageError,
} from "../command.ts";
import {
  findTraces,
  type InputTrace,
  reportingBeside,
  reportWritten,
  tryOutput,
  writeOutput,
} from "../files.ts";
import { redoubt, shipped } from "../installation.ts";
import { judgeBatches, selectInvariants } from "../judge.ts";
import { areLogsOfOneRun, mergedTrace } from "../merge.ts";
import { emptyTraces, type FileReport, type Report, reportOf } from "../report.ts";
import { shellQuoted } from "../reports/explain.ts";
import {
  fileRow,
  fileText,
  invariantListText,
  isSummedUp,
  nothingJudgedText,
  runText,
  violationsText,
} from "../reports/text.ts";
import { shrink } from "../shrink.ts";
import {
  countOf,
  formatCount,
  type Io,
  type Page,
  pageFor,
  printable,
  printableLines,
  statusLine,
  wrap,
} from "../terminal.ts";
import { hasHexLsns } from "../violation_context.ts";

export const options = {
  all: { type: "boolean", summary: "Lists every invariant, and explains every violation" },
  json: {
    type: "boolean",
    summary: "Prints the report as one JSON document",
    besides: [
      "list",
      "html",
      "junit",
      "merge",
      "separate",
      "only",
      "except",
      "strict",
      ...SHARDING,
    ],
  },
  merge: {
    type: "boolean",
    summary:
      "Judges the traces as one: each is the log of one node. The default if they look like logs " +
      "of one run",
  },
  separate: { type: "boolean", summary: "Judges each trace on its own, whatever it looks like" },
  only: { type: "list", value: "CODE,...", summary: "Judges only these invariants, by code or id" },
  except: { type: "list", value: "CODE,...", summary: "Leaves these invariants out" },
  html: {
    type: "string",
    value: "FILE",
    summary:
      "Writes the explorer with the traces inside, opened at the violation; it judges by every invariant",
  },
  junit: { type: "string", value: "FILE", summary: "Writes the report as JUnit XML, too" },
  tap: {
    type: "boolean",
    summary: "Prints the report in the Test Anything Protocol",
    besides: ["html", "junit", "merge", "separate", "only", "except", "strict", ...SHARDING],
  },
  strict: { type: "boolean", summary: "Exits with 2 if any invariant is unjudged" },
  shrink: {
    type: "boolean",
    summary: "Prints a smallest trace that still violates the invariant that is violated first",
    besides: ["merge", "only", "except"],
  },
  list: {
    type: "boolean",
    summary: "Lists the invariants with their sources, and judges nothing",
    besides: ["json", "only", "except"],
  },
  quiet: { type: "boolean", summary: "Prints violations and errors only" },
  ...SHARD_OPTIONS,
} as const satisfies Options;

type CheckValues = OptionValues<typeof options>;

/** The page that says how a trace is written. */
const FORMAT_PAGE = shipped("traces/README.md");

/** Judges what `args` name and gives the exit code. Throws a {@link UsageError} for wrong arguments. */
export async function run(args: string[], terminal: Io): Promise<ExitCode> {
  const { values, positionals } = readArguments(args, options);
  const { junit, html } = values;
  const io = (junit ?? html) === undefined ? terminal : reportingBeside([junit, html], terminal);
  const asked = selectInvariants(values);
  if (values.list) {
    io.out(values.json ? listJson(asked) : invariantListText(asked, pageFor(io)));
    return EXIT.holds;
  }
  if (positionals.length === 0) throw new UsageError("no trace is named: a file, a folder or -");
  if (junit !== undefined) await tryOutput(junit, "JUnit report");
  const inputs = await findTraces(positionals, io);
  const page = html === undefined
    ? undefined
    : await (await import("../explorer/write.ts")).tracePage(html, inputs);
  const named = page?.traces ?? inputs;
  if (values.merge && values.separate) {
    throw new UsageError("--merge and --separate cannot be given together");
  }
  const isOneRun = values.merge ||
    !values.separate && named.length > 1 && await areLogsOfOneRun(named);
  if (isOneRun && io.distribute) {
    throw new UsageError(
      "the logs of one run are one trace, which --shard cannot split; --separate judges each on its own",
    );
  }
  const found = isOneRun ? [mergedTrace(named, (note) => io.err(`note: ${note}\n`))] : named;
  if (values.shrink) return await printShrunk(found, asked, io);
  const some = asked.length < invariants.length;
  const merged = await io.distribute?.({
    all: found,
    name: ({ name }) => name,
    file: ({ name }) => name,
    run: (traces) => Array.fromAsync(traces, (trace) => judgeFile(trace, asked, io)),
  });
  const files: FileReport[] = [];
  for (const [i, source] of found.entries()) {
    const judged = merged?.[i] ?? await judgeFile(source, asked, io);
    const file = source.placed?.(judged) ?? judged;
    files.push(file);
    printFile(file, { ...values, some, isOnly: found.length === 1 }, io);
  }
  const report = reportOf(files, { some });
  const empty = report.verdict === "unjudged" ? emptyTraces(report, { some }) : [];
  const isEmpty = empty.length > 0;
  if (values.json) io.out(`${JSON.stringify(report, null, 2)}\n`);
  else if (!values.quiet && !values.tap) printSummary(report, args, { ...values, isEmpty }, io);
  if (values.tap || junit !== undefined) await writeTestCases(report, values, some, io);
  await page?.write(files, io);
  for (const file of empty) io.err(`error: ${nothingJudgedText(file, pageFor(io).width)}\n`);
  return checkExitCode(report, values.strict ?? false, some);
}

/**
 * The exit code: unreadable outranks violated, which outranks unjudged. A trace in which nothing
 * can be judged is a usage error, except with `strict`. `some`: were only some invariants asked?
 */
export function checkExitCode(report: Report, strict: boolean, some = false): ExitCode {
  const { verdict, totals } = report;
  if (verdict === "unjudged") {
    if (strict) return EXIT.unjudged;
    return emptyTraces(report, { some }).length > 0 ? EXIT.unreadable : EXIT.holds;
  }
  if (verdict !== "holds") return EXIT[verdict];
  return strict && totals.unjudged > 0 ? EXIT.unjudged : EXIT.holds;
}

/** Judges one trace, with its progress on standard error if that is a terminal. */
async function judgeFile(
  { name, size, open }: InputTrace,
  asked: readonly Invariant[],
  io: Io,
): Promise<FileReport> {
  if (!io.terminal) {
    return await judgeBatches(readTrace(await open(), { file: name }), asked, { file: name });
  }
  const { show, done } = statusLine(io);
  const start = performance.now();
  let [read, events] = [0, 0];
  const counted = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, controller) {
      read += chunk.length;
      controller.enqueue(chunk);
    },
  });
  const judged = (count: number) => {
    events += count;
    show(() => {
      const rate = Math.round(1000 * events / (performance.now() - start));
      const part = size ? `  ${Math.min(99, Math.floor(100 * read / size))}%` : "";
      return `${name}${part}  ${formatCount(events)} events  ${formatCount(rate)}/s`;
    });
  };
  try {
    const batches = readTrace((await open()).pipeThrough(counted), { file: name });
    return await judgeBatches(batches, asked, { file: name, judged });
  } finally {
    done();
  }
}

interface PrintedFile extends CheckValues {
  /** Were only some invariants asked? A trace need not show them then. */
  readonly some: boolean;
  /** Is it the only trace of this run? */
  readonly isOnly: boolean;
}

/**
 * A single trace is reported in full; of several, only violations and those with nothing to judge.
 */
function printFile(file: FileReport, how: PrintedFile, io: Io): void {
  if (how.json || how.tap) return;
  const page = pageFor(io);
  if (file.error !== undefined) {
    const format = file.error.line === undefined ? "" : `  format: ${FORMAT_PAGE}\n`;
    return io.err(`error: ${printableLines(file.error.message)}\n${format}`);
  }
  if (how.isOnly && !how.quiet) return io.out(fileText(file, page, how));
  io.out(violationsText(file, page, how));
  if (how.quiet) return;
  if (how.all || file.verdict === "unjudged" && !how.some) io.out(fileRow(file, page));
}

function printSummary(
  report: Report,
  args: readonly string[],
  values: CheckValues & { readonly isEmpty: boolean },
  io: Io,
): void {
  const page = pageFor(io);
  const { files, verdict } = report;
  if (files.every(({ error }) => error !== undefined)) return;
  if (files.length > 1) io.out(`${values.all ? "\n" : ""}${runText(report, page, values)}`);
  if (values.isEmpty) return;
  const passes = verdict === "holds" || verdict === "unjudged";
  if (passes) io.out(`\n${lastWord(files, page)}\n`);
  if (values.all || !files.some((file) => isSummedUp(file.invariants))) return;
  const next = [redoubt("check"), ...args.map(shellQuoted), "--all"].join(" ");
  io.out(`${passes ? "" : "\n"}${page.style.strong("Next")}  ${next}\n`);
}

/** A doubt may hide a lost commit, so it is not passed over in green. */
function lastWord(files: readonly FileReport[], { style }: Page): string {
  const doubtful = files.flatMap(({ invariants }) => invariants.filter(({ inDoubt }) => inDoubt));
  const codes = [...new Set(doubtful.map(({ code }) => code))];
  if (codes.length === 0) return style.good("No invariant is violated.");
  const named = codes.length > 5 ? countOf(codes.length, "invariant") : codes.join(", ");
  return style.unsure(`No violation is proved, but ${named} may be violated.`);
}

async function writeTestCases(
  report: Report,
  { strict = false, tap, junit, quiet }: CheckValues,
  some: boolean,
  io: Io,
): Promise<void> {
  const { testCasesOf, toJunit, toTap } = await import("../reports/test_cases.ts");
  const cases = testCasesOf(report, { strict, some });
  if (tap) io.out(toTap(cases));
  if (junit === undefined) return;
  await writeOutput(junit, "JUnit report", toJunit(cases), io);
  if (!quiet) reportWritten([junit], io);
}

function listJson(listed: readonly Invariant[]): string {
  const rows = listed.map(({ id, code, statement, source, needs }) => ({
    id,
    code,
    statement,
    source,
    needs,
  }));
  return `${JSON.stringify(rows, null, 2)}\n`;
}

// `check --shrink`: a smallest trace that still violates the same invariant.

async function printShrunk(
  [source, ...others]: readonly InputTrace[],
  asked: readonly Invariant[],
  io: Io,
): Promise<ExitCode> {
  if (source === undefined || others.length > 0) throw new UsageError("--shrink takes one trace");
  try {
    const { events, violated, form, isJudged, isInDoubt } = await readUpToViolation(source, asked);
    if (violated === undefined) {
      const none = isInDoubt
        ? "no violation is proved"
        : isJudged
        ? "no invariant is violated"
        : "nothing in it can be judged";
      const lead = isJudged ? "" : "error: ";
      io.err(`${lead}${printable(source.name)}: ${none}, so there is nothing to shrink\n`);
      return isJudged ? EXIT.holds : EXIT.unreadable;
    }
    const small = shrink(events, violated);
    const title = `Breaks ${violated.code} on its last line: ${violated.statement}`;
    io.out(wrap(title, io.columns - 2).map((line) => `# ${line}\n`).join(""));
    io.out(small.map((event) => `${print(event, { lsn: form })}\n`).join(""));
    const upTo = `${formatCount(events.length)} up to the violation`;
    io.err(`${countOf(small.length, "event")} left of ${upTo}\n`);
    return EXIT.violated;
  } catch (error) {
    if (!(error instanceof TraceError)) throw error;
    io.err(`error: ${printableLines(error.message)}\n  format: ${FORMAT_PAGE}\n`);
    return EXIT.unreadable;
  }
}

interface TraceUpToViolation {
  /** The events up to the first that violates an invariant. */
  readonly events: readonly TraceEvent[];
  /** That invariant. */
  readonly violated?: Invariant;
  /** Did the trace put any invariant to the test? */
  readonly isJudged: boolean;
  /** May one be violated, though none is proved to be? */
  readonly isInDoubt?: boolean;
  /** How the trace writes its LSNs. */
  readonly form: "hex" | "decimal";
}

async function readUpToViolation(
  { name, open }: InputTrace,
  asked: readonly Invariant[],
): Promise<TraceUpToViolation> {
  const events: TraceEvent[] = [];
  let form: TraceUpToViolation["form"] = "decimal";
  let orders: LineOrders<Located> | undefined;
  let checker = new TraceChecker(asked);
  const judge = ({ event, line }: Located) => {
    events.push(event);
    checker.take(event, line);
  };
  const upTo = ({ event, invariant }: FirstViolation): TraceUpToViolation => {
    const violated = asked.find(({ code }) => code === invariant.code)!;
    return { events: events.slice(0, events.indexOf(event) + 1), violated, form, isJudged: true };
  };
  for await (const batch of readTrace(await open(), { file: name })) {
    if (orders === undefined) {
      orders = ordersOf(batch[0]?.event, asked, judge);
      checker = new TraceChecker(orders.invariants);
    }
    for (const line of batch) orders.take(line);
    if (batch.some(({ text }) => hasHexLsns(text))) form = "hex";
    // By wall clocks, a later line may put a violation in doubt.
    const [first] = orders.invariants === asked ? checker.violations : [];
    if (first !== undefined) return upTo(first);
  }
  orders?.end();
  const verdicts = checker.finish().map((verdict) => orders?.verdict(verdict) ?? verdict);
  const first = checker.violations.find((one) => verdicts.some(({ found }) => found === one));
  if (first !== undefined) return upTo(first);
  const isInDoubt = verdicts.some(({ inDoubt }) => inDoubt);
  const isJudged = isInDoubt || verdicts.some(({ verdict }) => verdict === "holds");
  return { events, form, isJudged, isInDoubt };
}

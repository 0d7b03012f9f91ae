/**
 * A recorded trace in a test of any runner: as one assertion, or as a step for each invariant.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { ORDERS_NOT_TRIED } from "../spec/mod.ts";
import { MERGED, tracesAt } from "./files.ts";
import { redoubt } from "./installation.ts";
import { checkTrace, type InvariantSelection, type TraceSource } from "./judge.ts";
import { areLogsOfOneRun, mergedTrace } from "./merge.ts";
import { type FileReport, type InvariantReport, showsNothing } from "./report.ts";
import { explain, shellQuoted } from "./reports/explain.ts";
import { assumptionsOf, doubtsOf, nothingJudgedText } from "./reports/text.ts";
import { countOf, PLAIN, printable } from "./terminal.ts";

/** How a trace is tested. */
export interface ConformsOptions extends InvariantSelection {
  /** True: an invariant that could not be judged fails. So does one that `only` names. */
  readonly strict?: boolean;
}

/** One step of a test. */
export interface InvariantStep {
  /** Code and id of the invariant, and how often it was checked. */
  readonly name: string;
  /** Throws the argument if the invariant is violated. */
  readonly fn: () => void;
}

/**
 * Asserts that a trace violates no invariant: `await conforms("run.trace")`. Warns on the console
 * where an invariant is in doubt, or wall clocks allow more orders than were tried.
 *
 * @param source A file, a folder with the logs of the nodes of one run, or the trace itself; a
 * string of more than one line is its text.
 * @throws {Error} with the argument for each violation, the earliest first; also for a trace that
 * cannot be read or shows nothing.
 */
export async function conforms(
  source: TraceSource | URL,
  options: ConformsOptions = {},
): Promise<void> {
  const { file, asked, doubts, isFile } = await judged(source, options);
  const lineOf = ({ violation }: InvariantReport) => violation?.line ?? Number.MAX_SAFE_INTEGER;
  const failed = asked.filter(({ verdict }) => verdict !== "holds")
    .sort((a, b) => lineOf(a) - lineOf(b));
  if (assumptionsOf(asked).includes(ORDERS_NOT_TRIED)) {
    console.warn(`${printable(file.file)}: the verdicts stand provided ${ORDERS_NOT_TRIED}`);
  }
  for (const doubt of doubts) {
    console.warn(`${printable(file.file)}: in doubt, and perhaps violated: ${doubt}`);
  }
  if (failed.length === 0) return;
  throw new Error(failed.map((invariant) => failureText(file, invariant, isFile)).join("\n\n"));
}

/**
 * Judges a trace, and gives a step for each invariant that it puts to the test:
 * `for (const { name, fn } of await invariantSteps("run.trace")) test(name, fn)`. The last steps
 * say what the verdicts take for granted, and how many invariants could not be judged.
 *
 * @param source As for {@link conforms}.
 * @throws {Error} for a trace that cannot be read or shows nothing.
 */
export async function invariantSteps(
  source: TraceSource | URL,
  options: ConformsOptions = {},
): Promise<InvariantStep[]> {
  const { file, asked, doubts, isFile } = await judged(source, options);
  const steps = asked.map((invariant) => ({
    name: stepName(invariant),
    fn() {
      if (invariant.verdict !== "holds") throw new Error(failureText(file, invariant, isFile));
    },
  }));
  for (const basis of assumptionsOf(asked)) steps.push({ name: `provided ${basis}`, fn() {} });
  for (const doubt of doubts) {
    steps.push({ name: `in doubt: ${doubt}`, fn() {} });
  }
  const missing = file.invariants.length - asked.length;
  if (missing === 0) return steps;
  const lists = isFile && file.file !== MERGED
    ? `; ${redoubt("check")} ${shellQuoted(file.file)} --all lists them`
    : "";
  const name = `${countOf(missing, "invariant")} could not be judged by this trace${lists}`;
  return [...steps, { name, fn: () => {} }];
}

const OPTIONS: readonly string[] = ["only", "except", "strict"] satisfies (keyof ConformsOptions)[];

/** The report of a trace, and the invariants that have to hold. */
async function judged(source: TraceSource | URL, options: ConformsOptions) {
  const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (unknown !== undefined) {
    throw new TypeError(`There is no option "${unknown}"; there is ${OPTIONS.join(", ")}`);
  }
  const trace = source instanceof URL ? fileURLToPath(source) : source;
  const isFile = typeof trace === "string" && !trace.includes("\n");
  const file = isFile
    ? await judgedPath(trace, options)
    : (await checkTrace(trace, options)).files[0]!;
  if (file.error !== undefined) throw new Error(file.error.message);
  if (showsNothing(file)) throw new Error(nothingJudgedText(file));
  const mustBeJudged = options.strict || options.only !== undefined;
  const asked = file.invariants.filter(({ verdict }) => mustBeJudged || verdict !== "unjudged");
  return { file, asked, doubts: mustBeJudged ? [] : doubtsOf(file.invariants), isFile };
}

async function judgedPath(path: string, options: ConformsOptions): Promise<FileReport> {
  const traces = await tracesAt(path);
  if (traces.length > 1 && !await areLogsOfOneRun(traces)) {
    throw new Error(`${path} holds the traces of several runs: judge each file on its own`);
  }
  const trace = traces.length > 1 ? mergedTrace(traces, console.warn) : traces[0]!;
  const { files } = await checkTrace(await trace.open(), { ...options, file: trace.name });
  return trace.placed?.(files[0]!) ?? files[0]!;
}

function stepName({ code, id, verdict, checks }: InvariantReport): string {
  return `${code} ${id}${verdict === "holds" ? `: ${countOf(checks, "check")}` : ""}`;
}

function failureText(file: FileReport, invariant: InvariantReport, isFile: boolean): string {
  return invariant.verdict === "unjudged"
    ? `${stepName(invariant)} is unjudged: ${invariant.unjudged}`
    : explain(file, invariant, { style: PLAIN, width: 100 }, { isFile }).join("\n");
}

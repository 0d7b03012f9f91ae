/**
 * A recorded trace in `deno test`: one step for each invariant that it puts to the test.
 *
 * @module
 */
import { checkTrace, type InvariantSelection } from "./judge.ts";
import type { FileReport, InvariantReport } from "./report.ts";
import { explain } from "./reports/explain.ts";
import { nothingJudgedText } from "./reports/text.ts";
import { countOf, PLAIN } from "./terminal.ts";

/** How a trace is tested. */
export interface TestTraceOptions extends InvariantSelection {
  /** Name of the test. Default: the file, or `trace` for a text. */
  readonly name?: string;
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
 * Registers one test for a trace, with a step for each invariant that was judged; a violated one
 * fails with the whole argument. The last step says how many could not be judged. A trace that
 * cannot be read fails, and so does one that shows nothing.
 *
 * @param source A file, or the text of a trace: a text has more than one line.
 *
 * @example
 * ```ts ignore
 * import { testTrace } from "@redoubt/redoubt";
 *
 * testTrace("traces/conforming/first_commit.trace");
 * testTrace("traces/conforming/figure_3_of_the_2018_paper.trace", { only: ["L3", "L4"] });
 * ```
 */
export function testTrace(source: string | URL, options: TestTraceOptions = {}): void {
  Deno.test(options.name ?? nameOf(source), async (test) => {
    for (const step of await judgedSteps(source, options)) await test.step({ ...step });
  });
}

/** Judges a trace and gives the steps of its test. */
export async function judgedSteps(
  source: string | URL,
  options: TestTraceOptions = {},
): Promise<InvariantStep[]> {
  const isFile = !isText(source);
  const trace = isFile ? (await Deno.open(source)).readable : `${source}`;
  const report = await checkTrace(trace, { ...options, file: nameOf(source) });
  return stepsOf(report.files[0]!, { ...options, isFile });
}

function isText(source: string | URL): boolean {
  return typeof source === "string" && source.includes("\n");
}

function nameOf(source: string | URL): string {
  if (isText(source)) return "trace";
  const isPath = source instanceof URL && source.protocol === "file:";
  return isPath ? decodeURIComponent(source.pathname) : `${source}`;
}

/** Options for the steps of one judged trace. */
export interface StepOptions extends TestTraceOptions {
  /** False: the trace is no file, and no command can judge it again. */
  readonly isFile?: boolean;
}

/** The steps for a trace that was judged. Throws if it cannot be read or shows nothing. */
export function stepsOf(
  file: FileReport,
  { strict = false, only, isFile = true }: StepOptions = {},
): InvariantStep[] {
  if (file.error !== undefined) throw new Error(file.error.message);
  if (file.verdict === "unjudged") throw new Error(nothingJudgedText(file));
  const mustBeJudged = strict || only !== undefined;
  const steps = file.invariants
    .filter(({ verdict }) => mustBeJudged || verdict !== "unjudged")
    .map((invariant) => ({
      name: stepName(invariant),
      fn: () => assertHolds(file, invariant, isFile),
    }));
  const missing = file.invariants.length - steps.length;
  if (missing === 0) return steps;
  const lists = isFile ? `; deno task check ${file.file} --all lists them` : "";
  const name = `${countOf(missing, "invariant")} could not be judged by this trace${lists}`;
  return [...steps, { name, fn: () => {} }];
}

function stepName({ code, id, verdict, checks }: InvariantReport): string {
  return `${code} ${id}${verdict === "holds" ? `: ${countOf(checks, "check")}` : ""}`;
}

function assertHolds(file: FileReport, invariant: InvariantReport, isFile: boolean): void {
  if (invariant.verdict === "unjudged") throw new Error(`unjudged: ${invariant.unjudged}`);
  if (invariant.verdict === "holds") return;
  throw new Error(explain(file, invariant, { style: PLAIN, width: 100 }, { isFile }).join("\n"));
}

/**
 * Replays a path of the model for `verify --replay`. Also writes counterexamples to files and
 * checks their traces.
 *
 * @module
 */
import {
  type Counterexample,
  decodePath,
  decodeTrail,
  type ImpossibleStep,
  type Trail,
} from "../../checker/mod.ts";
import type { Invariant } from "../../spec/mod.ts";
import {
  type PathStep,
  type PathVerdict,
  systemOfScope,
  traceOfPath,
  verifyPath,
} from "../../spec/verification.ts";
import { print, toJson } from "../../traces/mod.ts";
import { checkTrace } from "../check/check_trace.ts";
import type { FileReport } from "../check/report.ts";
import { EXIT, type ExitCode, suggestion, UsageError } from "../cli/command.ts";
import { countOf, type Io, type Page, pageFor, wrap } from "../cli/terminal.ts";
import { type ExportedPath, exportPath, isDiagram, tryExports } from "../reports/export_formats.ts";
import { titleOf } from "../reports/violation.ts";
import { isStandardOutput, reportingBeside, reportWritten } from "../runtime/files.ts";
import { scopeTitle, type ScopeVariant, variantName } from "./scopes.ts";

/** A path to replay, and the invariants to check on it. */
export interface ReplayRequest extends ScopeVariant {
  readonly path: readonly string[];
  readonly invariants: readonly Invariant[];
}

/** Parses the value of `--replay`: a trail (scope, optional mutant and path), or only a path. */
export function parseTrail(replayText: string): Partial<Trail> & Pick<Trail, "path"> {
  try {
    return /[/#]/.test(replayText) ? decodeTrail(replayText) : { path: decodePath(replayText) };
  } catch (error) {
    if (!(error instanceof URIError)) throw error;
    throw new UsageError(`--replay cannot be read: ${error.message}`);
  }
}

/** The result of replaying a path. */
export interface PlayedPath {
  /** The events and violations of each step. */
  readonly verdict: PathVerdict;
  /** The path in exportable form, with the first violated invariant. */
  readonly shown: ExportedPath;
}

/** Replays a path. Throws a {@link UsageError} if a step is not enabled. */
export function playPath(request: ReplayRequest): PlayedPath {
  const { scope, mutant, path, invariants } = request;
  const system = systemOfScope(scope, mutant);
  const verdict = verifyPath(system, path, invariants);
  const { replay } = verdict;
  if (replay.impossible) throw impossibleStepError(replay.impossible, replay.possible());
  const [first] = verdict.violations;
  const shown: ExportedPath = {
    system,
    title: `scope ${variantName(request)}`,
    path,
    inTerminalState: verdict.steps.length > path.length,
    ...first && { ending: { property: first.invariant.code, why: first.violation.why } },
  };
  return { verdict, shown };
}

/** Replays a path, prints it, and returns the exit code. */
export async function replayPath(
  request: ReplayRequest & {
    readonly out?: readonly string[];
    readonly json?: boolean;
  },
  terminal: Io,
): Promise<ExitCode> {
  const { out, json } = request;
  const io = out ? reportingBeside(out, terminal) : terminal;
  if (out) await tryExports(out);
  const { verdict, shown } = playPath(request);
  for (const file of out ?? []) await exportPath(file, shown, io);
  io.out(
    json
      ? `${JSON.stringify(replayToJson(request, verdict), null, 2)}\n`
      : replayText(request, verdict, pageFor(io)),
  );
  if (out) reportWritten(out, io);
  return shown.ending ? EXIT.violated : EXIT.holds;
}

/** The maximum number of enabled moves to suggest when a step is not enabled. */
const MAX_MOVES_OFFERED = 8;

function impossibleStepError(impossible: ImpossibleStep, possible: readonly string[]): UsageError {
  const near = suggestion(impossible.name, possible);
  const others = possible.length - MAX_MOVES_OFFERED;
  const offer = possible.slice(0, MAX_MOVES_OFFERED).join(", ") || "nothing";
  return new UsageError(
    `step ${impossible.step} of the path, ${impossible.name}, cannot happen there: ${impossible.why}${near}; ` +
      `possible there: ${offer}${others > 0 ? ` and ${others} more` : ""}`,
  );
}

function replayText(request: ReplayRequest, verdict: PathVerdict, page: Page): string {
  const { path, invariants } = request;
  const { style, width } = page;
  const longest = Math.max(0, ...verdict.steps.map(({ name }) => name.length));
  const violated = verdict.violations.map(({ invariant }) => titleOf(invariant));
  const steps = `on this path of ${countOf(path.length, "step")}`;
  const asked = `${countOf(invariants.length, "invariant")}, ${
    countOf(verdict.checks, "check")
  } passed`;
  const conclusion = violated.length === 0
    ? wrap(`No invariant is violated ${steps}: ${asked}.`, width).map(style.good)
    : wrap(`VIOLATED  ${violated.join(", ")} ${steps}; ${asked}`, width)
      .map((line) => line.replace("VIOLATED", style.bad("VIOLATED")));
  return [
    ...scopeTitle(request, page),
    "",
    ...verdict.steps.map((step, at) => stepText(step, at, longest, page)),
    ...verdict.steps.length > 0 ? [""] : [],
    ...conclusion,
    "",
  ].join("\n");
}

/** Formats a step with its events, followed by the invariants that it violates. */
function stepText(
  { name, events, broken }: PathStep,
  at: number,
  longest: number,
  { style, width }: Page,
): string {
  const margin = 8 + longest;
  const nextLine = `\n${" ".repeat(margin)}`;
  const hung = (text: string, indent: number) =>
    wrap(text, Math.max(40, width - margin) - indent).join(nextLine + " ".repeat(indent));
  const right = [
    ...events.map((event) => hung(print(event), 2)),
    ...broken.map(({ invariant, violation: { why } }) =>
      hung(`VIOLATED  ${titleOf(invariant)}: ${why}`, 10).replace("VIOLATED", style.bad("VIOLATED"))
    ),
  ];
  const left = `${`${at + 1}`.padStart(4)}  ${style.strong(name)}${
    " ".repeat(longest - name.length)
  }`;
  return `${left}  ${right.join(nextLine) || style.faint("no event")}`;
}

function replayToJson(
  { scope, mutant, path, invariants }: ReplayRequest,
  verdict: PathVerdict,
): unknown {
  return {
    scope,
    ...mutant && { mutant: mutant.name },
    path,
    invariants: invariants.map(({ code }) => code),
    checks: verdict.checks,
    steps: verdict.steps.map(({ name, events, broken }) => ({
      name,
      events: events.map(toJson),
      violations: broken.map(({ invariant, violation }) => ({
        invariant: invariant.code,
        why: violation.why,
      })),
    })),
  };
}

// Writing counterexamples to files, and checking their traces.

/** A counterexample that was written and checked. */
export interface CheckedCounterexample {
  /** What is violated, and how. */
  readonly violation: Counterexample;
  /** The files that were written, the trace first. */
  readonly files: readonly string[];
  /** The result of checking the trace; absent if the violation is not visible in the trace. */
  readonly report?: FileReport;
}

/** Where counterexamples are written. */
export interface CounterexampleOptions {
  /** The requested output files. A trace is always written, even if none is requested. */
  readonly out?: readonly string[];
  /**
   * If true, writes one counterexample per invariant, with the invariant's code in the file name.
   */
  readonly all?: boolean;
}

/** A search, and the violations that it found. */
interface SearchResult extends ScopeVariant {
  readonly exploration: { readonly violations: readonly Counterexample[] };
}

/**
 * Writes every counterexample of a search and checks its trace with the same invariant. Warns if
 * the violation is visible only in the states, as when a mutant loses data without an event.
 */
export async function writeCounterexamples(
  search: SearchResult,
  options: CounterexampleOptions,
  io: Io,
): Promise<CheckedCounterexample[]> {
  const checked: CheckedCounterexample[] = [];
  for (const violation of search.exploration.violations) {
    checked.push(await writeCounterexample(search, violation, options, io));
  }
  return checked;
}

async function writeCounterexample(
  search: ScopeVariant,
  violation: Counterexample,
  { out = [], all = false }: CounterexampleOptions,
  io: Io,
): Promise<CheckedCounterexample> {
  const { property: code, path, inTerminalState } = violation;
  const { scope, mutant } = search;
  const traces = out.filter((file) => !isDiagram(file));
  if (traces.length === 0) traces.push(`counterexamples/${mutant?.name ?? scope}.trace`);
  const files = [...traces, ...out.filter(isDiagram)]
    .map((file) =>
      all && !isStandardOutput(file) ? file.replace(/(\.[^./]*)?(\.gz)?$/, `.${code}$&`) : file
    );
  const system = systemOfScope(scope, mutant);
  const title = `scope ${variantName(search)}`;
  for (const file of files) {
    await exportPath(file, { system, title, path, inTerminalState, ending: violation }, io);
  }
  const [file] = files as [string];
  const text = traceOfPath(system, path, inTerminalState).map((event) => `${print(event)}\n`).join(
    "",
  );
  const report = await checkTrace(text, { file, only: [code] });
  if (report.verdict === "violated") return { violation, files, report: report.files[0]! };
  io.err(
    `warning: the states of the model violate ${code}: ${violation.why}\n` +
      `  ${file} does not show that: some step changes more than its events record.\n`,
  );
  return { violation, files };
}

/**
 * The results of a suite: as one verdict for each mechanism, as text, and as test cases.
 *
 * @module
 */
import { DEFAULT_LEVEL, type Level, RULES } from "../../spec/history/mod.ts";
import { violatedIn } from "../check/report.ts";
import { join } from "node:path";
import { redoubt } from "../cli/installation.ts";
import { titleOf, violationInTrace, violationLines } from "../reports/violation.ts";
import type { TestCase } from "../reports/test_cases.ts";
import {
  countOf,
  indented,
  labelled,
  type Page,
  PLAIN_PAGE,
  printable,
  shellQuoted,
  type Style,
  textOf,
  unwrappedRow,
} from "../cli/terminal.ts";
import { type Mechanism, MECHANISMS, type Scenario } from "./schedule/scenario.ts";
import type { Store } from "./store/connection.ts";
import { NEEDS_ROOT } from "./protocol/protocol.ts";
import { type Hazard, HAZARDS } from "./schedule/faults.ts";
import { whyUnavailable } from "./schedule/schedule.ts";
import { SCENARIOS } from "./schedule/select.ts";
import type { Shrunk } from "./shrink.ts";
import { decisiveRules, type Failure, type ScenarioResult } from "./suite.ts";

/** The verdict on a scenario or a mechanism. */
export type DriveVerdict = ScenarioResult["verdict"];

/** What `drive --json` prints. */
export interface DriveReport {
  readonly version: 1;
  /** The name of the store, unless the adapter did not start. */
  readonly store?: string;
  /** The level at which the histories were checked, unless the adapter did not start. */
  readonly consistency?: Level;
  /** The worst verdict; `unknown` if every scenario is skipped; `error` if there is an `error`. */
  readonly verdict: DriveVerdict | "error";
  /** The adapter's error that ended the suite. */
  readonly error?: string;
  /** The scenarios that have no result, because of an error or `--fail-fast`. */
  readonly notRun: readonly string[];
  readonly mechanisms: readonly { readonly name: Mechanism; readonly verdict: DriveVerdict }[];
  /** Every kind of fault, so that a pass says what it is worth. */
  readonly faults: readonly ReportedFault[];
  readonly scenarios: readonly ScenarioResult[];
}

/** A kind of fault in a report. */
export interface ReportedFault {
  readonly name: string;
  /** How often the fault happened in the runs that count. */
  readonly count: number;
  /** Why the fault never happened. */
  readonly untested?: string;
}

/** The word and style of each verdict, worst first. */
const VERDICTS: Readonly<Record<DriveVerdict, readonly [word: string, look: keyof Style]>> = {
  failed: ["FAILED", "bad"],
  unknown: ["unknown", "unsure"],
  expected: ["expected", "unsure"],
  passed: ["passed", "good"],
  skipped: ["skipped", "faint"],
};

const BY_SEVERITY = Object.keys(VERDICTS) as DriveVerdict[];

function worstOf(scenarios: readonly ScenarioResult[]): DriveVerdict {
  return BY_SEVERITY.find((one) => scenarios.some(({ verdict }) => verdict === one)) ?? "skipped";
}

function testing(mechanism: Mechanism, scenarios: readonly ScenarioResult[]): ScenarioResult[] {
  return scenarios.filter(({ mechanisms }) => mechanisms.includes(mechanism));
}

/** What a suite has found so far. */
export interface Findings {
  /** Absent if the adapter did not start. */
  readonly store?: Store | undefined;
  readonly results: readonly ScenarioResult[];
  /** The message of the adapter's error that ended the suite. */
  readonly error?: string | undefined;
}

/**
 * The report on some scenarios.
 *
 * @param command The command line of the run, for the advice to repeat it as root.
 */
export function driveReport(
  selected: readonly Scenario[],
  { store, results, error }: Findings,
  command: string,
): DriveReport {
  const resultOf = ({ name }: Scenario) => results.find((one) => one.name === name);
  const scenarios = withoutBystanders(selected.flatMap((one) => resultOf(one) ?? []));
  const worst = worstOf(scenarios);
  return {
    version: 1,
    ...store && { store: store.name, consistency: store.consistency },
    verdict: error ? "error" : worst === "skipped" ? "unknown" : worst,
    ...error && { error },
    notRun: selected.filter((one) => !resultOf(one)).map(({ name }) => name),
    mechanisms: MECHANISMS.map((name) => ({ name, verdict: worstOf(testing(name, scenarios)) })),
    faults: store ? faultsOf(scenarios, store, command) : [],
    scenarios,
  };
}

/**
 * A rule that the store violates without any fault or action needs no other mechanism, so in every
 * scenario it counts against ordered commit alone.
 */
function withoutBystanders(results: readonly ScenarioResult[]): ScenarioResult[] {
  const unprovoked = new Set(results.flatMap(({ failure }) => failure?.unprovoked ?? []));
  return results.map((one) =>
    one.failure && decisiveRules(one.failure).every((rule) => unprovoked.has(rule))
      ? { ...one, mechanisms: ["ordered commit"] }
      : one
  );
}

function faultsOf(scenarios: readonly ScenarioResult[], store: Store, command: string) {
  const byTitle = Map.groupBy(Object.keys(HAZARDS) as Hazard[], (verb) => HAZARDS[verb].title);
  return [...byTitle].map(([name, verbs]): ReportedFault => {
    const counts = scenarios.flatMap(({ faults }) => verbs.map((verb) => faults[verb] ?? 0));
    const count = counts.reduce((sum, one) => sum + one, 0);
    if (count > 0) return { name, count };
    const why = whyUnavailable(verbs[0]!, store) ?? "in no scenario that ran";
    const asRoot = `${why}; run: sudo env "PATH=$PATH" ${command}`;
    return { name, count, untested: why === NEEDS_ROOT ? asRoot : why };
  });
}

function verdictWord(verdict: DriveVerdict, style: Style): string {
  const [word, look] = VERDICTS[verdict];
  return style[look](word.padEnd(8));
}

function detailOf({ failure, reason, runs, commits, reached }: ScenarioResult): string {
  const size = `${runs > 1 ? `${countOf(runs, "run")}, ` : ""}${countOf(commits, "commit")}`;
  const extent = reached === undefined ? size : `${size}: ${reached}`;
  return printable(failure?.rules[0] ?? reason?.split("\n")[0] ?? extent);
}

/** The most steps that a failure shows. Its folder has all. */
const STEPS_SHOWN = 80;

function scheduleText(steps: readonly string[]): string {
  const omitted = steps.length - STEPS_SHOWN;
  const shown = omitted > 1 ? [`(${omitted} earlier steps)`, ...steps.slice(omitted)] : steps;
  return shown.join("; ") || "no step";
}

/** One scenario in one line. */
export function scenarioLine(scenario: ScenarioResult, { style }: Page): string {
  const detail = style.faint(detailOf(scenario));
  return `  ${verdictWord(scenario.verdict, style)}  ${scenario.name.padEnd(37)}  ${detail}\n`;
}

function shrunkText({ steps }: Failure, { from, isMinimal, repeats, recurrences }: Shrunk): string {
  const size = `${steps.length} of ${countOf(from, "step")} left`;
  return `${size}${isMinimal ? ", none of which can be left out" : "; fewer may do"}. ` +
    `Run again, it failed ${recurrences} of ${countOf(repeats, "time")}.`;
}

/**
 * Formats a failure: the anomaly, the violated protocol rule, the schedule and the replay command.
 */
export function failureLines(
  { failure, folder }: Pick<ScenarioResult, "failure" | "folder">,
  page: Page,
  replayOf?: (folder: string) => string,
): string[] {
  const { rules: [rule, ...others], unexpected, values, protocol, steps, seed, shrunk } = failure!;
  const isHarm = violatedIn(values).some(({ id }) => id === rule);
  const { consistency, ...report } = isHarm ? values : protocol!;
  // Only the rules of a history have levels, and can be checked again from the saved file.
  const levels = Object.hasOwn(RULES, rule!) && consistency && { consistency };
  const file = { ...report, ...levels, file: join(folder ?? "", report.file) };
  const all = violatedIn(file);
  const first = all.find(({ id }) => id === rule)!;
  const causes = isHarm && protocol ? violatedIn(protocol).slice(0, 1) : [];
  const broken = causes.map((one) =>
    `${titleOf(one)}: ${printable(one.violation!.why)} (${protocol!.file}:${one.violation!.line})`
  );
  const excused = others.filter((id) => !unexpected.includes(id));
  const also = all.filter((one) => one !== first && !excused.includes(one.id));
  const violation = violationInTrace(file, first, also);
  const isAfterRestart = isHarm && first.violation!.line > failure!.endOfSchedule;
  const ending = isAfterRestart ? ", then the restart that ends every run" : "";
  const lines = violationLines({
    ...violation,
    argument: [
      ...violation.argument,
      ["Expected", excused],
      ["Protocol", broken],
      ["Clients", values.verdict === "violated" ? [] : "saw nothing wrong in this run"],
    ],
    steps: [
      ["Schedule", `${scheduleText(steps)}${ending} (seed ${seed})`],
      ["Shrunk", shrunk ? shrunkText(failure!, shrunk) : []],
      ["Kept in", folder ?? []],
    ],
    replay: folder && replayOf?.(folder),
  }, page);
  if (!folder || !replayOf || !levels) return lines;
  return [...lines, unwrappedRow("Check", checkCommand(file.file, levels.consistency.level), page)];
}

function checkCommand(history: string, level: Level): string {
  const option = level === DEFAULT_LEVEL ? "" : ` --consistency ${level}`;
  return redoubt(`check ${shellQuoted(history)}${option}`);
}

/**
 * Formats the end of a report: the saved runs, the expected failures, and the table of mechanisms.
 *
 * @param expectFile The file of `--expect`, for which the missing lines are suggested.
 */
export function driveReportText(report: DriveReport, page: Page, expectFile?: string): string {
  const { scenarios, notRun } = report;
  const kept = scenarios.flatMap(({ folder }) => folder ? `  ${folder}` : []);
  return [
    ...kept.length > 0 ? ["", "Runs that are kept:", ...kept] : [],
    ...expectedLines(scenarios, page),
    ...expectFile === undefined ? [] : linesToExpect(scenarios, expectFile),
    ...notRun.length > 0
      ? ["", `Stopped early: ${countOf(notRun.length, "scenario")} not run.`]
      : [],
    "",
    `${tableText(report, page)}\n${faultsText(report, page)}`,
  ].join("\n");
}

/** Formats the expected failures that happened, by cause, and those that did not. */
function expectedLines(scenarios: readonly ScenarioResult[], page: Page): string[] {
  const all = scenarios.flatMap(({ expected }) => expected ?? []);
  const named = (some: typeof all) =>
    [...Map.groupBy(some, ({ scenario }) => scenario)]
      .map(([scenario, same]) => `${scenario}: ${same.map(({ rule }) => rule).join(", ")}`);
  const seen = all.filter(({ happened }) => happened);
  const byCause = Map.groupBy(seen, ({ cause }) => cause);
  // A cause need not violate all of its rules in each run.
  const absent = all.filter(({ happened, scenario, cause }) =>
    !happened && !seen.some((one) => one.scenario === scenario && cause && one.cause === cause)
  );
  return [
    ...[...byCause].flatMap(([cause, some]) => [
      "",
      ...labelled("Expected", named(some), page, "unsure"),
      ...labelled("Cause", cause ? printable(cause) : [], page),
      ...evidenceLines(scenarios.find(({ name }) => name === some[0]!.scenario)!, page),
    ]),
    ...absent.length > 0 ? ["", "Expected to fail, but did not; either fixed or rare:"] : [],
    ...named(absent).map((text) => `  ${text}`),
  ];
}

/** The command that explains the anomaly in a scenario's saved history, if it has one. */
function evidenceLines({ failure, folder }: ScenarioResult, page: Page): string[] {
  if (!folder || !failure?.rules.some((rule) => Object.hasOwn(RULES, rule))) return [];
  const { file, consistency } = failure.values;
  const command = checkCommand(join(folder, file), consistency?.level ?? DEFAULT_LEVEL);
  return [unwrappedRow("Check", command, page)];
}

function linesToExpect(scenarios: readonly ScenarioResult[], file: string): string[] {
  const lines = scenarios.filter(({ verdict }) => verdict === "failed")
    .map(({ name, failure }) => `  ${name} ${failure!.unexpected.join(" ")}`);
  if (lines.length === 0) return [];
  return ["", `Not expected. To accept a known bug, add its line to ${printable(file)}:`, ...lines];
}

/** A space at which a line is not wrapped. */
const NO_BREAK = "\u00a0";

/** Formats the faults that happened, and one line for each reason why others did not. */
function faultsText({ faults }: DriveReport, page: Page): string {
  const tested = faults.filter(({ count }) => count > 0).map(({ name, count }) =>
    `${name} ${count}`.replaceAll(" ", NO_BREAK)
  );
  const untested = Map.groupBy(faults.filter((one) => one.untested), (one) => one.untested!);
  // These lines are not wrapped, because one may end in a command.
  const rows = [...untested].map(([why, all], i) => {
    const label = page.style.unsure((i === 0 ? "Untested" : "").padEnd(10));
    return `  ${label}${all.map(({ name }) => name).join(", ")}: ${printable(why)}`;
  });
  const happened = labelled("Faults", tested.join(", ") || "none", page);
  return textOf([...happened.map((line) => line.replaceAll(NO_BREAK, " ")), ...rows]);
}

/** Formats a scenario for `drive --list`. */
export function scenarioText({ name, mechanisms, summary, steps }: Scenario, page: Page): string {
  return textOf([
    `${page.style.strong(name)}  ${page.style.faint(mechanisms.join(", "))}`,
    ...indented(summary, page),
    ...labelled("Schedule", steps?.join("; ") ?? [], page, "faint"),
  ]);
}

function whyNoVerdict(mechanism: Mechanism, results: readonly ScenarioResult[]): string {
  const own = SCENARIOS.filter(({ mechanisms }) => mechanisms.includes(mechanism));
  return own.some((scenario) => results.some(({ name }) => name === scenario.name))
    ? "its scenarios did not use it, or failed for another cause"
    : "none of its scenarios has run";
}

/** The table of mechanism against verdict. */
function tableText(report: DriveReport, { style }: Page): string {
  const { store = "", consistency, mechanisms, scenarios } = report;
  const rows = mechanisms.map(({ name, verdict }) => {
    const own = testing(name, scenarios);
    const counts = BY_SEVERITY.flatMap((wanted) => {
      const { length } = own.filter(({ verdict }) => verdict === wanted);
      return length === 0 ? [] : `${length} ${wanted === "expected" ? "expected to fail" : wanted}`;
    });
    const detail = counts.join(", ") || whyNoVerdict(name, scenarios);
    return `  ${name.padEnd(14)}  ${verdictWord(verdict, style)}  ${style.faint(detail)}\n`;
  });
  const sum = (field: "runs" | "commits") => scenarios.reduce((all, one) => all + one[field], 0);
  const size = `${countOf(sum("runs"), "run")}, ${countOf(sum("commits"), "commit")}`;
  return `${style.strong(printable(store))}  ${consistency}, ${size}\n${rows.join("")}`;
}

/** A scenario as a test case. The verdicts `failed` and `unknown` fail the test case. */
export function testCaseOf(
  scenario: ScenarioResult,
  replayOf?: (folder: string) => string,
): TestCase {
  const { store: file, name, verdict, commits: checks, failure } = scenario;
  const note = verdict === "passed" && scenario.expected
    ? ", although it was expected to fail"
    : "";
  const message = `${verdict}: ${detailOf(scenario)}${note}`;
  const isFailure = verdict === "failed" || verdict === "unknown";
  return {
    file,
    name,
    checks,
    message,
    outcome: isFailure ? "failed" : verdict === "passed" ? verdict : "skipped",
    type: failure ? "violated" : verdict === "passed" ? "holds" : "unknown",
    text: failure ? failureLines(scenario, PLAIN_PAGE, replayOf) : [message],
  };
}

/** A report as test cases: its scenarios, also those that did not run, and the adapter's error. */
export function testCasesOf(report: DriveReport, replayOf: (folder: string) => string): TestCase[] {
  const { store: file = "adapter", scenarios, notRun, error } = report;
  const caseOf = (name: string, outcome: "skipped" | "error", text: string[]): TestCase => (
    { file, name, outcome, type: "unknown", checks: 0, message: text[0]!, text }
  );
  return [
    ...scenarios.map((one) => testCaseOf(one, replayOf)),
    ...notRun.map((name) => caseOf(name, "skipped", ["not run: the suite stopped early"])),
    ...error ? [caseOf("the adapter works", "error", error.split("\n").map(printable))] : [],
  ];
}

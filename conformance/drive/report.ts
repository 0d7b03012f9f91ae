/**
 * The results of a suite: as one verdict for each mechanism, as text, and as test cases.
 *
 * @module
 */
import { violatedIn } from "../check/report.ts";
import { join } from "node:path";
import { titleOf, violationInTrace, violationLines } from "../reports/violation.ts";
import type { TestCase } from "../reports/test_cases.ts";
import {
  countOf,
  indented,
  labelled,
  type Page,
  PLAIN_PAGE,
  printable,
  type Style,
  textOf,
} from "../cli/terminal.ts";
import { type Mechanism, MECHANISMS, type Scenario } from "./scenarios/scenario.ts";
import type { Store } from "./protocol/connection.ts";
import { NEEDS_ROOT } from "./protocol/protocol.ts";
import { type Fault, FAULTS } from "./scenarios/faults.ts";
import { whyUnavailable } from "./scenarios/schedule.ts";
import type { Shrunk } from "./shrink.ts";
import type { Failure, ScenarioResult } from "./suite.ts";

/** The verdict on a scenario. `expected` is a failure that the user or the store has announced. */
export type DriveVerdict = ScenarioResult["verdict"] | "expected";

/** A scenario in a report. */
export type ReportedScenario = Omit<ScenarioResult, "verdict"> & { readonly verdict: DriveVerdict };

/** What `drive --json` prints. */
export interface DriveReport {
  readonly version: 1;
  /** The name of the store. */
  readonly store: string;
  /** The worst verdict, or `unknown` if every scenario is skipped. */
  readonly verdict: DriveVerdict;
  readonly mechanisms: readonly { readonly name: Mechanism; readonly verdict: DriveVerdict }[];
  /** Every kind of fault, so that a pass says what it is worth. */
  readonly faults: readonly ReportedFault[];
  readonly scenarios: readonly ReportedScenario[];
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

function worstOf(scenarios: readonly ReportedScenario[]): DriveVerdict {
  return BY_SEVERITY.find((one) => scenarios.some(({ verdict }) => verdict === one)) ?? "skipped";
}

function testing(mechanism: Mechanism, scenarios: readonly ReportedScenario[]): ReportedScenario[] {
  return scenarios.filter(({ mechanisms }) => mechanisms.includes(mechanism));
}

/** Changes a failed result to `expected` if the user or the store listed its scenario. */
export function withExpectation(
  result: ScenarioResult,
  expected: readonly string[],
): ReportedScenario {
  const isExpected = result.verdict === "failed" &&
    (expected.includes(result.name) || result.knownCause !== undefined);
  return isExpected ? { ...result, verdict: "expected" } : result;
}

/**
 * The report on at least one scenario.
 *
 * @param command The command line of the run, for the advice to repeat it as root.
 */
export function driveReport(
  scenarios: readonly ReportedScenario[],
  store: Store,
  command: string,
): DriveReport {
  const worst = worstOf(scenarios);
  return {
    version: 1,
    store: store.name,
    verdict: worst === "skipped" ? "unknown" : worst,
    mechanisms: MECHANISMS.map((name) => ({ name, verdict: worstOf(testing(name, scenarios)) })),
    faults: faultsOf(scenarios, store, command),
    scenarios,
  };
}

function faultsOf(scenarios: readonly ReportedScenario[], store: Store, command: string) {
  const byTitle = Map.groupBy(Object.keys(FAULTS) as Fault[], (fault) => FAULTS[fault].title);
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

function detailOf({ failure, reason, runs, commits }: ReportedScenario): string {
  const size = `${runs > 1 ? `${countOf(runs, "run")}, ` : ""}${countOf(commits, "commit")}`;
  return printable(failure?.rules[0] ?? reason?.split("\n")[0] ?? size);
}

/** One scenario in one line. */
export function scenarioLine(scenario: ReportedScenario, { style }: Page): string {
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
  const { values, protocol, steps, seed, shrunk } = failure!;
  const [harm, cause] = [values, protocol].map((report) =>
    report &&
    { file: { ...report, file: join(folder ?? "", report.file) }, all: violatedIn(report) }
  );
  const [explained, other] = harm!.all.length > 0 ? [harm!, cause] : [cause!];
  const broken = other?.all.slice(0, 1).map((one) =>
    `${titleOf(one)}: ${printable(one.violation!.why)} (${protocol!.file}:${one.violation!.line})`
  );
  const [first, ...more] = explained.all;
  const violation = violationInTrace(explained.file, first!, more);
  return violationLines({
    ...violation,
    argument: [
      ...violation.argument,
      ["Protocol", broken ?? []],
      ["Clients", explained === cause ? "saw nothing wrong in this run" : []],
    ],
    steps: [
      ["Schedule", `${steps.join("; ") || "no step"} (seed ${seed})`],
      ["Shrunk", shrunk ? shrunkText(failure!, shrunk) : []],
      ["Kept in", folder ?? []],
    ],
    replay: folder && replayOf?.(folder),
  }, page);
}

/**
 * Formats the end of a report: one failure for each violated rule, the saved runs, and the table of
 * mechanisms.
 *
 * @param expected The scenarios that the user expects to fail.
 */
export function driveReportText(
  report: DriveReport,
  expected: readonly string[],
  replayOf: (folder: string) => string,
  page: Page,
): string {
  const { scenarios } = report;
  const failed = scenarios.filter(({ verdict }) => verdict === "failed");
  const explained = [...Map.groupBy(failed, ({ failure }) => failure!.rules[0]).values()].map((
    [first],
  ) => first!);
  const fixed = scenarios.filter(({ name, verdict }) =>
    verdict === "passed" && expected.includes(name)
  );
  const kept = scenarios.filter((one) => !explained.includes(one)).flatMap(({ folder }) =>
    folder ?? []
  );
  return [
    ...explained.flatMap((one) => ["", ...failureLines(one, page, replayOf)]),
    ...kept.length > 0
      ? ["", `${explained.length > 0 ? "Other runs" : "Runs"} that are kept:`]
      : [],
    ...kept.map((folder) => `  ${folder}`),
    ...knownLines(scenarios, page),
    ...fixed.length > 0
      ? ["", `Expected to fail, but passed: ${fixed.map(({ name }) => name)}`]
      : [],
    "",
    `${tableText(report, page)}\n${faultsText(report, page)}`,
  ].join("\n");
}

/** Formats the failures that the store has announced, by cause. */
function knownLines(scenarios: readonly ReportedScenario[], page: Page): string[] {
  const known = Map.groupBy(scenarios.filter((one) => one.knownCause), (one) => one.knownCause!);
  return [...known].flatMap(([cause, all]) => [
    "",
    ...labelled("Expected", all.map(({ name }) => name).join(", "), page, "unsure"),
    ...labelled("Cause", printable(cause), page),
  ]);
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

/** The table of mechanism against verdict. */
export function tableText({ store, mechanisms, scenarios }: DriveReport, { style }: Page): string {
  const rows = mechanisms.map(({ name, verdict }) => {
    const own = testing(name, scenarios);
    const counts = BY_SEVERITY.flatMap((wanted) => {
      const { length } = own.filter(({ verdict }) => verdict === wanted);
      return length === 0 ? [] : `${length} ${wanted === "expected" ? "expected to fail" : wanted}`;
    });
    const detail = counts.join(", ") || "no scenario has exercised it";
    return `  ${name.padEnd(14)}  ${verdictWord(verdict, style)}  ${style.faint(detail)}\n`;
  });
  const sum = (field: "runs" | "commits") => scenarios.reduce((all, one) => all + one[field], 0);
  const size = `${countOf(sum("runs"), "run")}, ${countOf(sum("commits"), "commit")}`;
  return `${style.strong(printable(store))}  ${size}\n${rows.join("")}`;
}

/** A scenario as a test case. The verdicts `failed` and `unknown` fail the test case. */
export function testCaseOf(
  scenario: ReportedScenario,
  replayOf?: (folder: string) => string,
): TestCase {
  const { store: file, name, verdict, commits: checks, failure } = scenario;
  const message = verdict === "passed" ? "" : `${verdict}: ${detailOf(scenario)}`;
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

/**
 * The text of a report: a line for each scenario, and the summary at its end.
 *
 * @module
 */
import {
  countOf,
  indented,
  labelled,
  labelledRows,
  type Page,
  printable,
  type Style,
  textOf,
  unwrappedRow,
} from "../../../cli/terminal.ts";
import type { ScenarioResult, ScenarioVerdict } from "../result.ts";
import { kindOf, knownFailureText } from "../../schedule/known_failures.ts";
import type { Mechanism, Scenario } from "../../schedule/scenario.ts";
import { SCENARIOS } from "../../schedule/select.ts";
import { stepText } from "../../schedule/step.ts";
import { crashStateRows, extentText } from "./crash_states.ts";
import { checkRow, recurrenceText } from "./failure.ts";
import { BY_SEVERITY, type DriveReport, knownFailuresIn, testing } from "./report.ts";

/** The word and style of each verdict. */
const VERDICTS: Readonly<Record<ScenarioVerdict, readonly [word: string, look: keyof Style]>> = {
  failed: ["FAILED", "bad"],
  unknown: ["unknown", "unsure"],
  untested: ["untested", "unsure"],
  expected: ["expected", "unsure"],
  passed: ["passed", "good"],
  skipped: ["skipped", "faint"],
};

function verdictWord(verdict: ScenarioVerdict, style: Style): string {
  const [word, look] = VERDICTS[verdict];
  return style[look](word.padEnd(8));
}

/** What a scenario's line says after its verdict and its name. */
export function detailOf(result: ScenarioResult): string {
  const { failure, reason, runs, commits, reached, replays, crashStates } = result;
  if (crashStates && !failure && !reason) return extentText(crashStates);
  const size = `${runs > 1 ? `${countOf(runs, "run")}, ` : ""}${countOf(commits, "commit")}`;
  const extent = reached === undefined ? size : `${size}: ${reached}`;
  const detail = printable(failure?.rules[0] ?? reason?.split("\n")[0] ?? extent);
  return replays && replays.runs > 0 ? `${detail}; failed ${recurrenceText(replays)}` : detail;
}

/** One scenario in one line. */
export function scenarioLine(scenario: ScenarioResult, { style }: Page): string {
  const detail = style.faint(detailOf(scenario));
  return `  ${verdictWord(scenario.verdict, style)}  ${scenario.name.padEnd(40)}  ${detail}\n`;
}

/** Does a result get no line of its own, because the summary counts it under its reason? */
export function isSummedUp({ verdict, runs }: ScenarioResult): boolean {
  return verdict === "skipped" || verdict === "untested" && runs === 0;
}

/** Formats a scenario for `drive --list`. */
export function scenarioText({ name, mechanisms, summary, script }: Scenario, page: Page): string {
  return textOf([
    `${page.style.strong(name)}  ${page.style.faint(mechanisms.join(", "))}`,
    ...indented(summary, page),
    ...labelled("Schedule", script?.map(stepText).join("; ") ?? [], page, "faint"),
  ]);
}

/**
 * Formats the end of a report: what was skipped, the saved runs, the known failures, the table of
 * mechanisms, and the faults.
 *
 * @param expectFile The file of `--expect`, for which a line is suggested.
 */
export function driveReportText(report: DriveReport, page: Page, expectFile?: string): string {
  const { scenarios, notRun } = report;
  const kept = scenarios.flatMap(({ folder }) => folder ? `  ${folder}` : []);
  const paragraphs = [
    kept.length > 0 ? ["Runs that are kept, each failure with its explanation.txt:", ...kept] : [],
    ...knownFailuresIn(scenarios).map((known) => knownLines(known, page)),
    expectFile === undefined ? [] : linesToExpect(scenarios, expectFile),
    notRun.length > 0 ? [`Stopped early: ${countOf(notRun.length, "scenario")} not run.`] : [],
    tableLines(report, page),
    faultLines(report, page),
    untestedLines(report, page),
  ];
  return textOf([
    ...summedUp(scenarios).map((one) => scenarioLine(one, page)),
    ...paragraphs.flatMap((lines) => lines.length > 0 ? ["", ...lines] : []),
  ]);
}

/** One result for each reason why scenarios did not run. */
export function summedUp(scenarios: readonly ScenarioResult[]): ScenarioResult[] {
  const byReason = Map.groupBy(scenarios.filter(isSummedUp), (one) => one.verdict + detailOf(one));
  return [...byReason.values()].sort((a, b) => b.length - a.length).map((all) => {
    const [first] = all as [ScenarioResult];
    const name = all.length === 1 ? first.name : countOf(all.length, "scenario");
    return { ...first, name };
  });
}

function knownLines(known: ReturnType<typeof knownFailuresIn>[number], page: Page): string[] {
  const { cause, shownBy } = known;
  const chain = knownFailureText(known);
  if (shownBy.length === 0) {
    return labelled(
      "Not seen",
      `the known ${chain}: it is fixed or rare, or its chain is wrong`,
      page,
      "unsure",
    );
  }
  const folder = shownBy.find(({ verdict }) => verdict === "expected")?.folder;
  return [
    ...labelled(
      "Expected",
      `${chain}, in ${shownBy.map(({ name }) => name).join(", ")}`,
      page,
      "unsure",
    ),
    ...labelled("Cause", printable(cause), page),
    ...folder ? [checkRow(folder, page)] : [],
  ];
}

function linesToExpect(scenarios: readonly ScenarioResult[], file: string): string[] {
  const failure = scenarios.find((one) => one.failure?.shrunk && one.failure.chain.length > 0)
    ?.failure;
  if (failure === undefined) return [];
  const line = knownFailureText({ kind: kindOf(failure.rules[0]!), after: failure.chain });
  return [`Not expected. To accept a known bug, add its cause to ${printable(file)}:`, `  ${line}`];
}

function whyNoVerdict(mechanism: Mechanism, results: readonly ScenarioResult[]): string {
  const own = SCENARIOS.filter(({ mechanisms }) => mechanisms.includes(mechanism));
  const ended = results.filter(({ name }) => own.some((scenario) => scenario.name === name));
  if (ended.length === 0) return "none of its scenarios has run";
  const hasFailure = ended.some(({ verdict }) => verdict === "failed");
  return `its scenarios did not use it${hasFailure ? ", or failed for another cause" : ""}`;
}

/** How many of a mechanism's scenarios have each verdict: `12 passed, 3 skipped`. */
export function countsText(mechanism: Mechanism, scenarios: readonly ScenarioResult[]): string {
  const own = testing(mechanism, scenarios);
  const counts = BY_SEVERITY.flatMap((wanted) => {
    const { length } = own.filter(({ verdict }) => verdict === wanted);
    return length === 0 ? [] : `${length} ${wanted === "expected" ? "expected to fail" : wanted}`;
  });
  return counts.join(", ") || whyNoVerdict(mechanism, scenarios);
}

/** The table of mechanism against verdict. */
function tableLines(report: DriveReport, { style }: Page): string[] {
  const { store = "", consistency, mechanisms, scenarios } = report;
  const rows = mechanisms.map(({ name, verdict }) =>
    `  ${name.padEnd(14)}  ${verdictWord(verdict, style)}  ${
      style.faint(countsText(name, scenarios))
    }`
  );
  return [`${style.strong(printable(store))}  ${consistency}, ${sizeText(scenarios)}`, ...rows];
}

/** How many runs and commits some scenarios have had together. */
export function sizeText(scenarios: readonly ScenarioResult[]): string {
  const sum = (field: "runs" | "commits") => scenarios.reduce((all, one) => all + one[field], 0);
  return `${countOf(sum("runs"), "run")}, ${countOf(sum("commits"), "commit")}`;
}

const NO_LARGE_VALUES =
  "large values and most torn writes: the store has rejected a value of 20,000 " +
  'bytes, or does not keep the `padded` of an ["append", key, value, padded]';

/** What the runs were without: one line for each reason, unless the machine lacks a fault. */
export function omissionsText({ faults, untested, scenarios }: DriveReport): string[] {
  const claimed = untested.flatMap((claim) => claim.faults);
  const absent = faults.filter((one) => one.untested && !claimed.includes(one.name));
  const lines = [...Map.groupBy(absent, (one) => one.untested!)].map(([why, all]) =>
    `${all.map(({ name }) => name).join(", ")}: ${printable(why)}`
  );
  return scenarios.some((one) => one.lacksLargeValues) ? [...lines, NO_LARGE_VALUES] : lines;
}

/** How many runs each of the store's variants and kinds has had: a line for each subject. */
export function variantsText({ scenarios }: DriveReport): string[] {
  const counts = scenarios.flatMap(({ variants = {} }) => Object.entries(variants));
  const totals = [...Map.groupBy(counts, ([variant]) => variant)].map(([variant, all]) => {
    const [subject, value] = variant.split(/[=:]/);
    return {
      subject,
      text: `${value} (${countOf(all.reduce((sum, [, runs]) => sum + runs, 0), "run")})`,
    };
  });
  return [...Map.groupBy(totals, ({ subject }) => subject)].map(([subject, all]) =>
    printable(`${subject}: ${all.map(({ text }) => text).join(", ")}`)
  );
}

/** What the probe of the S3 server has found, if the store has a bucket. */
export function serverText({ serverFlaws }: DriveReport): string[] {
  if (serverFlaws === undefined) return [];
  if (serverFlaws.length === 0) return ["has passed the probe of its conditional writes"];
  return [`unlike S3, it ${serverFlaws.join(" and ")}; a store that relies on that may be accused`];
}

/** A space at which a line is not wrapped. */
const NO_BREAK = "\u00a0";

/** Formats the faults that happened, and one line for each reason why others did not. */
function faultLines(report: DriveReport, page: Page): string[] {
  const { faults, runsAs } = report;
  const tested = faults.filter(({ count }) => count > 0).map(({ name, count }) =>
    `${name} ${count}`.replaceAll(" ", NO_BREAK)
  );
  const happened = labelled("Faults", tested.join(", ") || "none", page);
  return [
    ...happened.map((line) => line.replaceAll(NO_BREAK, " ")),
    ...labelledRows(crashStateRows(report), page),
    ...labelled("Variants", variantsText(report), page),
    ...labelled("Without", omissionsText(report), page),
    ...labelled("S3 server", serverText(report), page),
    ...labelled("Ran as", runsAs === undefined ? [] : printable(runsAs), page),
  ];
}

/** These lines are not wrapped, because one may end in a command. */
function untestedLines({ untested }: DriveReport, page: Page): string[] {
  if (untested.length === 0) return [];
  const groups = [...new Set(untested.flatMap((claim) => claim.groups))].join(",");
  return [
    ...untested.map(({ faults, reason }) =>
      unwrappedRow("Untested", `${faults.join(", ")}: ${printable(reason)}`, page)
    ),
    ...labelled("", `To pass without them, add --allow-unknown or --skip ${groups}`, page),
  ];
}

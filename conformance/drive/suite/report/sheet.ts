/**
 * The report as the explorer shows it, for `drive --html`.
 *
 * @module
 */
import { countOf, type Row } from "../../../cli/terminal.ts";
import type {
  FailureSheet,
  LabelledLines,
  ReportSheet,
  VerdictRow,
} from "../../../explorer/report_sheet.ts";
import type { ScenarioResult } from "../result.ts";
import { crashStateRows } from "./crash_states.ts";
import { explanationOf } from "./failure.ts";
import { BY_SEVERITY, type DriveReport } from "./report.ts";
import {
  countsText,
  detailOf,
  isSummedUp,
  omissionsText,
  serverText,
  sizeText,
  summedUp,
  variantsText,
} from "./text.ts";

type ReplayOf = (folder: string) => string;

/** The rows that say something. */
function linesOf(rows: readonly Row[]): LabelledLines[] {
  return rows.map(([label, says]) => [label, [says].flat()] as const)
    .filter(([, lines]) => lines.length > 0);
}

function rowOf(scenario: ScenarioResult): VerdictRow {
  const { name, verdict, folder } = scenario;
  return { name, verdict, folder, detail: detailOf(scenario) };
}

function failureOf(scenario: ScenarioResult, replayOf: ReplayOf): FailureSheet {
  const { invariant, at, argument, steps = [], replay } = explanationOf(scenario, replayOf);
  const known = scenario.verdict === "expected" ? scenario.expected! : [];
  const causes = known.filter(({ happened }) => happened).map(({ cause }) => cause);
  return {
    ...rowOf(scenario),
    statement: invariant.statement,
    why: at!.why,
    summary: linesOf([["Cause", causes], ...steps]),
    evidence: linesOf(argument),
    replay,
  };
}

function notesOf(report: DriveReport): LabelledLines[] {
  const { error, notRun, faults, untested, runsAs } = report;
  const happened = faults.filter(({ count }) => count > 0);
  return linesOf([
    ["Error", error?.split("\n") ?? []],
    [
      "Not run",
      notRun.length > 0 ? `${countOf(notRun.length, "scenario")}: the suite stopped early` : [],
    ],
    ["Untested", untested.map(({ faults, reason }) => `${faults.join(", ")}: ${reason}`)],
    ["Faults", happened.map(({ name, count }) => `${name} ${count}`).join(", ") || "none"],
    ...crashStateRows(report),
    ["Variants", variantsText(report)],
    ["Without", omissionsText(report)],
    ["S3 server", serverText(report)],
    ["Ran as", runsAs ?? []],
  ]);
}

/** Lays a report out for the page. */
export function reportSheet(report: DriveReport, replayOf: ReplayOf): ReportSheet {
  const { store = "The adapter did not start", consistency, verdict, mechanisms, scenarios } =
    report;
  const rank = (one: ScenarioResult) => BY_SEVERITY.indexOf(one.verdict);
  const listed = [...scenarios.filter((one) => !isSummedUp(one)), ...summedUp(scenarios)]
    .sort((a, b) => rank(a) - rank(b));
  return {
    suite: {
      name: store,
      verdict,
      detail: consistency ? `${consistency}, ${sizeText(scenarios)}` : "",
    },
    notes: notesOf(report),
    mechanisms: mechanisms.map((one) => ({ ...one, detail: countsText(one.name, scenarios) })),
    failures: listed.filter(({ failure }) => failure).map((one) => failureOf(one, replayOf)),
    notPassed: listed.filter(({ verdict }) => verdict !== "passed").map(rowOf),
    passed: listed.filter(({ verdict }) => verdict === "passed").map(rowOf),
  };
}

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
import { BY_SEVERITY, type ScenarioResult } from "../result.ts";
import { crashStateRows } from "./crash_states.ts";
import { byCause } from "../same_cause.ts";
import { explanationOf } from "./failure.ts";
import type { DriveReport } from "./report.ts";
import {
  coverageRows,
  detailOf,
  isSummedUp,
  sizeText,
  summedUp,
  unusedText,
  whyNotRun,
} from "./text.ts";

type ReplayOf = (folder: string) => string;

/** The rows that are not empty. */
function linesOf(rows: readonly Row[]): LabelledLines[] {
  return rows.map(([label, says]) => [label, [says].flat()] as const)
    .filter(([, lines]) => lines.length > 0);
}

function rowOf(scenario: ScenarioResult): VerdictRow {
  const { name, verdict, folder } = scenario;
  return { name, verdict, folder, detail: detailOf(scenario) };
}

/** The entry for the failures with one cause. */
function failureOf(same: readonly ScenarioResult[], replayOf: ReplayOf): FailureSheet {
  const scenario = same[0]!;
  const { invariant, lead = [], at, argument, steps = [], replay } = explanationOf(
    scenario,
    replayOf,
    same,
  );
  const known = scenario.verdict === "expected" ? scenario.expected! : [];
  const causes = known.filter(({ happened }) => happened).map(({ cause }) => cause);
  return {
    ...rowOf(scenario),
    statement: invariant.statement,
    why: at!.why,
    summary: linesOf([...lead, ["Known", causes], ["Unknown", scenario.reason?.split("\n") ?? []]]),
    evidence: linesOf([...argument, ...steps]),
    replay,
  };
}

function notesOf(report: DriveReport): LabelledLines[] {
  const { error, notRun, faults, untested } = report;
  const happened = faults.filter(({ count }) => count > 0);
  return linesOf([
    ["Error", error?.split("\n") ?? []],
    [
      "Not run",
      notRun.length > 0 ? `${countOf(notRun.length, "scenario")}: ${whyNotRun(report)}` : [],
    ],
    ["Untested", [
      ...untested.map(({ faults, reason }) => `${faults.join(", ")}: ${reason}`),
      ...unusedText(report),
    ]],
    ["Note", report.notes],
    ["Faults", happened.map(({ name, count }) => `${name} ${count}`).join(", ") || "none"],
    ...crashStateRows(report),
    ...coverageRows(report),
  ]);
}

/** Lays a report out for the page. */
export function reportSheet(report: DriveReport, replayOf: ReplayOf): ReportSheet {
  const { store = "The adapter did not start", consistency, verdict, mechanisms, scenarios } =
    report;
  const rank = (one: ScenarioResult) => BY_SEVERITY.indexOf(one.verdict);
  const listed = [...scenarios.filter((one) => !isSummedUp(one)), ...summedUp(scenarios)]
    .sort((a, b) => rank(a) - rank(b));
  const singles = listed.filter(({ verdict, failure }) => failure && verdict !== "failed").map((
    one,
  ) => [one]);
  return {
    suite: {
      name: store,
      verdict,
      detail: consistency ? `${consistency}, ${sizeText(scenarios)}` : "",
    },
    notes: notesOf(report),
    mechanisms: mechanisms.filter(({ verdict }) => verdict !== "skipped")
      .map(({ name, verdict, summary }) => ({ name, verdict, detail: summary })),
    failures: [...byCause(scenarios), ...singles].map((same) => failureOf(same, replayOf)),
    notPassed: listed.filter(({ verdict }) => verdict !== "passed").map(rowOf),
    passed: listed.filter(({ verdict }) => verdict === "passed").map(rowOf),
  };
}

/**
 * The results of a suite as test cases, for JUnit and for test runners.
 *
 * @module
 */
import { PLAIN_PAGE, printable } from "../../../cli/terminal.ts";
import type { TestCase } from "../../../check/report/test_cases.ts";
import type { ScenarioResult } from "../result.ts";
import { failureLines } from "./failure.ts";
import type { DriveReport } from "./report.ts";
import { detailOf, unusedText, whyNotRun } from "./text.ts";

/** How results become test cases. */
export interface CaseOptions {
  /** True if an unknown scenario is skipped, and does not fail its test case. */
  readonly allowUnknown?: boolean | undefined;
  readonly replayOf?: (folder: string) => string;
}

/** A scenario as a test case. */
export function testCaseOf(
  scenario: ScenarioResult,
  { allowUnknown, replayOf }: CaseOptions = {},
): TestCase {
  const { store: file, name, verdict, commits: checks, failure } = scenario;
  const message = `${verdict}: ${detailOf(scenario)}`;
  const isOpen = verdict === "unknown";
  const isFailure = verdict === "failed" || isOpen && !allowUnknown;
  return {
    file,
    name,
    checks,
    message,
    outcome: isFailure ? "failed" : verdict === "passed" ? verdict : "skipped",
    type: verdict === "passed" ? "holds" : failure && !isOpen ? "violated" : "unknown",
    text: [
      ...failure ? failureLines(scenario, PLAIN_PAGE, replayOf) : [],
      ...failure && !isOpen ? [] : [message],
    ],
  };
}

/**
 * A report as test cases: its scenarios, including those not run, and what ended the suite.
 *
 * @param interruption The message of an interrupt that ended the suite.
 */
export function scenarioCasesOf(
  report: DriveReport,
  options: CaseOptions,
  interruption?: string,
): TestCase[] {
  const { store: file = "adapter", scenarios, notRun, error } = report;
  const caseOf = (name: string, outcome: "skipped" | "error", text: string[]): TestCase => (
    { file, name, outcome, type: "unknown", checks: 0, message: text[0]!, text }
  );
  return [
    ...scenarios.map((one) => testCaseOf(one, options)),
    ...notRun.map((name) => caseOf(name, "skipped", [`not run: ${whyNotRun(report)}`])),
    ...unusedText(report).map((text) =>
      caseOf("the store uses what it declares", options.allowUnknown ? "skipped" : "error", [text])
    ),
    ...error ? [caseOf("the adapter works", "error", error.split("\n").map(printable))] : [],
    ...interruption ? [caseOf("the suite runs to its end", "error", [interruption])] : [],
  ];
}

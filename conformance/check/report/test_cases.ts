/**
 * Converts a report to test cases, one for each invariant in each trace. A case fails exactly if it
 * makes the exit code nonzero.
 *
 * @module
 */
import {
  type FileReport,
  type InvariantReport,
  type Outcome,
  type Report,
  untriggeredOwn,
} from "./report.ts";
import { PLAIN_PAGE } from "../../cli/terminal.ts";
import { errorText, neverTriggered, nothingTriggered } from "./text.ts";
import { linePlaceOf, titleOf, violationInTrace, violationLines } from "./violation.ts";

/** One invariant in one trace, or a failure of the whole trace. */
export interface TestCase {
  /** The name of the trace. */
  readonly file: string;
  /** The name and code of the invariant, or what is expected of the trace. */
  readonly name: string;
  /** The result of the case. `error` means that the whole trace failed. */
  readonly outcome: "passed" | "failed" | "skipped" | "error";
  /** How many lines passed the invariant. */
  readonly checks: number;
  /** The verdict. */
  readonly type: Outcome | "not-applicable";
  /** Why the case did not pass, in one line. */
  readonly message: string;
  /** The full explanation. */
  readonly text: readonly string[];
}

/**
 * Returns the test cases of each trace. Omits invariants that were neither triggered nor required.
 */
export function testCasesOf({ files, allowUnknown }: Report): TestCase[][] {
  const untriggered = untriggeredOwn(files);
  return files.map((file) => [
    ...traceErrors(file),
    ...file.invariants
      .filter((one) => one.verdict !== "not-applicable" || one.undecided || one.required)
      .map((invariant) => invariantCase(file, invariant, allowUnknown, untriggered)),
  ]);
}

function traceErrors(report: FileReport): TestCase[] {
  const { file, error, triggered } = report;
  if (triggered && !error) return [];
  const [name, type] = error
    ? ["can be read", "unreadable"] as const
    : ["triggers an invariant", "unknown"] as const;
  const text = (errorText(report) ?? nothingTriggered(report)).split("\n");
  return [{ file, name, outcome: "error", type, checks: 0, message: text[0]!, text }];
}

function invariantCase(
  file: FileReport,
  invariant: InvariantReport,
  allowUnknown: boolean,
  untriggered: readonly string[],
): TestCase {
  const { verdict: type, checks, violation, undecided } = invariant;
  const base = { file: file.file, name: titleOf(invariant), checks, type };
  if (type === "holds") return { ...base, outcome: "passed", message: "", text: [] };
  if (violation !== undefined) {
    const text = violationLines(violationInTrace(file, invariant), PLAIN_PAGE);
    return { ...base, outcome: file.expected ? "skipped" : "failed", message: violation.why, text };
  }
  if (untriggered.includes(invariant.id)) {
    const message = neverTriggered(invariant.id);
    return { ...base, outcome: "failed", message, text: [message] };
  }
  if (type === "not-applicable") {
    const message = undecided ? `not checked: ${undecided.reason}` : "not triggered";
    return { ...base, outcome: "skipped", message, text: [] };
  }
  const message = `unknown at ${linePlaceOf(undecided!)}: ${undecided!.reason}`;
  const text = [`${base.name} is ${message}`];
  return { ...base, outcome: allowUnknown ? "skipped" : "failed", message, text };
}

/**
 * A report as test cases, one for each invariant in each trace, and those as JUnit XML and TAP.
 * A case fails exactly if it makes the exit code nonzero.
 *
 * @module
 */
import type { FileReport, InvariantReport, Outcome, Report } from "../check/report.ts";
import { PLAIN, printable } from "../cli/terminal.ts";
import { explain, titleOf } from "./explain.ts";
import { NOTHING_TRIGGERED, placeOf } from "./text.ts";

/** One invariant in one trace, or a failure of the whole trace. */
export interface TestCase {
  /** The name of the trace. */
  readonly file: string;
  /** The name and code of the invariant, or what is expected of the trace. */
  readonly name: string;
  /** `error` is a failure of the whole trace. */
  readonly outcome: "passed" | "failed" | "skipped" | "error";
  /** How many lines passed the invariant. */
  readonly checks: number;
  /** The verdict. */
  readonly type: Outcome | "not-applicable";
  /** Why the case did not pass, in one line. */
  readonly message: string;
  /** The full explanation. */
  readonly text: readonly string[];
  /** The line that violates the invariant, or that cannot be decided. */
  readonly line?: number;
  /** Replaces `line` in merged logs: `logs/a.trace:3`. */
  readonly origin?: string;
}

/** The cases of each trace. An invariant that was neither triggered nor required has none. */
export function testCasesOf({ files, allowUnknown }: Report): TestCase[][] {
  return files.map((file) => [
    ...traceErrors(file),
    ...file.invariants
      .filter((one) => one.verdict !== "not-applicable" || one.undecided || one.required)
      .map((invariant) => invariantCase(file, invariant, allowUnknown)),
  ]);
}

function traceErrors({ file, error, triggered }: FileReport): TestCase[] {
  if (triggered) return [];
  const [name, type] = error
    ? ["can be read", "unreadable"] as const
    : ["triggers an invariant", "unknown"] as const;
  const text = (error?.message ?? NOTHING_TRIGGERED).split("\n");
  return [{ file, name, outcome: "error", type, checks: 0, message: text[0]!, text }];
}

function invariantCase(
  file: FileReport,
  invariant: InvariantReport,
  allowUnknown: boolean,
): TestCase {
  const { verdict: type, checks, violation, undecided } = invariant;
  const { line, origin } = violation ?? undecided ?? {};
  const place = origin === undefined ? line !== undefined && { line } : { origin };
  const base = { file: file.file, name: titleOf(invariant), checks, type, ...place };
  if (type === "holds") return { ...base, outcome: "passed", message: "", text: [] };
  if (violation !== undefined) {
    const text = explain(file, invariant, { style: PLAIN, width: 80 });
    return { ...base, outcome: "failed", message: violation.why, text };
  }
  if (type === "not-applicable") {
    const message = undecided ? `not checked: ${undecided.reason}` : "not triggered";
    return { ...base, outcome: "skipped", message, text: [] };
  }
  const message = `unknown at ${placeOf(undecided!)}: ${undecided!.reason}`;
  const text = [`${base.name} is ${message}`];
  return { ...base, outcome: allowUnknown ? "skipped" : "failed", message, text };
}

// A report as JUnit XML, as continuous integration reads it.

/** One suite for each trace, one test case for each invariant; `assertions` are checks. */
export function toJunit(files: readonly (readonly TestCase[])[]): string {
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites name="redoubt" ${junitCounts(files.flat())}>`,
    ...files.filter((cases) => cases.length > 0).flatMap(junitSuite),
    "</testsuites>",
    "",
  ].join("\n");
}

function junitSuite(cases: readonly TestCase[]): string[] {
  const name = xmlAttribute("name", cases[0]!.file);
  return [
    `  <testsuite ${name} ${junitCounts(cases)}>`,
    ...cases.flatMap(junitCase),
    "  </testsuite>",
  ];
}

function junitCase(testCase: TestCase): string[] {
  const { file, name, checks } = testCase;
  const named = `${xmlAttribute("classname", file)} ${xmlAttribute("name", name)}`;
  const open = `    <testcase ${named} assertions="${checks}"`;
  const inner = junitOutcome(testCase);
  return inner === undefined ? [`${open}/>`] : [`${open}>`, `      ${inner}`, "    </testcase>"];
}

function junitOutcome({ outcome, type, message, text }: TestCase): string | undefined {
  if (outcome === "passed") return undefined;
  const why = xmlAttribute("message", message);
  if (outcome === "skipped") return `<skipped ${why}/>`;
  const kind = outcome === "failed" ? "failure" : "error";
  return `<${kind} ${why} type="${type}">${xmlEscaped(text.join("\n"))}</${kind}>`;
}

function junitCounts(cases: readonly TestCase[]): string {
  const of = (wanted: TestCase["outcome"]) =>
    cases.filter(({ outcome }) => outcome === wanted).length;
  return `tests="${cases.length}" failures="${of("failed")}" errors="${of("error")}" ` +
    `skipped="${of("skipped")}"`;
}

function xmlAttribute(name: string, value: string): string {
  return `${name}="${xmlEscaped(value).replaceAll("\n", "&#10;").replaceAll("\t", "&#9;")}"`;
}

const ENTITIES: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
  "'": "&apos;",
};

/** Characters that XML 1.0 cannot hold become U+FFFD. */
function xmlEscaped(text: string): string {
  return text.toWellFormed()
    .replace(/[&<>"']/g, (sign) => ENTITIES[sign]!)
    .replace(/[^\t\n\u{20}-\u{D7FF}\u{E000}-\u{FFFD}\u{10000}-\u{10FFFF}]/gu, "\ufffd");
}

// A report in the Test Anything Protocol, version 13.

/** One line for each invariant in each trace; below what is not ok, what is wrong and the argument. */
export function toTap(files: readonly (readonly TestCase[])[]): string {
  const cases = files.flat();
  return [
    "TAP version 13",
    `1..${cases.length}`,
    ...cases.flatMap((each, i) => tapLines(each, i + 1)),
    "",
  ].join("\n");
}

function tapLines(
  { file, name, outcome, message, text, line, origin }: TestCase,
  number: number,
): string[] {
  const isOk = outcome === "passed" || outcome === "skipped";
  const result = `${isOk ? "ok" : "not ok"} ${number} - ${tapDescription(`${file}: ${name}`)}`;
  if (outcome === "passed") return [result];
  if (outcome === "skipped") return [`${result} # SKIP ${tapDescription(message)}`];
  return [
    result,
    "  ---",
    `  message: ${yamlQuoted(message)}`,
    `  file: ${yamlQuoted(file)}`,
    ...line === undefined ? [] : [`  line: ${line}`],
    ...origin === undefined ? [] : [`  at: ${yamlQuoted(origin)}`],
    "  ...",
    ...text.map((line) => `# ${printable(line)}`.trimEnd()),
  ];
}

/** A quoted YAML string, with control characters made visible. */
function yamlQuoted(text: string): string {
  return JSON.stringify(printable(text.toWellFormed()));
}

/** A description ends at a `#`, and at the end of the line. */
function tapDescription(text: string): string {
  return printable(text.toWellFormed()).replaceAll("\\", "\\\\").replaceAll("#", "\\#");
}

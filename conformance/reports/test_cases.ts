/**
 * What was found, as cases of a test run: one for each invariant in each trace. JUnit and TAP are printed
 * from them.
 *
 * @module
 */
import {
  emptyTraces,
  type FileReport,
  type InvariantReport,
  type Report,
  showsNothing,
} from "../report.ts";
import { PLAIN, printable } from "../terminal.ts";
import { explain } from "./explain.ts";
import { nothingJudgedText } from "./text.ts";

/** One invariant in one trace, or the reading of it. */
export interface TestCase {
  /** The trace. */
  readonly file: string;
  /** Code and id of the invariant, or what else was tried. */
  readonly name: string;
  /** `error`: there was nothing to judge. */
  readonly outcome: "passed" | "failed" | "skipped" | "error";
  /** How often the invariant was checked, and held. */
  readonly checks: number;
  /** What is wrong, in one word; empty where nothing is. */
  readonly type: "" | "violated" | "unjudged" | "unreadable";
  /** Why it did not pass, in one line. */
  readonly message: string;
  /** The whole argument. */
  readonly text: readonly string[];
  /** What the verdict takes for granted. */
  readonly leansOn?: readonly string[];
  /** The line that breaks the invariant. */
  readonly line?: number;
  /** In its place, where it is in the logs that were merged: `logs/a.trace:3`. */
  readonly origin?: string;
}

export interface TestCaseOptions {
  /** Does an invariant that the trace cannot show fail? */
  readonly strict: boolean;
  /** Were only some invariants asked? A trace need not show them then. */
  readonly some: boolean;
}

/** The cases of a run, trace by trace. */
export function testCasesOf(report: Report, options: TestCaseOptions): TestCase[][] {
  const mayBeSilent = options.some && emptyTraces(report, options).length === 0;
  return report.files.map((file) => [
    ...readingCases(file, mayBeSilent),
    ...file.invariants.map((invariant) => invariantCase(file, invariant, options)),
  ]);
}

function readingCases({ error, ...file }: FileReport, mayBeSilent: boolean): TestCase[] {
  const failed = (name: string, text: string): TestCase => {
    const [message = ""] = text.split("\n");
    const [outcome, type] = ["error", error === undefined ? "unjudged" : "unreadable"] as const;
    return {
      file: file.file,
      name,
      outcome,
      type,
      checks: 0,
      message,
      text: text.split("\n"),
    };
  };
  if (error !== undefined) return [failed("can be read", error.message)];
  if (!showsNothing(file) || mayBeSilent) return [];
  return [failed("shows what can be judged", nothingJudgedText(file))];
}

function invariantCase(
  file: FileReport,
  invariant: InvariantReport,
  { strict }: TestCaseOptions,
): TestCase {
  const { code, id, verdict, checks, unjudged = "", violation, leansOn } = invariant;
  const base = { file: file.file, name: `${code} ${id}`, checks, ...leansOn && { leansOn } };
  if (verdict === "holds") return { ...base, outcome: "passed", type: "", message: "", text: [] };
  if (violation === undefined) {
    const outcome = strict ? "failed" : "skipped";
    return { ...base, outcome, type: "unjudged", message: unjudged, text: [unjudged] };
  }
  const text = explain(file, invariant, { style: PLAIN, width: 80 });
  const { why: message, line, origin } = violation;
  const place = origin === undefined ? { line } : { origin };
  return { ...base, outcome: "failed", type: "violated", message, text, ...place };
}

function assumptionLines({ leansOn = [] }: TestCase): string[] {
  return leansOn.map((basis) => `provided ${basis}`);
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
  const assumed = xmlEscaped(assumptionLines(testCase).join("\n"));
  const inner = [
    ...junitOutcome(testCase),
    ...assumed ? [`<system-out>${assumed}</system-out>`] : [],
  ];
  if (inner.length === 0) return [`${open}/>`];
  return [`${open}>`, ...inner.map((element) => `      ${element}`), "    </testcase>"];
}

function junitOutcome({ outcome, type, message, text }: TestCase): string[] {
  if (outcome === "passed") return [];
  const why = xmlAttribute("message", message);
  if (outcome === "skipped") return [`<skipped ${why}/>`];
  const kind = outcome === "failed" ? "failure" : "error";
  return [`<${kind} ${why} type="${type}">${xmlEscaped(text.join("\n"))}</${kind}>`];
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
    ...cases.flatMap((each, i) => [
      ...tapLines(each, i + 1),
      ...assumptionLines(each).map((line) => `# ${line}`),
    ]),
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

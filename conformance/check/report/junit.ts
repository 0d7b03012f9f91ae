/**
 * Formats test cases as JUnit XML, which continuous integration services read.
 *
 * @module
 */
import junit, { type Builder } from "junit-report-builder";
import type { TestCase } from "./test_cases.ts";

/** Returns a JUnit report with one suite for each trace and one test case for each invariant. */
export function toJunit(files: readonly (readonly TestCase[])[]): string {
  // The package is CommonJS, but its type declarations describe an ES module.
  const report = (junit as unknown as Builder).newBuilder().name("redoubt");
  for (const cases of files.filter((cases) => cases.length > 0)) {
    const suite = report.testSuite().name(cases[0]!.file);
    for (const { file, name, outcome, type, message, text } of cases) {
      // The details go into a CDATA section, which must not contain its own terminator.
      const details = text.join("\n").replaceAll("]]>", "]] >");
      const testCase = suite.testCase().className(file).name(name);
      if (outcome === "skipped") testCase.skipped().standardOutput(message);
      if (outcome === "failed") testCase.failure(message, type).stacktrace(details);
      if (outcome === "error") testCase.error(message, type, details);
    }
  }
  return `${report.build()}\n`;
}

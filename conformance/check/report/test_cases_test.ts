import * as fc from "fast-check";
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { checkTrace } from "../check_trace.ts";
import { reportOf } from "./report.ts";
import { toJunit } from "./junit.ts";
import { type TestCase, testCasesOf } from "./test_cases.ts";

const HEADER =
  "trace version=2 clock=order\ndeclares kinds=write,vdl,commit-acked\nwrite lsn=5 pg=p prev=0 txn=t cpl commit\n";
const TRACES = {
  good: `${HEADER}vdl lsn=5\ncommit-acked txn=t\n`,
  bad: `${HEADER}commit-acked txn=t\n`,
  damaged: `${HEADER}vdl lsn=x\n`,
};

/** Builds test cases for two invariants, of which the traces trigger only one. */
async function cases(names: readonly (keyof typeof TRACES)[]): Promise<TestCase[][]> {
  const only = ["C1", "D1c"];
  const reports = await Array.fromAsync(names, (file) => checkTrace(TRACES[file], { file, only }));
  return testCasesOf(reportOf(reports.flatMap(({ files }) => files)));
}

const anyText = fc.string({ unit: "binary", maxLength: 20 });
const anyCase: fc.Arbitrary<TestCase> = fc.record({
  file: anyText,
  name: anyText,
  outcome: fc.constantFrom("passed", "failed", "skipped", "error"),
  type: fc.constantFrom("holds", "violated"),
  checks: fc.nat(),
  message: anyText,
  text: fc.array(anyText, { maxLength: 3 }),
});

describe("a JUnit XML report lists and counts every result of a trace check", () => {
  it("a JUnit report has one test case per result and no invalid character, for any text", async () => {
    await fc.assert(fc.property(fc.array(fc.array(anyCase)), (files) => {
      const xml = toJunit(files);
      assertEquals(xml.split("<testcase ").length - 1, files.flat().length);
      // deno-lint-ignore no-control-regex
      assert(!/[\x00-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]/.test(xml) && xml.isWellFormed());
    }));
  });

  it("a JUnit report counts violations, unreadable traces and invariants that were never triggered", async () => {
    const xml = toJunit(await cases(["good", "bad", "damaged"]));
    assertStringIncludes(
      xml,
      '<testsuites name="redoubt" tests="5" failures="1" errors="1" skipped="2">',
    );
    assertStringIncludes(
      xml,
      '<testcase classname="good" name="ack-waits-for-vdl (C1)"/>',
    );
    assertMatch(xml, /<skipped\/>\s*<system-out><!\[CDATA\[not triggered/);
    assertStringIncludes(
      xml,
      '<failure message="t is acknowledged at LSN 5, which VDL has not reached" type="violated"><![CDATA[VIOLATED  ack-waits',
    );
    assertMatch(
      xml,
      /<error message="damaged:4:9" type="unreadable"><!\[CDATA\[damaged:4:9\n> 4 \| vdl lsn=x/,
    );
  });
});

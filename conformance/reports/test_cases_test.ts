import fc from "fast-check";
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { run } from "../cli.ts";
import { checkTrace } from "../check/check_trace.ts";
import { reportOf } from "../check/report.ts";
import { capturedIo } from "../cli/terminal.ts";
import { toJunit } from "./junit.ts";
import { type TestCase, testCasesOf, toTap } from "./test_cases.ts";

/** Tests of the conversion of reports to test cases, JUnit XML and TAP. */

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

describe("JUnit XML", () => {
  it("is well formed, whatever stands in a trace (property)", () => {
    fc.assert(fc.property(fc.array(fc.array(anyCase)), (files) => {
      const xml = toJunit(files);
      assertEquals(xml.split("<testcase ").length - 1, files.flat().length);
      // deno-lint-ignore no-control-regex
      assert(!/[\x00-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]/.test(xml) && xml.isWellFormed());
    }));
  });

  it("counts what failed, what is wrong with a trace, and what was skipped", async () => {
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

  it("is written to a file, beside what is printed", async () => {
    const folder = await Deno.makeTempDir();
    const { io, written } = capturedIo({ stdin: TRACES.bad });
    assertEquals(
      await run(["check", "-", "--only=C1", "--quiet", "--junit", `${folder}/a/b.xml`], io),
      1,
    );
    assertStringIncludes(written.out, "t is acknowledged at LSN 5, which VDL has not reached");
    assertStringIncludes(await Deno.readTextFile(`${folder}/a/b.xml`), 'failures="1"');
    await Deno.remove(folder, { recursive: true });
  });
});

describe("TAP", () => {
  it("numbers its lines, and breaks none, whatever stands in a trace (property)", () => {
    fc.assert(fc.property(fc.array(fc.array(anyCase)), (files) => {
      const [version, plan, ...lines] = toTap(files).split("\n");
      assertEquals([version, plan, lines.at(-1)], [
        "TAP version 13",
        `1..${files.flat().length}`,
        "",
      ]);
      const results = lines.filter((line) => /^(not )?ok /.test(line));
      results.forEach((line, i) => assertMatch(line, new RegExp(`^(not )?ok ${i + 1} - `)));
      assertEquals(results.length, files.flat().length);
      for (const line of lines) assertMatch(line, /^(?:(?:not )?ok | {2}|#|$)/);
    }));
  });

  it("says what was skipped and why something is not ok", async () => {
    const lines = toTap(await cases(["bad"])).split("\n");
    assertEquals(lines.slice(0, 8), [
      "TAP version 13",
      "1..2",
      "not ok 1 - bad: ack-waits-for-vdl (C1)",
      "  ---",
      '  message: "t is acknowledged at LSN 5, which VDL has not reached"',
      '  file: "bad"',
      "  line: 4",
      "  ...",
    ]);
    assertEquals(
      lines.at(-2),
      "ok 2 - bad: acked-commit-stays-stored (D1c) # SKIP not triggered",
    );
  });

  it("has no directive that a name or a reason brings along", () => {
    const sneaky: TestCase = {
      file: "a # SKIP",
      name: "b\\",
      outcome: "passed",
      type: "holds",
      checks: 1,
      message: "",
      text: [],
    };
    assertStringIncludes(toTap([[sneaky]]), "ok 1 - a \\# SKIP: b\\\\\n");
  });
});

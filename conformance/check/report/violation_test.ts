import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { FileReport, InvariantReport, ReportedViolation } from "./report.ts";
import { COLORED, PLAIN } from "../../cli/terminal.ts";
import { violationInTrace, violationLines } from "./violation.ts";

const violation: ReportedViolation = {
  rank: 0,
  line: 14,
  text: "commit-acked txn=t1 scn=3",
  before: [{ line: 13, text: "vdl lsn=1" }],
  after: [],
  why: "t1 is acknowledged with SCN 3 while VDL is 1",
  given: ["the SCN of t1 is 3", "VDL is 1"],
  so: [
    "a recovery may cut the volume above 1, and the commit record of t1 with it: a contradiction",
  ],
  field: "scn",
};
const invariant: InvariantReport = {
  id: "ack-waits-for-vdl",
  code: "C1",
  statement: "A commit is acknowledged only once VDL has reached its SCN.",
  source: "S17 §4.2.2",
  verdict: "violated",
  checks: 2,
  violations: 1,
  unknowns: 0,
  violation,
};
const file: FileReport = {
  file: "a.trace",
  verdict: "violated",
  triggered: true,
  events: 14,
  clock: "order",
  invariants: [invariant],
};
const linesOf = (more: Partial<FileReport>, style = PLAIN) =>
  violationLines(violationInTrace({ ...file, ...more }, invariant), { style, width: 80 });

describe("a printed violation says which invariant failed, where, and why", () => {
  it("a printed violation shows the invariant, the trace line, the evidence and the conclusion", () => {
    assertEquals(linesOf({}), [
      "VIOLATED  ack-waits-for-vdl (C1)",
      "  A commit is acknowledged only once VDL has reached its SCN.",
      "  Source: S17 §4.2.2",
      "",
      "  a.trace:14",
      "    13 | vdl lsn=1",
      "  > 14 | commit-acked txn=t1 scn=3",
      "                             ^~~~~ t1 is acknowledged with SCN 3 while VDL is 1",
      "",
      "  Given     the SCN of t1 is 3",
      "            VDL is 1",
      "  Then      a recovery may cut the volume above 1, and the commit record of t1",
      "              with it: a contradiction",
    ]);
  });

  it("a violation in a trace with wall-clock times is reported as holding in every possible event order", () => {
    assertStringIncludes(linesOf({ clock: "wall" }).at(-1)!, "in every order of events");
  });

  it("colour changes neither the text nor the alignment of a printed violation", () => {
    const plain = linesOf({}).join("\n");
    const colored = linesOf({}, COLORED).join("\n");
    // deno-lint-ignore no-control-regex
    assertEquals(colored.replace(/\x1b\[\d+m/g, ""), plain);
    assertEquals(colored === plain, false);
  });
});

import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { FileReport, InvariantReport, ReportedViolation } from "../check/report.ts";
import { COLORED, PLAIN, printable } from "../cli/terminal.ts";
import { excerpt, explain, fieldRange, shellQuoted } from "./explain.ts";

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
const page = { style: PLAIN, width: 80 };
const told = (more: Partial<FileReport>) => explain({ ...file, ...more }, invariant, page);

describe("explain", () => {
  it("shows the invariant, the line, the premises and the contradiction", () => {
    assertEquals(told({}), [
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

  it("says that a violation does not depend on wall clocks", () => {
    assertStringIncludes(told({ clock: "wall" }).at(-1)!, "in every order of events");
  });

  it("colours words and never what is measured in columns", () => {
    const plain = told({}).join("\n");
    const colored = explain(file, invariant, { ...page, style: COLORED }).join("\n");
    // deno-lint-ignore no-control-regex
    assertEquals(colored.replace(/\x1b\[\d+m/g, ""), plain);
    assertEquals(colored === plain, false);
  });

  it("has nothing to say of an invariant that holds", () => {
    const { violation: _, ...holds } = { ...invariant, verdict: "holds" as const };
    assertEquals(explain(file, holds, page), []);
  });
});

const marked = (text: string, field?: string) => {
  const { start, length } = fieldRange(text, field);
  return text.slice(start, start + length);
};

describe("fieldRange", () => {
  const line = 'commit-acked txn="t 1" scn=3  # scn=4';

  it("marks a field with its value", () => {
    assertEquals(marked(line, "scn"), "scn=3");
    assertEquals(marked(line, "txn"), 'txn="t 1"');
  });

  it("marks a flag", () => {
    assertEquals(marked("write lsn=1 pg=p0 prev=0 cpl commit", "cpl"), "cpl");
  });

  it("marks a field of a JSON line", () => {
    const json = '{"kind":"recovery","responders":["a1","b1"],"vdl":"7","from":8}';
    assertEquals(marked(json, "vdl"), '"vdl":"7"');
    assertEquals(marked(json, "from"), '"from":8');
    assertEquals(marked(json, "responders"), '"responders":["a1","b1"]');
  });

  it("marks the whole event where the field is absent or none is named", () => {
    assertEquals(marked(line), 'commit-acked txn="t 1" scn=3');
    assertEquals(marked("  heal  # all well", "node"), "heal");
    assertEquals(marked(""), "");
  });
});

describe("excerpt", () => {
  const page = { style: PLAIN, width: 60 };

  it("shows the lines around, with the caret under the field and the reason beside it", () => {
    const before = [{ line: 9, text: "vdl lsn=1" }];
    const after = [{ line: 12, text: "end" }];
    const line = { line: 10, text: "commit-acked txn=t1 scn=3" };
    assertEquals(excerpt({ ...line, before, after, field: "scn", why: "VDL is 1" }, page), [
      "     9 | vdl lsn=1",
      "  > 10 | commit-acked txn=t1 scn=3",
      "                             ^~~~~ VDL is 1",
      "    12 | end",
    ]);
  });

  it("puts a long reason below the caret", () => {
    const why = "the commit record is at LSN 3, and VDL has only reached LSN 1";
    const alone = { line: 1, text: "commit-acked txn=t1 scn=3", before: [], after: [] };
    assertEquals(excerpt({ ...alone, field: "scn", why }, page), [
      "  > 1 | commit-acked txn=t1 scn=3",
      "                            ^~~~~",
      "        the commit record is at LSN 3, and VDL has only",
      "        reached LSN 1",
    ]);
  });

  it("cuts a long line so that the caret stays in sight", () => {
    const text = `x-note x-text="${"a".repeat(100)}" scn=3`;
    const alone = { line: 1, text, before: [], after: [], field: "scn", why: "no" };
    const [shown, caret] = excerpt(alone, page);
    assertEquals(shown!.length <= 60, true);
    assertEquals(shown!.slice(caret!.indexOf("^"), caret!.lastIndexOf("~") + 1), "scn=3");
  });
});

describe("printable", () => {
  it("lets no control character of a file through", () => {
    assertEquals(printable("a\x1b[31m\tb\u202e"), "a\u241b[31m b\ufffd");
  });
});

Deno.test("shellQuoted quotes a path as a shell reads it", () => {
  assertEquals(shellQuoted("it's mine.trace"), `'it'\\''s mine.trace'`);
});

import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { STDIN } from "../files.ts";
import { checkTrace } from "../judge.ts";
import type { FileReport, InvariantReport, ReportedViolation } from "../report.ts";
import { COLORED, PLAIN, printable } from "../terminal.ts";
import { excerpt, explain, fieldRange, orderBasis } from "./explain.ts";
import { hasHexLsns } from "../violation_context.ts";

const violation: ReportedViolation = {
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
  changed: [
    { of: "t1", fact: "commit", from: "waits", to: "acknowledged" },
    { of: "volume", fact: "VDL", from: "1", to: "3" },
  ],
};
const invariant: InvariantReport = {
  id: "ack-waits-for-vdl",
  code: "C1",
  statement: "A commit is acknowledged only once VDL has reached its SCN.",
  source: "S17 §4.2.2",
  verdict: "violated",
  checks: 2,
  violations: 1,
  violation,
};
const file: FileReport = {
  file: "a.trace",
  verdict: "violated",
  events: 14,
  clock: "order",
  invariants: [invariant],
};
const page = { style: PLAIN, width: 80 };
const told = (more: Partial<FileReport>) => explain({ ...file, ...more }, invariant, page);

describe("explain", () => {
  it("tells invariant, place, change, premises, contradiction and how to see it again", () => {
    assertEquals(told({}), [
      "VIOLATED  C1  ack-waits-for-vdl",
      "  A commit is acknowledged only once VDL has reached its SCN.",
      "  Source: S17 §4.2.2",
      "",
      "  a.trace:14",
      "    13 | vdl lsn=1",
      "  > 14 | commit-acked txn=t1 scn=3",
      "                             ^~~~~ t1 is acknowledged with SCN 3 while VDL is 1",
      "",
      "  Changed   t1: commit waits -> acknowledged",
      "            volume: VDL 1 -> 3",
      "  Given     the SCN of t1 is 3",
      "            VDL is 1",
      "  Then      a recovery may cut the volume above 1, and the commit record of t1",
      "              with it: a contradiction",
      "  Order     as recorded: no line precedes one that caused it",
      "  Again     deno task check a.trace --only C1",
      "  Shrink    deno task check a.trace --only C1 --shrink",
    ]);
  });

  it("says which order the verdict relied on", () => {
    assertStringIncludes(
      told({ clock: "wall" }).join("\n"),
      "of wall clocks, which differ",
    );
    assertEquals(new Set([orderBasis("order"), orderBasis("wall"), orderBasis("logical")]).size, 3);
  });

  it("offers no command for standard input, which is gone", () => {
    assertEquals(told({ file: STDIN }).at(-1)!.startsWith("  Order"), true);
  });

  it("quotes a path as a shell takes it", () => {
    assertStringIncludes(told({ file: "it's mine.trace" }).at(-2)!, `check 'it'\\''s mine.trace'`);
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

Deno.test("a line that writes LSNs as X/Y is told from one that has a slash elsewhere", () => {
  assertEquals(hasHexLsns("vdl lsn=0/15232A8 by=w"), true);
  assertEquals(hasHexLsns('{"kind":"vdl","lsn":"0/15232A8"}'), true);
  assertEquals(hasHexLsns("vdl lsn=22164136"), false);
  assertEquals(hasHexLsns("group pg=p0 members=a1@A write=4/all read=3/all"), false);
  assertEquals(hasHexLsns("crash node=rel.7/0:3"), false);
});

Deno.test("a violation that may be a word left out names the word, and no other does", async () => {
  const start = `trace version=1 clock=order
declares kinds=write,scl,commit-acked,commit-failed,disk-loss
group pg=p members=a,b,c write=2/all read=2/all
write lsn=1 pg=p prev=0 txn=t cpl commit`;
  const durable = "scl seg=a lsn=1\nscl seg=b lsn=1";
  for (
    const [word, ...lines] of [
      ["async", "commit-acked txn=t"],
      ["commit-unknown", durable, "commit-failed txn=t"],
      ["terms", "write lsn=1 pg=p prev=0"],
      [undefined, "lal records=9", "write lsn=1 pg=p prev=0"],
      [undefined, durable, "disk-loss node=a", "disk-loss node=b", "commit-acked txn=t"],
    ]
  ) {
    const trace = new Blob([[start, ...lines, ""].join("\n")]).stream();
    const report = (await checkTrace(trace)).files[0]!;
    const violated = report.invariants.find(({ verdict }) => verdict === "violated")!;
    const text = explain(report, violated, page).join("\n");
    assertEquals(text.match(/Unless .*`(\S+)`/s)?.[1], word, text);
  }
});

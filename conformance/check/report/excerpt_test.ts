import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { PLAIN } from "../../cli/terminal.ts";
import { excerpt, fieldRange } from "./excerpt.ts";

const marked = (text: string, field?: string) => {
  const { start, length } = fieldRange(text, field);
  return text.slice(start, start + length);
};

describe("an error message that quotes a trace line underlines the part that violates the invariant", () => {
  const line = 'commit-acked txn="t 1" scn=3  # scn=4';

  it("an error message that quotes a trace line underlines the faulty field together with its value", () => {
    assertEquals(marked(line, "scn"), "scn=3");
    assertEquals(marked(line, "txn"), 'txn="t 1"');
  });

  it("an error message that quotes a trace line underlines the faulty field even if it has no value", () => {
    assertEquals(marked("write lsn=1 pg=p0 prev=0 cpl commit", "cpl"), "cpl");
  });

  it("an error message that quotes a trace line in JSON underlines the faulty field", () => {
    const json = '{"kind":"recovery","responders":["a1","b1"],"vdl":"7","from":8}';
    assertEquals(marked(json, "vdl"), '"vdl":"7"');
    assertEquals(marked(json, "from"), '"from":8');
    assertEquals(marked(json, "responders"), '"responders":["a1","b1"]');
  });

  it("an error message that quotes a trace line underlines all of it if no single field is at fault", () => {
    assertEquals(marked(line), 'commit-acked txn="t 1" scn=3');
    assertEquals(marked("  heal  # all well", "node"), "heal");
    assertEquals(marked(""), "");
  });
});

describe("an error message shows the violating trace line and the reason within the terminal's width", () => {
  const page = { style: PLAIN, width: 60 };

  it("an error message quotes the adjacent trace lines, with a caret and the reason under the faulty field", () => {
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

  it("an error message that quotes a trace line wraps a long explanation below the caret", () => {
    const why = "the commit record is at LSN 3, and VDL has only reached LSN 1";
    const alone = { line: 1, text: "commit-acked txn=t1 scn=3", before: [], after: [] };
    assertEquals(excerpt({ ...alone, field: "scn", why }, page), [
      "  > 1 | commit-acked txn=t1 scn=3",
      "                            ^~~~~",
      "        the commit record is at LSN 3, and VDL has only",
      "        reached LSN 1",
    ]);
  });

  it("an error message truncates a long trace line so that the underlined field stays visible", () => {
    const text = `x-note x-text="${"a".repeat(100)}" scn=3`;
    const alone = { line: 1, text, before: [], after: [], field: "scn", why: "no" };
    const [shown, caret] = excerpt(alone, page);
    assertEquals(shown!.length <= 60, true);
    assertEquals(shown!.slice(caret!.indexOf("^"), caret!.lastIndexOf("~") + 1), "scn=3");
  });
});

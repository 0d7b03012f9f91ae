import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { excerptOfTimeline } from "./excerpt.ts";
import { type Entry, inOrder } from "./timeline.ts";

const log = (time: number, text: string): Entry => ({ time, kind: "log", node: "n1", text });

const everySecond = (from: number, to: number, entryAt: (time: number) => Entry) =>
  Array.from({ length: to - from }, (_, i) => entryAt(from + i));

/** The texts of the excerpt of a run with a fault each second, a citation at 50 s and a violation at 60 s. */
function textsWith(kind: Entry["kind"], lines: readonly Entry[], citedAt = 50): string[] {
  const entries = inOrder([
    ...lines,
    ...everySecond(1, 70, (time) => ({ time, kind: "action", text: `fault ${time}` })),
    { time: citedAt, kind: "citation", text: "T5 begins" },
    { time: 60, kind: "violation", text: "a rule is violated" },
  ]);
  return excerptOfTimeline({ nodes: ["n1"], faults: [], writers: [], entries, end: 70 }).entries
    .filter((one) => one.kind === kind).map(({ text }) => text);
}

describe("the excerpt of a timeline has the lines that are new or rare", () => {
  const routine = [..."ghijklmnopqrst"].flatMap((letter) =>
    everySecond(0, 70, (time) => log(time, `routine ${letter} at index ${time}`))
  );

  it("a new line is shown among many routine lines, without its timestamp", () => {
    const line = log(55, "2027-01-04T10:00:55.123Z|drops entries 7 to 9");
    assert(textsWith("log", [...routine, line]).includes("drops entries 7 to 9"));
  });

  it("a new error is shown even from long before the citation, and a notice from then is not", () => {
    const lines = [log(0, "error at the start"), log(5, "fsync failed"), log(6, "compacted")];
    assertEquals(textsWith("log", lines), ["fsync failed"]);
  });

  it("lines that differ only in their numbers are shown once, with their count", () => {
    const lines = Array.from(
      { length: 326 },
      (_, i) => log(52 + i / 100, `no leader in term ${i}`),
    );
    assertEquals(textsWith("log", lines), ["(326 times until 55.25 s) no leader in term 0"]);
  });

  it("the actions begin shortly before the citation, and a long stretch says how many it leaves out", () => {
    const near = textsWith("action", []);
    assertEquals([near[0], near.at(-1)], ["fault 47", "fault 60"]);
    assert(textsWith("action", [], 10).includes("(30 actions and changes of writer are left out)"));
  });
});

import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import {
  type DiagramRow,
  type SequenceDiagram,
  toMermaid,
  violationNote,
} from "./sequence_diagram.ts";

/** The trimmed Mermaid lines of a diagram, without the four header lines. */
function lines(sequence: SequenceDiagram): string[] {
  return toMermaid(sequence).trimEnd().split("\n").slice(4).map((line) => line.trim());
}

const says = (...rows: DiagramRow[]) => ({
  title: "x",
  participants: [{ name: "a" }, { name: "b" }, { name: "c" }],
  rows,
});

it("a sequence diagram shows an invariant violation as a highlighted note across its active participants", () => {
  const ending = { property: "safe", why: "lost" };
  const ended = (...rows: DiagramRow[]) =>
    lines(says(...rows, ...violationNote(says().participants, rows, ending))).slice(-3);
  assertEquals(ended({ from: "c", to: "b", text: "1" }), [
    "rect rgba(255, 0, 0, 0.2)",
    "Note over b,c: safe is violated: lost",
    "end",
  ]);
  assertEquals(ended()[1], "Note over a: safe is violated: lost");
});

describe("a sequence diagram is rendered as valid, readable Mermaid text", () => {
  it("a Mermaid sequence diagram quotes its title and ends with a newline", () => {
    const text = toMermaid({ ...says(), title: 'say "hi": #1' });
    assertEquals(text, '---\ntitle: "say \\"hi\\": #1"\n---\nsequenceDiagram\n');
  });

  it("a Mermaid sequence diagram draws a box around related participants, and omits unused ones", () => {
    const participants = [
      { name: "w" },
      { name: "a1", group: "AZ A" },
      { name: "a2", group: "AZ A" },
      { name: "idle", group: "AZ A" },
      { name: "b1", group: "AZ B" },
    ];
    const rows = ["w", "a1", "a2", "b1"].map((name): DiagramRow => ({ over: [name], text: name }));
    assertEquals(lines({ title: "x", participants, rows }).slice(0, 8), [
      "participant w",
      "box transparent AZ A",
      "participant a1",
      "participant a2",
      "end",
      "box transparent AZ B",
      "participant b1",
      "end",
    ]);
  });

  it("a Mermaid sequence diagram draws requests, replies, faults and notes differently", () => {
    assertEquals(
      lines(says(
        { from: "a", to: "b", text: "1" },
        { from: "b", to: "a", text: "2", kind: "answer" },
        { from: "a", to: "c", text: "3", kind: "fault" },
        { over: ["a"], text: "4" },
        { over: ["a", "a"], text: "5" },
        { over: ["a", "c"], text: "6" },
      )).slice(3),
      ["a->>b: 1", "b-->>a: 2", "a-xc: 3", "Note over a: 4", "Note over a: 5", "Note over a,c: 6"],
    );
  });

  it("a Mermaid sequence diagram wraps a long label, and keeps a number with its word", () => {
    const text = "word ".repeat(6) + "word 12345";
    assertEquals(
      lines(says({ over: ["a"], text }))[1],
      "Note over a: word word word word word word<br/>word 12345",
    );
  });

  for (
    const [text, shown] of [
      ["a;b#c", "a#59;b#35;c"],
      ["<b>&", "#60;b#62;#38;"],
      ["100% `x` \\ $$y$$", "100#37; #96;x#96; #92; #36;#36;y#36;#36;"],
      ["wrap: it", "wrap#58; it"],
      ["nowrap: it", "nowrap#58; it"],
      ["end: a {b}", "end: a {b}"],
    ] as const
  ) {
    it(`a Mermaid sequence diagram escapes only the special characters of the label "${text}"`, () => {
      assertEquals(lines(says({ over: ["a"], text }))[1], `Note over a: ${shown}`);
      assertEquals(lines(says({ from: "a", to: "a", text }))[1], `a->>a: ${shown}`);
    });
  }

  it("a Mermaid sequence diagram gives every participant a unique, valid identifier", () => {
    const names = ["end", "Note", "a b", "a-b", "1st", "participant2", "über", "x;y", "a1", "OPT"];
    const rows = names.map((name): DiagramRow => ({ over: [name], text: "x" }));
    const shown = lines({ title: "x", participants: names.map((name) => ({ name })), rows });
    assertEquals(shown.slice(0, 10), [
      "participant participant1 as end",
      "participant participant2 as Note",
      "participant participant3 as a b",
      "participant participant4 as a-b",
      "participant participant5 as 1st",
      "participant participant6 as participant2",
      "participant participant7 as über",
      "participant participant8 as x#59;y",
      "participant a1",
      "participant participant10 as OPT",
    ]);
    const notes = shown.slice(10).map((line) => /^Note over (\w+): x$/.exec(line)?.[1]);
    assertEquals(new Set(notes).size, names.length);
    for (const line of shown) assertMatch(line, /^(participant|Note) /);
  });
});

import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { checkHistory, History, type HistoryEvent, placingsOf, type Step } from "./mod.ts";

const begin = (process: number, ...value: Step[]): HistoryEvent => ({
  type: "invoke",
  process,
  value,
});
const end = (process: number, ...value: Step[]): HistoryEvent => ({ type: "ok", process, value });
const append = (value: number) => [begin(0, ["append", 0, value]), end(0, ["append", 0, value])];
const read = (...list: number[]) => [begin(0, ["read", 0]), end(0, ["read", 0, list])];
const operator = (type: HistoryEvent["type"], f: string): HistoryEvent => ({
  type,
  f,
  process: 9,
  mark: "m",
});

/** The list is [1] at the mark, and [1, 2] before the backtrack. */
const START = [...append(1), operator("invoke", "mark"), operator("ok", "mark"), ...append(2)];
const BEGIN = operator("invoke", "backtrack");
const END = operator("ok", "backtrack");

/** Does some placing of the events violate no rule? */
function passes(...events: HistoryEvent[]): boolean {
  const entries = [...START, ...events].map((event, i) => [i + 1, event] as const);
  return placingsOf(entries).some((placing) => {
    const history = new History();
    for (const [line, event] of placing) history.add(event, line);
    return checkHistory(history).verdicts.every(({ verdict }) => verdict !== "violated");
  });
}

describe("a backtrack takes effect at one instant, and an overlapping transaction on either side of it", () => {
  it("a commit inside a backtrack may be undone, or kept", () => {
    assertEquals(passes(BEGIN, ...append(3), END, ...read(1)), true);
    assertEquals(passes(BEGIN, ...append(3), END, ...read(1, 3)), true);
  });

  it("a commit that is open throughout a backtrack may be kept, but not with undone commits", () => {
    const around = [begin(1, ["append", 0, 3]), BEGIN, END, end(1, ["append", 0, 3])];
    assertEquals(passes(...around, ...read(1, 3)), true);
    assertEquals(passes(...around, ...read(1, 2, 3)), false);
  });

  it("a commit after a read that shows the backtrack must be kept", () => {
    assertEquals(passes(BEGIN, ...read(1), ...append(3), END, ...read(1, 3)), true);
    assertEquals(passes(BEGIN, ...read(1), ...append(3), END, ...read(1)), false);
  });

  it("a read inside a backtrack cannot show the old state after another has shown the new", () => {
    assertEquals(passes(BEGIN, ...read(1, 2), ...read(1), END, ...read(1)), true);
    assertEquals(passes(BEGIN, ...read(1), ...read(1, 2), END, ...read(1)), false);
  });

  it("a clone inside a backtrack has the state before it or after it, and no other", () => {
    const clone = (type: HistoryEvent["type"]) => ({ type, f: "clone", process: 8, as: "v2" });
    const having = (...list: number[]) =>
      passes(
        BEGIN,
        clone("invoke"),
        END,
        clone("ok"),
        ...read(...list).map((one) => ({ ...one, volume: "v2" })),
      );
    assertEquals([having(1), having(1, 2), having()], [true, true, false]);
  });

  it("a backtrack with an unknown outcome may have taken effect, and one that has failed has not", () => {
    const repeated = [BEGIN, END, ...read(1)];
    assertEquals(passes(BEGIN, ...read(1), operator("unknown", "backtrack"), ...repeated), true);
    assertEquals(passes(BEGIN, ...read(1), operator("failed", "backtrack"), ...repeated), false);
  });
});

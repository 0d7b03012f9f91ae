import { assert, assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { examples } from "../testing/runs.ts";
import { checkHistory, History, HistoryError, type HistoryEvent, RULES } from "./mod.ts";
import { historyOf, isExplained, randomHistory } from "./testing/histories.ts";

function verdictsOn(events: readonly HistoryEvent[]) {
  const history = new History();
  events.forEach((event, i) => history.add(event, i + 1));
  return checkHistory(history);
}

const anomaliesIn = (text: string) =>
  verdictsOn(historyOf(text)).flatMap(({ anomaly }) => anomaly ?? []);

const CORRECT: Readonly<Record<string, string>> = {
  "appends are read in their order": "x+1; x+2 x=1,2; x=1,2",
  "a concurrent read misses an append": "A< x+1; x=; A>; x=1",
  "a transaction of unknown outcome never takes effect": "unknown x+1; x+2; x=2",
  "a transaction of unknown outcome takes effect late": "unknown x+1; x=; x+2; x=2,1",
  "a transaction never ends": "A< x+1; x=1",
  "a replica lags": "x+1; y+2; replica x=1 y=; replica x= y=",
  "a backtrack undoes a commit": "x+1; mark v1 m1; x+2; x=1,2; backtrack v1 m1; x+3; x=1,3",
  "a backtrack target includes a concurrent commit": "A< x+1; mark v1 m1; A>; backtrack v1 m1; x=1",
  "a backtrack target excludes a concurrent commit": "A< x+1; mark v1 m1; A>; backtrack v1 m1; x=",
  "a backtrack goes forward":
    "mark v1 m1; x+1; mark v1 m2; backtrack v1 m1; x+2; x=2; backtrack v1 m2; x=1",
  "a failed backtrack changes nothing": "mark v1 m1; x+1; failed backtrack v1 m1; x=1",
  "a replica lags behind the target of a backtrack":
    "x+1; x+2; mark v1 m1; backtrack v1 m1; replica x=1",
  "a clone and its source diverge": "x+1; clone v1 v2; x+2; v2 x+3; x=1,2; delete v1; v2 x=1,3",
};

type Anomaly = readonly [
  situation: string,
  rule: keyof typeof RULES,
  name: string,
  history: string,
];

// deno-fmt-ignore
const WRONG: readonly Anomaly[] = [
  ["a read returns a value that nobody wrote", "values-appear-once", "garbage read", "x+1; x=1,7"],
  ["a read returns a value written to another key",
    "values-appear-once", "garbage read", "y+1; x=1"],
  ["a read returns one append twice", "values-appear-once", "duplicate write", "x+1; x=1,1"],
  ["a read sees a failed transaction",
    "failed-never-appears", "G1a (aborted read)", "failed x+1; x=1"],
  ["an acknowledged append is never read", "commit-is-never-lost", "lost commit", "x+1; x="],
  ["a later read lacks an append that was read before",
    "commit-is-never-lost", "lost commit", "x+1; x=1; x+2; x=2"],
  ["a read sees half of a concurrent transaction",
    "transactions-are-atomic", "G-single (fractured read)", "A< x+1 y+2; x=1 y=; A>"],
  ["a read sees half of a transaction of unknown outcome",
    "transactions-are-atomic", "G-single (fractured read)", "unknown x+1 y+2; x=1 y="],
  ["a read sees only the first of a transaction's two appends",
    "transactions-are-atomic", "G1b (intermediate read)", "A< x+1 x+2; x=1; A>"],
  ["a transaction misses its own append",
    "transactions-are-atomic", "internal inconsistency", "x+1 x="],
  ["a transaction reads its own append before making it",
    "transactions-are-atomic", "internal inconsistency", "x=1 x+1"],
  ["a transaction's appends are read in reverse order",
    "transactions-are-atomic", "reordered appends", "x+1 x+2; x=2,1"],
  ["two keys order the same two transactions differently",
    "writer-is-strictly-serializable", "G0", "A< x+1 y+1; x+2 y+2; A>; x=1,2 y=2,1"],
  ["two transactions each read the other's append",
    "writer-is-strictly-serializable", "G1c", "A< x+1 y=2; y+2 x=1; A>"],
  ["two transactions each miss the other's append to another key",
    "writer-is-strictly-serializable", "G2-item", "A< x= y+1; y= x+2; A>"],
  ["two transactions each miss the other's append to one key",
    "writer-is-strictly-serializable", "G2-item", "A< x= x+1; x= x+2; A>"],
  ["two appends that missed each other both take effect",
    "writer-is-strictly-serializable", "G-single", "A< x= x+1; x= x+2; A>; x=1,2"],
  ["a read misses an acknowledged append that appears later",
    "writer-is-strictly-serializable", "G-single-realtime", "x+1; x=; x=1"],
  ["consecutive commits are read in reverse order",
    "writer-is-strictly-serializable", "G0-realtime", "x+1; x+2; x=2,1"],
  ["two reads order the same appends differently",
    "writer-is-strictly-serializable", "incompatible order", "A< x+1; B< x+2; x=1,2; x=2,1"],
  ["two replica reads each see only a different one of two commits",
    "replica-shows-a-prefix", "G2-item", "A< x+1; B< y+2; replica x=1 y=; replica x= y=2"],
  ["a replica shows a commit without an earlier one",
    "replica-shows-a-prefix", "G-single-realtime", "x+1; y+2; replica x= y=2"],
  ["the writer misses a commit that a replica has shown",
    "replica-shows-a-prefix", "G-single-realtime", "unknown x+1; replica x=1; x="],
  ["a backtrack keeps a commit made after its target",
    "backtrack-restores-mark", "G1c-realtime", "mark v1 m1; x+1; backtrack v1 m1; x=1"],
  ["a backtrack loses a commit made before its target",
    "backtrack-restores-mark", "G-single-realtime", "x+1; mark v1 m1; backtrack v1 m1; x="],
  ["a commit that a backtrack undid reappears",
    "backtrack-restores-mark", "undone commit", "mark v1 m1; x+1; backtrack v1 m1; x+2; x=2,1"],
  ["a forward backtrack shows a commit from another branch",
    "backtrack-restores-mark", "undone commit", "mark v1 m1; x+1; mark v1 m2; backtrack v1 m1; x+2; backtrack v1 m2; x=2"],
  ["a clone and a backtrack to the same point differ",
    "backtrack-restores-mark", "G-single (fractured read)", "A< x+1; mark v1 m1; A>; clone v1 v2 m1; v2 x=1; backtrack v1 m1; x="],
  ["a source volume shows an append to its clone",
    "clones-are-isolated", "leak between volumes", "clone v1 v2; v2 x+1; x=1"],
  ["a clone shows an append to a sibling clone",
    "clones-are-isolated", "leak between volumes", "clone v1 v2; clone v1 v3; v2 x+1; v3 x=1"],
  ["a clone shows a later append to its source",
    "clones-are-isolated", "G1c-realtime", "clone v1 v2; x+1; v2 x=1"],
  ["a clone inherits half of a transaction",
    "clone-keeps-fork-state", "G-single (fractured read)", "A< x+1 y+2; clone v1 v2; A>; v2 x=1; v2 y="],
  ["a clone loses data when its source is deleted",
    "clone-keeps-fork-state", "G-single-realtime", "x+1; clone v1 v2; v2 x=1; delete v1; v2 x="],
];

describe("the history checker reports an anomaly exactly if no valid order explains what clients read", () => {
  for (const [name, text] of Object.entries(CORRECT)) {
    it(`the history checker finds no anomaly when ${name}`, () =>
      assertEquals(anomaliesIn(text), []));
  }

  for (const [situation, rule, name, text] of WRONG) {
    it(`the history checker reports "${name}" if ${situation}`, () => {
      const [first] = anomaliesIn(text);
      assertEquals([first?.rule, first?.name], [rule, name]);
    });
  }

  it("every rule of the history checker has an example history that violates it", () => {
    assertEquals(new Set(WRONG.map(([, rule]) => rule as string)), new Set(Object.keys(RULES)));
  });

  it("the history checker explains an anomaly with only the transactions involved", () => {
    const [{ operations, given, so } = {}] = anomaliesIn("z+9; x+1; z=9; y+2; replica x= y=2; z=9");
    assertEquals(operations, [
      { line: 4, text: "T4 ok on v1: append(x, 1)" },
      { line: 8, text: "T8 ok on v1: append(y, 2)" },
      { line: 10, text: "T10 ok on a replica of v1: read(x) = [] read(y) = [2]" },
    ]);
    assertEquals(given, [
      "T4 is before T8 (realtime): T4 ended before T8 began",
      "T8 is before T10 (wr): T10 read key y as [2], with 2 of T8",
      "T10 is before T4 (rw): T10 read key x as [], without 1 of T4",
    ]);
    assertEquals(so, ["T4 would come before itself"]);
  });

  it("the history checker gives no verdict without reads, and unknown after a read of an unwritten value", () => {
    const verdicts = (text: string) =>
      new Set(verdictsOn(historyOf(text)).map((one) => one.verdict));
    assertEquals(verdicts("x+1; x+2"), new Set(["not-applicable"]));
    assert(verdicts("x+1; x=1; x=1,7").has("unknown"));
  });

  it("the history checker agrees with a brute-force search for a valid order on random histories", () => {
    const histories = examples(6000, 300);
    const counts = [0, 0];
    for (let seed = 1; seed <= histories; seed++) {
      const { events, operations } = randomHistory(seed, seed % 4 === 0 ? 0 : 0.15);
      const isCorrect = verdictsOn(events).every(({ anomaly }) => anomaly === undefined);
      assertEquals(isCorrect, seed % 4 === 0 || isExplained(operations), `seed ${seed}`);
      counts[Number(isCorrect)]!++;
    }
    assert(Math.min(...counts) > histories / 12, `${counts}`);
  });
});

describe("the history checker rejects a malformed client history, and names the line", () => {
  const txn = (type: string, value: unknown) => ({ type, process: 0, value });
  // deno-fmt-ignore
  const cases: readonly (readonly [string, string, string | readonly unknown[], number])[] = [
    ["a value is appended twice", "must be unique", "x+1; x+1", 3],
    ["one process overlaps two operations", "before that of line 1 ends", "A< x+1; A< x+2", 2],
    ["an unknown volume is used", "no clone has made it", "v2 x+1", 1],
    ["a backtrack has an unknown target", "has no mark m1", "backtrack v1 m1", 1],
    ["a backtrack targets a point of another volume",
      "has no mark m1", "clone v1 v2; mark v2 m1; backtrack v1 m1", 5],
    ["a transaction starts during a backtrack",
      "has not succeeded or failed", "mark v1 m1; A< backtrack v1 m1; x+1", 4],
    ["a transaction follows a backtrack of unknown outcome",
      "has not succeeded or failed", "mark v1 m1; unknown backtrack v1 m1; x+1", 5],
    ["a clone is used whose creation may have failed",
      "has not succeeded", "unknown clone v1 v2; v2 x=", 3],
    ["two backtrack targets share a name", "a new name", "mark v1 m1; mark v1 m1", 3],
    ["a volume is cloned onto itself", "a new volume", "clone v1 v1", 1],
    ["a replica writes", "cannot append", "replica x+1", 1],
    ["a transaction ends without having begun", "has begun no txn", [txn("ok", [])], 1],
    ["an event has an unknown type", "not done", [txn("invoke", []), txn("done", [])], 2],
    ["a transaction ends with other steps than it began with",
      "not invoked on line 1", [txn("invoke", [["r", 1]]), txn("ok", [["r", 2, []]])], 2],
    ["a successful read has no result",
      "lacks the list", [txn("invoke", [["r", 1]]), txn("ok", [["r", 1]])], 2],
    ["a value is too large to be exact",
      "below 2^53", [txn("invoke", [["append", 1, 2 ** 53]])], 1],
    ["a transaction overwrites a register", "use Elle", [txn("invoke", [["w", 1, 2]])], 1],
    ["an operation is a compare-and-set",
      "Porcupine", [{ type: "invoke", process: 0, f: "cas", value: [1, 2] }], 1],
    ["an event is null", '"type" and "process"', [null], 1],
  ];
  for (const [mistake, message, input, line] of cases) {
    it(`the history checker rejects a history in which ${mistake}`, () => {
      const events = typeof input === "string" ? historyOf(input) : input as HistoryEvent[];
      const error = assertThrows(() => verdictsOn(events), HistoryError);
      assertStringIncludes(error.message, message);
      assertEquals(error.line, line);
    });
  }
});

import { assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { HistoryError, type Level, LEVELS, toJepsen } from "./mod.ts";
import { historyOf, resultOf } from "./testing/histories.ts";

/** The verdicts that are neither `holds` nor `not-applicable`. */
function flawsOf(text: string, level?: Level) {
  return resultOf(historyOf(text), level).verdicts.filter(({ anomaly, doubt }) => anomaly ?? doubt);
}

const RESTART = "crash n1; restart n1";

const CORRECT: Readonly<Record<string, string>> = {
  "a deleted key reads as empty": "x+1; x+2; x-1,2; x=",
  "a deleted key is written again": "x+1; x-1; x+2; x=2; x-2; x+3; x=3",
  "a delete finds nothing": "x-; x+1; x=1",
  "a transaction deletes a key and writes it again": "x+1; x-1 x= x+2 x=2; x=2",
  "an append overtakes a delete": "x+1; A< x-1,2; x+2; A>; x=",
  "a delete overtakes an append": "x+1; A< x+2; x-1; A>; x=2",
  "a delete of unknown outcome never takes effect": `x+1; unknown x-; ${RESTART}; x=1`,
  "a delete of unknown outcome removes values that nobody has read":
    `x+1; x+2; unknown x-; ${RESTART}; x=`,
  "a delete of unknown outcome takes effect late": `x+1; unknown x-; x=1; x+2; ${RESTART}; x=`,
  "an overwrite of unknown outcome keeps the old value": `x!1; unknown x!1,2; ${RESTART}; x=1`,
  "an overwrite of unknown outcome keeps the new value": `x!1; unknown x!1,2; ${RESTART}; x=1,2`,
  "a replica lags behind a whole life of a key": "x+1; y+2; x-1; x+3; replica x= y=; x=3 y=2",
  "a backtrack undoes a delete": "x+1; mark v1 m1; x-1; x=; backtrack v1 m1; x=1",
  "a clone deletes what it has inherited": "x+1; clone v1 v2; v2 x-1; v2 x=; x=1",
};

/** Each history with the name of its first anomaly, and a part of the explanation. */
const WRONG: Readonly<Record<string, readonly [history: string, name: string, why: string]>> = {
  "a deleted key returns": [
    `x+1; x-1; ${RESTART}; x=1`,
    "deleted values returned",
    "values that were deleted",
  ],
  "the values from before a delete replace a later one": [
    `x+1; x+2; x-1,2; x+3; x=3; ${RESTART}; x=1,2`,
    "deleted values returned",
    "values that were deleted",
  ],
  "a key that was written again after a delete is empty": [
    `x+1; x-1; x+2; ${RESTART}; x=`,
    "lost commit",
    "2 is missing",
  ],
  "a delete lacks an acknowledged value": [
    `x+1; x+2; x-1; ${RESTART}; x=`,
    "lost commit",
    "2 is missing",
  ],
  "an overwrite of unknown outcome leaves neither value": [
    `x!1; unknown x!1,2; ${RESTART}; x=`,
    "lost commit",
    "1 is missing",
  ],
  "a delete of unknown outcome leaves a part of the list": [
    `x+1; x+2; unknown x-; ${RESTART}; x=1`,
    "lost commit",
    "2 is missing",
  ],
  "an overwrite of unknown outcome does not settle": [
    "x!1; unknown x!1,2; x=1,2; x=1; x=1,2",
    "G-single-realtime",
    "fit no order",
  ],
  "an acknowledged key is not found for a while": [
    "x!1; x=; x=1",
    "G-single-realtime (stale read)",
    "fit no order",
  ],
  "a delete of two keys removes one": [
    "x+1 y+2; unknown x- y-; x= y=2",
    "G-single (fractured read)",
    "fit no order",
  ],
  "an overwrite that nobody else has read is missing twice": [
    "x!1; x=; x=",
    "lost commit",
    "1 is missing",
  ],
  "a key loses a value after six deletes": [
    `${
      [1, 2, 3, 4, 5, 6].map((value) => `x+${value}; x-${value}`).join("; ")
    }; x+7; ${RESTART}; x=`,
    "lost commit",
    "7 is missing",
  ],
  "a failed delete takes effect": [`x+1; failed x-; ${RESTART}; x=`, "lost commit", "1 is missing"],
  "a backtrack keeps a delete": [
    `x+1; mark v1 m1; x-1; backtrack v1 m1; ${RESTART}; x=`,
    "lost commit",
    "the backtrack at line 8 has lost 1",
  ],
};

describe("the history checker follows keys through deletes and overwrites", () => {
  for (const [situation, text] of Object.entries(CORRECT)) {
    it(`a history holds at every level if ${situation}`, () => {
      for (const level of LEVELS) assertEquals(flawsOf(text, level), [], level);
    });
  }

  for (const [situation, [text, name, why]] of Object.entries(WRONG)) {
    it(`a history is violated if ${situation}`, () => {
      const { anomaly } = flawsOf(text).find(({ anomaly }) => anomaly)!;
      assertEquals(anomaly!.name, name);
      assertStringIncludes(anomaly!.why, why);
      assertEquals(JSON.stringify(anomaly).includes("\\u0000"), false);
    });
  }

  it("a slow clone is correct although many keys are deleted while it is made", () => {
    const keys = Array.from({ length: 300 }, (_, key) => key);
    const writes = keys.map((key) => `${key}+1; w${key}+1; ${key}-1`);
    const reads = keys.map((key) => `v2 ${key}=; v2 ${key}=; v2 w${key}=${key < 20 ? 1 : ""}`);
    assertEquals(flawsOf(["A< clone v1 v2", ...writes, "A>", ...reads].join("; ")), []);
  });

  for (
    const [evidence, reads] of Object.entries({
      "each read lacks a value of another key": "; replica n2 x= y=1".repeat(300),
      "each read finds another key empty": "; replica n2 x= z=".repeat(300),
      "only its last read lacks a value": "; replica n2 x=".repeat(300) + "; replica n2 y=1",
    })
  ) {
    it(`a replica is correct although it lags behind many lives of a key, and ${evidence}`, () => {
      const lives = Array.from({ length: 20 }, (_, value) => `x+${value}; x-${value}`);
      assertEquals(flawsOf(["y+1; y+2 z+1", ...lives, `x= y=1,2 z=1${reads}`].join("; ")), []);
    });
  }

  it("a serializable store is correct although its stale reads lag behind many lives of a key", () => {
    const lives = Array.from({ length: 20 }, (_, value) => `y=1,2 x+${value}; x-${value}`);
    const reads = "; x= y=1".repeat(300);
    const history = ["y+1; y+2 z+1", ...lives].join("; ") + `${reads}; x= y=1,2 z=1`;
    assertEquals(flawsOf(history, "serializable"), []);
  });

  it("a backtrack is correct although its mark overlaps the whole life of a key that is read often", () => {
    const overlap = "A< x+1; y+2; B< mark v1 m1; A>; x=1 z+3; x-1; B>; backtrack v1 m1; y=2 z=";
    assertEquals(flawsOf(overlap + "; x=".repeat(30)), []);
  });

  it("two overwrites of one version are unknown at read committed, and violated above it", () => {
    const text = "x!1; A< x!1,2; x!1,3; A>; x=1,2";
    const [first] = flawsOf(text, "read-committed");
    assertEquals(first!.verdict, "unknown");
    assertStringIncludes(first!.doubt!.reason, "the versions of key x cannot be recovered");
    assertEquals(flawsOf(text, "snapshot-isolation").some(({ anomaly }) => anomaly), true);
  });

  it("a loss is violated at read committed if each overwrite and delete has read all before it", () => {
    const rules = {
      "x!1; x!1,2": "commit-is-never-lost",
      "x+1; x-1": "deleted-values-stay-deleted",
    };
    for (const [writes, rule] of Object.entries(rules)) {
      const [first] = flawsOf(`${writes}; ${RESTART}; x=1`, "read-committed");
      assertEquals([first!.rule, first!.verdict], [rule, "violated"], writes);
    }
  });

  it("a loss is unknown at read committed if a delete that has read nothing may be its cause", () => {
    const [first] = flawsOf(`x+1; x-1; x+2; x-; ${RESTART}; x=`, "read-committed");
    assertEquals(first!.verdict, "unknown");
  });

  it("an overwrite with its new list in place of the old one is rejected", () => {
    for (const list of [[7], "[7]"] as never[]) {
      const events = [{ type: "ok", value: [["overwrite", 1, 7, list]] }] as const;
      assertThrows(() => resultOf(events), HistoryError, "the list that is replaced");
    }
  });

  it("an acknowledged delete without the list that it has removed is rejected", () => {
    const events = [{ type: "ok", value: [["delete", 1]] }] as const;
    assertThrows(() => resultOf(events), HistoryError, "lacks the list that was read");
  });

  it("Elle gets an overwrite as a read and an append, and no step on a deleted key", () => {
    const lines = [...toJepsen(historyOf("1+1 2!2; 1-1").values())];
    assertStringIncludes(lines[1]!, ":value [[:r 2 []] [:append 2 2]]");
  });
});

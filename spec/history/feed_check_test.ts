import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type Claims, HistoryError, type HistoryEvent, placingsOf, toJepsen } from "./mod.ts";
import { CLAIMS, historyOf, resultOf } from "./testing/histories.ts";

function verdictsOn(text: string, claims: Partial<Claims> = {}) {
  const events = historyOf(text);
  const { verdicts } = resultOf([{ type: "claims", claims: { ...CLAIMS, ...claims } }, ...events]);
  return verdicts.filter(({ rule }) => rule.startsWith("feed-"));
}

/** The names of the anomalies of a history's feeds, and `unknown` for an unknown verdict. */
function anomaliesIn(text: string, claims?: Partial<Claims>): string {
  return verdictsOn(text, claims)
    .flatMap(({ anomaly, doubt }) => anomaly?.name ?? (doubt ? "unknown" : [])).join(", ");
}

type Case = readonly [situation: string, anomalies: string, history: string];

function testCases(cases: readonly Case[], claims?: Partial<Claims>): void {
  for (const [situation, anomalies, text] of cases) {
    it(`a feed has ${anomalies ? `the anomaly "${anomalies}"` : "no anomaly"} if ${situation}`, () => {
      assertEquals(anomaliesIn(text, claims), anomalies);
    });
  }
}

describe("a feed delivers each commit once, whole and in order", () => {
  // deno-fmt-ignore
  testCases([
    ["every commit arrives", "", "r1; x+1 y+2; r1 x+1 y+2; x=1 x-1; r1 x-; x+3; r1 x+3; x=3 y=2"],
    ["the reader starts after some commits", "", "x+1; x+2; r1 x+2; x+3; r1 x+3; x=1,2,3"],
    ["the reader lags at the end", "", "r1; x+1; r1 x+1; x+2; x=1,2"],
    ["one change has two commits", "", "r1; x+1; x+2; r1 x+1 x+2"],
    ["concurrent commits arrive in the order of the reads", "", "r1; A< x+1; x+2; A>; r1 x+2; r1 x+1; x=2,1"],
    ["concurrent commits arrive in another order", "reordered changes", "r1; A< x+1; x+2; A>; r1 x+1; r1 x+2; x=2,1"],
    ["commits to two keys arrive against real time", "reordered changes", "r1; x+1; y+2; r1 y+2; r1 x+1"],
    ["a later value of the key arrives alone", "skipped change", "r1; x+1; x+2; r1 x+2"],
    ["a later commit to another key arrives alone", "skipped change", "r1; x+1; y+2; r1 y+2"],
    ["the operator waits in vain", "skipped change", "r1; x+1; r1 timeout"],
    ["a delete is skipped", "skipped change", "r1; x+1; r1 x+1; x=1 x-1; x+2; r1 x+2"],
    ["only the first of two deletes arrives", "skipped change",
      "r1; x+1; x=1 x-1; x+2; x=2 x-2; y+3; r1 x+1; r1 x-; r1 x+2; r1 y+3"],
    ["the delete of an absent key is left out", "", "r1; x= x-; y+1; r1 y+1"],
    ["a delete is reported for each of its values", "", "r1; x+1 x+2; x=1,2 x-1,2; r1 x+1 x+2; r1 x- x-"],
    ["a commit of unknown outcome is read, and skipped", "skipped change", "r1; unknown x+1; x+2; r1 x+2; x=1,2"],
    ["a commit of unknown outcome is neither read nor delivered", "", "r1; unknown x+1; x+2; r1 x+2; x=2"],
    ["a commit of unknown outcome arrives, and is never read", "uncommitted change",
      "r1; unknown x+1; x+2; r1 x+1; r1 x+2; x=2"],
    ["a failed transaction arrives", "uncommitted change", "r1; failed x+1; r1 x+1"],
    ["a value arrives that nobody wrote", "invented change", "r1; x+1; r1 x+7"],
    ["a delete arrives that nobody made", "invented change", "r1; x+1; r1 x+1; r1 x-"],
    ["a commit of a clone arrives", "invented change", "r1; clone v1 v2; v2 x+1; r1 x+1"],
    ["a commit is split", "half a commit", "r1; x+1 y+2; r1 x+1; r1 y+2"],
    ["a value arrives twice", "repeated change", "r1; x+1; r1 x+1; r1 resumes @1; r1 x+1"],
    ["a delete arrives twice", "repeated change", "r1; x+1; x=1 x-1; r1 x+1; r1 x-; r1 x-"],
    ["the feed goes back to before the reader's start", "repeated change", "x+1; r1; x+2; r1 x+2; r1 x+1"],
    ["an overwrite is skipped", "skipped change", "r1; x!1; x!1,2; r1 x!1,2"],
    ["two readers get the same commit", "", "r1; r2; x+1; r1 x+1; r2 x+1"],
  ]);

  it("every rule of feeds holds on a correct history with a backtrack", () => {
    const text = "r1; x+1; mark v1 m1; r1 x+1; backtrack v1 m1; x+2; r1 x+2; x=1,2";
    assertEquals(verdictsOn(text).map(({ verdict }) => verdict), Array(5).fill("holds"));
  });

  it("a history without readers gets no verdict on feeds", () => {
    assertEquals(verdictsOn("x+1; x=1"), []);
  });
});

describe("below strict serializability, a feed keeps only the order of each key", () => {
  // deno-fmt-ignore
  testCases([
    ["commits to two keys arrive against real time", "", "r1; x+1; y+2; r1 y+2; r1 x+1"],
    ["a later commit to another key arrives alone", "unknown", "r1; x+1; y+2; r1 y+2"],
    ["the operator has also waited in vain", "skipped change", "r1; x+1; y+2; r1 y+2; r1 timeout"],
    ["a later value of the key arrives alone", "skipped change", "r1; x+1; x+2; r1 x+2"],
    ["values arrive against real time, as the reads have them", "", "r1; x+1; x+2; r1 x+2; r1 x+1; x=2,1"],
  ], { consistency: "serializable" });
});

describe("a position may be refused only if the log can be gone", () => {
  // deno-fmt-ignore
  testCases([
    ["nothing comes before the refusal", "refused position", "r1; x+1; r1 gone"],
    ["a crash comes before the refusal", "refused position", "r1; crash n1; r1 gone"],
    ["the reader begins anew after a backtrack", "",
      "r1; x+1; mark v1 m1; backtrack v1 m1; r1 gone; x+2; r1; x+3; r1 x+3"],
  ]);
  testCases([["the store trims its log by itself", "", "r1; x+1; r1 gone"]], {
    feed: { expires: true },
  });
});

describe("a feed that declares repeats may replay after a resume", () => {
  // deno-fmt-ignore
  testCases([
    ["old changes come right after a resume", "",
      "r1; x+1; x=1 x-1; x+2; r1 x+1; r1 x-; r1 resumes @2; r1 x+1; r1 x-; r1 x+2"],
    ["an old change comes without a resume", "repeated change", "r1; x+1; r1 x+1; r1 x+1"],
    ["an old change comes after a new one", "repeated change", "r1; x+1; x+2; r1 x+1; r1 resumes @1; r1 x+2; r1 x+1"],
  ], { feed: { repeats: true } });
});

describe("a feed does not hide a backtrack", () => {
  const ahead = "r1; x+1; mark v1 m1; x+2; r1 x+1; r1 x+2; backtrack v1 m1";
  // deno-fmt-ignore
  testCases([
    ["a reader ahead of the mark goes on", "hidden backtrack", `${ahead}; y+3; r1 y+3`],
    ["a reader ahead of the mark is refused", "", `${ahead}; y+3; r1 gone; r1; y+4; r1 y+4`],
    ["the undone value is taken back by a delete", "", `${ahead}; r1 x- x+1; y+3; r1 y+3`],
    ["the undone value is taken back by an overwrite", "", `${ahead}; r1 x!1; y+3; r1 y+3`],
    ["a reader at the mark goes on", "", "r1; x+1; mark v1 m1; x+2; r1 x+1; backtrack v1 m1; x+3; r1 x+3"],
    ["a reader behind the mark skips to the new branch", "skipped change",
      "r1; x+1; mark v1 m1; backtrack v1 m1; x+2; r1 x+2"],
    ["the restored volume is copied again", "repeated change", "r1; x+1; mark v1 m1; r1 x+1; backtrack v1 m1; r1 x+1"],
  ]);
  testCases([["the store declares that it hides backtracks", "", `${ahead}; y+3; r1 y+3`]], {
    feed: { hidesBacktracks: true },
  });

  it("a reader that starts inside a backtrack is not owed a commit that began before", () => {
    const events = historyOf("mark v1 m1; A< backtrack v1 m1; x+1; r1; A>; x+2; r1 x+2; x=1,2");
    const [, moved] = placingsOf(events.map((event, i) => [i + 1, event]));
    const { verdicts } = resultOf(moved!.map(([, event]) => event));
    assertEquals(verdicts.filter(({ anomaly }) => anomaly), []);
  });
});

describe("the events of readers", () => {
  it("an explanation cites the reader's position, the commit, and the fault between them", () => {
    const text = "r1; x+1; r1 @1 x+1; x+2; crash n2; r1 resumes @1; x+3; r1 @3 x+3";
    const { operations, given } = verdictsOn(text).find(({ anomaly }) => anomaly)!.anomaly!;
    assertEquals(operations.map(({ text }) => text), [
      "r1 at 1: append(x, 1)",
      "T7 ok on v1: append(x, 2)",
      "crash n2",
      "r1 resumes",
      "T12 ok on v1: append(x, 3)",
      "r1 at 3: append(x, 3)",
    ]);
    assertEquals(given.at(-1), "r1 resumed from position 1, and then received position 3");
  });

  it("a malformed event of a reader is rejected with its line", () => {
    const mistakes = [
      [{ type: "change", position: 1 }, 'needs a "reader"'],
      [{ type: "change", reader: "r1" }, 'needs a "position"'],
      [{ type: "change", reader: "r1", position: 1, writes: [["read", 1]] }, '"writes" is a list'],
      [{ type: "change", reader: "r1", position: 1, writes: [["append", 1]] }, "whole numbers"],
    ] as const;
    for (const [event, message] of mistakes) {
      assertThrows(() => resultOf([event as unknown as HistoryEvent]), HistoryError, message);
    }
  });

  it("the history for Jepsen has no event of a reader", () => {
    assertEquals([...toJepsen(historyOf("r1; x+1; r1 x+1"))].length, 2);
  });
});

describe("a feed that merges commits has no order inside one change", () => {
  const MERGED = "r1; x+1; x+2; y+3; r1 y+3 x+2 x+1; x=1,2";
  testCases([["it does not declare that", "reordered changes", MERGED]]);
  // deno-fmt-ignore
  testCases([
    ["one change has several commits in any order", "", MERGED],
    ["two changes are out of order", "reordered changes", "r1; x+1; y+2; y+3; r1 y+3 y+2; r1 x+1"],
    ["a merged change lacks a commit", "skipped change", "r1; x+1; x+2; x+3; r1 x+3 x+1"],
  ], { feed: { mergesCommits: true } });
});

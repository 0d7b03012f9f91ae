import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { HistoryError, type Level } from "./mod.ts";
import { historyOf, resultOf } from "./testing/histories.ts";

function anomaliesIn(text: string, level?: Level): string {
  return resultOf(historyOf(text), level).verdicts.filter(({ rule }) => rule.startsWith("position"))
    .flatMap(({ anomaly }) => anomaly?.name ?? []).join(", ");
}

describe("the positions in a store's answers never go back, and each names one commit", () => {
  // deno-fmt-ignore
  const cases = [
    ["each commit has a higher position", "", "x+1 @1; x=1 @1; x+2 @5; x=1,2 @5"],
    ["concurrent commits end in the other order", "", "A< x+1 @1; x+2 @2; A>"],
    ["a later commit has a lower position", "position goes back", "x+1 @2; y+2 @1"],
    ["a later read has a lower position", "position goes back", "x+1 @2; y= @1"],
    ["a replica has a lower position", "", "x+1 @2; replica x= @1"],
    ["two commits have one position", "reused position", "x+1 @1; y+2 @1"],
    ["the delete of an absent key keeps the position", "", "x+1 @1; y= y- @1"],
    ["a backtrack takes the position back", "", "mark v1 m1; x+1 @2; backtrack v1 m1; x+2 @1; x+3 @2"],
  ] as const;
  for (const [situation, anomaly, text] of cases) {
    it(`a history has ${anomaly ? `the anomaly "${anomaly}"` : "no anomaly"} if ${situation}`, () => {
      assertEquals(anomaliesIn(text), anomaly);
    });
  }

  it("a read may have a lower position at a level that allows stale reads", () => {
    assertEquals(anomaliesIn("x+1 @2; x= @1", "serializable"), "");
  });

  it("a position that is no number is rejected with its line", () => {
    const event = { type: "ok", value: [], position: "0/16" } as const;
    assertThrows(() => resultOf([event]), HistoryError, "is a whole number");
  });
});

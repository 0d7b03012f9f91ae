import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { INITIAL_VOLUMES } from "../../../spec/history/mod.ts";
import { historyOf } from "../../../spec/history/testing/histories.ts";
import { acknowledgedOn, isBehind } from "./acknowledged.ts";
import { Journal } from "./journal.ts";

/** The values of key x that the final reads of v1 wait for. A deleted value is negative. */
function awaitedAfter(history: string): number[] {
  const journal = new Journal();
  for (const event of historyOf(history)) journal.add({ volume: "v1", ...event });
  const writes = acknowledgedOn("v1", journal).get("x")?.certain ?? [];
  return writes.map(({ value, isDeleted }) => isDeleted ? -Number(value) : Number(value));
}

const CASES: Readonly<Record<string, readonly [history: string, awaited: number[]]>> = {
  "a delete that is acknowledged": ["x+1; x-1; x+2", [-1, 2]],
  "a delete that has failed": ["x+1; failed x-", [1]],
  "a delete of unknown outcome": ["x+1; unknown x-", []],
  "a further delete of unknown outcome": ["x+1; x-1; x+2; unknown x-", [-1]],
  "a delete on a clone": ["x+1; clone v1 v2; v2 x-1", [1]],
  "a delete that a backtrack has undone": ["x+1; mark v1 m1; x-1; backtrack v1 m1", [1]],
  "a delete that a mark may have": ["x+1; A< mark v1 m1; x-1; A>; backtrack v1 m1", []],
};

describe("the final reads of a store that may read stale wait for the writes that must be there", () => {
  for (const [situation, [history, awaited]] of Object.entries(CASES)) {
    it(`the final reads wait for ${JSON.stringify(awaited)} after ${situation}`, () => {
      assertEquals(awaitedAfter(history), awaited);
    });
  }

  it("after a delete of unknown outcome, a read must have all earlier values of the key or none", () => {
    const journal = new Journal();
    for (const event of historyOf("x+1; x+2; unknown x-")) journal.add({ volume: "v1", ...event });
    const writes = acknowledgedOn("v1", journal).get("x")!;
    assertEquals([[], [1], [1, 2]].map((list) => isBehind(list, writes)), [false, true, false]);
  });

  for (const volume of INITIAL_VOLUMES) {
    it(`the final reads of ${volume}, which no clone has made, wait for its writes`, () => {
      const journal = new Journal();
      for (const event of historyOf("x+1")) journal.add({ ...event, volume });
      assertEquals([...acknowledgedOn(volume, journal).keys()], ["x"]);
    });
  }
});

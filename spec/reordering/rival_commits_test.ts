import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { locate } from "../../traces/mod.ts";
import { THREE_COPIES } from "../example_traces.ts";
import { invariants } from "../invariants.ts";
import { mergedTrace, verdictsOn, verdictText } from "../testing/clock_verdicts.ts";
import { rivalCommits } from "./rival_commits.ts";

/** A commit of a leader, which one more copy stores after the answer, by its own clock. */
const commit = (txn: string, lsn: string, prev: string, by: string, t = 0) => [
  `write lsn=${lsn} pg=p0 prev=${prev} txn=${txn} cpl commit by=${by} t=${t}`,
  `store seg=${by} lsn=${lsn} by=${by} t=${t + 1}`,
  `commit-acked txn=${txn} scn=${lsn} by=${by} t=${t + 2}`,
  `store seg=b1 lsn=${lsn} by=b1 t=${t + 3}`,
];

const FIRST = [...commit("t1", "1/1", "0", "a1"), ...commit("t2", "1/2", "1/1", "a1", 10)];

function rivals(...lines: string[]): string {
  const events = locate(mergedTrace([...FIRST, ...lines])).map(({ event }) => event);
  return rivalCommits(events).map((event) => "txn" in event && event.txn).join();
}

describe("two acknowledged commits", () => {
  it("are rivals at one position, or where the links of one pass the other by", () => {
    assertEquals(rivals(...commit("u", "1/2", "1/1", "c1")), "t2,u");
    assertEquals(rivals(...commit("u", "2/2", "1/1", "c1")), "t2,u");
    const between = "write lsn=2/2 pg=p0 prev=1/1 cpl";
    assertEquals(rivals(between, ...commit("u", "2/3", "2/2", "c1")), "t2,u");
  });

  it("are none on one branch, or where a link leads to an unknown record or to two", () => {
    assertEquals(rivals(...commit("u", "2/3", "1/2", "c1")), "");
    assertEquals(rivals(...commit("u", "2/4", "2/3", "c1")), "");
    const twice = ["1/1", "1/2"].map((prev) => `write lsn=1/3 pg=p0 prev=${prev} cpl`);
    assertEquals(rivals(...twice, ...commit("u", "1/4", "1/3", "c1")), "");
  });

  it("are none if one is asynchronous, tried twice, of another volume, or backtracked", () => {
    const [write, , answer] = commit("u", "2/2", "1/1", "c1") as [string, string, string];
    assertEquals(rivals(write, answer.replace(" by", " async by")), "");
    assertEquals(rivals(...commit("t2", "2/2", "1/1", "c1")), "");
    assertEquals(rivals(...[write, answer].map((line) => line.replace(" by", " volume=v by"))), "");
    assertEquals(rivals("backtrack actual=1/1", write, answer), "");
  });

  it("violate D1 as rivals whatever the clocks, and no earlier answer is blamed", () => {
    const trace = mergedTrace([THREE_COPIES, ...FIRST, ...commit("u", "2/2", "1/1", "c1", 20)]);
    const [verdict] = verdictsOn(trace, invariants.filter(({ code }) => code === "D1"));
    assertMatch(verdictText(verdict!), /^t2 is acknowledged .* not in the log any more/);
  });
});

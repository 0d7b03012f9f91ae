import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { locate } from "../../traces/mod.ts";
import { THREE_COPIES } from "../example_traces.ts";
import { invariants } from "../invariants.ts";
import { mergedTrace, verdictsOn, verdictText } from "../testing/clock_verdicts.ts";
import type { Verdict } from "../trace_checker.ts";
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
  return rivalCommits(events, "commit-acked").map((event) => "txn" in event && event.txn).join();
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

describe("a commit that was read", () => {
  const written = ["write lsn=1/3 pg=p0 prev=1/2 page=k txn=s cpl commit by=a1"];
  const read = "read page=k at=1/3 seg=a1 lsn=1/3";
  const r7 = (prev: string, ...lines: string[]) => {
    const next = commit("u", "2/4", prev, "c1", 20);
    const trace = mergedTrace([THREE_COPIES, ...FIRST, ...written, ...lines, ...next]);
    const events = locate(trace).map(({ event }) => event);
    const [{ verdict }] = verdictsOn(trace, invariants.filter(({ code }) => code === "R7")) as [
      Verdict,
    ];
    return [rivalCommits(events, "read").length > 0, verdict === "violated"];
  };

  it("violates R7 whatever the clocks if an acknowledged one passes it by", () => {
    assertEquals(r7("1/2", read), [true, true]);
    assertEquals(r7("1/3", read), [false, false]);
  });

  it("is no rival if it is asynchronous, the reader's own, or above the read point", () => {
    assertEquals(r7("1/2", read, "commit-acked txn=s async by=a1")[0], false);
    assertEquals(r7("1/2", read.replace(" lsn", " txn=s lsn"))[0], false);
    assertEquals(r7("1/2", read.replace("at=1/3", "at=1/2"))[0], false);
  });
});

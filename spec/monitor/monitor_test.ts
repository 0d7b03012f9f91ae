import { assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { TraceError } from "../../traces/mod.ts";
import { THREE_COPIES, TWO_GROUPS } from "../testing/example_lines.ts";
import { invariants } from "../invariants/catalogue.ts";
import { alarmsOn, monitorAfter, traceOf, verdictOn, verdictsOn } from "../testing/verdicts.ts";

const commit = (lsn: number, more = "", prev = lsn - 1) =>
  `write lsn=${lsn} pg=p0 prev=${prev} txn=t${lsn} cpl commit ${more}`;

function assertRejected(trace: string, line: number, remedy: string): void {
  const error = assertThrows(() => verdictsOn(trace), TraceError, remedy);
  assertEquals(error.line, line);
}

describe("the monitor rejects a trace in which an LSN could refer to several records", () => {
  const twoTerms = [commit(1, "term=1"), "write lsn=1 pg=p0 prev=0 cpl term=2"];

  it("the monitor rejects a `store` without `term=` if two terms have written its LSN", () => {
    const trace = (term: string) =>
      traceOf("write,store; terms", THREE_COPIES, ...twoTerms, `store seg=a1 lsn=1 ${term}`);
    assertRejected(trace(""), 6, "`term=`");
    assertEquals(alarmsOn(trace("term=1")), []);
  });

  it("the monitor rejects a term's first record without `pterm=` if its parent is ambiguous", () => {
    const trace = (pterm: string) =>
      traceOf("write; terms", ...twoTerms, commit(2, `term=3 ${pterm}`));
    assertRejected(trace(""), 5, "`pterm=`");
    assertEquals(alarmsOn(trace("pterm=1")), []);
  });

  it("a reused LSN without `terms` is rejected, or in Aurora violates lsns-increase (L1)", () => {
    const lines = [commit(1), "recovery vepoch=2 from=0", "write lsn=1 pg=p0 prev=0 cpl"];
    assertRejected(traceOf("write,recovery", ...lines), 5, "`terms`");
    assertEquals(verdictOn("L1", traceOf("write,recovery; profile=aurora", ...lines)), "violated");
  });

  it("the monitor rejects a new writer's first record without `vprev=` if there are two groups", () => {
    const lines = [
      TWO_GROUPS,
      "write lsn=1 pg=p1 prev=0 vepoch=1",
      "write lsn=9 pg=p2 prev=0 vepoch=2",
    ];
    assertRejected(traceOf("write", ...lines), 6, "`vprev=`");
  });

  it("the monitor rejects a `store` without `term=` if a second term writes its LSN concurrently", () => {
    const lines = [
      THREE_COPIES,
      commit(1, "term=1 by=w1 t=0"),
      "store seg=a1 lsn=1 t=100",
      "write lsn=1 pg=p0 prev=0 cpl term=2 by=w2 t=105",
    ];
    assertRejected(traceOf("write,store; clock=wall error=10 terms", ...lines), 5, "`term=`");
  });

  it("the monitor rejects a clone's write that reuses an inherited term and LSN", () => {
    const trace = (term: number) =>
      traceOf(
        "write,clone,start,backtrack; terms",
        ...[1, 2].map((lsn) => commit(lsn, "term=1 volume=a")),
        "clone of=a as=b at=2",
        "backtrack actual=1 volume=b",
        `write lsn=2 pg=p0 prev=1 cpl term=${term} volume=b`,
      );
    assertRejected(trace(1), 7, "a term above");
    assertEquals(alarmsOn(trace(2)), []);
  });

  it("the monitor rejects a version 1 write without `pterm=` if two terms have its parent LSN", () => {
    const lines = [...twoTerms, "store seg=a1 lsn=1 term=1", commit(2, "term=2")];
    const trace = traceOf("write,store; terms", THREE_COPIES, ...lines);
    assertRejected(trace.replace("version=2", "version=1"), 7, "`pterm=`");
  });
});

describe("the monitor allows for clock error when it orders events by wall-clock time", () => {
  const run = (error: number, ...more: string[]) =>
    traceOf(
      `write,store,ack,commit-acked; clock=wall error=${error}`,
      THREE_COPIES,
      commit(1, "by=w t=0"),
      "store seg=a1 lsn=1 t=10",
      ...more,
      "commit-acked txn=t1 scn=1 by=w t=200",
    );

  it("a verdict is unknown if it depends on the order of events within the clock error", () => {
    const verdicts = (t: number) =>
      [50, 150].map((error) => verdictOn("C2", run(error, `store seg=b1 lsn=1 t=${t}`)));
    assertEquals(verdicts(100), ["holds", "unknown"]);
    assertEquals(verdicts(300), ["violated", "unknown"]);
  });

  it("a segment's ack proves an earlier store, unless wall clocks clearly contradict it", () => {
    const lines = ["store seg=b1 lsn=1 t=300", "ack seg=b1 lsn=1 scl=1 by=w t=190"];
    assertEquals(verdictOn("C2", run(150, ...lines)), "holds");
    assertEquals(verdictOn("C2", run(50, ...lines)), "violated");
  });

  it("the monitor accepts a `store` timed before its `write`, within the clock error", () => {
    const lines = ["store seg=a1 lsn=1 t=0", "store seg=b1 lsn=1 t=1", commit(1, "by=w t=9")];
    const trace = traceOf(
      "write,store,commit-acked; clock=wall error=10",
      THREE_COPIES,
      ...lines,
      "commit-acked txn=t1 by=w t=50",
    );
    assertEquals([alarmsOn(trace), verdictOn("C2", trace)], [[], "holds"]);
  });

  it("the monitor accepts a `store` timed between its writer's `open` and `write`", () => {
    const trace = traceOf(
      "write,store,open; clock=wall error=10 terms",
      THREE_COPIES,
      "open instance=w role=writer vepoch=1 by=w t=0",
      "store seg=a1 lsn=1 term=1 t=1",
      commit(1, "term=1 by=w t=9"),
    );
    assertEquals(alarmsOn(trace), []);
  });

  const rewound = (...lines: string[]) =>
    traceOf(
      "write,store,truncate,commit-acked,start,backtrack,read; clock=wall error=10 terms",
      THREE_COPIES,
      ...[1, 2].flatMap((lsn) => [
        commit(lsn, `page=x value=v${lsn} term=1 by=w t=${lsn}`),
        ...["a1", "b1"].map((seg) => `store seg=${seg} lsn=${lsn} term=1 t=${10 + lsn}`),
      ]),
      "commit-acked txn=t2 scn=2 by=w t=50",
      "start op=backtrack by=operator t=100",
      "backtrack actual=1 term=1 by=operator t=200",
      ...lines,
    );

  it("the monitor accepts a write timed just before the backtrack that starts its branch", () => {
    const trace = rewound(
      "write lsn=2 pg=p0 prev=1 page=x value=new cpl term=2 by=w t=195",
      "store seg=c1 lsn=2 term=2 t=192",
      "read page=x value=new by=w t=300",
    );
    assertEquals([alarmsOn(trace), verdictOn("P1a", trace)], [[], "holds"]);
  });

  it("segments may truncate acknowledged commits during a backtrack, but not below its target", () => {
    const truncating = (from: number, t: number) =>
      rewound(
        ...["a1", "b1"].map((seg) => `truncate seg=${seg} vepoch=2 from=${from} to=2 t=${t}`),
      );
    assertEquals(verdictOn("D1c", truncating(1, 195)), "holds");
    assertEquals(verdictOn("D1c", truncating(0, 150)), "violated");
  });

  it("the monitor rejects a wall-clock trace with a line 21,000 lines out of order", () => {
    const lines = Array.from({ length: 21_000 }, (_, i) => `x-tick by=a t=${i + 10}`);
    const trace = traceOf("x-tick; clock=wall error=1", ...lines, "x-tick by=b t=0");
    assertRejected(trace, 21_003, "sort the file");
  });
});

describe("the monitor reports unknown if a verdict depends on records that it does not have", () => {
  const commits = (from: number, to: number) =>
    Array.from({ length: to - from + 1 }, (_, i) => from + i).flatMap((lsn) => [
      commit(lsn, `page=${lsn === 1 ? "cold" : "hot"} value=v${lsn}`),
      `store seg=a1 lsn=${lsn}`,
      `store seg=b1 lsn=${lsn}`,
      `commit-acked txn=t${lsn} scn=${lsn}`,
    ]);
  const KINDS = "write,store,commit-acked,read";

  it("durability in a trace that starts mid-log is unknown unless an `initial` line is given", () => {
    assertEquals(verdictOn("C2", traceOf(KINDS, THREE_COPIES, ...commits(5, 6))), "unknown");
    const trace = traceOf(KINDS, THREE_COPIES, "initial lsn=4", ...commits(5, 6));
    assertEquals(verdictOn("C2", trace), "holds");
  });

  it("after pruning, a read of a current page is checked and a read of an old one is unknown", () => {
    const outcome = (read: string) =>
      verdictsOn(traceOf(KINDS, THREE_COPIES, ...commits(1, 30), read), invariants, { retain: 4 })
        .flatMap(({ verdict, undecided }) =>
          verdict === "unknown" ? undecided!.reason : verdict === "violated" ? verdict : []
        );
    assertEquals(outcome("read page=cold at=30 value=v1"), []);
    assertEquals(outcome("read page=cold at=30 value=v2")[0], "violated");
    assertStringIncludes(outcome("read page=hot at=3 value=v3")[0]!, "--retain");
  });
});

describe("the monitor's verdicts reflect only what a trace records, in the trace's notation", () => {
  const trace = traceOf("write,commit-acked", commit(1), "commit-acked txn=t1");
  const durable = invariants.filter(({ code }) => code === "C2");

  it("an invariant whose events are not declared is not applicable, or unknown if required", () => {
    assertEquals(verdictsOn(trace, durable)[0]!.verdict, "not-applicable");
    assertEquals(verdictsOn(trace, durable, { required: durable })[0]!.verdict, "unknown");
  });

  it("a trace with only header lines does not count as triggering any invariant", () => {
    assertEquals(monitorAfter(traceOf("write", THREE_COPIES)).isTriggered, false);
    assertEquals(monitorAfter(trace).isTriggered, true);
  });

  it("a violation prints LSNs in the trace's notation, such as 2/A", () => {
    const lines = ["write lsn=2/A pg=p0 prev=0 txn=t cpl commit", "commit-acked txn=t"];
    const [verdict] = verdictsOn(
      traceOf("write,store,commit-acked", THREE_COPIES, ...lines),
      durable,
    );
    assertStringIncludes(verdict!.found!.violation.why, "LSN 2/A");
  });
});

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

  it("a trace is rejected as ambiguous if two leaders wrote one LSN and a disk write does not say whose it is", () => {
    const trace = (term: string) =>
      traceOf("write,store; terms", THREE_COPIES, ...twoTerms, `store seg=a1 lsn=1 ${term}`);
    assertRejected(trace(""), 6, "`term=`");
    assertEquals(alarmsOn(trace("term=1")), []);
  });

  it("a trace is rejected if a new leader's first log record could follow either of two records with one LSN", () => {
    const trace = (pterm: string) =>
      traceOf("write; terms", ...twoTerms, commit(2, `term=3 ${pterm}`));
    assertRejected(trace(""), 5, "`pterm=`");
    assertEquals(alarmsOn(trace("pterm=1")), []);
  });

  it("reusing an LSN is an error in a trace without leader terms, and an invariant violation in Aurora", () => {
    const lines = [commit(1), "recovery vepoch=2 from=0", "write lsn=1 pg=p0 prev=0 cpl"];
    assertRejected(traceOf("write,recovery", ...lines), 5, "`terms`");
    assertEquals(verdictOn("L1", traceOf("write,recovery; profile=aurora", ...lines)), "violated");
  });

  it("a trace with two protection groups is rejected if a new writer's first record does not name its predecessor", () => {
    const lines = [
      TWO_GROUPS,
      "write lsn=1 pg=p1 prev=0 vepoch=1",
      "write lsn=9 pg=p2 prev=0 vepoch=2",
    ];
    assertRejected(traceOf("write", ...lines), 6, "`vprev=`");
  });

  it("a trace is rejected if a disk write could be of either of two leaders' concurrent records with one LSN", () => {
    const lines = [
      THREE_COPIES,
      commit(1, "term=1 by=w1 t=0"),
      "store seg=a1 lsn=1 t=100",
      "write lsn=1 pg=p0 prev=0 cpl term=2 by=w2 t=105",
    ];
    assertRejected(traceOf("write,store; clock=wall error=10 terms", ...lines), 5, "`term=`");
  });

  it("a trace is rejected if a clone writes a record with the same leader term and LSN as an inherited one", () => {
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

  it("a trace in format version 1 is rejected if a log record could follow either of two records with one LSN", () => {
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

  it('the monitor reports "unknown" if the verdict depends on an event order hidden by clock error', () => {
    const verdicts = (t: number) =>
      [50, 150].map((error) => verdictOn("C2", run(error, `store seg=b1 lsn=1 t=${t}`)));
    assertEquals(verdicts(100), ["holds", "unknown"]);
    assertEquals(verdicts(300), ["violated", "unknown"]);
  });

  it("the monitor assumes that a record was stored before its ack, unless timestamps clearly disagree", () => {
    const lines = ["store seg=b1 lsn=1 t=300", "ack seg=b1 lsn=1 scl=1 by=w t=190"];
    assertEquals(verdictOn("C2", run(150, ...lines)), "holds");
    assertEquals(verdictOn("C2", run(50, ...lines)), "violated");
  });

  it("the monitor accepts a record stored before it was issued, if the gap is within the clock error", () => {
    const lines = ["store seg=a1 lsn=1 t=0", "store seg=b1 lsn=1 t=1", commit(1, "by=w t=9")];
    const trace = traceOf(
      "write,store,commit-acked; clock=wall error=10",
      THREE_COPIES,
      ...lines,
      "commit-acked txn=t1 by=w t=50",
    );
    assertEquals([alarmsOn(trace), verdictOn("C2", trace)], [[], "holds"]);
  });

  it("within the clock error, the monitor counts a record that is stored as its volume is deleted", () => {
    const lines = [
      `${THREE_COPIES} t=0`,
      commit(1, "by=w t=1"),
      "ack seg=a1 lsn=1 scl=1 by=w t=50",
      "delete-volume name=db by=w t=51",
      "store seg=a1 lsn=1 t=52",
    ].map((line) => `${line} volume=db`);
    const trace = traceOf("write,store,ack,delete-volume; clock=wall error=10", ...lines);
    assertEquals(alarmsOn(trace), []);
  });

  it("within the clock error, the monitor accepts a record stored just before a new leader issued it", () => {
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

  it("the monitor accepts a write that follows a backtrack but, by clock error, is stamped just before it", () => {
    const trace = rewound(
      "write lsn=2 pg=p0 prev=1 page=x value=new cpl term=2 by=w t=195",
      "store seg=c1 lsn=2 term=2 t=192",
      "read page=x value=new by=w t=300",
    );
    assertEquals([alarmsOn(trace), verdictOn("P1a", trace)], [[], "holds"]);
  });

  it("storage may truncate acknowledged commits during a backtrack, but not below its target", () => {
    const truncating = (from: number, t: number) =>
      rewound(
        ...["a1", "b1"].map((seg) => `truncate seg=${seg} vepoch=2 from=${from} to=2 t=${t}`),
      );
    assertEquals(verdictOn("D1c", truncating(1, 195)), "holds");
    assertEquals(verdictOn("D1c", truncating(0, 150)), "violated");
  });

  it("the monitor rejects a timestamped trace in which a line is 21,000 lines out of order", () => {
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

  it("durability is reported as unknown if a trace starts mid-log and does not give its starting LSN", () => {
    assertEquals(verdictOn("C2", traceOf(KINDS, THREE_COPIES, ...commits(5, 6))), "unknown");
    const trace = traceOf(KINDS, THREE_COPIES, "initial lsn=4", ...commits(5, 6));
    assertEquals(verdictOn("C2", trace), "holds");
  });

  it('after pruning old records, the monitor verifies reads of current pages; old ones are "unknown"', () => {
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

describe("the monitor checks only what a trace records, and prints LSNs in the trace's own notation", () => {
  const trace = traceOf("write,commit-acked", commit(1), "commit-acked txn=t1");
  const durable = invariants.filter(({ code }) => code === "C2");

  it('an invariant that needs events a trace does not record is skipped, or "unknown" if the user requires it', () => {
    assertEquals(verdictsOn(trace, durable)[0]!.verdict, "not-applicable");
    assertEquals(verdictsOn(trace, durable, { required: durable })[0]!.verdict, "unknown");
  });

  it("the monitor reports that no invariant was triggered by a trace that has only setup lines", () => {
    assertEquals(monitorAfter(traceOf("write", THREE_COPIES)).isTriggered, false);
    assertEquals(monitorAfter(trace).isTriggered, true);
  });

  it("a violation report prints LSNs in the same notation as the input trace, such as 2/A", () => {
    const lines = ["write lsn=2/A pg=p0 prev=0 txn=t cpl commit", "commit-acked txn=t"];
    const [verdict] = verdictsOn(
      traceOf("write,store,commit-acked", THREE_COPIES, ...lines),
      durable,
    );
    assertStringIncludes(verdict!.found!.violation.why, "LSN 2/A");
  });
});

import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { exampleTrace, THREE_COPIES } from "../example_traces.ts";
import { invariants } from "../invariants.ts";
import { systemOfScope } from "../scopes.ts";
import { testPartialTraces } from "../testing/partial_traces.ts";
import { checkText, forEachSegment } from "../testing/verdicts.ts";
import { dumpView } from "../testing/view_dump.ts";
import { View } from "../view.ts";
import { BACKTRACK_EVENT_KINDS } from "./refinement.ts";

/** How a view goes back and forth, and that nobody is blamed for it. */

const KINDS = "begin,write,receive,store,ack,scl,pgcl,vcl,vdl,gossip,coalesce,pgmrpl,read," +
  "read-view,replica-vdl,apply,cache,commit-requested,commit-acked,backtrack,rewindable,open,recovery,collect";

/** One record, on its way to all copies and to the client, whole mini-transaction that it is. */
function written(lsn: number, prev: number, page: string): string[] {
  const copies = "a1 b1 c1";
  return [
    `begin txn=t${lsn}`,
    `write lsn=${lsn} pg=p0 prev=${prev} page=${page} txn=t${lsn} cpl commit`,
    `commit-requested txn=t${lsn} scn=${lsn}`,
    ...forEachSegment("receive", copies, `lsn=${lsn}`),
    ...forEachSegment("store", copies, `lsn=${lsn}`),
    ...forEachSegment("scl", copies, `lsn=${lsn}`),
    ...forEachSegment("ack", copies, `lsn=${lsn} scl=${lsn}`),
    ...forEachSegment("coalesce", copies, `lsn=${lsn}`),
    ...[`pgcl pg=p0 lsn=${lsn}`, `vcl lsn=${lsn}`, `vdl lsn=${lsn}`],
    `commit-acked txn=t${lsn} scn=${lsn}`,
    `pgmrpl pg=p0 lsn=${lsn} instance=w`,
  ];
}

const OPENED = "open instance=w role=writer";
const FIVE = [1, 2, 3, 4, 5].flatMap((lsn) => written(lsn, lsn - 1, lsn % 2 ? "x" : "y"));
const back = (to: number) => `backtrack target=${to} actual=${to}`;

const judged = (lines: readonly string[], view?: View) =>
  checkText(exampleTrace(KINDS, THREE_COPIES, OPENED, ...lines), invariants, view);

/** What is violated, by which line. */
function violated(...lines: readonly string[]): string[] {
  return judged(lines).finish()
    .filter(({ verdict }) => verdict === "violated")
    .map(({ invariant, found }) => `${invariant.code}: ${found!.violation.why}`);
}

describe("no violation is reported", () => {
  it("for a backtrack, what follows on the branch, and a backtrack forward", () => {
    assertEquals(violated(...FIVE, back(2), ...written(6, 2, "x"), ...written(7, 6, "y")), []);
    assertEquals(violated(...FIVE, back(2), back(4), ...written(6, 4, "x")), []);
    assertEquals(violated(...FIVE, back(2), back(5), ...written(6, 5, "y")), []);
    assertEquals(
      violated(...FIVE, back(2), ...written(6, 2, "x"), back(4), ...written(7, 4, "y")),
      [],
    );
  });

  it("for points that fall with VDL, or that copies and replicas tell again", () => {
    const points = ["pgcl pg=p0 lsn=2", "vcl lsn=2", "vdl lsn=2", "pgmrpl pg=p0 lsn=2 instance=w"];
    assertEquals(
      violated(...FIVE, back(2), ...points, ...forEachSegment("scl", "a1 b1", "lsn=2")),
      [],
    );
    assertEquals(
      violated(...FIVE, back(2), back(5), ...forEachSegment("scl", "a1 b1 c1", "lsn=5")),
      [],
    );
    assertEquals(violated(...FIVE, back(2), back(5), "end"), []);
    const replica = ["open instance=r1 role=replica", "replica-vdl instance=r1 lsn=5"];
    const anew = ["replica-vdl instance=r1 lsn=2", "read page=x at=2 instance=r1 lsn=1"];
    assertEquals(violated(...replica, ...FIVE, back(2), ...anew), []);
    assertEquals(
      violated(...replica, ...FIVE, back(2), back(4), "replica-vdl instance=r1 lsn=4"),
      [],
    );
  });

  it("for what a replica that lagged has fetched again", () => {
    const [first, rest] = [FIVE.slice(0, FIVE.length * 2 / 5), FIVE.slice(FIVE.length * 2 / 5)];
    const cached = [
      ...["open instance=r1 role=replica", ...first, "replica-vdl instance=r1 lsn=2"],
      "read page=x at=2 seg=a1 instance=r1 lsn=1",
    ];
    const anew = ["replica-vdl instance=r1 lsn=5", "read page=x at=5 seg=a1 instance=r1 lsn=5"];
    const next = [
      ...written(6, 5, "x"),
      "replica-vdl instance=r1 lsn=6",
      "apply instance=r1 lsn=6",
    ];
    assertEquals(violated(...cached, ...rest, back(2), back(5), ...anew, ...next), []);
    assertEquals(violated(...cached, ...rest, back(2), back(5), anew[0]!, ...next), []);
  });

  it("for forgotten records that a forward backtrack restores", () => {
    const reads = ["read page=y at=4 lsn=4", "read page=x at=4 lsn=3"];
    const lines = [...FIVE, back(2), back(4), ...reads, ...written(6, 4, "y"), ...reads];
    const { violations, view } = judged(lines, new View(undefined, { recent: 0 }));
    assertEquals(violations, []);
    assertEquals(view.branches.lastBacktrack?.direction, "away");
  });

  it("for a VDL on a branch that was left, whatever was durable on the last one", () => {
    const lines = [...FIVE, back(2), ...written(6, 2, "x"), back(4), "vdl lsn=4"];
    const trace = exampleTrace(
      "write,store,vdl,backtrack",
      THREE_COPIES,
      ...lines.filter(
        (line) => /^(write|store|vdl|backtrack) /.test(line),
      ),
    );
    assertEquals(checkText(trace, invariants).violations, []);
  });

  it("for what a copy that was away has, fetches or tells of what is undone", () => {
    const late = [
      ...["receive seg=c1 lsn=5", "store seg=c1 lsn=5", "gossip seg=c1 from=b1 lsn=4"],
      ...["scl seg=c1 lsn=5", "ack seg=c1 lsn=5 scl=5", "coalesce seg=c1 lsn=5"],
      ...["vdl lsn=5", "vcl lsn=5", "pgcl pg=p0 lsn=5"],
    ];
    assertEquals(violated(...FIVE, back(2), ...late), []);
    assertEquals(violated(...FIVE, back(2), ...late, ...written(6, 2, "x"), ...late), []);
  });

  it("for blocks that are made again, and for a read view of a history that is gone", () => {
    const again = forEachSegment("coalesce", "a1 b1 c1", "lsn=3");
    assertEquals(violated(...FIVE, back(2), back(4), ...again), []);
    const view = "read-view instance=w view=v at=5";
    assertEquals(violated(...FIVE, view, back(2), "read page=x at=5 instance=w view=v lsn=5"), [
      "B1: Page x is read with LSN 5, which was undone",
    ]);
    assertEquals(violated(...FIVE, view, back(2), "pgmrpl pg=p0 lsn=2 instance=w"), []);
  });

  it("for a recovery amid it all", () => {
    const cut = "recovery vepoch=2 responders=a1,b1 vcl=2 vdl=2 from=2 to=20";
    assertEquals(violated(...FIVE, back(2), cut, OPENED, ...written(21, 2, "x")), []);
  });
});

describe("a view that goes back and forth", () => {
  const seen = (...lines: readonly string[]) => judged(lines).view;

  it("ends up as what it was, but for who was connected, where it has been, and what caches know", () => {
    const views = [seen(...FIVE), seen(...FIVE, back(2), back(0), back(3), back(5))];
    const [was, is] = views.map((view) => {
      const { branches: _, copies, log, acks, points } = dumpView(view) as Record<string, unknown>;
      return { copies, log, acks, vdl: (points as { vdl: string }).vdl };
    });
    assertEquals(is, was);
  });

  it("cannot go forward again once something was written", () => {
    const { branches, log } = seen(...FIVE, back(2), ...written(6, 2, "x"));
    assertEquals(branches.undone, undefined);
    assertEquals(branches.discardedAt(5n), { from: 2n, to: 5n });
    assertEquals([...log.records()].map(({ lsn }) => lsn), [1n, 2n, 6n]);
  });

  it("knows of each branch that was left only the LSNs that are still unreachable", () => {
    const lines = [back(3), ...written(6, 3, "x"), back(2), ...written(7, 2, "y")];
    const { branches } = seen(...FIVE, ...lines);
    assertEquals(branches.facts().discarded, [{ from: 2n, to: 6n }]);
    assertEquals(branches.unreachableAt(7n), undefined);
  });
});

describe("a trace of backtracks", () => {
  testPartialTraces({
    scopes: [
      ...["backtrack", "backtrack-broken-off", "backtrack-absent"],
      ...["backtrack-window", "backtrack-replica"],
    ],
    systemOf: systemOfScope,
    steps: 80,
    kinds: BACKTRACK_EVENT_KINDS,
    leftOut: [
      ...["begin", "write", "vdl", "commit-acked", "collect", "rewindable", "read"] as const,
      "backtrack-window",
    ],
    header: 1,
    late: 40,
    asked: invariants,
    often: [20, "backtrack", "write", "begin", "read", "collect"],
    seed: 5284,
  });
});

import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { THREE_COPIES, TWO_GROUPS } from "../../testing/example_lines.ts";
import { invariants } from "../catalogue.ts";
import type { Verdict } from "../../monitor/mod.ts";
import { traceOf, verdictOn, verdictsOn } from "../../testing/verdicts.ts";

type Case = readonly [story: string, expected: Verdict["verdict"], ...lines: readonly string[]];

function table(code: string, kinds: string, cases: readonly Case[]): void {
  describe(`${code} with ${kinds}`, () => {
    for (const [story, expected, ...lines] of cases) {
      it(`${story}: ${expected}`, () =>
        assertEquals(verdictOn(code, traceOf(kinds, ...lines)), expected));
    }
  });
}

const write = (lsn: number, rest = "", prev = lsn - 1) =>
  `write lsn=${lsn} pg=p0 prev=${prev} cpl ${rest}`;
const commit = (lsn: number, txn = `t${lsn}`, prev = lsn - 1) =>
  write(lsn, `txn=${txn} commit`, prev);
const ask = (txn: string, rest = "") => `commit-requested txn=${txn} ${rest}`;
const ack = (scn: number, txn = `t${scn}`) => `commit-acked txn=${txn} scn=${scn}`;
const stored = (lsn: number) => `store seg=a1 lsn=${lsn}\nstore seg=b1 lsn=${lsn}`;
const recovery = (from: number, rest = "") => `recovery vepoch=2 from=${from} ${rest}`;
const EMPTY = "initial lsn=0";
const FAILED = "commit-failed txn=t1";
const NA = "not-applicable";

table("L1", "write,recovery; profile=aurora", [
  ["an annulled LSN is reused", "violated", write(1), recovery(1, "to=9"), write(5, "", 1)],
  [
    "the log goes on above the annulled range",
    "holds",
    write(1),
    recovery(1, "to=9"),
    write(10, "", 1),
  ],
]);
table("L1", "write; terms", [
  ["a new term reuses an LSN", "holds", write(1, "term=1"), write(1, "term=2")],
  ["one term reuses an LSN", "violated", write(1, "term=1"), write(1, "term=1")],
]);

const ANNULLED = ["lal records=2", write(1), recovery(1, "to=3")];
table("L6", "write,vdl,recovery", [
  ["annulled LSNs do not count", "holds", ...ANNULLED, write(5, "", 1)],
  ["the limit applies above them", "violated", ...ANNULLED, write(6, "", 1)],
  ["no limit is stated", NA, write(1), write(900, "", 1)],
  ["a recovery may precede the trace", "unknown", "lal records=2", "vdl lsn=5", write(9, "", 5)],
]);

table("L7a", "write", [
  ["an unnamed writer may be a new one", "unknown", write(1), write(2), write(3, "", 1)],
  [
    "a new writer drops a record",
    "holds",
    write(1, "vepoch=1"),
    write(2, "vepoch=1"),
    write(3, "vepoch=2", 1),
  ],
]);
table("L7a", "write,recovery", [
  [
    "a writer starts below its recovery",
    "violated",
    write(1),
    write(2),
    recovery(2),
    write(3, "", 1),
  ],
]);
const RIVALS = [write(1, "term=1"), write(2, "term=1"), write(2, "term=2")];
table("L7a", "write,recovery; terms", [
  ["a candidate adopts the record of its rival", "holds", ...RIVALS, write(3, "term=2 pterm=1")],
  ["a leader does so", "violated", ...RIVALS, recovery(1), write(3, "term=2 pterm=1")],
]);

const CLONED = [write(1, "page=x pprev=0 volume=base"), "clone of=base as=child at=1"];
table("L7b", "write,clone", [
  [
    "a clone links to the page of its source",
    "holds",
    ...CLONED,
    write(2, "page=x pprev=1 volume=child"),
  ],
  [
    "a clone skips the page of its source",
    "violated",
    ...CLONED,
    write(2, "page=x pprev=0 volume=child"),
  ],
  ["a link names no record", "violated", write(1), write(5, "", 3)],
  ["a volume link names no record", "violated", write(1), write(5, "vprev=3", 1)],
  [
    "the first link of each group leads out of the trace",
    "holds",
    TWO_GROUPS,
    "write lsn=11 pg=p1 prev=7",
    "write lsn=12 pg=p2 prev=9",
    "write lsn=13 pg=p1 prev=11",
  ],
]);

table("L8", "pgcl,vcl,recovery", [
  ["a PGCL falls", "violated", "pgcl pg=p1 lsn=7", "pgcl pg=p1 lsn=5"],
  ["another group is lower", NA, "pgcl pg=p1 lsn=7", "pgcl pg=p2 lsn=5"],
  ["VCL falls with a recovery", NA, "vcl lsn=7", recovery(5), "vcl lsn=5"],
]);
table("L8", "vcl", [["a recovery may have no line", "unknown", "vcl lsn=7", "vcl lsn=5"]]);

const falls = (...between: string[]) => [
  ...[THREE_COPIES, write(1), write(2), write(3)],
  ...["scl seg=a1 lsn=2", "scl seg=a1 lsn=3", ...between, "scl seg=a1 lsn=1"],
];
table("L8", "write,scl,crash,disk-loss,truncate,recovery,backtrack,start", [
  ["another segment crashes", "violated", ...falls("crash node=b1")],
  ["the disk is lost", "holds", ...falls("disk-loss node=a1")],
  ["a recovery has started", "holds", ...falls("start op=recovery")],
  ["a backtrack has started", "holds", ...falls("start op=backtrack")],
  ["a recovery has annulled the record", "holds", ...falls(recovery(1))],
  ["a recovery has kept the record", "violated", ...falls(recovery(3))],
  ["the segment truncates", "holds", ...falls("truncate seg=a1 vepoch=2 from=1 to=9")],
  ["it falls below the truncation", "violated", ...falls("truncate seg=a1 vepoch=2 from=2 to=9")],
]);
table("L8", "write,scl", [["the cause may have no line", "unknown", ...falls()]]);

const pgmrpl = (lsn: number, rest = "") => `pgmrpl pg=p0 lsn=${lsn} ${rest}`;
const REPLICA = "open instance=r role=replica";
const LOWERED = [pgmrpl(7), REPLICA, pgmrpl(5, "instance=r")];
table("L8", "initial,pgmrpl,open,backtrack,start", [
  ["a new replica lowers it", "violated", "initial lsn=0", ...LOWERED],
  ["it may have been lower before the trace began", NA, ...LOWERED],
  ["an old replica is behind", NA, REPLICA, pgmrpl(7), pgmrpl(5, "by=r")],
  ["a backtrack lowers it", NA, pgmrpl(7), "backtrack actual=5", pgmrpl(5)],
]);

const mepoch = (epoch: number, holder: string) =>
  `membership-epoch pg=p0 mepoch=${epoch} ${holder}`;
table("L8", "membership-epoch,geometry-epoch,crash,disk-loss", [
  ["a segment restarts", "violated", mepoch(3, "seg=a1"), "crash node=a1", mepoch(2, "seg=a1")],
  ["a segment loses its disk", NA, mepoch(3, "seg=a1"), "disk-loss node=a1", mepoch(2, "seg=a1")],
  ["an instance restarts", NA, mepoch(3, "instance=w"), "crash node=w", mepoch(2, "instance=w")],
  ["a geometry epoch falls", "violated", "geometry-epoch gepoch=3", "geometry-epoch gepoch=2"],
]);

table("L10", "write", [
  ["two are interleaved", "violated", "write lsn=1 pg=p0 prev=0 mtr=m1", write(2, "mtr=m2")],
]);

table("C3", "begin,commit-requested,commit-acked,commit-failed,commit-unknown,backtrack", [
  ["two nodes record the answer", "unknown", `${ack(1)} by=w`, `${ack(1)} by=client`],
  ["a commit is acknowledged twice", "violated", ack(1), ack(1)],
  [
    "an unknown outcome is resolved",
    "holds",
    ask("t1"),
    "commit-unknown txn=t1",
    ask("t1"),
    ack(1),
  ],
  ["a failed commit is requested again", "holds", ask("t1"), FAILED, ask("t1"), ack(1)],
  ["a name is reused after begin", "holds", ack(1), "begin txn=t1", ack(2, "t1")],
  ["a name is reused after a backtrack", "holds", ack(1), "backtrack actual=0", ack(2, "t1")],
  ["the backtrack keeps the commit", "violated", ack(1), "backtrack actual=1", ack(2, "t1")],
  ["two volumes use one name", "holds", `${ack(1)} volume=a`, `${ack(1)} volume=b`],
]);
table("C3", "commit-acked,commit-failed", [[
  "a retry may have no line",
  "unknown",
  FAILED,
  ack(1),
]]);

const waits = (...lines: string[]) => [
  ...[THREE_COPIES, "instance name=w az=C", "open instance=w role=writer vepoch=1"],
  ...[ask("t1", "by=u"), commit(1), stored(1), ...lines, "end"],
];
const FAULTS = "crash,restart,freeze,thaw,partition,heal,az-down,az-up,volume-epoch,commit-unknown";
const QUORUM_LOST = "crash node=a1\ncrash node=c1";
table("C4", `write,store,vdl,open,commit-requested,commit-acked,${FAULTS}`, [
  ["another client crashes", "violated", ...waits("crash node=v")],
  ["its client restarts", "holds", ...waits("crash node=u", "restart node=u")],
  ["its client gives up", "holds", ...waits("commit-unknown txn=t1")],
  ["the writer is paused", "holds", ...waits("freeze node=w")],
  ["the AZ of the writer is down", "holds", ...waits("az-down az=C")],
  ["the writer is being replaced", "holds", ...waits("volume-epoch vepoch=2")],
  ["the write quorum is down", "holds", ...waits(QUORUM_LOST)],
  ["it is back", "violated", ...waits(QUORUM_LOST, "restart node=a1")],
  ["VDL has reached the commit", "violated", ...waits("vdl lsn=1", QUORUM_LOST)],
  ["its record is not durable", "holds", THREE_COPIES, ask("t1"), commit(1), "end"],
  [
    "its mini-transaction is not durable",
    "holds",
    ...[
      THREE_COPIES,
      ask("t1"),
      "write lsn=1 pg=p0 prev=0 txn=t1 commit",
      write(2),
      stored(1),
      "end",
    ],
  ],
  [
    "an unnamed writer may have crashed",
    "unknown",
    ...[THREE_COPIES, ask("t1"), commit(1), stored(1), "crash node=w", "end"],
  ],
]);
table("C4", "write,store,open,commit-requested,commit-acked", [[
  "crashes have no line",
  NA,
  ...waits(),
]]);

const WRITTEN = [THREE_COPIES, commit(1)];
table("C6", "write,store,vdl,read,recovery,commit-requested,commit-acked,commit-failed", [
  ["nothing was written", "holds", FAILED],
  ["its value is read", "violated", `${commit(1)} page=x value=a`, FAILED, "read page=x value=a"],
  ["the record is annulled", "holds", ...WRITTEN, recovery(0), FAILED],
  ["the record is still undecided", NA, ...WRITTEN, FAILED, "store seg=a1 lsn=1", "end"],
  [
    "its mini-transaction is open",
    NA,
    THREE_COPIES,
    write(1),
    "write lsn=2 pg=p0 prev=1 txn=t1 commit",
    stored(1),
    stored(2),
    FAILED,
  ],
  ["the record is durable", "violated", ...WRITTEN, stored(1), FAILED],
  ["the record becomes durable", "violated", ...WRITTEN, FAILED, stored(1)],
  ["a read includes it", "violated", ...WRITTEN, FAILED, "read page=x at=1 lsn=0"],
  ["a recovery keeps it", "violated", ...WRITTEN, FAILED, recovery(1)],
  ["a later commit is acknowledged", "violated", ...WRITTEN, FAILED, commit(2), ack(2)],
  ["it is written after the failure", "violated", FAILED, commit(1), "vdl lsn=1"],
  [
    "a retry succeeds",
    "holds",
    ...WRITTEN,
    FAILED,
    recovery(0),
    ask("t1"),
    commit(2, "t1", 0),
    ack(2, "t1"),
  ],
]);
table("C6", "vdl,recovery,commit-requested,commit-failed", [
  ["the request names the record", "violated", ask("t1", "scn=1"), FAILED, "vdl lsn=1"],
]);

table("C7", "write,commit-requested,commit-acked", [
  ["no record has the SCN", "violated", commit(1), ack(2)],
  ["the record belongs to another transaction", "violated", commit(1), ack(1, "t2")],
  ["the records name no transaction", "holds", write(1), ack(1)],
  ["a read-only commit names the end of the log", NA, commit(1), `${ack(1, "t2")} async`],
]);
table("C7", "commit-requested,commit-acked,recovery", [
  ["the request has another SCN", "violated", ask("t1", "scn=1"), ack(2, "t1")],
  ["a new writer commits it", NA, ask("t1", "scn=1"), recovery(0), ack(2, "t1")],
]);
table("C7", "commit-acked,backtrack; terms", [
  ["two commits have one SCN", "violated", `${ack(1)} term=1`, `${ack(1, "t2")} term=1`],
  ["two terms have one SCN", "violated", `${ack(1)} term=1`, `${ack(1, "t2")} term=2`],
  [
    "a backtrack frees the SCN",
    NA,
    `${ack(1)} term=1`,
    "backtrack actual=0",
    `${ack(1, "t2")} term=2`,
  ],
]);

table("C8", "commit-requested,commit-acked", [
  ["a later request gets a lower SCN", "violated", EMPTY, ack(5), ask("t4"), ack(4)],
  ["the request may be a retry", "unknown", ack(5), ask("t4"), ack(4)],
  ["the request is a retry", NA, EMPTY, ask("t4"), ack(5), ask("t4"), ack(4)],
]);
table("C8", "begin,commit-acked; clock=wall error=10", [
  ["the clocks order the two", "violated", `${ack(5)} t=0`, "begin txn=t4 t=11", `${ack(4)} t=50`],
  ["the two are concurrent", NA, `${ack(5)} t=0`, "begin txn=t4 t=9", `${ack(4)} t=50`],
]);

table("C9", "write,begin,backtrack", [
  ["a name is reused after begin", "holds", commit(1), "begin txn=t1", commit(2, "t1")],
  [
    "a backtrack has undone the first",
    "holds",
    commit(1),
    "backtrack actual=0",
    commit(2, "t1", 0),
  ],
]);

const change = (lsn: number, page = "page=x") => write(lsn, `txn=t1 ${page}`);
const undo = (lsn: number, undoes: number, prev = lsn - 1) =>
  write(lsn, `txn=t1 undoes=${undoes}`, prev);
const ROLLED_BACK = "rolled-back txn=t1";
const UNDO_KINDS = "write,begin,commit-acked,rolled-back,recovery,backtrack,open,crash,restart";
const COMMITTED = [change(1), commit(2, "t1"), ack(2, "t1")];
for (const code of ["D1d", "U1a"]) {
  table(code, UNDO_KINDS, [
    ["a committed change is undone", "violated", ...COMMITTED, undo(3, 1)],
    ["a committed transaction is rolled back", "violated", ...COMMITTED, ROLLED_BACK],
    [
      "a backtrack has undone the commit",
      "holds",
      ...COMMITTED,
      "backtrack actual=1",
      undo(3, 1, 1),
    ],
    ["another transaction has the name", "holds", ...COMMITTED, "begin txn=t1", ROLLED_BACK],
  ]);
}

const CHANGES = [change(1), change(2), change(3)];
table("U1b", UNDO_KINDS, [
  ["a change is skipped", "violated", ...CHANGES, undo(4, 3), undo(5, 1)],
  [
    "pages are undone in any order",
    "holds",
    change(1),
    change(2, "page=y"),
    undo(3, 1),
    undo(4, 2),
  ],
  ["the pages are not recorded", "unknown", change(1, ""), change(2, ""), undo(3, 1)],
  [
    "work goes on after a savepoint",
    "holds",
    ...CHANGES,
    undo(4, 3),
    change(5),
    undo(6, 5),
    undo(7, 2),
  ],
  ["a new writer starts again", "holds", change(1), undo(2, 1), recovery(2), undo(3, 1)],
  [
    "an annulled undo is not repeated",
    "violated",
    ...CHANGES,
    undo(4, 3),
    recovery(3),
    undo(5, 2, 3),
  ],
  ["the change is another's", "violated", change(1), write(2, "txn=t2 undoes=1")],
]);
table("U1b", UNDO_KINDS, [
  ["a change is left out", "violated", change(1, "page=y"), change(2), undo(3, 2), ROLLED_BACK],
  ["the store has no compensation records", NA, change(1), ROLLED_BACK],
  ["a record changes no page", "holds", change(1, ""), change(2), undo(3, 2), ROLLED_BACK],
]);

const OPENED = "open instance=w role=writer vepoch=2";
const orphaned = (...lines: string[]) => [THREE_COPIES, change(1), recovery(1), ...lines, "end"];
table("U1c", UNDO_KINDS, [
  ["no writer has opened the volume", NA, ...orphaned()],
  ["the writer has crashed", NA, ...orphaned(OPENED, "crash node=w")],
  ["one segment is down", "violated", ...orphaned(OPENED, "crash node=a1")],
  ["the write quorum is down", NA, ...orphaned(OPENED, QUORUM_LOST)],
  ["it is rolled back without records", "holds", ...orphaned(OPENED, ROLLED_BACK)],
  ["the recovery annulled it", "holds", change(1), recovery(0), OPENED, "end"],
  ["the recovery found its commit", "holds", ...COMMITTED, recovery(2), OPENED, "end"],
  [
    "the recovery annulled its rollback",
    "violated",
    change(1),
    undo(2, 1),
    ROLLED_BACK,
    recovery(1),
    OPENED,
    "end",
  ],
  ["a backtrack splits it", "violated", ...COMMITTED, "backtrack actual=1", "end"],
]);

describe("a pruned transaction", () => {
  const verdictAfter = (code: string, last: string) => {
    const commits = [1, 2, 3, 4, 5, 6].flatMap((lsn) => [commit(lsn), ack(lsn)]);
    const asked = invariants.filter((invariant) => invariant.code === code);
    return verdictsOn(traceOf("write,commit-acked", ...commits, last), asked, { retain: 2 })[0]!
      .verdict;
  };
  it("may have been answered", () => assertEquals(verdictAfter("C3", ack(1)), "unknown"));
  it("is still rolled back if it is unfinished", () => {
    const others = [2, 3, 4, 5, 6].map((lsn) => commit(lsn));
    const trace = traceOf(UNDO_KINDS, change(1), ...others, recovery(6), OPENED, "end");
    const asked = invariants.filter(({ code }) => code === "U1c");
    assertEquals(verdictsOn(trace, asked, { retain: 2 })[0]!.verdict, "violated");
  });
  it("may have had the SCN", () => assertEquals(verdictAfter("C7", ack(1, "t9")), "unknown"));
});

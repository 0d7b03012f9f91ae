import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { THREE_COPIES, TWO_GROUPS } from "../../testing/example_lines.ts";
import { invariants } from "../catalogue.ts";
import { type Expected, testVerdict } from "../../testing/case_table.ts";
import { traceOf, verdictsOn } from "../../testing/verdicts.ts";

type Case = readonly [situation: string, Expected, ...lines: readonly string[]];

function table(code: string, kinds: string, cases: readonly Case[]): void {
  for (const [situation, expected, ...lines] of cases) {
    testVerdict(code, expected, situation, traceOf(kinds, ...lines));
  }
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

// deno-fmt-ignore
table("L1", "write,recovery; profile=aurora", [
  ["an annulled LSN is reused",
    "violated", write(1), recovery(1, "to=9"), write(5, "", 1)],
  ["the log goes on above the annulled range", "holds",
    write(1), recovery(1, "to=9"), write(10, "", 1)],
]);
table("L1", "write; terms", [
  ["a new leader term reuses an LSN", "holds", write(1, "term=1"), write(1, "term=2")],
  ["one leader term reuses an LSN", "violated", write(1, "term=1"), write(1, "term=1")],
]);

const ANNULLED = ["lal records=2", write(1), recovery(1, "to=3")];
// deno-fmt-ignore
table("L6", "write,vdl,recovery", [
  ["only annulled LSNs put a write beyond LAL", "holds",
    ...ANNULLED, write(5, "", 1)],
  ["a write exceeds LAL above an annulled range",
    "violated", ...ANNULLED, write(6, "", 1)],
  ["no LSN allocation limit is declared", NA, write(1), write(900, "", 1)],
  ["a write exceeds the limit, but a recovery may precede the trace", "unknown",
    "lal records=2", "vdl lsn=5", write(9, "", 5)],
]);

// deno-fmt-ignore
table("L7a", "write", [
  ["an unnamed writer, which may be a new one, drops a record", "unknown",
    write(1), write(2), write(3, "", 1)],
  ["a writer of a new epoch drops the last record", "holds",
    write(1, "vepoch=1"), write(2, "vepoch=1"), write(3, "vepoch=2", 1)],
]);
// deno-fmt-ignore
table("L7a", "write,recovery", [
  ["a new writer drops a record that its recovery kept", "violated",
    write(1), write(2), recovery(2), write(3, "", 1)],
]);
const RIVALS = [write(1, "term=1"), write(2, "term=1"), write(2, "term=2")];
// deno-fmt-ignore
table("L7a", "write,recovery; terms", [
  ["a writer not yet elected replaces its last record with a competing writer's", "holds",
    ...RIVALS, write(3, "term=2 pterm=1")],
  ["an elected writer replaces its last record with a competing writer's", "violated",
    ...RIVALS, recovery(1), write(3, "term=2 pterm=1")],
]);

const CLONED = [write(1, "page=x pprev=0 volume=base"), "clone of=base as=child at=1"];
// deno-fmt-ignore
table("L7b", "write,clone", [
  ["a clone's per-page back-pointer names the source's last change of the page", "holds",
    ...CLONED, write(2, "page=x pprev=1 volume=child")],
  ["a clone's per-page back-pointer skips the source's last change of the page", "violated",
    ...CLONED, write(2, "page=x pprev=0 volume=child")],
  ["a record's back-link in its protection group names no record",
    "violated", write(1), write(5, "", 3)],
  ["a log record's pointer to its predecessor in the volume names no record",
    "violated", write(1), write(5, "vprev=3", 1)],
  ["each protection group's first back-link names a record from before the trace began", "holds",
    TWO_GROUPS, "write lsn=11 pg=p1 prev=7", "write lsn=12 pg=p2 prev=9",
    "write lsn=13 pg=p1 prev=11"],
]);

table("L8", "pgcl,vcl,recovery", [
  ["a protection group's PGCL falls", "violated", "pgcl pg=p1 lsn=7", "pgcl pg=p1 lsn=5"],
  [
    "one protection group's PGCL is lower than another's",
    NA,
    "pgcl pg=p1 lsn=7",
    "pgcl pg=p2 lsn=5",
  ],
  [
    "VCL falls with a recovery",
    NA,
    "vcl lsn=7",
    recovery(5),
    "vcl lsn=5",
  ],
]);
table("L8", "vcl", [[
  "VCL falls, and recoveries are not recorded",
  "unknown",
  "vcl lsn=7",
  "vcl lsn=5",
]]);

const falls = (...between: string[]) => [
  ...[THREE_COPIES, write(1), write(2), write(3)],
  ...["scl seg=a1 lsn=2", "scl seg=a1 lsn=3", ...between, "scl seg=a1 lsn=1"],
];
// deno-fmt-ignore
table("L8", "write,scl,crash,disk-loss,truncate,recovery,backtrack,start", [
  ["a segment's SCL falls after another segment crashes",
    "violated", ...falls("crash node=b1")],
  ["a segment's SCL falls after it loses its disk",
    "holds", ...falls("disk-loss node=a1")],
  ["a segment's SCL falls during a recovery",
    "holds", ...falls("start op=recovery")],
  ["a segment's SCL falls during a backtrack",
    "holds", ...falls("start op=backtrack")],
  ["a segment's SCL falls below records that a recovery annulled",
    "holds", ...falls(recovery(1))],
  ["a segment's SCL falls below records that a recovery kept",
    "violated", ...falls(recovery(3))],
  ["a segment's SCL falls to the point where the segment truncated its log",
    "holds", ...falls("truncate seg=a1 vepoch=2 from=1 to=9")],
  ["a segment's SCL falls below the point where the segment truncated its log",
    "violated", ...falls("truncate seg=a1 vepoch=2 from=2 to=9")],
]);
table("L8", "write,scl", [[
  "a segment's SCL falls, and crashes and truncations are not recorded",
  "unknown",
  ...falls(),
]]);

const pgmrpl = (lsn: number, rest = "") => `pgmrpl pg=p0 lsn=${lsn} ${rest}`;
const REPLICA = "open instance=r role=replica";
const LOWERED = [pgmrpl(7), REPLICA, pgmrpl(5, "instance=r")];
// deno-fmt-ignore
table("L8", "initial,pgmrpl,open,backtrack,start", [
  ["a new replica lowers the oldest readable LSN (PGMRPL)",
    "violated", "initial lsn=0", ...LOWERED],
  ["a new replica announces a lower oldest readable LSN (PGMRPL) in a trace with an unknown start",
    NA, ...LOWERED],
  ["an existing replica announces a lower oldest readable LSN (PGMRPL) than the writer", NA,
    REPLICA, pgmrpl(7), pgmrpl(5, "by=r")],
  ["the oldest readable LSN (PGMRPL) falls after a backtrack",
    NA, pgmrpl(7), "backtrack actual=5", pgmrpl(5)],
]);

const mepoch = (epoch: number, holder: string) =>
  `membership-epoch pg=p0 mepoch=${epoch} ${holder}`;
// deno-fmt-ignore
table("L8", "membership-epoch,geometry-epoch,crash,disk-loss", [
  ["a segment's membership epoch falls after a crash", "violated",
    mepoch(3, "seg=a1"), "crash node=a1", mepoch(2, "seg=a1")],
  ["a segment's membership epoch falls after it loses its disk", NA,
    mepoch(3, "seg=a1"), "disk-loss node=a1", mepoch(2, "seg=a1")],
  ["an instance's membership epoch falls after a crash", NA,
    mepoch(3, "instance=w"), "crash node=w", mepoch(2, "instance=w")],
  ["a volume layout version falls",
    "violated", "geometry-epoch gepoch=3", "geometry-epoch gepoch=2"],
]);

// deno-fmt-ignore
table("L10", "write", [
  ["two mini-transactions are interleaved", "violated",
    "write lsn=1 pg=p0 prev=0 mtr=m1", write(2, "mtr=m2")],
]);

// deno-fmt-ignore
table("C3", "begin,commit-requested,commit-acked,commit-failed,commit-unknown,backtrack", [
  ["two nodes each record the acknowledgement of one commit", "unknown",
    `${ack(1)} by=w`, `${ack(1)} by=client`],
  ["a commit is acknowledged twice", "violated", ack(1), ack(1)],
  ["a commit with an unknown outcome is retried and acknowledged", "holds",
    ask("t1"), "commit-unknown txn=t1", ask("t1"), ack(1)],
  ["a failed commit is requested again and acknowledged", "holds",
    ask("t1"), FAILED, ask("t1"), ack(1)],
  ["a transaction name is reused after a new `begin`", "holds",
    ack(1), "begin txn=t1", ack(2, "t1")],
  ["a transaction name is reused after a backtrack undid its commit", "holds",
    ack(1), "backtrack actual=0", ack(2, "t1")],
  ["a commit that a backtrack kept is acknowledged again", "violated",
    ack(1), "backtrack actual=1", ack(2, "t1")],
  ["two volumes use the same transaction name", "holds",
    `${ack(1)} volume=a`, `${ack(1)} volume=b`],
]);
table("C3", "commit-acked,commit-failed", [[
  "a failed commit is acknowledged, and retries are not recorded",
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
// deno-fmt-ignore
table("C4", `write,store,vdl,open,commit-requested,commit-acked,${FAULTS}`, [
  ["a commit gets no answer after another client crashes", "violated", ...waits("crash node=v")],
  ["the client of an unanswered commit restarts", "holds",
    ...waits("crash node=u", "restart node=u")],
  ["the client of an unanswered commit gives up", "holds", ...waits("commit-unknown txn=t1")],
  ["a commit gets no answer while the writer is paused", "holds", ...waits("freeze node=w")],
  ["a commit gets no answer while the writer's AZ is down", "holds", ...waits("az-down az=C")],
  ["a commit gets no answer while the writer is being replaced", "holds",
    ...waits("volume-epoch vepoch=2")],
  ["a commit gets no answer while the write quorum is down", "holds", ...waits(QUORUM_LOST)],
  ["a commit gets no answer after the write quorum is back", "violated",
    ...waits(QUORUM_LOST, "restart node=a1")],
  ["a commit below VDL gets no answer while the write quorum is down",
    "violated", ...waits("vdl lsn=1", QUORUM_LOST)],
  ["the record of an unanswered commit is not durable", "holds",
    THREE_COPIES, ask("t1"), commit(1), "end"],
  [
    "the mini-transaction of an unanswered commit is not durable",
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
  ["a commit gets no answer after a node that may be the writer crashes", "unknown",
    ...[THREE_COPIES, ask("t1"), commit(1), stored(1), "crash node=w", "end"]],
]);
table("C4", "write,store,open,commit-requested,commit-acked", [[
  "a commit gets no answer, and crashes are not recorded",
  NA,
  ...waits(),
]]);

const WRITTEN = [THREE_COPIES, commit(1)];
// deno-fmt-ignore
table("C6", "write,store,vdl,read,recovery,commit-requested,commit-acked,commit-failed", [
  ["a transaction whose commit failed wrote nothing", "holds", FAILED],
  ["a read returns the value of a failed commit", "violated",
    `${commit(1)} page=x value=a`, FAILED, "read page=x value=a"],
  ["the record of a failed commit is annulled",
    "holds", ...WRITTEN, recovery(0), FAILED],
  ["the record of a failed commit is neither durable nor annulled", NA,
    ...WRITTEN, FAILED, "store seg=a1 lsn=1", "end"],
  ["the mini-transaction of a failed commit is still open", NA,
    THREE_COPIES, write(1), "write lsn=2 pg=p0 prev=1 txn=t1 commit", stored(1), stored(2), FAILED],
  ["a commit fails after its record is durable", "violated", ...WRITTEN, stored(1), FAILED],
  ["the record of a failed commit becomes durable", "violated", ...WRITTEN, FAILED, stored(1)],
  ["a read point includes a failed commit", "violated",
    ...WRITTEN, FAILED, "read page=x at=1 lsn=0"],
  ["a recovery keeps a failed commit", "violated", ...WRITTEN, FAILED, recovery(1)],
  ["a commit that follows a failed commit in the log is acknowledged", "violated",
    ...WRITTEN, FAILED, commit(2), ack(2)],
  ["a commit record is written after the failure and becomes durable", "violated",
    FAILED, commit(1), "vdl lsn=1"],
  ["a failed commit is annulled and its retry succeeds", "holds",
    ...WRITTEN, FAILED, recovery(0), ask("t1"), commit(2, "t1", 0), ack(2, "t1")],
]);
// deno-fmt-ignore
table("C6", "vdl,recovery,commit-requested,commit-failed", [
  ["VDL reaches the commit LSN in the request of a failed commit", "violated",
    ask("t1", "scn=1"), FAILED, "vdl lsn=1"],
]);

table("C7", "write,commit-requested,commit-acked", [
  ["no record has the acknowledged commit LSN", "violated", commit(1), ack(2)],
  [
    "the acknowledged commit LSN belongs to another transaction",
    "violated",
    commit(1),
    ack(1, "t2"),
  ],
  ["the record at the acknowledged commit LSN names no transaction", "holds", write(1), ack(1)],
  ["a read-only commit names the end of the log", NA, commit(1), `${ack(1, "t2")} async`],
]);
// deno-fmt-ignore
table("C7", "commit-requested,commit-acked,recovery", [
  ["the request and the acknowledgement have different commit LSNs", "violated",
    ask("t1", "scn=1"), ack(2, "t1")],
  ["a new writer acknowledges a request under another commit LSN", NA,
    ask("t1", "scn=1"), recovery(0), ack(2, "t1")],
]);
// deno-fmt-ignore
table("C7", "commit-acked,backtrack; terms", [
  ["two commits are acknowledged with the same commit LSN", "violated",
    `${ack(1)} term=1`, `${ack(1, "t2")} term=1`],
  ["two leader terms acknowledge different commits with the same commit LSN", "violated",
    `${ack(1)} term=1`, `${ack(1, "t2")} term=2`],
  ["a commit LSN is reused after a backtrack undid its commit", NA,
    `${ack(1)} term=1`, "backtrack actual=0", `${ack(1, "t2")} term=2`],
]);

// deno-fmt-ignore
table("C8", "commit-requested,commit-acked", [
  ["a commit requested after an acknowledgement gets a lower commit LSN", "violated",
    EMPTY, ack(5), ask("t4"), ack(4)],
  ["a commit with a lower commit LSN than an acknowledged one may be a retry", "unknown",
    ack(5), ask("t4"), ack(4)],
  ["a retried commit gets a lower commit LSN than an acknowledged one",
    NA, EMPTY, ask("t4"), ack(5), ask("t4"), ack(4)],
]);
// deno-fmt-ignore
table("C8", "begin,commit-acked; clock=wall error=10", [
  ["a transaction with a lower commit LSN begins clearly after an acknowledgement", "violated",
    `${ack(5)} t=0`, "begin txn=t4 t=11", `${ack(4)} t=50`],
  ["a transaction with a lower commit LSN begins concurrently with an acknowledgement", NA,
    `${ack(5)} t=0`, "begin txn=t4 t=9", `${ack(4)} t=50`],
]);

// deno-fmt-ignore
table("C9", "write,begin,backtrack", [
  ["a transaction name is reused after a new `begin`", "holds",
    commit(1), "begin txn=t1", commit(2, "t1")],
  ["a transaction commits again after a backtrack undid its commit", "holds",
    commit(1), "backtrack actual=0", commit(2, "t1", 0)],
]);

const change = (lsn: number, page = "page=x") => write(lsn, `txn=t1 ${page}`);
const undo = (lsn: number, undoes: number, prev = lsn - 1) =>
  write(lsn, `txn=t1 undoes=${undoes}`, prev);
const ROLLED_BACK = "rolled-back txn=t1";
const UNDO_KINDS = "write,begin,commit-acked,rolled-back,recovery,backtrack,open,crash,restart";
const COMMITTED = [change(1), commit(2, "t1"), ack(2, "t1")];
for (const code of ["D1d", "U1a"]) {
  // deno-fmt-ignore
  table(code, UNDO_KINDS, [
    ["a committed change is undone", "violated", ...COMMITTED, undo(3, 1)],
    ["a committed transaction is rolled back", "violated", ...COMMITTED, ROLLED_BACK],
    ["a change is undone after a backtrack undid its commit", "holds",
      ...COMMITTED, "backtrack actual=1", undo(3, 1, 1)],
    ["a new transaction with the name of a committed one is rolled back", "holds",
      ...COMMITTED, "begin txn=t1", ROLLED_BACK],
  ]);
}

const CHANGES = [change(1), change(2), change(3)];
// deno-fmt-ignore
table("U1b", UNDO_KINDS, [
  ["undo skips a change", "violated", ...CHANGES, undo(4, 3), undo(5, 1)],
  ["changes of different pages are undone oldest first", "holds",
    change(1), change(2, "page=y"), undo(3, 1), undo(4, 2)],
  ["undo starts with the oldest change, and pages are not recorded", "unknown",
    change(1, ""), change(2, ""), undo(3, 1)],
  ["a transaction goes on after rolling back to a savepoint", "holds",
    ...CHANGES, undo(4, 3), change(5), undo(6, 5), undo(7, 2)],
  ["a new writer undoes a change a second time", "holds",
    change(1), undo(2, 1), recovery(2), undo(3, 1)],
  ["undo skips a change whose undo log record was annulled", "violated",
    ...CHANGES, undo(4, 3), recovery(3), undo(5, 2, 3)],
  ["a transaction undoes the change of another transaction", "violated",
    change(1), write(2, "txn=t2 undoes=1")],
]);
// deno-fmt-ignore
table("U1b", UNDO_KINDS, [
  ["a rollback ends with one change not undone", "violated",
    change(1, "page=y"), change(2), undo(3, 2), ROLLED_BACK],
  ["the store writes no undo log records", NA, change(1), ROLLED_BACK],
  ["a rollback skips a record that changes no page", "holds",
    change(1, ""), change(2), undo(3, 2), ROLLED_BACK],
]);

const OPENED = "open instance=w role=writer vepoch=2";
const orphaned = (...lines: string[]) => [THREE_COPIES, change(1), recovery(1), ...lines, "end"];
// deno-fmt-ignore
table("U1c", UNDO_KINDS, [
  ["no writer has opened the volume since the recovery", NA, ...orphaned()],
  ["the new writer crashes before undoing a change", NA, ...orphaned(OPENED, "crash node=w")],
  ["an uncommitted change outlasts a recovery, with only one segment down", "violated",
    ...orphaned(OPENED, "crash node=a1")],
  ["an uncommitted change outlasts a recovery while the write quorum is down", NA,
    ...orphaned(OPENED, QUORUM_LOST)],
  ["the transaction is rolled back without undo log records", "holds",
    ...orphaned(OPENED, ROLLED_BACK)],
  ["the recovery annulled the uncommitted change", "holds", change(1), recovery(0), OPENED, "end"],
  ["the recovery found the transaction's commit record", "holds",
    ...COMMITTED, recovery(2), OPENED, "end"],
  ["a rollback that the recovery annulled is not repeated", "violated",
    change(1), undo(2, 1), ROLLED_BACK, recovery(1), OPENED, "end"],
  ["a backtrack keeps a change but undoes its commit", "violated",
    ...COMMITTED, "backtrack actual=1", "end"],
]);

describe("after pruning old transactions, the monitor never passes a bug as correct", () => {
  const verdictAfter = (code: string, last: string) => {
    const commits = [1, 2, 3, 4, 5, 6].flatMap((lsn) => [commit(lsn), ack(lsn)]);
    const asked = invariants.filter((invariant) => invariant.code === code);
    return verdictsOn(traceOf("write,commit-acked", ...commits, last), asked, { retain: 2 })[0]!
      .verdict;
  };
  it('a second ack of a commit gives "unknown" if the monitor has pruned the commit', () =>
    assertEquals(verdictAfter("C3", ack(1)), "unknown"));
  it("the monitor flags an uncommitted change never undone, even after it prunes old records", () => {
    const others = [2, 3, 4, 5, 6].map((lsn) => commit(lsn));
    const trace = traceOf(UNDO_KINDS, change(1), ...others, recovery(6), OPENED, "end");
    const asked = invariants.filter(({ code }) => code === "U1c");
    assertEquals(verdictsOn(trace, asked, { retain: 2 })[0]!.verdict, "violated");
  });
  it('an ack\'s commit LSN gives "unknown" if the monitor has pruned that record', () =>
    assertEquals(verdictAfter("C7", ack(1, "t9")), "unknown"));
});

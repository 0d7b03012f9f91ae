import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { THREE_COPIES, TWO_GROUPS } from "../../testing/example_lines.ts";
import { invariants } from "../catalogue.ts";
import { testCases } from "../../testing/case_table.ts";
import { traceOf, verdictsOn } from "../../testing/verdicts.ts";

/** A `write` line that gives a page a value; `x=a` sets page x to a. */
function write(lsn: number, change: string, rest = "", prev = lsn - 1): string {
  const [page, value] = change.split("=");
  return `write lsn=${lsn} pg=p0 prev=${prev} page=${page} ${
    value ? `value=${value}` : ""
  } cpl ${rest}`;
}

const LOG = [write(1, "x=a"), write(2, "y=b"), write(3, "x=c")];
const KINDS = "write,read,recovery,backtrack,clone,open,crash,begin,commit-acked,read-view,start";
const REPLICA = "open instance=r role=replica";
const FAILOVER = ["recovery vepoch=2 from=2", "open instance=w2 role=writer vepoch=2"];
const BACKTRACK = "backtrack actual=2";
const CLONE = [write(1, "x=a", "volume=m"), "clone of=m as=c at=1", write(2, "x=b", "volume=m")];

// deno-fmt-ignore
testCases(KINDS, [], [
  ["P1a", "holds", "a read returns the version at its read point",
    ...LOG, "read page=x at=2 lsn=1 value=a", "read page=x at=9 value=c"],
  ["P1a", "violated", "a read returns a value that was never written", ...LOG, "read page=x at=1 lsn=1 value=z"],
  ["P1a", "violated", "a read returns a version older than its read point requires",
    ...LOG, "read page=x at=3 lsn=1"],
  ["P1a", "violated", "a read returns the LSN of another page's record", ...LOG, "read page=x at=2 lsn=2"],
  ["P1a", "holds", "a read view uses a cached page that is newer than its read point",
    ...LOG, "read page=x at=2 view=v lsn=3 value=a", "read page=x at=2 view=v lsn=3 value=c"],
  ["P1a", "violated", "a read outside a read view returns a page newer than its read point",
    ...LOG, "read page=x at=2 lsn=3 value=c"],
  ["P1a", "violated", "a segment returns a page newer than the read point",
    ...LOG, "read page=x at=2 lsn=3 seg=a1"],
  ["P1a", "violated", "a read returns a value newer than its read point, without an LSN",
    ...LOG, "read page=x at=2 value=c"],
  ["P1a", "holds", "a transaction reads its own change above its read point",
    ...LOG, write(4, "x=d", "txn=t"), "read page=x at=3 value=d txn=t"],
  ["P1a", "violated", "a read returns a value newer than the read point of its read snapshot",
    ...LOG, "read-view instance=r view=v at=2", "read page=x value=c instance=r view=v"],
  ["P1a", "holds", "reads without a read point return any version of the page",
    ...LOG, "read page=x value=a", "read page=x lsn=3", 'read page=x value=""'],
  ["P1a", "violated", "a read returns the value of another page", ...LOG, "read page=x value=b"],
  ["P1a", "violated", "a read returns the LSN of one version and the value of another", ...LOG, "read page=x lsn=3 value=a"],
  ["P1a", "violated", "a read finds a value in a page that was never written", ...LOG, "read page=z value=a"],
  ["P1a", "holds", "an unwritten page has the declared blank value", "initial lsn=0 value=zero", ...LOG, "read page=z value=zero"],
  ["P1a", "holds", "a read returns the declared initial value of a page", "initial lsn=5", "initial lsn=4 page=x value=a", write(6, "y=b"), "read page=x at=6 lsn=4 value=a", "read page=x value=a"],
  ["P1a", "violated", "a read differs from the declared initial value of a page", "initial lsn=5", "initial lsn=4 page=x value=a", "read page=x at=5 value=b"],
  ["P1a", "holds", "a clone reads a value inherited from its source", ...CLONE, "read page=x value=a volume=c"],
  ["P1a", "violated", "a clone reads a later write of its source", ...CLONE, "read page=x value=b volume=c"],
  ["P1a", "violated", "a read returns a value that a backtrack undid", ...LOG, BACKTRACK, "read page=x value=c"],
  ["P1a", "violated", "a read uses a read point that a backtrack undid",
    ...LOG, BACKTRACK, "read page=x at=3 lsn=3"],
  ["P1a", "violated", "a replica returns a value that a backtrack undid", REPLICA, ...LOG, BACKTRACK, "read page=x value=c instance=r"],
  ["P1a", "holds", "a transaction that began before a backtrack reads an undone value", ...LOG, "begin txn=t", BACKTRACK, "read page=x value=c txn=t"],
  ["P1a", "unknown", "a transaction with no recorded `begin` reads a value that a backtrack undid", ...LOG, BACKTRACK, "read page=x value=c txn=t"],
  ["P1a", "holds", "a read view that was opened before a backtrack reads an undone value",
    ...LOG, "read-view instance=r view=v at=3", BACKTRACK, "read page=x value=c instance=r view=v"],
  ["P1a", "holds", "an undone value is read during a backtrack that may go forward", ...LOG, BACKTRACK, "start op=backtrack", "read page=x value=c"],
  ["P1a", "holds", "a read follows a backtrack to an abandoned branch", ...LOG, BACKTRACK, write(4, "x=d", "", 2), "backtrack actual=3", "read page=x value=c"],
  ["P1a", "violated", "the new writer reads an annulled value",
    ...LOG, ...FAILOVER, "read page=x value=c instance=w2"],
  ["P1a", "holds", "a replaced writer reads an annulled value",
    "open instance=w role=writer vepoch=1", ...LOG, ...FAILOVER, "read page=x value=c instance=w"],
  ["P1a", "holds", "a lagging replica reads an annulled value",
    REPLICA, ...LOG, ...FAILOVER, "read page=x value=c instance=r"],
  ["P1a", "violated", "a replica that opened after the recovery reads an annulled value",
    ...LOG, ...FAILOVER, REPLICA, "read page=x value=c instance=r"],
  ["P1a", "violated", "a read after an election returns an annulled record and names its old leader term",
    `kinds ${KINDS}; terms`, ...LOG.map((line) => `${line} term=1`), FAILOVER[0]!, "read page=x at=3 lsn=3 term=1"],
  ["P1a", "unknown", "a read records neither an LSN nor a value", ...LOG, "read page=x at=3"],
  ["P1a", "unknown", "a read returns a value, but the write records none", write(1, "x"), "read page=x value=a"],
  ["P1a", "unknown", "writes are not recorded", "kinds read", "read page=x at=1 lsn=1"],
  ["P1a", "unknown", "the recorded writes name no pages", "write lsn=1 pg=p0 prev=0 cpl", "read page=x at=1 lsn=0"],
  ["P1a", "unknown", "a read returns the LSN of a record that names no page", ...LOG, "write lsn=4 pg=p0 prev=3", "read page=x at=4 lsn=4"],
  ["P1a", "unknown", "a read may return a version from before the trace began",
    write(9, "x=a"), "read page=x value=old"],
]);

// deno-fmt-ignore
testCases(KINDS, [], [
  ["P1b", "violated", "reads of one version at two read points return different values",
    write(1, "x"), write(2, "y"), "read page=x at=1 value=a", "read page=x at=2 value=b"],
  ["P1b", "violated", "a clone and its source return different values for one version", write(1, "x", "volume=m"), "read page=x lsn=1 value=a volume=m", "clone of=m as=c at=1", "read page=x lsn=1 value=b volume=c"],
  ["P1b", "not-applicable", "two reads return different versions", write(1, "x"), write(2, "x"), "read page=x lsn=1 value=a", "read page=x lsn=2 value=b"],
]);

const ACKED = [write(1, "x=a", "txn=t1 commit"), write(2, "x=b", "txn=t2 commit")];
const ACK = "commit-acked txn=t2 scn=2";

// deno-fmt-ignore
testCases(KINDS, [], [
  ["P1c", "holds", "a transaction misses a commit acknowledged after it began", ...ACKED, "begin txn=t", ACK, "read page=x value=a txn=t"],
  ["P1c", "violated", "a transaction misses a commit acknowledged before it began", ...ACKED, ACK, "begin txn=t", "read page=x value=a txn=t"],
  ["P1c", "violated", "a transaction's read point is below a commit acknowledged before it began",
    ...ACKED, ACK, "begin txn=t", "read page=x at=1 lsn=1 txn=t"],
  ["P1c", "unknown", "a transaction with no recorded `begin` misses an acknowledged commit", ...ACKED, ACK, "read page=x value=a txn=t"],
  ["P1c", "not-applicable", "a read outside a transaction asks for an old read point",
    ...ACKED, ACK, "read page=x at=1 lsn=1"],
  ["P1c", "not-applicable", "a replica returns a stale value",
    REPLICA, ...ACKED, ACK, "read page=x value=a instance=r"],
  ["P1c", "unknown", "an instance whose role is not recorded returns a stale value",
    "kinds write,read,commit-acked", ...ACKED, ACK, "read page=x value=a instance=r"],
  ["P1c", "holds", "a read returns an old value that was written again later", ...ACKED, write(3, "x=a"), ACK, "read page=x value=a"],
  ["P1c", "holds", "a read omits an uncommitted change below an acknowledged commit", ACKED[0]!, write(2, "x=b", "txn=open"), write(3, "y=c", "txn=t3 commit"), "commit-acked txn=t3 scn=3", "read page=x value=a"],
  ["P1c", "violated", "a read misses an acknowledged commit that a recovery lost", ...ACKED, ACK, "recovery vepoch=2 from=1", "read page=x value=a"],
  ["P1c", "holds", "a read misses an acknowledged commit that a backtrack undid", ...ACKED, ACK, "backtrack actual=1", "read page=x value=a"],
  ["P1c", "violated", "a clone misses a commit inherited from its source", write(1, "x=a", "txn=t1 commit volume=m"), "clone of=m as=c at=1", 'read page=x value="" volume=c'],
  ["P1c", "violated", "a clone misses an inherited change in a log without commit records", ...CLONE, 'read page=x value="" volume=c'],
  ["P1c", "violated", "the replica of a clone misses a change from before the clone point",
    ...CLONE, `${REPLICA} volume=c`, 'read page=x value="" instance=r volume=c'],
  ["P1c", "violated", "a read misses a change that a forward backtrack brought back", ...LOG, BACKTRACK, "backtrack actual=3", "read page=x value=a"],
  ["P1c", "unknown", "a read misses a commit acknowledged within the clock error", "kinds write,read,commit-acked; clock=wall error=10", `${ACKED[0]} t=1`, `${ACKED[1]} t=2`, `${ACK} t=100`, "read page=x value=a t=105"],
]);

const onReplica = (read: string, rest = "") =>
  `read page=${read.replace("=", " value=")} instance=r ${rest}`;

// deno-fmt-ignore
testCases(KINDS, [], [
  ["P1d", "holds", "a replica returns newer versions as it catches up", REPLICA, ...LOG, onReplica("x=a"), onReplica('y=""'), onReplica("x=c"), onReplica("y=b")],
  ["P1d", "violated", "a replica returns an older version of a page after a newer one", REPLICA, ...LOG, onReplica("x=c"), onReplica("x=a")],
  ["P1d", "violated", "a replica shows half of a mini-transaction",
    REPLICA, "write lsn=1 pg=p0 prev=0 page=x value=a", write(2, "y=b"), onReplica("x=a"), onReplica('y=""')],
  ["P1d", "not-applicable", "a replica returns an older version after a restart", REPLICA, ...LOG, onReplica("x=c"), "crash node=r", REPLICA, onReplica("x=a")],
  ["P1d", "unknown", "a replica returns an older version, and restarts are not recorded", "kinds write,read", ...LOG, onReplica("x=c"), onReplica("x=a")],
  ["P1d", "holds", "a replica returns an older version after a backtrack", REPLICA, ...LOG, onReplica("x=c"), BACKTRACK, onReplica("x=a")],
  ["P1d", "violated", "a transaction sees a later change but misses an earlier one", ...LOG, onReplica("x=c", "txn=t"), onReplica('y=""', "txn=t")],
  ["P1d", "not-applicable", "one transaction sees a later change and another misses an earlier one", ...LOG, onReplica("x=c", "txn=t"), onReplica('y=""', "txn=u")],
  ["P1d", "holds", "a value that was written twice fits the other reads as its older version", REPLICA, ...LOG, write(4, "x=a"), onReplica("x=a"), onReplica('y=""')],
  ["P1d", "violated", "a replica returns a rewritten value and then goes back to the value between", REPLICA, ...LOG, write(4, "x=a"), onReplica("x=c"), onReplica("x=a"), onReplica("x=c")],
  ["P1d", "holds", "all reads of a read view fit one read point",
    ...LOG, onReplica("x=a", "view=v"), onReplica("y=b", "view=v")],
  ["P1d", "violated", "the reads of a read view need two different read points",
    ...LOG, onReplica('y=""', "view=v"), onReplica("x=c", "view=v")],
]);

const OLD_WRITER = "open instance=w1 role=writer vepoch=1";
const onOldWriter = (fields: string) => `read page=x ${fields} instance=w1 vepoch=1 txn=t`;
const NEW_COMMIT = [write(9, "x=c", "txn=t3 commit vepoch=2", 2), "commit-acked txn=t3 scn=9"];
const REWOUND = [
  "start op=backtrack keeps=1",
  "recovery vepoch=2 from=1 to=8",
  "backtrack actual=1",
  FAILOVER[1]!,
];
const REPLACED = [OLD_WRITER, ...ACKED, ACK, "recovery vepoch=2 from=2 to=8", FAILOVER[1]!];

// deno-fmt-ignore
testCases(KINDS, [], [
  ["P1e", "violated", "a replaced writer gives a read as current that lacks its successor's commit",
    ...REPLACED, ...NEW_COMMIT, "begin txn=t", onOldWriter("at=2 lsn=2 current")],
  ["P1e", "holds", "a replaced writer misses a commit acknowledged after the read began",
    ...REPLACED, "begin txn=t", ...NEW_COMMIT, onOldWriter("at=2 lsn=2 current")],
  ["P1e", "not-applicable", "a replaced writer's read is not given as current",
    ...REPLACED, ...NEW_COMMIT, "begin txn=t", onOldWriter("at=2 lsn=2")],
  ["P1e", "violated", "a replaced writer gives an undone change as current",
    OLD_WRITER, ...ACKED, ACK, ...REWOUND, "begin txn=t", onOldWriter("at=2 lsn=2 current")],
  ["P1e", "holds", "a writer's read began before the backtrack that has undone its change",
    OLD_WRITER, ...ACKED, ACK, "begin txn=t", ...REWOUND, onOldWriter("at=2 lsn=2 current")],
]);

const READ = [...ACKED, "read page=x value=b"];

// deno-fmt-ignore
testCases(KINDS, [], [
  ["P7", "holds", "a backtrack undoes a commit that a client has read", ...READ, "backtrack actual=1", "recovery vepoch=2 from=1"],
  ["P7", "holds", "a recovery loses an asynchronous commit that a client has read", ...READ, `${ACK} async`, "recovery vepoch=2 from=1"],
  ["P7", "not-applicable", "a recovery loses a change that only its own transaction has read", ...ACKED, "read page=x value=b txn=t2", "recovery vepoch=2 from=1"],
  ["P7", "violated", "a replaced writer returns a commit that the recovery lost", "open instance=w role=writer vepoch=1", ...ACKED, "recovery vepoch=2 from=1", "read page=x value=b instance=w"],
]);

const DROP = "cache instance=w page=x lsn=3 result=dropped";

// deno-fmt-ignore
testCases("write,vdl,cache,recovery,open", [], [
  ["P2", "not-applicable", "the evicted page has an annulled change",
    ...LOG, FAILOVER[0]!, DROP],
  ["P2", "not-applicable", "a replaced writer evicts the page", "open instance=w role=writer vepoch=1", ...LOG, FAILOVER[1]!, DROP],
  ["P2", "unknown", "VDL may have covered the evicted page before the trace began",
    write(9, "y=a"), DROP],
]);

// deno-fmt-ignore
testCases("write,store,read", [], [
  ["P3a", "violated", "the segment lacks an earlier record of another page",
    THREE_COPIES, ...LOG, "store seg=a1 lsn=1", "store seg=a1 lsn=3", "read page=x at=3 seg=a1"],
  ["P3a", "holds", "the segment lacks only a record of another protection group",
    TWO_GROUPS, "write lsn=1 pg=p1 prev=0 page=x", "write lsn=2 pg=p2 prev=0", "store seg=a1 lsn=1", "read page=x at=2 seg=a1"],
]);

// deno-fmt-ignore
testCases("write,collect,clone,read", [], [
  ["P3b", "violated", "a clone reads below the garbage collection point of its source", write(1, "x", "volume=m"), write(2, "x", "volume=m"), "collect seg=a1 upto=2 volume=m", "clone of=m as=c at=1", "read page=x at=1 seg=a1 volume=c"],
]);

// deno-fmt-ignore
testCases("write,read", [], [
  ["P4c", "violated", "the read point is inside a mini-transaction",
    "write lsn=1 pg=p0 prev=0 page=x", write(2, "y"), "read page=x at=1 seg=a1"],
]);

// deno-fmt-ignore
testCases("write,vdl,clone,backtrack", [...LOG, "vdl lsn=2"], [
  ["P4b", "holds", "a clone is made at VDL", "clone of=m as=c at=2"],
  ["P4b", "violated", "a clone is made above VDL", "clone of=m as=c at=3"],
]);

const VIEW = "read-view instance=r view=v at=5";

// deno-fmt-ignore
testCases("pgmrpl,read-view,crash", [], [
  ["P6a", "violated", "the oldest readable LSN (PGMRPL) for all instances passes an open read snapshot",
    VIEW, "pgmrpl pg=p0 lsn=7"],
  ["P6a", "holds", "the instance with the open read snapshot announces its own, lower oldest readable LSN (PGMRPL)",
    VIEW, "pgmrpl pg=p0 lsn=5 instance=r", "pgmrpl pg=p0 lsn=7"],
  ["P6a", "holds", "the oldest readable LSN (PGMRPL) passes a closed read snapshot",
    VIEW, `${VIEW} closed`, "pgmrpl pg=p0 lsn=7 instance=r"],
  ["P6a", "holds", "the oldest readable LSN (PGMRPL) passes the read snapshot of a crashed instance",
    VIEW, "crash node=r", "pgmrpl pg=p0 lsn=7"],
  ["P6a", "violated", "an instance opens a read view below its PGMRPL",
    THREE_COPIES, "pgmrpl pg=p0 lsn=7 instance=r", VIEW],
]);

it("after pruning old records, the monitor can verify only reads of current pages", () => {
  const log = [write(1, "y=b"), ...Array.from({ length: 30 }, (_, i) => write(i + 2, `x=v${i}`))];
  const asked = invariants.filter(({ code }) => code === "P1a");
  const verdictOf = (read: string) =>
    verdictsOn(traceOf("write,read", ...log, read), asked, { retain: 5 })[0]!.verdict;
  assertEquals(["x value=v0", "y value=b"].map((read) => verdictOf(`read page=${read}`)), [
    "unknown",
    "holds",
  ]);
});

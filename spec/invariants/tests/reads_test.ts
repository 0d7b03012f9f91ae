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
  ["P1a", "holds", "the version at the point", ...LOG, "read page=x at=2 lsn=1 value=a", "read page=x at=9 value=c"],
  ["P1a", "violated", "a value that was never written", ...LOG, "read page=x at=1 lsn=1 value=z"],
  ["P1a", "violated", "an older version", ...LOG, "read page=x at=3 lsn=1"],
  ["P1a", "violated", "a record of another page", ...LOG, "read page=x at=2 lsn=2"],
  ["P1a", "holds", "a newer page in a cache", ...LOG, "read page=x at=2 view=v lsn=3 value=a", "read page=x at=2 view=v lsn=3 value=c"],
  ["P1a", "violated", "a newer page without a view", ...LOG, "read page=x at=2 lsn=3 value=c"],
  ["P1a", "violated", "a newer page from a segment", ...LOG, "read page=x at=2 lsn=3 seg=a1"],
  ["P1a", "violated", "a newer value without its LSN", ...LOG, "read page=x at=2 value=c"],
  ["P1a", "holds", "the reader's own change", ...LOG, write(4, "x=d", "txn=t"), "read page=x at=3 value=d txn=t"],
  ["P1a", "violated", "the point of a view", ...LOG, "read-view instance=r view=v at=2", "read page=x value=c instance=r view=v"],
  ["P1a", "holds", "any version, without a point", ...LOG, "read page=x value=a", "read page=x lsn=3", 'read page=x value=""'],
  ["P1a", "violated", "the value of another page", ...LOG, "read page=x value=b"],
  ["P1a", "violated", "the LSN of one version and the value of another", ...LOG, "read page=x lsn=3 value=a"],
  ["P1a", "violated", "a value in an unwritten page", ...LOG, "read page=z value=a"],
  ["P1a", "holds", "a stated blank value", "initial lsn=0 value=zero", ...LOG, "read page=z value=zero"],
  ["P1a", "holds", "a stated start", "initial lsn=5", "initial lsn=4 page=x value=a", write(6, "y=b"), "read page=x at=6 lsn=4 value=a", "read page=x value=a"],
  ["P1a", "violated", "another value than the stated start", "initial lsn=5", "initial lsn=4 page=x value=a", "read page=x at=5 value=b"],
  ["P1a", "holds", "a clone reads its ancestors", ...CLONE, "read page=x value=a volume=c"],
  ["P1a", "violated", "a clone reads a later write of its source", ...CLONE, "read page=x value=b volume=c"],
  ["P1a", "violated", "a value that a backtrack undid", ...LOG, BACKTRACK, "read page=x value=c"],
  ["P1a", "violated", "a point that a backtrack undid", ...LOG, BACKTRACK, "read page=x at=3 lsn=3"],
  ["P1a", "violated", "a replica ignores a backtrack", REPLICA, ...LOG, BACKTRACK, "read page=x value=c instance=r"],
  ["P1a", "holds", "a transaction from before a backtrack", ...LOG, "begin txn=t", BACKTRACK, "read page=x value=c txn=t"],
  ["P1a", "unknown", "a transaction that may be from before it", ...LOG, BACKTRACK, "read page=x value=c txn=t"],
  ["P1a", "holds", "a view from before a backtrack", ...LOG, "read-view instance=r view=v at=3", BACKTRACK, "read page=x value=c instance=r view=v"],
  ["P1a", "holds", "during a backtrack that goes forward", ...LOG, BACKTRACK, "start op=backtrack", "read page=x value=c"],
  ["P1a", "holds", "after a backtrack to an abandoned branch", ...LOG, BACKTRACK, write(4, "x=d", "", 2), "backtrack actual=3", "read page=x value=c"],
  ["P1a", "violated", "the new writer reads an annulled value", ...LOG, ...FAILOVER, "read page=x value=c instance=w2"],
  ["P1a", "holds", "the replaced writer does", "open instance=w role=writer vepoch=1", ...LOG, ...FAILOVER, "read page=x value=c instance=w"],
  ["P1a", "holds", "a lagging replica does", REPLICA, ...LOG, ...FAILOVER, "read page=x value=c instance=r"],
  ["P1a", "violated", "a replica that opened later does", ...LOG, ...FAILOVER, REPLICA, "read page=x value=c instance=r"],
  ["P1a", "violated", "a term names a record, not the reader", `kinds ${KINDS}; terms`, ...LOG.map((line) => `${line} term=1`), FAILOVER[0]!, "read page=x at=3 lsn=3 term=1"],
  ["P1a", "unknown", "no result", ...LOG, "read page=x at=3"],
  ["P1a", "unknown", "no value to compare with", write(1, "x"), "read page=x value=a"],
  ["P1a", "unknown", "no writes", "kinds read", "read page=x at=1 lsn=1"],
  ["P1a", "unknown", "no pages", "write lsn=1 pg=p0 prev=0 cpl", "read page=x at=1 lsn=0"],
  ["P1a", "unknown", "a record without a page", ...LOG, "write lsn=4 pg=p0 prev=3", "read page=x at=4 lsn=4"],
  ["P1a", "unknown", "a version from before the trace", write(9, "x=a"), "read page=x value=old"],
]);

// deno-fmt-ignore
testCases(KINDS, [], [
  ["P1b", "violated", "two points, one version", write(1, "x"), write(2, "y"), "read page=x at=1 value=a", "read page=x at=2 value=b"],
  ["P1b", "violated", "a clone with other bytes", write(1, "x", "volume=m"), "read page=x lsn=1 value=a volume=m", "clone of=m as=c at=1", "read page=x lsn=1 value=b volume=c"],
  ["P1b", "not-applicable", "two versions", write(1, "x"), write(2, "x"), "read page=x lsn=1 value=a", "read page=x lsn=2 value=b"],
]);

const ACKED = [write(1, "x=a", "txn=t1 commit"), write(2, "x=b", "txn=t2 commit")];
const ACK = "commit-acked txn=t2 scn=2";

// deno-fmt-ignore
testCases(KINDS, [], [
  ["P1c", "holds", "a transaction that began before the ack", ...ACKED, "begin txn=t", ACK, "read page=x value=a txn=t"],
  ["P1c", "violated", "a transaction that began after it", ...ACKED, ACK, "begin txn=t", "read page=x value=a txn=t"],
  ["P1c", "violated", "such a transaction with an old point", ...ACKED, ACK, "begin txn=t", "read page=x at=1 lsn=1 txn=t"],
  ["P1c", "unknown", "a transaction without a begin", ...ACKED, ACK, "read page=x value=a txn=t"],
  ["P1c", "not-applicable", "an old point on purpose", ...ACKED, ACK, "read page=x at=1 lsn=1"],
  ["P1c", "not-applicable", "a replica", REPLICA, ...ACKED, ACK, "read page=x value=a instance=r"],
  ["P1c", "unknown", "an instance of unknown role", "kinds write,read,commit-acked", ...ACKED, ACK, "read page=x value=a instance=r"],
  ["P1c", "holds", "a value that is written again", ...ACKED, write(3, "x=a"), ACK, "read page=x value=a"],
  ["P1c", "holds", "an uncommitted change below the ack", ACKED[0]!, write(2, "x=b", "txn=open"), write(3, "y=c", "txn=t3 commit"), "commit-acked txn=t3 scn=3", "read page=x value=a"],
  ["P1c", "violated", "a commit that a recovery lost", ...ACKED, ACK, "recovery vepoch=2 from=1", "read page=x value=a"],
  ["P1c", "holds", "a commit that a backtrack undid", ...ACKED, ACK, "backtrack actual=1", "read page=x value=a"],
  ["P1c", "violated", "a commit that a clone inherits", write(1, "x=a", "txn=t1 commit volume=m"), "clone of=m as=c at=1", 'read page=x value="" volume=c'],
  ["P1c", "violated", "a change that a clone inherits, without commits", ...CLONE, 'read page=x value="" volume=c'],
  ["P1c", "violated", "a replica of a clone, below the fork", ...CLONE, `${REPLICA} volume=c`, 'read page=x value="" instance=r volume=c'],
  ["P1c", "violated", "a change that a backtrack brought back", ...LOG, BACKTRACK, "backtrack actual=3", "read page=x value=a"],
  ["P1c", "unknown", "an ack within the clock error", "kinds write,read,commit-acked; clock=wall error=10", `${ACKED[0]} t=1`, `${ACKED[1]} t=2`, `${ACK} t=100`, "read page=x value=a t=105"],
]);

const onReplica = (read: string, rest = "") =>
  `read page=${read.replace("=", " value=")} instance=r ${rest}`;

// deno-fmt-ignore
testCases(KINDS, [], [
  ["P1d", "holds", "a replica that catches up", REPLICA, ...LOG, onReplica("x=a"), onReplica('y=""'), onReplica("x=c"), onReplica("y=b")],
  ["P1d", "violated", "one page goes back", REPLICA, ...LOG, onReplica("x=c"), onReplica("x=a")],
  ["P1d", "violated", "half of a mini-transaction", REPLICA, "write lsn=1 pg=p0 prev=0 page=x value=a", write(2, "y=b"), onReplica("x=a"), onReplica('y=""')],
  ["P1d", "not-applicable", "after a restart", REPLICA, ...LOG, onReplica("x=c"), "crash node=r", REPLICA, onReplica("x=a")],
  ["P1d", "unknown", "restarts are not recorded", "kinds write,read", ...LOG, onReplica("x=c"), onReplica("x=a")],
  ["P1d", "holds", "after a backtrack", REPLICA, ...LOG, onReplica("x=c"), BACKTRACK, onReplica("x=a")],
  ["P1d", "violated", "within a transaction", ...LOG, onReplica("x=c", "txn=t"), onReplica('y=""', "txn=t")],
  ["P1d", "not-applicable", "in two transactions", ...LOG, onReplica("x=c", "txn=t"), onReplica('y=""', "txn=u")],
  ["P1d", "holds", "a repeated value counts as its oldest version", REPLICA, ...LOG, write(4, "x=a"), onReplica("x=a"), onReplica('y=""')],
  ["P1d", "violated", "unless the reader has passed that version", REPLICA, ...LOG, write(4, "x=a"), onReplica("x=c"), onReplica("x=a"), onReplica("x=c")],
  ["P1d", "holds", "a view with one point", ...LOG, onReplica("x=a", "view=v"), onReplica("y=b", "view=v")],
  ["P1d", "violated", "a view that moves forward", ...LOG, onReplica('y=""', "view=v"), onReplica("x=c", "view=v")],
]);

const READ = [...ACKED, "read page=x value=b"];

// deno-fmt-ignore
testCases(KINDS, [], [
  ["P7", "holds", "a backtrack undoes it", ...READ, "backtrack actual=1", "recovery vepoch=2 from=1"],
  ["P7", "holds", "an asynchronous commit", ...READ, `${ACK} async`, "recovery vepoch=2 from=1"],
  ["P7", "not-applicable", "the reader's own change", ...ACKED, "read page=x value=b txn=t2", "recovery vepoch=2 from=1"],
  ["P7", "violated", "a replaced writer shows a lost commit", "open instance=w role=writer vepoch=1", ...ACKED, "recovery vepoch=2 from=1", "read page=x value=b instance=w"],
]);

const DROP = "cache instance=w page=x lsn=3 result=dropped";

// deno-fmt-ignore
testCases("write,vdl,cache,recovery,open", [], [
  ["P2", "not-applicable", "an annulled change", ...LOG, FAILOVER[0]!, DROP],
  ["P2", "not-applicable", "a replaced writer", "open instance=w role=writer vepoch=1", ...LOG, FAILOVER[1]!, DROP],
  ["P2", "unknown", "VDL before the trace", write(9, "y=a"), DROP],
]);

// deno-fmt-ignore
testCases("write,store,read", [], [
  ["P3a", "violated", "a gap in another page", THREE_COPIES, ...LOG, "store seg=a1 lsn=1", "store seg=a1 lsn=3", "read page=x at=3 seg=a1"],
  ["P3a", "holds", "a point in another group", TWO_GROUPS, "write lsn=1 pg=p1 prev=0 page=x", "write lsn=2 pg=p2 prev=0", "store seg=a1 lsn=1", "read page=x at=2 seg=a1"],
]);

// deno-fmt-ignore
testCases("write,collect,clone,read", [], [
  ["P3b", "violated", "a clone inherits the GC point", write(1, "x", "volume=m"), write(2, "x", "volume=m"), "collect seg=a1 upto=2 volume=m", "clone of=m as=c at=1", "read page=x at=1 seg=a1 volume=c"],
]);

// deno-fmt-ignore
testCases("write,read", [], [
  ["P4c", "violated", "a read inside a mini-transaction", "write lsn=1 pg=p0 prev=0 page=x", write(2, "y"), "read page=x at=1 seg=a1"],
]);

// deno-fmt-ignore
testCases("write,vdl,clone,backtrack", [...LOG, "vdl lsn=2"], [
  ["P4b", "holds", "a clone at VDL", "clone of=m as=c at=2"],
  ["P4b", "violated", "a clone above VDL", "clone of=m as=c at=3"],
]);

const VIEW = "read-view instance=r view=v at=5";

// deno-fmt-ignore
testCases("pgmrpl,read-view,crash", [], [
  ["P6a", "violated", "a PGMRPL for all instances", VIEW, "pgmrpl pg=p0 lsn=7"],
  ["P6a", "holds", "an instance with its own PGMRPL", VIEW, "pgmrpl pg=p0 lsn=5 instance=r", "pgmrpl pg=p0 lsn=7"],
  ["P6a", "holds", "a closed view", VIEW, `${VIEW} closed`, "pgmrpl pg=p0 lsn=7 instance=r"],
  ["P6a", "holds", "a crashed instance", VIEW, "crash node=r", "pgmrpl pg=p0 lsn=7"],
  ["P6a", "violated", "a view that is opened too low", THREE_COPIES, "pgmrpl pg=p0 lsn=7 instance=r", VIEW],
]);

it("a read of a pruned version is unknown, and the latest version of a page is kept", () => {
  const log = [write(1, "y=b"), ...Array.from({ length: 30 }, (_, i) => write(i + 2, `x=v${i}`))];
  const asked = invariants.filter(({ code }) => code === "P1a");
  const verdictOf = (read: string) =>
    verdictsOn(traceOf("write,read", ...log, read), asked, { retain: 5 })[0]!.verdict;
  assertEquals(["x value=v0", "y value=b"].map((read) => verdictOf(`read page=${read}`)), [
    "unknown",
    "holds",
  ]);
});

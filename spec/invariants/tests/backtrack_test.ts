import { THREE_COMMITS, THREE_TIMED_COMMITS } from "../../testing/example_lines.ts";
import { testAlarms, testCases } from "../../testing/case_table.ts";

const KINDS = "write,read,backtrack,rewindable,rolled-back";
const AURORA = `${KINDS}; profile=aurora`;
const SESSIONS = "begin,write,commit-acked,backtrack";
const ACKS = "write,commit-acked,backtrack";
const OPEN = "write lsn=4 pg=p0 prev=3 txn=t4 cpl";
const COMMIT = "write lsn=5 pg=p0 prev=4 txn=t5 cpl commit";
const FIRST = "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit";
const FOUR_DAYS = "rewindable earliest=0 latest=345600000000";
const since = (time: number) => `rewindable earliest=${time}`;
const back = (target: number, actual = target) => `backtrack target=${target} actual=${actual}`;

// deno-fmt-ignore
testAlarms([
  ["a backtrack keeps a commit beyond its target", "B1 violated", KINDS, THREE_COMMITS, back(2, 3)],
  ["a backtrack leaves an acknowledged commit beyond the reach of a forward one", "B5 violated",
    ACKS, THREE_COMMITS, "commit-acked txn=t3", `${back(1)} furthest=2`],
  ["a backtrack goes to a position from before the trace, which may be on another branch",
    "C2 unknown, D1b unknown, K2a unknown, B5 unknown",
    ACKS, "write lsn=9 pg=p0 prev=8 txn=t9 cpl commit", "commit-acked txn=t9", `${back(4)} furthest=4`],
  ["a backtrack leaves only an unacknowledged commit out of reach", "",
    ACKS, THREE_COMMITS, "commit-acked txn=t2", `${back(1)} furthest=2`],
  ["a forward backtrack leaves the commits of the branch that it abandons", "",
    ACKS, THREE_COMMITS, back(1), "write lsn=4 pg=p0 prev=1 txn=t4 cpl commit",
    "commit-acked txn=t4", `${back(3)} furthest=3`],
  ["a forward backtrack stops short of its target", "B1 violated",
    KINDS, THREE_COMMITS, back(1), back(3, 2)],
  ["a backtrack skips a commit that was made while another transaction was open", "",
    KINDS, THREE_COMMITS, OPEN, COMMIT, back(5, 3)],
  ["a backtrack skips a commit that was made after the other transaction rolled back",
    "B1 violated",
    KINDS, THREE_COMMITS, OPEN, "write lsn=5 pg=p0 prev=4 txn=t4 undoes=4 cpl",
    "rolled-back txn=t4", "write lsn=6 pg=p0 prev=5 txn=t5 cpl commit", back(6, 3)],
  ["a backtrack to a target before the window ends at the window's start", "",
    KINDS, THREE_COMMITS, "rewindable at=2", back(0, 2)],
  ["a backtrack stops below a target that a recovery annulled", "",
    `${KINDS},recovery`, THREE_COMMITS, "recovery vepoch=2 from=2 to=12", "rewindable at=0",
    back(12, 2)],
  ["the recovery of a backtrack annuls its target", "B1 violated",
    `${KINDS},start,recovery`, THREE_COMMITS, "start op=backtrack",
    "recovery vepoch=2 from=1 to=12", back(2, 1)],
  ["a backtrack returns to a branch that an earlier backtrack abandoned", "",
    KINDS, THREE_COMMITS, back(1), "write lsn=4 pg=p0 prev=1 page=x cpl", back(3),
    "read page=x at=3 lsn=3"],
  ["a new leader term reuses an LSN range that a backtrack undid", "",
    `${KINDS}; terms`, "write lsn=10 pg=p prev=0 cpl term=1",
    "write lsn=30 pg=p prev=10 cpl term=1", back(10), "write lsn=20 pg=p prev=10 cpl term=2"],
  ["Aurora reuses an LSN that a backtrack undid", "L1 violated",
    AURORA, THREE_COMMITS, back(1), "write lsn=2 pg=p0 prev=1 cpl"],
  ["the target time is before the backtrack window", "B2a violated",
    KINDS, THREE_TIMED_COMMITS, "rewindable earliest=20 at=1", "backtrack actual=1 time=19"],
  ["the target LSN was committed before the backtrack window", "B2a violated",
    KINDS, THREE_TIMED_COMMITS, "rewindable earliest=25", back(1)],
  ["a volume is backtracked while its backtrack window is empty", "B2a violated",
    KINDS, THREE_COMMITS, "rewindable", back(1)],
  ["a store declares a backtrack window of a week and offers four days", "",
    KINDS, "backtrack-window keeps=604800000000", FOUR_DAYS],
  ["Aurora offers a backtrack window of more than 72 hours", "B2b violated", AURORA, FOUR_DAYS],
  ["a store other than Aurora opens its backtrack window late", "",
    KINDS, "rewindable", "rewindable earliest=9"],
  ["the backtrack window grows into the past", "B2b violated", KINDS, since(10), since(9)],
  ["a backtrack window that is stated as an LSN grows into the past", "B2b violated",
    KINDS, THREE_COMMITS, "rewindable at=2", "rewindable at=1"],
  ["a commit that a backtrack kept is acknowledged after the backtrack", "",
    SESSIONS, "begin txn=t1", FIRST, back(1), "commit-acked txn=t1"],
  ["a transaction that began before a backtrack commits after it, with no writes recorded",
    "B3 violated",
    "begin,commit-acked,backtrack", "initial lsn=0", "begin txn=t1", back(0),
    "commit-acked txn=t1 scn=2"],
]);

const RECOVERED = [
  "group pg=p members=a,b,c write=2/all read=2/all",
  ...["write lsn=1 pg=p prev=0 cpl", "store seg=a lsn=1", "store seg=b lsn=1"],
  ...["write lsn=2 pg=p prev=1 cpl", "store seg=a lsn=2", "start op=backtrack"],
];
const REOPENED = "open instance=w role=writer vepoch=2";

// deno-fmt-ignore
testCases("write,store,start,recovery,backtrack,open,promote", RECOVERED, [
  ["D2", "holds", "a backtrack undoes the record that its recovery left on one segment",
    "recovery vepoch=2 from=2 to=9", "backtrack actual=1", "promote instance=w"],
  ["D2", "violated", "a backtrack keeps the record that its recovery left on one segment",
    "recovery vepoch=2 from=2 to=9", "backtrack actual=2", REOPENED],
  ["D2", "violated", "a backtrack goes forward past its recovery, to a record on one segment",
    "recovery vepoch=2 from=1 to=9", "backtrack actual=2", REOPENED],
  ["D2", "not-applicable", "the writer opens before the backtrack has said what it keeps",
    "recovery vepoch=2 from=2 to=9", REOPENED, "backtrack actual=1"],
]);

const WENT_BACK = [
  "group pg=p members=a,b,c write=2/all read=2/all",
  "lal records=2",
  ...[1, 2].flatMap((lsn) => [
    `write lsn=${lsn} pg=p prev=${lsn - 1} txn=t${lsn} cpl commit`,
    ...["a", "b"].map((seg) => `store seg=${seg} lsn=${lsn}`),
  ]),
  ...["start op=backtrack keeps=1", "recovery vepoch=2 from=1 to=4", "backtrack actual=1"],
];
const truncates = (seg: string, how = "") => `truncate seg=${seg} vepoch=2 from=1 to=4 ${how}`;
const FORWARD = "start op=backtrack keeps=2";
const ARRIVES = ["recovery vepoch=3 from=2 to=6", "backtrack actual=2"];
const WRITTEN_BACK = "store seg=c lsn=2 vepoch=3";

// deno-fmt-ignore
testCases("write,store,scl,truncate,start,recovery,backtrack", WENT_BACK, [
  ["R1", "violated", "a segment stores a record that a backtrack has undone", WRITTEN_BACK],
  ["R1", "holds", "a segment stores an undone record during a forward backtrack that keeps it",
    FORWARD, WRITTEN_BACK],
  ["R1", "violated", "a segment stores a record that came back and was undone again",
    FORWARD, ...ARRIVES, "start op=backtrack keeps=1", "recovery vepoch=4 from=1 to=8",
    "backtrack actual=1", "store seg=c lsn=2 vepoch=4"],
  ["D1c", "holds", "a backtrack goes forward to a commit that segments have hidden",
    truncates("a", "hidden"), truncates("b", "hidden"), FORWARD, ...ARRIVES],
  ["D1c", "violated", "a backtrack goes forward to a commit that segments have erased",
    truncates("a"), truncates("b"), FORWARD, ...ARRIVES],
  ["L2a", "violated", "a segment reports an SCL at a record that it has hidden",
    truncates("a", "hidden"), "scl seg=a lsn=2"],
]);

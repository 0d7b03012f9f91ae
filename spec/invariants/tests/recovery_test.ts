import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { THREE_COPIES } from "../../testing/example_lines.ts";
import { type Expected, testVerdict } from "../../testing/case_table.ts";
import { alarmsOn, traceOf } from "../../testing/verdicts.ts";

const LOG =
  `${THREE_COPIES}; write lsn=1 pg=p0 prev=0 cpl by=w1; write lsn=2 pg=p0 prev=1 cpl by=w1`;
const CUT = `${LOG}; recovery vepoch=2 from=1 to=11 by=w2`;
const LAL = "lal records=10";
const TERM_1 = `${THREE_COPIES}; write lsn=1 pg=p0 prev=0 cpl term=1`;
const INSTALLED = "volume-epoch vepoch=2 seg=a1";

/** Two of three members are fenced, and then one of the two is replaced. */
const REPLACED_AFTER_FENCE = [
  "initial lsn=0; membership-epoch pg=p0 mepoch=1",
  THREE_COPIES,
  `${INSTALLED}; volume-epoch vepoch=2 seg=b1; membership-epoch pg=p0 mepoch=2`,
  "group pg=p0 members=a1,b2,c1 write=2/all read=2/all",
].join("; ");
const MEMBERS = "volume-epoch,membership-epoch,recovery";

const trace = (kinds: string, lines: string) => traceOf(kinds, ...lines.split("; "));

/** An invariant, a situation, the verdict, the declared kinds, and the lines, separated by `;`. */
// deno-fmt-ignore
const CASES: readonly (readonly [string, string, Expected, string, string])[] = [
  ["R1", "a request of the new epoch stores an annulled record",
    "violated", "write,store,recovery", `${CUT}; store seg=a1 lsn=2 vepoch=2`],
  ["R1", "a backtrack has brought back an annulled record",
    "holds", "write,scl,volume-epoch,recovery,backtrack", `${LOG}; backtrack actual=1; ${INSTALLED}; recovery vepoch=2 from=1 to=11; backtrack actual=2; scl seg=a1 lsn=2`],
  ["R1", "a segment that missed the recovery garbage-collects up to an annulled record",
    "violated", "write,collect,recovery", `${CUT}; collect seg=c1 upto=2`],
  ["R1", "the new writer counts an annulled record",
    "violated", "write,vcl,recovery", `${CUT}; vcl lsn=2 by=w2`],
  ["R1", "the old writer counts an annulled record towards VCL",
    "not-applicable", "write,vcl,recovery", `${CUT}; vcl lsn=2 by=w1`],
  ["R1", "an unnamed writer counts an annulled record towards VCL",
    "unknown", "write,vcl,recovery", `${CUT}; vcl lsn=2`],
  ["R2", "a recovery reports a VDL above its VCL",
    "violated", "write,recovery", `${LOG}; recovery vepoch=2 vcl=1 vdl=2 from=2`],
  ["R2", "the annulled range begins above VDL",
    "violated", "write,recovery", `${LOG}; recovery vepoch=2 vdl=1 from=2 to=11`],
  ["R2", "an elected leader keeps records above VDL",
    "holds", "write,recovery", `${LOG}; recovery vepoch=2 vdl=1 from=2`],
  ["R3", "a segment serves a read of an older epoch",
    "violated", "volume-epoch,read", `${INSTALLED}; read page=7 seg=a1 vepoch=1`],
  ["R3", "a new leader replicates a record of an older leader term",
    "not-applicable", "write,store,volume-epoch,recovery; terms", `${TERM_1}; ${INSTALLED}; recovery vepoch=2 from=1; store seg=a1 lsn=1 vepoch=1`],
  ["R3", "a fenced segment stores an old record that the new leader lacks",
    "violated", "write,store,volume-epoch,recovery; terms", `${TERM_1}; ${INSTALLED}; recovery vepoch=2 from=0; store seg=a1 lsn=1 vepoch=1`],
  ["R3", "a fenced segment stores an old record from an unnamed sender",
    "unknown", "write,store,volume-epoch; terms", `${TERM_1}; ${INSTALLED}; store seg=a1 lsn=1 vepoch=1`],
  ["R3", "a fenced segment stores a record that the previous leader sent",
    "violated", "write,store,volume-epoch; terms", `${TERM_1}; ${INSTALLED}; store seg=a1 lsn=1 vepoch=1 term=1`],
  ["R4", "two nodes win one election", "violated", "recovery", "recovery vepoch=2 from=0 by=a; recovery vepoch=2 from=0 by=b"],
  ["R4", "Aurora's writer opens twice in one epoch", "violated", "open; profile=aurora", "open instance=w role=writer vepoch=1; open instance=w role=writer vepoch=1"],
  ["R4", "the volume is opened before a quorum has the new epoch", "violated", "volume-epoch,open", `initial lsn=0; ${THREE_COPIES}; open instance=w1 role=writer vepoch=1; ${INSTALLED}; open instance=w2 role=writer vepoch=2`],
  ["R4", "writes need all members, and one member has the new epoch", "holds", "volume-epoch,recovery", `initial lsn=0; group pg=p0 members=a1,b1 write=2/all read=1/all; ${INSTALLED}; recovery vepoch=2 from=0`],
  ["R4", "a quorum of the members that the new writer knows has the epoch", "holds", MEMBERS, `${REPLACED_AFTER_FENCE}; membership-epoch pg=p0 mepoch=1 instance=w2; recovery vepoch=2 from=0 by=w2`],
  ["R4", "the new writer knows a membership in which no quorum has the epoch", "violated", MEMBERS, `${REPLACED_AFTER_FENCE}; membership-epoch pg=p0 mepoch=2 instance=w2; recovery vepoch=2 from=0 by=w2`],
  ["R4", "the volume epoch may have been installed before the trace began", "unknown",
    "volume-epoch,recovery", `${THREE_COPIES}; ${INSTALLED}; recovery vepoch=2 from=5`],
  ["R5", "a written record is above the annulled range",
    "violated", "write,recovery", `${LOG}; recovery vepoch=2 from=0 to=1`],
  ["R5", "the old writer goes on writing above the annulled range",
    "violated", "write,recovery", `${CUT}; write lsn=12 pg=p0 prev=1 by=w2; write lsn=13 pg=p0 prev=2 by=w1`],
  ["R5", "a backtrack goes to another branch, and keeps a lower record of the branch that it leaves",
    "violated", "write,start,recovery,backtrack", `${CUT}; write lsn=12 pg=p0 prev=1 cpl; ` +
    "start op=backtrack keeps=2; recovery vepoch=3 from=2 to=22; backtrack actual=2; " +
    "start op=backtrack keeps=12; recovery vepoch=4 from=12 to=32"],
  ["R5", "two recoveries annul the same LSN range with no writer between them",
    "holds", "write,recovery,open", `${LAL}; ${CUT}; recovery vepoch=3 from=1 to=11`],
  ["R5", "two recoveries annul the same LSN range with a writer between them",
    "violated", "write,recovery,open", `${LAL}; ${CUT}; open instance=w2 role=writer; recovery vepoch=3 from=1 to=11`],
  ["R1", "a recovery reports an annulled record as its VCL",
    "violated", "write,recovery", `${CUT}; recovery vepoch=3 vcl=2 vdl=1 from=1 to=11`],
  ["R7b", "two leader terms announce different records with one LSN as durable",
    "violated", "write,vdl; terms", `${TERM_1}; vdl lsn=1; write lsn=1 pg=p0 prev=0 cpl term=2; vdl lsn=1 term=2`],
  ["R7b", "the recovery of a clone cuts the log below the clone point",
    "violated", "write,vdl,clone,recovery", `${LOG}; clone of=v as=c at=2; recovery vepoch=2 from=1 volume=c`],
  ["R7b", "a recovery cuts below a VDL that a backtrack has undone",
    "holds", "write,vdl,backtrack,recovery", `${LOG}; vdl lsn=2; backtrack actual=1; recovery vepoch=2 from=1`],
  ["R9", "a quorum stored the same range in an earlier recovery", "holds", "write,truncate,recovery,open", `${LAL}; ${CUT}; truncate seg=a1 vepoch=2 from=1 to=11; truncate seg=b1 vepoch=2 from=1 to=11; recovery vepoch=3 from=1 to=11; open instance=w role=writer`],
  ["D2", "only a replica opens a volume whose recovered log is not durable", "not-applicable", "write,store,recovery,open", `${CUT}; open instance=r role=replica`],
  ["D2", "a replica is promoted before the recovered log is durable", "violated", "write,store,recovery,promote", `${CUT}; promote instance=r`],
];

/** Correct changes of leader in stores that do not recover as Aurora does. */
// deno-fmt-ignore
const ELECTIONS: readonly (readonly [string, string, string])[] = [
  ["Raft brings back a record that a leader lacked", "write,store,truncate,volume-epoch,recovery,open,vdl; terms", `${TERM_1}; store seg=a1 lsn=1; volume-epoch vepoch=2 seg=b1; volume-epoch vepoch=2 seg=c1; recovery vepoch=2 responders=b1,c1 vdl=0 from=0; open instance=c1 role=writer vepoch=2; volume-epoch vepoch=3 seg=a1; volume-epoch vepoch=3 seg=b1; recovery vepoch=3 responders=a1,b1 vdl=0 from=1; open instance=a1 role=writer vepoch=3; write lsn=2 pg=p0 prev=1 cpl term=3; store seg=a1 lsn=2; store seg=b1 lsn=1 term=1 vepoch=3; store seg=b1 lsn=2; vdl lsn=2`],
  ["ZooKeeper brings back a zxid that a leader lacked", "write,store,truncate,recovery,open,vdl", `${THREE_COPIES}; write lsn=1/1 pg=p0 prev=0 cpl vepoch=1; store seg=a1 lsn=1/1; recovery vepoch=2 responders=b1,c1 from=0; recovery vepoch=3 responders=a1,b1 from=1/1; open instance=a1 role=writer vepoch=3; store seg=b1 lsn=1/1 vepoch=3; write lsn=3/1 pg=p0 prev=1/1 cpl vepoch=3; store seg=a1 lsn=3/1; store seg=b1 lsn=3/1; vdl lsn=3/1`],
  ["PostgreSQL restarts on its timeline", "write,recovery,open,crash,restart; terms", `open instance=p role=writer vepoch=1; ${TERM_1}; crash node=p; restart node=p; recovery vepoch=1 from=1; open instance=p role=writer vepoch=1; write lsn=2 pg=p0 prev=1 cpl term=1`],
  ["Kafka's controller names a leader from the in-sync replicas", "write,store,volume-epoch,recovery,vdl; terms", `group pg=p0 members=a1,b1 write=2/all read=1/all; write lsn=1 pg=p0 prev=0 cpl term=1; store seg=b1 lsn=1; volume-epoch vepoch=2; ${INSTALLED}; recovery vepoch=2 responders=a1 from=0; write lsn=1 pg=p0 prev=0 cpl term=2; store seg=a1 lsn=1 term=2; store seg=b1 lsn=1 term=2; vdl lsn=1 term=2`],
];

describe("the recovery invariants accept correct recoveries and elections, and flag faulty ones", () => {
  for (const [code, situation, verdict, kinds, lines] of CASES) {
    testVerdict(code, verdict, situation, trace(kinds, lines));
  }

  for (const [situation, kinds, lines] of ELECTIONS) {
    it(`no invariant is violated if ${situation}`, () =>
      assertEquals(alarmsOn(trace(kinds, lines)), []));
  }
});

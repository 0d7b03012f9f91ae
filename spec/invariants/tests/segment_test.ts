import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { FULL_AND_TAIL, THREE_COPIES, TWO_GROUPS } from "../../testing/example_lines.ts";
import { derive } from "../../monitor/mod.ts";
import { type Expected, testVerdict } from "../../testing/case_table.ts";
import { alarmsOn, monitorAfter, traceOf } from "../../testing/verdicts.ts";

const WRITES = "write lsn=1 pg=p0 prev=0 page=7 cpl\nwrite lsn=2 pg=p0 prev=1 page=7 cpl";
const LOG = `${THREE_COPIES}\n${WRITES}`;
const STORED = `${LOG}\nstore seg=a1 lsn=1\nstore seg=a1 lsn=2`;
const SPLIT = `${TWO_GROUPS}\nwrite lsn=1 pg=p1 prev=0 cpl\nwrite lsn=2 pg=p2 prev=0 cpl`;
const WALL = "; clock=wall error=100";
const TIMED = `${THREE_COPIES}\nwrite lsn=1 pg=p0 prev=0 cpl by=w t=0`;

/** An invariant, a situation, the verdict, the declared kinds, and the lines, separated by `;`. */
// deno-fmt-ignore
const CASES: readonly (readonly [string, string, Expected, string, string])[] = [
  ["L2a", "an ack reports an SCL over a gap",
    "violated", "write,store,ack", `${LOG}; store seg=a1 lsn=2; ack seg=a1 lsn=2 scl=2`],
  ["L2a", "a segment's SCL passes a record of another protection group",
    "holds", "write,store,scl", `${SPLIT}; store seg=a1 lsn=1; scl seg=a1 lsn=2`],
  ["L2a", "a segment reports an SCL for records lost with its disk",
    "violated", "write,store,scl,disk-loss", `${STORED}; disk-loss node=a1; scl seg=a1 lsn=2`],
  ["L2a", "a segment's ack was sent before it lost its disk", "holds",
    "write,store,ack,disk-loss", `${STORED}; disk-loss node=a1; ack seg=a1 lsn=2 scl=2`],
  ["L2a", "a segment gets its earlier records from a baseline", "holds",
    "write,store,baseline,scl", `${STORED}; baseline seg=b1 from=a1 upto=2; scl seg=b1 lsn=2`],
  ["L2a", "disk writes are not recorded",
    "not-applicable", "write,scl", `${LOG}; scl seg=a1 lsn=2`],
  ["L2a", "the trace starts in the middle of the log", "unknown", "write,store,scl", `${THREE_COPIES}; write lsn=6 pg=p0 prev=5; store seg=a1 lsn=6; scl seg=a1 lsn=6`],
  ["L2a", "the trace starts in the middle of the log and declares its initial LSN", "holds", "write,store,scl", `${THREE_COPIES}; initial lsn=5; write lsn=6 pg=p0 prev=5; store seg=a1 lsn=6; scl seg=a1 lsn=6`],
  ["L2b", "a segment's SCL is known only from polling", "not-applicable",
    "write,store polled=scl", `${STORED}; scl seg=a1 lsn=1; end`],
  ["L9", "an ack is concurrent with its record's disk write",
    "not-applicable", `write,store,ack${WALL}`, `${TIMED}; store seg=a1 lsn=1 by=a1 t=500; ack seg=a1 lsn=1 scl=1 by=w t=550`],
  ["L9", "a late ack names an annulled record from before the start of the trace", "unknown",
    "write,ack", `${THREE_COPIES}; write lsn=20 pg=p0 prev=1 vprev=1 cpl; ack seg=a1 lsn=5 scl=5`],
  ["L9", "an ack precedes its record's disk write",
    "violated", `write,store,ack${WALL}`, `${TIMED}; ack seg=a1 lsn=1 scl=0 by=w t=200; store seg=a1 lsn=1 by=a1 t=500`],
  ["L11", "a segment stores a record that was never written",
    "violated", "write,store", `${LOG}; store seg=a1 lsn=3`],
  ["L11", "a segment stores an annulled record",
    "holds", "write,store,recovery", `${LOG}; recovery vepoch=2 from=1 to=9; store seg=a1 lsn=2`],
  ["L11", "a record is gossiped from a peer that never stored it", "violated", "write,store,gossip", `${STORED}; gossip seg=b1 from=c1 lsn=1`],
  ["L11", "a segment gossips a record from itself",
    "violated", "write,store,gossip", `${STORED}; gossip seg=a1 from=a1 lsn=1`],
  ["L11", "a record is gossiped from a peer that has lost its disk since", "holds", "write,store,gossip,disk-loss", `${STORED}; disk-loss node=a1; gossip seg=b1 from=a1 lsn=1`],
  ["G1", "a segment garbage-collects when only another protection group has a PGMRPL",
    "violated", "write,collect,pgmrpl", `${SPLIT}; pgmrpl pg=p2 lsn=2; collect seg=a1 upto=1`],
  ["G2", "the protection group's last garbage-collected record is backed up and applied",
    "holds", "write,coalesce,stage,collect", `${SPLIT}; coalesce seg=a1 lsn=1; stage seg=a1 upto=1; collect seg=a1 upto=2`],
  ["G2", "a segment garbage-collects records that are not backed up",
    "violated", "write,baseline,stage,collect", `${LOG}; collect seg=a1 upto=1`],
  ["G2", "backup progress is not recorded",
    "not-applicable", "write,collect", `${LOG}; collect seg=a1 upto=1`],
  ["G2", "a segment garbage-collects a record that it has not applied",
    "violated", "write,baseline,coalesce,collect", `${LOG}; coalesce seg=a1 lsn=2; collect seg=a1 upto=2`],
  ["G2", "a tail segment garbage-collects backed-up records without applying them",
    "holds", "write,coalesce,stage,collect", `${FULL_AND_TAIL}; ${WRITES}; stage seg=a2 upto=2; collect seg=a2 upto=2`],
  ["G3", "a tail segment applies a record to a block",
    "violated", "write,coalesce", `${FULL_AND_TAIL}; ${WRITES}; coalesce seg=a2 lsn=1`],
  ["G4a", "a new segment's baseline comes from another protection group",
    "violated", "write,baseline", `${SPLIT}; baseline seg=a1 from=a2 upto=1`],
  ["G4a", "a segment repairs a block from itself",
    "violated", "scrub", `${THREE_COPIES}; scrub seg=a1 page=7 result=repaired from=a1`],
  ["G4b", "a new segment's baseline ends inside a mini-transaction that is only half durable",
    "violated", "write,store,baseline; profile=aurora", `${THREE_COPIES}; write lsn=1 pg=p0 prev=0 mtr=m; write lsn=2 pg=p0 prev=1 mtr=m cpl; store seg=a1 lsn=1; store seg=b1 lsn=1; baseline seg=c1 from=a1 upto=1`],
  ["G5", "a segment applies a record that was lost with its disk",
    "violated", "write,store,coalesce,disk-loss", `${STORED}; disk-loss node=a1; coalesce seg=a1 lsn=1`],
  ["G5", "a segment applies a record twice",
    "violated", "write,coalesce", `${LOG}; coalesce seg=a1 lsn=1; coalesce seg=a1 lsn=1`],
  ["G5", "a segment applies a record again after a crash",
    "holds", "write,store,coalesce,crash", `${STORED}; coalesce seg=a1 lsn=1; crash node=a1; coalesce seg=a1 lsn=1`],
  ["G5", "a segment rebuilds its blocks after a backtrack",
    "holds", "write,store,coalesce,backtrack", `${STORED}; coalesce seg=a1 lsn=1; backtrack actual=1; coalesce seg=a1 lsn=1`],
  ["G5", "the page's previous change belongs to the initial state", "holds", "write,store,coalesce", `initial lsn=5; write lsn=6 pg=p0 prev=5 page=7; store seg=a1 lsn=6; coalesce seg=a1 lsn=6`],
  ["S1", "a checksum scrub overlooks a damaged block", "violated", "damage,scrub",
    "damage seg=a1 page=7; scrub seg=a1 page=7 result=ok"],
  ["S1", "a bad block serves a read", "violated", "scrub,read", "scrub seg=a1 page=7 result=bad; read page=7 seg=a1"],
  ["S1", "a damaged block is read, and repairs are not recorded", "not-applicable", "damage,read", "damage seg=a1 page=7; read page=7 seg=a1"],
];

describe("the monitor flags a segment that reports, serves or discards the wrong log records", () => {
  for (const [code, situation, verdict, kinds, lines] of CASES) {
    testVerdict(code, verdict, situation, traceOf(kinds, ...lines.split("; ")));
  }

  it("no invariant is violated if new segments take their baselines from the only complete one", () => {
    const baselines = ["baseline seg=b1 from=a1 upto=2", "baseline seg=c1 from=a1 upto=2"];
    assertEquals(alarmsOn(traceOf("write,store,baseline", STORED, ...baselines)), []);
  });
});

it("a clone keeps the garbage collection point that its source had when it was cloned", () => {
  const lines = ["collect seg=a1 upto=1", "clone of=v as=c at=2", "collect seg=a1 upto=2"];
  const monitor = monitorAfter(traceOf("write,collect,clone", LOG, ...lines), []);
  const gcPoint = (volume: string) =>
    monitor.inspect((facts) => derive(facts.blocks("a1").collected(), (at) => at?.lsn), volume);
  assertEquals([gcPoint("v"), gcPoint("c")], [2n, 1n]);
});

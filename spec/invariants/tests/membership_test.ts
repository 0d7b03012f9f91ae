import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import {
  AFTER_REPLACEMENT as FINAL,
  FIRST_RECORD,
  JOINT_MEMBERSHIP as JOINT,
  SIX_COPIES,
  THREE_COPIES as OLD,
} from "../../testing/example_lines.ts";
import { alarmsOn, traceOf, verdictOn } from "../../testing/verdicts.ts";

type Row = [name: string, code: string, verdict: string, ...lines: string[]];

function checkRows(subject: string, kinds: string, start: string[], rows: Row[]): void {
  describe(subject, () => {
    for (const [name, code, verdict, ...lines] of rows) {
      it(name, () => assertEquals(verdictOn(code, traceOf(kinds, ...start, ...lines)), verdict));
    }
  });
}

const epoch = (mepoch: number, who = "") => `membership-epoch pg=p0 mepoch=${mepoch} ${who}`;
const stores = (segments: string, lsn = 1) =>
  segments.split(" ").map((seg) => `store seg=${seg} lsn=${lsn}`).join("\n");
const ack = (seg: string, mepoch: number) => `ack seg=${seg} lsn=1 scl=1 mepoch=${mepoch}`;
const VDL = "vdl lsn=1";
const PGCL = "pgcl pg=p0 lsn=1";
const FOUR = "group pg=p0 members=a1@A,a2@A,b1@B,b2@B write=3/all read=2/all";
const REORDERED = "group pg=p0 members=c2@C,c1@C,b1@B,a1@A " +
  "write=2/{c2,b1,a1}&2/{c1,a1,b1} read=2/{b1,a1,c2}|2/{a1,c1,b1}";

checkRows("a membership epoch", "write,membership-epoch,store,disk-loss", [
  epoch(7),
  JOINT,
  FIRST_RECORD,
], [
  ["is not repeated", "M1", "violated", epoch(7)],
  ["may skip a number", "M1", "holds", epoch(9)],
  ["may be learned late", "M1", "holds", epoch(8), epoch(7, "seg=a1"), epoch(7, "instance=w")],
  ["stays if a group is only restated", "M1", "not-applicable", REORDERED],
  ["rises if only a rule changes", "M1", "violated", REORDERED.replace("2/{c2", "3/{c2")],
  [
    "is lost with the disk",
    "M7",
    "not-applicable",
    epoch(7, "seg=a1"),
    "disk-loss node=a1",
    "store seg=a1 lsn=1 mepoch=6",
  ],
]);

checkRows("in Aurora, a membership epoch", "membership-epoch; profile=aurora", [], [
  ["skips no number", "M1", "violated", epoch(7), epoch(9)],
  ["may have risen before the trace", "M1", "unknown", OLD, JOINT],
  ["is needed in a new volume", "M1", "violated", "initial lsn=0", OLD, JOINT],
]);

const LEARNS = epoch(2, "instance=writer");
checkRows("an ack of the old epoch", "write,ack,pgcl,recovery,membership-epoch", [
  epoch(1),
  OLD,
  FIRST_RECORD,
  ack("a1", 1),
  epoch(2),
  JOINT,
], [
  ["counts until the writer learns the new one", "Q3", "holds", ack("c1", 1), PGCL],
  ["still counts afterwards", "Q3", "holds", ack("c1", 1), LEARNS, PGCL],
  ["does not count if it arrives afterwards", "Q3", "violated", LEARNS, ack("b1", 1), PGCL],
  ["counts with a new ack", "Q3", "holds", LEARNS, ack("b1", 2), PGCL],
  ["counts with a new ack only by the new rules", "Q3", "violated", LEARNS, ack("c1", 2), PGCL],
]);

const recovery = (responders: string) => `recovery vepoch=2 responders=${responders} from=1`;
checkRows(
  "a newcomer",
  "write,store,vdl,recovery,disk-loss",
  [OLD, FIRST_RECORD, stores("a1 c1")],
  [
    ["may be empty during the change", "M3", "holds", VDL, JOINT],
    ["may be empty while it replaces a lost disk", "M3", "holds", VDL, "disk-loss node=c1", JOINT],
    ["may not be empty after a single step", "M3", "violated", VDL, FINAL],
    ["may be empty if the others have the record", "M3", "holds", VDL, stores("b1"), FINAL],
    ["needs a record that is announced later", "M3", "violated", JOINT, FINAL, VDL],
    ["needs no record that is never announced", "M3", "not-applicable", JOINT, FINAL],
    [
      "needs the older records, too",
      "M3",
      "violated",
      JOINT,
      "write lsn=2 pg=p0 prev=1 cpl",
      stores("a1 b1 c2", 2),
      "vdl lsn=2",
      FINAL,
    ],
    [
      "is not blamed for an early VDL",
      "M3",
      "not-applicable",
      JOINT,
      FINAL,
      "write lsn=2 pg=p0 prev=1 cpl",
      "vdl lsn=2",
    ],
    ["need not answer a recovery", "M3", "holds", VDL, JOINT, recovery("b1,c1")],
    ["may not answer a recovery while empty", "M3", "violated", VDL, JOINT, recovery("b1,c2")],
  ],
);

checkRows("giving up an AZ", "write,store,vdl", [
  SIX_COPIES,
  FIRST_RECORD,
  stores("a1 b1 c1 c2"),
  VDL,
], [
  ["loses a record that is on two of four", "M3", "violated", FOUR],
  ["keeps a record that is on three of four", "M3", "holds", stores("a2"), FOUR],
]);

checkRows("a newcomer whose disk is not recorded", "write,ack,vdl", [OLD, FIRST_RECORD], [
  ["may be hydrated", "M3", "unknown", ack("a1", 1), ack("c1", 1), VDL, FINAL],
]);

describe("other stores raise no alarm", () => {
  const commit = (lsn: number, segments: string) => [
    `write lsn=${lsn} pg=p0 prev=${lsn - 1} txn=t${lsn} cpl commit`,
    stores(segments, lsn),
    `commit-acked txn=t${lsn}`,
  ];
  const group = (members: string, write: number | string, read = write) =>
    `group pg=p0 members=${
      members.replace(/\b[a-z]\b/g, (name) => `${name}@${name.toUpperCase()}`)
    } ` +
    [write, read].map((rule, i) =>
      `${i ? "read" : "write"}=${typeof rule === "number" ? `${rule}/all` : rule}`
    ).join(" ");
  const runs: Record<string, string[]> = {
    "in-sync replicas shrink and grow": [
      group("a,b,c", 3, 1),
      ...commit(1, "a b c"),
      group("a,b", 2, 1),
      ...commit(2, "a b"),
      group("a", 1),
      ...commit(3, "a"),
      stores("c", 2),
      stores("c", 3),
      group("a,c", 2, 1),
      ...commit(4, "a c"),
    ],
    "Raft promotes a learner and removes a voter": [
      `${group("a,b,c", 2)} learners=d`,
      ...commit(1, "a b d"),
      group("a,b,c,d", 3),
      ...commit(2, "a b d"),
      group("b,c,d", 2),
      ...commit(3, "b d"),
    ],
    "Raft uses joint consensus": [
      group("a,b,c", 2),
      ...commit(1, "a c"),
      group("a,b,c,d", "2/{a,b,c}&2/{a,b,d}"),
      stores("d"),
      ...commit(2, "a c d"),
      group("a,b,d", 2),
      ...commit(3, "a d"),
    ],
    "a bucket is the only member": [group("s", 1), ...commit(1, "s")],
  };
  for (const [name, lines] of Object.entries(runs)) {
    it(name, () => assertEquals(alarmsOn(traceOf("write,store,commit-acked", ...lines)), []));
  }
});

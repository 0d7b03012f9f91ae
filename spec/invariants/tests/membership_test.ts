import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import {
  AFTER_REPLACEMENT as FINAL,
  FIRST_RECORD,
  JOINT_MEMBERSHIP as JOINT,
  SIX_COPIES,
  THREE_COPIES as OLD,
} from "../../testing/example_lines.ts";
import { type Expected, testVerdict } from "../../testing/case_table.ts";
import { alarmsOn, traceOf } from "../../testing/verdicts.ts";

type Row = [situation: string, code: string, Expected, ...lines: string[]];

function checkRows(kinds: string, start: string[], rows: Row[]): void {
  for (const [situation, code, verdict, ...lines] of rows) {
    testVerdict(code, verdict, situation, traceOf(kinds, ...start, ...lines));
  }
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

// deno-fmt-ignore
checkRows("write,membership-epoch,store,disk-loss", [
  epoch(7),
  JOINT,
  FIRST_RECORD,
], [
  ["a membership epoch is repeated", "M1", "violated", epoch(7)],
  ["a store other than Aurora skips a membership epoch", "M1", "holds", epoch(9)],
  ["a segment and an instance learn a membership epoch late", "M1", "holds",
    epoch(8), epoch(7, "seg=a1"), epoch(7, "instance=w")],
  ["a protection group is declared again with its members in another order", "M1", "not-applicable",
    REORDERED],
  ["a quorum rule changes without a new membership epoch", "M1", "violated",
    REORDERED.replace("2/{c2", "3/{c2")],
  ["a segment accepts an old membership epoch after losing its disk",
    "M7", "not-applicable", epoch(7, "seg=a1"), "disk-loss node=a1", "store seg=a1 lsn=1 mepoch=6"],
]);

// deno-fmt-ignore
checkRows("membership-epoch; profile=aurora", [], [
  ["Aurora skips a membership epoch", "M1", "violated", epoch(7), epoch(9)],
  ["members change, and the epoch may have risen before the trace began",
    "M1", "unknown", OLD, JOINT],
  ["a new Aurora volume changes members without a new epoch", "M1", "violated",
    "initial lsn=0", OLD, JOINT],
]);

const LEARNS = epoch(2, "instance=writer");
// deno-fmt-ignore
checkRows("write,ack,pgcl,recovery,membership-epoch", [
  epoch(1),
  OLD,
  FIRST_RECORD,
  ack("a1", 1),
  epoch(2),
  JOINT,
], [
  ["a protection group's PGCL counts old-epoch acks before the writer learns the new membership",
    "Q3", "holds", ack("c1", 1), PGCL],
  ["a protection group's PGCL counts old-epoch acks that arrived before the writer learned the new membership",
    "Q3", "holds",
    ack("c1", 1), LEARNS, PGCL],
  ["a protection group's PGCL counts an old-epoch ack that arrived after the writer learned the new membership",
    "Q3", "violated",
    LEARNS, ack("b1", 1), PGCL],
  ["an old-epoch ack and a new-epoch ack meet the new quorum rule", "Q3", "holds",
    LEARNS, ack("b1", 2), PGCL],
  ["an old-epoch ack and a new-epoch ack meet only the old quorum rule", "Q3", "violated",
    LEARNS, ack("c1", 2), PGCL],
]);

const recovery = (responders: string) => `recovery vepoch=2 responders=${responders} from=1`;
// deno-fmt-ignore
checkRows("write,store,vdl,recovery,disk-loss", [OLD, FIRST_RECORD, stores("a1 c1")], [
  ["a new segment is empty during a joint membership", "M3", "holds", VDL, JOINT],
  ["an empty new segment joins to replace a lost disk", "M3", "holds",
    VDL, "disk-loss node=c1", JOINT],
  ["an empty segment replaces a holder of a durable record in one step", "M3", "violated",
    VDL, FINAL],
  ["a new segment is empty, but the other members have the record", "M3", "holds",
    VDL, stores("b1"), FINAL],
  ["a new segment lacks a record that is announced as durable after the change",
    "M3", "violated", JOINT, FINAL, VDL],
  ["a new segment lacks a record that is never announced as durable",
    "M3", "not-applicable", JOINT, FINAL],
  ["a new segment has the latest durable record but lacks an older one", "M3", "violated",
    JOINT, "write lsn=2 pg=p0 prev=1 cpl", stores("a1 b1 c2", 2), "vdl lsn=2", FINAL],
  ["VDL is announced too early after a membership change",
    "M3", "not-applicable", JOINT, FINAL, "write lsn=2 pg=p0 prev=1 cpl", "vdl lsn=2"],
  ["an empty new segment does not answer a recovery",
    "M3", "holds", VDL, JOINT, recovery("b1,c1")],
  ["a recovery counts the answer of an empty new segment", "M3", "violated",
    VDL, JOINT, recovery("b1,c2")],
]);

// deno-fmt-ignore
checkRows("write,store,vdl", [
  SIX_COPIES,
  FIRST_RECORD,
  stores("a1 b1 c1 c2"),
  VDL,
], [
  ["dropping an AZ leaves a durable record on two of four segments",
    "M3", "violated", FOUR],
  ["dropping an AZ leaves a durable record on three of four segments", "M3", "holds",
    stores("a2"), FOUR],
]);

// deno-fmt-ignore
checkRows("write,ack,vdl", [OLD, FIRST_RECORD], [
  ["the records that a new segment stores are not recorded", "M3", "unknown",
    ack("a1", 1), ack("c1", 1), VDL, FINAL],
]);

const truncates = (...segments: string[]) =>
  segments.map((seg) => `truncate seg=${seg} vepoch=2 from=1 to=11`).join("\n");

/** The group line of a change that replaces all three members at once: eight memberships. */
function replacingAll(): string {
  const sets = ["a1", "a2"].flatMap((a) =>
    ["b1", "b2"].flatMap((b) => ["c1", "c2"].map((c) => `2/{${a},${b},${c}}`))
  );
  const members = "a1@A,a2@A,b1@B,b2@B,c1@C,c2@C";
  return `group pg=p0 members=${members} write=${sets.join("&")} read=${sets.join("|")}`;
}

// deno-fmt-ignore
checkRows("write,store,gossip,truncate,recovery,disk-loss", [
  OLD,
  "lal records=10",
  FIRST_RECORD,
  stores("a1 b1 c1"),
  truncates("a1", "c1"),
  "recovery vepoch=2 responders=a1,c1 from=1 to=11",
  JOINT,
], [
  ["a new segment has every record, but not the annulled range that the old one knew",
    "R9", "violated", "gossip seg=c2 from=b1 lsn=1", FINAL],
  ["a new segment has stored the annulled range that the old one knew",
    "R9", "holds", truncates("c2"), FINAL],
  ["a new segment loses its disk after it has stored the annulled range",
    "R9", "holds", truncates("c2"), "disk-loss node=c2", FINAL],
  ["all three segments begin to be replaced while their newcomers are empty",
    "R9", "not-applicable", replacingAll()],
]);

describe("correct membership changes of non-Aurora stores violate no invariant", () => {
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
    "Kafka's in-sync replicas shrink and grow": [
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
    "Raft replaces a voter by joint consensus": [
      group("a,b,c", 2),
      ...commit(1, "a c"),
      group("a,b,c,d", "2/{a,b,c}&2/{a,b,d}"),
      stores("d"),
      ...commit(2, "a c d"),
      group("a,b,d", 2),
      ...commit(3, "a d"),
    ],
    "an object storage bucket is the only member of a group": [group("s", 1), ...commit(1, "s")],
  };
  for (const [name, lines] of Object.entries(runs)) {
    it(`no invariant is violated if ${name}`, () => {
      assertEquals(alarmsOn(traceOf("write,store,commit-acked", ...lines)), []);
    });
  }
});

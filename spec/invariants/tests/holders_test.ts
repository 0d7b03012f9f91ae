import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { testAlarms, testCases } from "../../testing/case_table.ts";
import { SIX_COPIES, THREE_COPIES } from "../../testing/example_lines.ts";
import { traceOf, verdictOn } from "../../testing/verdicts.ts";

const commit = (lsn: number, rest = "") =>
  `write lsn=${lsn} pg=p0 prev=${lsn - 1} txn=t${lsn} cpl commit ${rest}`;
const each = (segments: string, line: (segment: string) => string) =>
  segments.split(" ").map(line).join("\n");
const stored = (lsn: number, segments: string) =>
  each(segments, (seg) => `store seg=${seg} lsn=${lsn}`);
const scl = (lsn: number, segments: string, rest = "") =>
  each(segments, (seg) => `scl seg=${seg} lsn=${lsn} ${rest}`);
const wiped = (segments: string) => each(segments, (node) => `disk-loss node=${node}`);
const truncated = (from: number, segments: string) =>
  each(segments, (seg) => `truncate seg=${seg} vepoch=2 from=${from} to=9`);
const rebooted = (segments: string) =>
  each(segments, (node) => `crash node=${node}\nrestart node=${node}`);
const ack = (scn: number, rest = "") => `commit-acked txn=t${scn} scn=${scn} ${rest}`;

const FAULTS = "crash,restart,disk-loss,truncate,commit-acked";
const KINDS = `write,store,vdl,${FAULTS}`;
const WALL = `${KINDS}; clock=wall error=10`;
const LOG = `${THREE_COPIES}\n${commit(1)}\n${commit(2)}`;
const BOTH = "C2 violated, D1b violated";
const DOWN = "crash node=a1\ndisk-loss node=a1";
const secondCommit = [stored(2, "b1 c1"), ack(2)];
const timed = (lostAt: number) => [
  ...[THREE_COPIES, commit(1, "by=w t=0"), commit(2, "by=w t=1"), "store seg=a1 lsn=1 t=20"],
  ...[`disk-loss node=a1 by=a1 t=${lostAt}`, "store seg=b1 lsn=1 t=100"],
  ...["store seg=b1 lsn=2 t=200", "store seg=c1 lsn=2 t=200", ack(2, "by=w t=300")],
];

describe("a segment that was lost does not make a commit durable", () => {
  // deno-fmt-ignore
  testAlarms([
    ["one disk loses a record before the second stores it", BOTH, KINDS,
      LOG, stored(1, "a1"), wiped("a1"), stored(1, "b1"), ...secondCommit],
    ["one disk truncates a record before the second stores it", BOTH, KINDS,
      LOG, stored(1, "a1"), truncated(0, "a1"), stored(1, "b1"), ...secondCommit],
    ["one disk reports the loss of a record before the second reports the record", BOTH, `write,scl,${FAULTS}`,
      LOG, scl(1, "a1"), scl(0, "a1"), scl(1, "b1"), ack(1)],
    ["one disk returns without a record before the second stores it", BOTH, `${KINDS},scl`,
      LOG, stored(1, "a1"), scl(1, "a1"), rebooted("a1"), scl(0, "a1"), stored(1, "b1"), ...secondCommit],
    ["a disk stores a lost record again", "", KINDS,
      LOG, stored(1, "a1"), wiped("a1"), stored(1, "b1 a1"), ...secondCommit],
    ["a disk loses an earlier record after a write quorum had it", "", KINDS,
      LOG, stored(1, "a1 b1"), wiped("a1"), ...secondCommit],
    ["a disk loses the commit record just before the acknowledgement", "D1b violated", KINDS,
      LOG, stored(1, "a1 b1"), wiped("a1"), ack(1)],
    ["a disk loses the commit record after the writer announced it as durable", "", KINDS,
      LOG, stored(1, "a1 b1"), "vdl lsn=1", wiped("a1"), ack(1)],
    ["a node loses its disk while it is down, which no writer can know", "", KINDS,
      LOG, stored(1, "a1"), DOWN, stored(1, "b1"), ack(1)],
    ["a node is back with an empty disk before the second stores the record", BOTH, KINDS,
      LOG, stored(1, "a1"), DOWN, "restart node=a1", stored(1, "b1"), ack(1)],
    ["a node is back with an empty disk after the second stored an earlier record", "", KINDS,
      LOG, stored(1, "a1"), DOWN, stored(1, "b1"), "restart node=a1", ...secondCommit],
    ["a clone's disk loses a record before the second stores it", BOTH, `${KINDS},clone`,
      `${THREE_COPIES} volume=m`, "initial lsn=0 volume=m", "clone of=m as=k at=0",
      ...[commit(1), stored(1, "a1"), wiped("a1"), stored(1, "b1"), ack(1)].map((line) => `${line} volume=k`)],
    ["a new member truncates a record that its predecessor held, which leaves one AZ and one more segment",
      "D1b violated", KINDS, SIX_COPIES, commit(1), commit(2), stored(1, "a1 a2 b1 c1"),
      SIX_COPIES.replace("c1", "c5"), stored(1, "c5"), truncated(0, "c5"), stored(2, "a1 a2 b1 b2 c2"), ack(2)],
    ["by their own clocks, one disk clearly loses a record before the second stores it", BOTH, WALL, ...timed(50)],
    ["by their own clocks, one disk clearly loses a record after the second stores it", "", WALL, ...timed(150)],
    ["one disk loses a record at about the time when the second stores it",
      "C2 unknown, D1b unknown", WALL, ...timed(95)],
  ], /^(C2|D1b)/, "invariant about durability");
});

describe("a disk may hold a record behind a gap, although its SCL does not show it", () => {
  const kinds = "write,scl,commit-acked,clone";
  const inSource = [`${THREE_COPIES} volume=m`, commit(1, "volume=m"), scl(1, "a1 c1", "volume=m")];
  const source = [...inSource, "clone of=m as=k at=1"];
  const inClone = [commit(2, "volume=k"), scl(2, "a1", "volume=k"), ack(2, "volume=k")];
  // deno-fmt-ignore
  testCases(kinds, [], [
    ["C2", "unknown", "a clone's disk reports a gap below the commit",
      ...source, scl(0, "b1", "volume=k"), ...inClone],
    ["C2", "unknown", "a clone's disk had a gap in the source volume", ...source, ...inClone],
    ["C2", "violated", "a clone's disks had no gap in the source volume, and one has the commit",
      ...source.toSpliced(3, 0, scl(1, "b1", "volume=m")), ...inClone],
    ["C2", "violated", "a clone's disk has filled its gap, and only another has the commit",
      ...source, scl(1, "b1", "volume=k"), ...inClone],
    ["C2", "unknown", "a disk has acknowledged the previous record, behind a gap", `kinds ${kinds},ack`,
      LOG, commit(3), scl(2, "a1 c1"), "ack seg=b1 lsn=2 scl=0", scl(3, "a1"), ack(3)],
    ["C2", "unknown", "a disk lags by several records, and writes are not recorded", "kinds scl,commit-acked",
      THREE_COPIES, "initial lsn=0", scl(0, "b1"), scl(1, "a1 c1"), scl(2, "a1"), ack(2)],
  ]);
});

describe("a disk keeps what it has confirmed across a restart", () => {
  const less = [rebooted("a1"), scl(1, "a1")];
  // deno-fmt-ignore
  testCases(`${KINDS},scl,ack`, [LOG, stored(1, "a1 b1"), stored(2, "a1 b1")], [
    ["L8", "violated", "a disk reports less after a restart", scl(2, "a1"), ...less],
    ["L8", "violated", "a disk reports less after two restarts", scl(2, "a1"), rebooted("a1"), ...less],
    ["L8", "violated", "a disk reports less after a restart than it had acknowledged",
      "ack seg=a1 lsn=2 scl=2", ...less],
    ["L8", "holds", "a disk reports as much after a restart", scl(1, "a1"), ...less],
    ["L8", "holds", "a disk reports less after a restart and a truncation",
      scl(2, "a1"), rebooted("a1"), truncated(1, "a1"), scl(1, "a1")],
    ["L8", "not-applicable", "an acknowledgement arrives after its disk was lost, and the node restarts",
      wiped("a1"), "ack seg=a1 lsn=2 scl=2", stored(1, "a1"), ...less],
    ["L8", "unknown", "a disk reports less after a restart, and lost disks are not recorded",
      "kinds write,store,scl,crash,restart,truncate", scl(2, "a1"), ...less],
    ["D1c", "violated", "every disk with an acknowledged commit reports less after a restart",
      scl(2, "a1 b1"), ack(2), rebooted("a1 b1"), scl(1, "a1 b1")],
  ]);
});

describe("a truncation beside a repair, whose order the clocks cannot tell", () => {
  const repair = [
    ...[THREE_COPIES, commit(1, "by=w t=0"), "store seg=a1 lsn=1 t=20", "store seg=b1 lsn=1 t=20"],
    ...[ack(1, "by=w t=50"), "disk-loss node=b1 by=b1 t=100", "store seg=c1 lsn=1 t=200"],
  ];
  // deno-fmt-ignore
  testCases(WALL, repair, [
    ["D1e", "holds", "a disk truncates above the commit",
      "truncate seg=b1 vepoch=2 from=1 to=9 t=205"],
    ["D1e", "unknown", "a disk truncates the commit", "store seg=b1 lsn=1 t=201",
      "truncate seg=b1 vepoch=2 from=0 to=9 t=205"],
  ]);
});

describe("a commit must be on a segment at the time of its acknowledgement", () => {
  // deno-fmt-ignore
  testCases(KINDS, [LOG, stored(1, "a1 b1"), DOWN], [
    ["D1c", "violated", "both nodes with a record lose their disks before its acknowledgement",
      "crash node=b1", wiped("b1"), ack(1)],
    ["D1c", "holds", "one of two nodes with a record loses its disk before its acknowledgement", ack(1)],
  ]);
});

describe("the commits that an unfinished backtrack keeps must stay stored", () => {
  const start = "start op=backtrack";
  const committed = [LOG, stored(1, "a1 b1"), stored(2, "a1 b1"), ack(1), ack(2)];
  // deno-fmt-ignore
  testCases(`${KINDS},start,backtrack,rewindable`, committed, [
    ["D1c", "violated", "all disks are lost during a backtrack", `${start} keeps=1`, wiped("a1 b1")],
    ["D1c", "holds", "one disk is lost during a backtrack", `${start} keeps=1`, wiped("a1")],
    ["D1c", "holds", "disks truncate what a backtrack undoes", `${start} keeps=1`, truncated(1, "a1 b1")],
    ["D1e", "violated", "a disk truncates what a backtrack keeps", `${start} keeps=1`, truncated(0, "a1")],
    ["D1c", "holds", "disks truncate what a second backtrack undoes",
      `${start} keeps=2`, `${start} keeps=1`, truncated(1, "a1 b1")],
    ["D1c", "violated", "disks truncate below the backtrack window during a backtrack",
      "rewindable at=1", start, truncated(0, "a1 b1")],
    ["D1c", "unknown", "all disks are lost during a backtrack that does not say what it keeps",
      start, wiped("a1 b1")],
    ["D1c", "unknown", "disks truncate everything during a backtrack that never ends",
      start, truncated(0, "a1 b1")],
    ["D1c", "holds", "disks truncate what a backtrack turns out to undo",
      start, truncated(1, "a1 b1"), "backtrack actual=1"],
    ["D1a", "violated", "a backtrack ends below what it said it keeps", `${start} keeps=2`, "backtrack actual=1"],
  ]);
  // deno-fmt-ignore
  testCases(`${KINDS},start,backtrack,recovery`, committed, [
    ["D1a", "violated", "a recovery drops what an unfinished backtrack keeps",
      `${start} keeps=1`, "recovery vepoch=2 from=0"],
    ["D1a", "holds", "a recovery drops only what an unfinished backtrack undoes",
      `${start} keeps=1`, "recovery vepoch=2 from=1"],
    ["D1a", "unknown", "a recovery drops a commit during a backtrack that never ends",
      start, "recovery vepoch=2 from=0"],
    ["D1a", "unknown", "a recovery drops a commit that was acknowledged during a backtrack that never ends",
      `${start} keeps=2`, commit(3), stored(3, "a1 b1"), ack(3), "recovery vepoch=2 from=2"],
  ]);
});

describe("no page is read as of the middle of a mini-transaction", () => {
  const change = "write lsn=1 pg=p0 prev=0 page=x mtr=m txn=t\nwrite lsn=2 pg=p0 prev=1 mtr=m cpl";
  const verdict = (fields: string) =>
    verdictOn("P4c", traceOf("write,read", change, `read page=x ${fields}`));

  it("a read from a cache in the middle of a mini-transaction is a violation, and one at its end is not", () => {
    const reads = ["at=1 instance=r", "at=1", "at=1 txn=other", "at=2 instance=r"];
    assertEquals(reads.map(verdict), ["violated", "violated", "violated", "holds"]);
  });

  it("a transaction may read its own unfinished mini-transaction", () => {
    assertEquals(verdict("at=1 txn=t"), "not-applicable");
  });
});

describe("a tail segment holds no record that it has collected or skipped", () => {
  const group = "group pg=p0 members=a1@A,a2@A:tail,b1@B,b2@B:tail,c1@C,c2@C:tail " +
    "write=4/all|3/full read=3/all&1/full";
  const collected = (segments: string) => each(segments, (seg) => `collect seg=${seg} upto=1`);
  const skipped = (segments: string) =>
    each(segments, (seg) => `baseline seg=${seg} from=a1 upto=1`);
  testCases(
    `write,store,baseline,collect,scl,${FAULTS}`,
    [group, commit(1), stored(1, "a1")],
    [
      [
        "D1c",
        "violated",
        "the only full segment with a commit is destroyed after the tails have collected the commit",
        ...[stored(1, "a2 b2 c2"), ack(1), collected("a2 b2 c2"), wiped("a1")],
      ],
      [
        "D1c",
        "holds",
        "the only full segment with a commit is destroyed while a tail has the commit in its log",
        ...[stored(1, "a2 b2 c2"), ack(1), collected("a2 b2"), wiped("a1")],
      ],
      [
        "C2",
        "violated",
        "a write quorum counts the baselines of tails",
        skipped("a2 b2 c2"),
        ack(1),
      ],
      ["L2a", "holds", "the SCL of a tail covers its baseline", skipped("a2"), scl(1, "a2")],
      [
        "G6",
        "holds",
        "the tails collect a record that all full segments had, although one has since been destroyed",
        ...[stored(1, "b1 c1 a2 b2 c2"), wiped("c1"), collected("a2 b2 c2")],
      ],
    ],
  );
});

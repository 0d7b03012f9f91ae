import { assertEquals } from "@std/assert";
import { THREE_TIMED_COMMITS, TWO_GROUPS } from "../../testing/example_lines.ts";
import { alarmsOn, traceOf } from "../../testing/verdicts.ts";

const KINDS = "write,read,clone,restorable,snapshot,restore,backtrack,delete-volume";
const COMMITS = THREE_TIMED_COMMITS;
const NAMED = COMMITS.replace(/$/gm, " volume=db");
const LATE = "write lsn=4 pg=p0 prev=3 txn=t4 cpl commit time=25";
const STAGING = `${TWO_GROUPS}
write lsn=1 pg=p1 prev=0 txn=t1 cpl commit time=10
write lsn=2 pg=p2 prev=0 txn=t2 cpl commit time=20
stage seg=b1 upto=1`;
const restore = (fields: string) => `restore of=db as=r1 ${fields}`;

/** Each case has a description, all expected alarms, the declared kinds, and the lines. */
const cases: readonly (readonly [string, string, string, ...string[]])[] = [
  ["a restore has the commit of its very time", "", KINDS, COMMITS, restore("at=2 time=20")],
  ["a restore goes to before the first commit", "", KINDS, COMMITS, restore("at=0 time=9")],
  ["a restore lacks a commit", "T1 violated", KINDS, COMMITS, restore("at=1 time=20")],
  [
    "a restore lacks an inherited commit",
    "T1 violated",
    KINDS,
    NAMED,
    "clone of=db as=c at=2",
    "restore of=c as=r at=1 time=35",
  ],
  [
    "a restore stops at the first commit that is too late",
    "",
    KINDS,
    COMMITS,
    LATE,
    restore("at=2 time=27"),
  ],
  [
    "a commit with an earlier time hides a later one",
    "T1 violated",
    KINDS,
    COMMITS,
    LATE,
    restore("at=4 time=27"),
  ],
  [
    "a restore skips the commits that a backtrack undid",
    "",
    KINDS,
    COMMITS,
    "backtrack actual=1",
    restore("at=1 time=35"),
  ],
  [
    "a restore chooses an abandoned branch",
    "",
    KINDS,
    COMMITS,
    "backtrack actual=1",
    restore("at=2 time=25"),
  ],
  [
    "the commits before the trace are not known",
    "T1 unknown, K2a unknown",
    KINDS,
    "write lsn=9 pg=p0 prev=8 cpl commit time=90",
    restore("at=5 time=50"),
  ],
  [
    "the window moves on during a restore",
    "",
    KINDS,
    COMMITS,
    "restorable earliest=10",
    "restorable earliest=20",
    restore("at=1 time=15"),
  ],
  [
    "the time is before the window",
    "T1 violated",
    KINDS,
    COMMITS,
    "restorable earliest=20",
    restore("at=1 time=15"),
  ],
  [
    "nothing was ever restorable",
    "T1 violated",
    KINDS,
    COMMITS,
    "restorable",
    restore("at=3 time=35"),
  ],
  ["a name is used twice", "T2 violated", KINDS, COMMITS, restore("at=2"), restore("at=3")],
  [
    "a name is used again after a deletion",
    "",
    KINDS,
    COMMITS,
    restore("at=2"),
    "delete-volume name=r1",
    restore("at=3"),
  ],
  [
    "a clone replaces a volume",
    "T2 violated",
    KINDS,
    NAMED,
    "clone of=db as=c at=2",
    "clone of=c as=db at=2",
  ],
  ["a snapshot waits for one group only", "", `${KINDS},stage`, STAGING, "snapshot name=s at=1"],
  ["a snapshot is not staged", "T3 violated", `${KINDS},stage`, STAGING, "snapshot name=s at=2"],
  ["a restore is not staged", "T3 violated", `${KINDS},stage`, STAGING, restore("at=2")],
  [
    "a deleted snapshot is restored",
    "T4 violated",
    KINDS,
    COMMITS,
    "snapshot name=s at=1",
    "delete-volume name=s",
    restore("at=1 snapshot=s"),
  ],
  [
    "two volumes have snapshots of one name",
    "",
    KINDS,
    NAMED,
    "clone of=db as=c at=3",
    "snapshot name=s at=1 volume=db",
    "snapshot name=s at=2 volume=c",
    restore("at=1 snapshot=s"),
  ],
  [
    "a deleted volume comes back from its snapshot",
    "",
    KINDS,
    NAMED,
    "snapshot name=s at=2 volume=db",
    "delete-volume name=db",
    "restore of=db as=db at=2 snapshot=s",
    "read page=x at=2 lsn=1 volume=db",
  ],
  [
    "the snapshot of a deleted volume is read wrongly",
    "P1a violated",
    KINDS,
    NAMED,
    "snapshot name=s at=2 volume=db",
    "delete-volume name=db",
    restore("at=2 snapshot=s"),
    "read page=y at=2 lsn=0 volume=r1",
  ],
];

for (const [situation, expected, kinds, ...lines] of cases) {
  Deno.test(`backups: ${situation}`, () => {
    assertEquals(alarmsOn(traceOf(kinds, ...lines)).join(", "), expected);
  });
}

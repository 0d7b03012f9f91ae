import { THREE_TIMED_COMMITS, TWO_GROUPS } from "../../testing/example_lines.ts";
import { testAlarms } from "../../testing/case_table.ts";

const KINDS = "write,read,clone,restorable,snapshot,restore,backtrack,delete-volume";
const COMMITS = THREE_TIMED_COMMITS;
const NAMED = COMMITS.replace(/$/gm, " volume=db");
const LATE = "write lsn=4 pg=p0 prev=3 txn=t4 cpl commit time=25";
const STAGING = `${TWO_GROUPS}
write lsn=1 pg=p1 prev=0 txn=t1 cpl commit time=10
write lsn=2 pg=p2 prev=0 txn=t2 cpl commit time=20
stage seg=b1 upto=1`;
const restore = (fields: string) => `restore of=db as=r1 ${fields}`;

// deno-fmt-ignore
testAlarms([
  ["a restore includes the commit made exactly at its target time", "",
    KINDS, COMMITS, restore("at=2 time=20")],
  ["a restore goes to a time before the first commit", "", KINDS, COMMITS, restore("at=0 time=9")],
  ["a restore lacks the commit made at its target time", "T1 violated",
    KINDS, COMMITS, restore("at=1 time=20")],
  ["the restore of a clone lacks a commit inherited from the source", "T1 violated",
    KINDS, NAMED, "clone of=db as=c at=2", "restore of=c as=r at=1 time=35"],
  ["a restore stops at the first commit after its target time", "",
    KINDS, COMMITS, LATE, restore("at=2 time=27")],
  ["a restore includes a too-late commit that precedes one with an earlier time", "T1 violated",
    KINDS, COMMITS, LATE, restore("at=4 time=27")],
  ["a restore skips the commits that a backtrack undid", "",
    KINDS, COMMITS, "backtrack actual=1", restore("at=1 time=35")],
  ["a restore goes to a branch that a backtrack abandoned", "",
    KINDS, COMMITS, "backtrack actual=1", restore("at=2 time=25")],
  ["a restore goes to a time before the trace began", "T1 unknown, K2a unknown",
    KINDS, "write lsn=9 pg=p0 prev=8 cpl commit time=90", restore("at=5 time=50")],
  ["the restore window moves past the target time during a restore", "",
    KINDS, COMMITS, "restorable earliest=10", "restorable earliest=20", restore("at=1 time=15")],
  ["the target time is before the restore window", "T1 violated",
    KINDS, COMMITS, "restorable earliest=20", restore("at=1 time=15")],
  ["a volume is restored although its restore window was always empty", "T1 violated",
    KINDS, COMMITS, "restorable", restore("at=3 time=35")],
  ["two restores create volumes of the same name", "T2 violated",
    KINDS, COMMITS, restore("at=2"), restore("at=3")],
  ["a restore reuses the name of a deleted volume", "",
    KINDS, COMMITS, restore("at=2"), "delete-volume name=r1", restore("at=3")],
  ["a clone takes the name of an existing volume", "T2 violated",
    KINDS, NAMED, "clone of=db as=c at=2", "clone of=c as=db at=2"],
  ["a snapshot is taken when only the protection groups with records up to its LSN are backed up", "",
    `${KINDS},stage`, STAGING, "snapshot name=s at=1"],
  ["a snapshot includes a record that is not backed up", "T3 violated",
    `${KINDS},stage`, STAGING, "snapshot name=s at=2"],
  ["a restore includes a record that is not backed up", "T3 violated",
    `${KINDS},stage`, STAGING, restore("at=2")],
  ["an archiver has stored every group up to a restore", "",
    `${KINDS},archive`, COMMITS, "archive pg=p0 upto=2", restore("at=2")],
  ["a restore goes beyond what an archiver has stored", "T3 violated",
    `${KINDS},archive`, COMMITS, "archive pg=p0 upto=2", restore("at=3")],
  ["a restore goes to a backtrack's target, at a time at which a later branch had left it", "",
    KINDS, COMMITS, "backtrack actual=1", LATE.replace("prev=3", "prev=1").replace("25", "40"),
    "backtrack actual=1", restore("at=1 time=50")],
  ["a deleted snapshot is restored", "T4 violated",
    KINDS, COMMITS, "snapshot name=s at=1", "delete-volume name=s", restore("at=1 snapshot=s")],
  ["two volumes have snapshots of the same name", "",
    KINDS, NAMED, "clone of=db as=c at=3", "snapshot name=s at=1 volume=db",
    "snapshot name=s at=2 volume=c", restore("at=1 snapshot=s")],
  ["a deleted volume is restored from its snapshot", "",
    KINDS, NAMED, "snapshot name=s at=2 volume=db", "delete-volume name=db",
    "restore of=db as=db at=2 snapshot=s", "read page=x at=2 lsn=1 volume=db"],
  ["a volume restored from a deleted volume's snapshot returns a stale page", "P1a violated",
    KINDS, NAMED, "snapshot name=s at=2 volume=db", "delete-volume name=db",
    restore("at=2 snapshot=s"), "read page=y at=2 lsn=0 volume=r1"],
]);

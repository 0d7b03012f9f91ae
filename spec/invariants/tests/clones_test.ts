import { CLONED_PAGE, THREE_COMMITS } from "../../testing/example_lines.ts";
import { testAlarms } from "../../testing/case_table.ts";

const PAGES = "write,clone,snapshot,restore,restorable,backtrack,page,free,usage,delete-volume";
const AURORA = `${PAGES}; profile=aurora`;
const WALL = `${PAGES}; clock=wall error=10`;
const COLLECTS = "write,collect,clone,snapshot,restore,backtrack";

/** A commit at time `10 * lsn` that changes page 7, which is then stored in a physical page. */
const stored = (
  lsn: number,
  physical: string,
  volume = "v1",
) => `write lsn=${lsn} pg=p0 prev=${lsn - 1} page=7 cpl commit time=${lsn}0 volume=${volume}
page page=7 physical=${physical} lsn=${lsn} volume=${volume}`;

const A = stored(1, "A");
const B = stored(2, "B");
const C = stored(3, "C");
const SNAPSHOT = "snapshot name=s at=1 volume=v1";
const free = (physical: string) => `free physical=${physical}`;
const drop = (name: string) => `delete-volume name=${name}`;
const clone = (at: number, of = "v1", as = "v2") => `clone of=${of} as=${as} at=${at}`;
const at = (t: number, by: string, lines: string) => lines.replace(/$/gm, ` by=${by} t=${t}`);
const COLLECTED = `group pg=p0 members=a1,b1 write=2/all read=1/all
${THREE_COMMITS}
collect seg=a1 upto=2`;
const SEGMENTS = `${PAGES},discard,disk-loss`;
const GROUP = "group pg=p0 members=a1,b1 write=2/all read=1/all volume=v1";
/** Page 7 as of LSN 1 or 2, on one segment. */
const on = (seg: string, physical: string, lsn = 1, volume = "v1") =>
  `page page=7 physical=${physical} lsn=${lsn} seg=${seg} volume=${volume}`;
const writeOf = (lines: string) => lines.split("\n")[0]!;
/** Both segments store the page. Only a1 shares it with a clone. */
const SHARED_ON_A1 = [
  "initial lsn=0 volume=v1",
  GROUP,
  writeOf(A),
  on("a1", "A"),
  on("b1", "D"),
  clone(1),
  on("a1", "A", 1, "v2"),
  writeOf(B),
].join("\n");
const ALL_COLLECTED = `${COLLECTED}\ncollect seg=b1 upto=3`;

// deno-fmt-ignore
testAlarms(
  [
    ["a page is freed that the source has replaced but its clone still uses", "K3a violated",
      PAGES, A, clone(1), B, free("A")],
    ["a page is freed after both the source and its clone have replaced it", "",
      PAGES, A, clone(1), B, stored(2, "D", "v2"), free("A")],
    ["a page is freed that a clone of an earlier LSN uses", "K3a violated",
      PAGES, A, B, clone(1), free("A")],
    ["a page is freed that is newer than a clone and replaced in the source", "",
      PAGES, A, B, clone(1), C, free("B")],
    ["a page that was freed before a clone of its LSN is reused", "",
      PAGES, A, B, free("A"), clone(1), "page page=7 physical=A lsn=2 volume=v1"],
    ["a page that was overwritten before a clone of its old LSN is freed", "",
      PAGES, A, stored(2, "A"), clone(1), C, free("A")],
    ["a page is freed that a clone of a clone uses after both sources are deleted", "K3a violated",
      PAGES, A, clone(1), clone(1, "v2", "v3"), drop("v1"), drop("v2"), drop("other"), free("A")],
    ["a page is freed that a clone of a clone uses from before the first clone point",
      "K3a violated", PAGES, A, B, clone(2), clone(1, "v2", "v3"), drop("v1"), free("A")],
    ["the source frees its old page after a clone that is a full copy", "",
      PAGES, A, `${clone(1)} full`, B, free("A")],
    ["a clone's page is freed, and the `page` lines name no LSN", "K3a violated",
      PAGES, ...[A, B].map((lines) => lines.replace(/(physical=.) lsn=./, "$1")), clone(1),
      free("A")],
    ["a page is freed that a snapshot needs", "K3a violated", PAGES, A, SNAPSHOT, B, free("A")],
    ["a page is freed that the snapshot of a deleted volume needs", "K3a violated",
      PAGES, A, SNAPSHOT, drop("v1"), free("A")],
    ["a page is freed that only a deleted snapshot used", "",
      PAGES, A, SNAPSHOT, B, drop("s"), free("A")],
    ["compaction moves the page of a snapshot and frees the old one", "",
      PAGES, A, SNAPSHOT, "page page=7 physical=D lsn=1 volume=v1", free("A")],
    ["the page of a snapshot is freed after its log is backed up", "",
      `${PAGES},stage`, "group pg=p0 members=a1 write=1/all read=1/all volume=v1", A,
      "stage seg=a1 upto=1 volume=v1", SNAPSHOT, B, free("A")],
    ["a page is freed that the start of the restore window needs", "K3a violated",
      PAGES, A, B, "restorable earliest=15 latest=25 volume=v1", free("A")],
    ["a page is freed that the middle of the restore window needs", "K3a violated",
      PAGES, A, B, C, "restorable earliest=15 latest=30 volume=v1", free("B")],
    ["a page is freed after the restore window has moved past it", "",
      PAGES, A, B, "restorable earliest=20 latest=25 volume=v1", free("A")],
    ["a page is freed that a backtrack has made current again", "K3a violated",
      PAGES, A, B, "backtrack actual=1 volume=v1", free("A")],
    ["a page is freed whose change a backtrack has undone", "",
      PAGES, A, B, "backtrack actual=1 volume=v1", free("B")],
    ["a clone's page is freed concurrently with the clone's deletion", "K3a unknown",
      WALL, at(0, "a", CLONED_PAGE), at(50, "a", B), at(100, "b", free("A")),
      at(105, "a", drop("v2"))],
    ["a clone's page is freed clearly before the clone's deletion", "K3a violated",
      WALL, at(0, "a", CLONED_PAGE), at(50, "a", B), at(100, "b", free("A")),
      at(150, "a", drop("v2"))],
    ["a page is freed that may belong to the declared initial state", "K3a unknown",
      PAGES, "initial lsn=5", free("Z")],
    ["Aurora keeps a page that only a forward backtrack needs", "",
      `rewindable,${AURORA}`, A, B, "rewindable at=1 volume=v1", "backtrack actual=1 volume=v1",
      "end"],
    ["a page is freed that was allocated before the trace began", "K3a unknown",
      PAGES, stored(5, "A"), free("Z")],

    ["a clone and its source store different changes with one LSN in the same page", "K1b violated",
      PAGES, A, clone(1), B, stored(2, "B", "v2")],
    ["the page of a snapshot is overwritten in place", "K1b violated",
      PAGES, A, SNAPSHOT, stored(2, "A")],
    ["a clone overwrites a page in place after its source is deleted", "",
      PAGES, A, clone(1), drop("v1"), stored(2, "A", "v2")],
    ["a shared page is updated with a record that both volumes have", "",
      PAGES, A, B.split("\n")[0]!, clone(2), "page page=7 physical=A lsn=2 volume=v1"],
    ["a physical page holds the record of another page", "K1a violated",
      PAGES, A, "page page=8 physical=B lsn=1 volume=v1"],

    ["reported usage counts a replaced page that is not freed yet, or omits it", "",
      PAGES, A, B, "usage of=v1 pages=1", "usage of=v1 pages=2"],
    ["reported usage omits a page that only a clone uses", "K3b violated",
      PAGES, A, clone(1), B, "usage of=v2 pages=1"],
    ["a store other than Aurora never frees an unused page", "", PAGES, A, B, "end"],
    ["Aurora never frees an unused page", "K3c violated", AURORA, A, B, "end"],
    ["Aurora keeps a page that only a snapshot needs", "", AURORA, A, SNAPSHOT, B, "end"],

    ["a segment writes in place to a page that the clone's segment uses", "K1b violated",
      SEGMENTS, SHARED_ON_A1, on("a1", "A", 2)],
    ["a segment writes in place, and the clone uses the page only on another segment", "",
      SEGMENTS, SHARED_ON_A1, on("b1", "D", 2)],
    ["a segment frees a page that the volume has replaced only on another segment", "K3a violated",
      SEGMENTS, SHARED_ON_A1, on("a1", "B", 2), free("D")],
    ["a discarded segment frees its page", "",
      SEGMENTS, SHARED_ON_A1, "discard seg=b1 volume=v1", free("D")],
    ["a segment stores and frees a page of a volume whose deletion it has not heard of", "",
      SEGMENTS, SHARED_ON_A1, drop("v1"), on("b1", "B", 2), "usage of=v1 pages=2 seg=b1 volume=v1",
      free("B"), free("D")],
    ["a segment reports the usage of all segments", "K3b violated",
      SEGMENTS, SHARED_ON_A1, "usage of=v1 pages=2 seg=a1 volume=v1"],
    ["Aurora never frees the unused page of a segment", "K3c violated",
      `${SEGMENTS}; profile=aurora`, SHARED_ON_A1, drop("v1"), "end"],
    ["Aurora never frees a page of a lost disk", "",
      `${SEGMENTS}; profile=aurora`, SHARED_ON_A1, "disk-loss node=b1", drop("v1"), "end"],

    ["a clone is made at an LSN between two records", "",
      PAGES, A, "write lsn=9 pg=p0 prev=1 cpl volume=v1", clone(5)],
    ["a clone is made at an LSN that the log has not reached", "K2a violated", PAGES, A, clone(2)],
    ["a clone is made at a state that one segment has not garbage-collected", "",
      COLLECTS, COLLECTED, clone(1)],
    ["a backtrack goes to a state that all segments have garbage-collected", "K2b violated",
      COLLECTS, ALL_COLLECTED, "backtrack actual=1"],
    ["a segment of a clone starts from a log that was collected up to the fork point", "",
      `${COLLECTS},inherit`, COLLECTED, clone(1), "group pg=p0 members=a1@A,b1@B write=2/all read=1/all volume=v2",
      "inherit seg=b1 upto=1 collected=1 volume=v2"],
    ["a segment of a clone starts from a log that was collected beyond the fork point", "K2b violated",
      `${COLLECTS},inherit`, COLLECTED, clone(1), "group pg=p0 members=a1@A,b1@B write=2/all read=1/all volume=v2",
      "inherit seg=a1 upto=3 collected=3 volume=v2"],
    ["a clone is made at a garbage-collected state that a snapshot keeps", "",
      COLLECTS, COLLECTED, "snapshot name=s at=1", "collect seg=b1 upto=3", clone(1)],
    ["a clone is made at a garbage-collected state that is backed up", "",
      `${COLLECTS},stage`, ALL_COLLECTED, "stage seg=a1 upto=3", clone(1)],
    ["a restore goes to a garbage-collected state, and backups are not recorded", "K2b unknown",
      COLLECTS, ALL_COLLECTED, "restore of=db as=r at=1"],
    ["a clone is made on a branch that a backtrack abandoned", "",
      `${PAGES},vdl`, A, B, "vdl lsn=2 volume=v1", "backtrack actual=1 volume=v1", clone(2)],

    ["a new clone replaces a deleted clone at the clone limit", "",
      PAGES, "clone-limit clones=1", A, clone(1), drop("v2"), clone(1, "v1", "v3")],
    ["a store other than Aurora has 16 clones that share pages", "",
      PAGES, A, ...Array.from({ length: 16 }, (_, i) => clone(1, "v1", `c${i}`))],
    ["Aurora has 16 clones that share pages", "K5 violated",
      AURORA, A, ...Array.from({ length: 16 }, (_, i) => clone(1, "v1", `c${i}`))],
    ["a store other than Aurora backtracks a clone past its origin", "",
      PAGES, A, clone(1), "backtrack actual=0 volume=v2"],
  ],
  /^(K|B6)/,
  "clone invariant",
);

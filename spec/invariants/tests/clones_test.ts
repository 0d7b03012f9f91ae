import { assertEquals } from "@std/assert";
import { CLONED_PAGE, THREE_COMMITS } from "../../testing/example_lines.ts";
import { alarmsOn, traceOf } from "../../testing/verdicts.ts";

const PAGES = "write,clone,snapshot,restore,restorable,backtrack,page,free,usage,delete-volume";
const AURORA = `${PAGES}; profile=aurora`;
const WALL = `${PAGES}; clock=wall error=10`;
const COLLECTS = "write,collect,clone,snapshot,restore,backtrack";

/** A commit at time `10 * lsn` that changes page 7, which is then stored in a physical page. */
const stored = (lsn: number, physical: string, volume = "v1") =>
  `write lsn=${lsn} pg=p0 prev=${lsn - 1} page=7 cpl commit time=${lsn}0 volume=${volume}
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
const ALL_COLLECTED = `${COLLECTED}\ncollect seg=b1 upto=3`;

/**
 * Each case has a description, the expected alarms of the clone invariants (K* and B6), the
 * declared kinds, and the lines.
 */
const cases: readonly (readonly [string, string, string, ...string[]])[] = [
  [
    "a clone keeps the page that its source has left",
    "K3a violated",
    PAGES,
    A,
    clone(1),
    B,
    free("A"),
  ],
  [
    "a page is free once both have left it",
    "",
    PAGES,
    A,
    clone(1),
    B,
    stored(2, "D", "v2"),
    free("A"),
  ],
  [
    "a clone of the past keeps the page of that position",
    "K3a violated",
    PAGES,
    A,
    B,
    clone(1),
    free("A"),
  ],
  ["a clone of the past does not keep later pages", "", PAGES, A, B, clone(1), C, free("B")],
  [
    "a clone of the past does not point at a page that was freed",
    "",
    PAGES,
    A,
    B,
    free("A"),
    clone(1),
    "page page=7 physical=A lsn=2 volume=v1",
  ],
  [
    "a clone of the past does not point at a page that was overwritten",
    "",
    PAGES,
    A,
    stored(2, "A"),
    clone(1),
    C,
    free("A"),
  ],
  [
    "a clone of a clone outlives both sources",
    "K3a violated",
    PAGES,
    A,
    clone(1),
    clone(1, "v2", "v3"),
    drop("v1"),
    drop("v2"),
    drop("other"),
    free("A"),
  ],
  [
    "a clone of a clone goes below the first fork",
    "K3a violated",
    PAGES,
    A,
    B,
    clone(2),
    clone(1, "v2", "v3"),
    drop("v1"),
    free("A"),
  ],
  ["a full copy shares nothing", "", PAGES, A, `${clone(1)} full`, B, free("A")],
  [
    "a page line without an LSN has the last record",
    "K3a violated",
    PAGES,
    ...[A, B].map((lines) => lines.replace(/(physical=.) lsn=./, "$1")),
    clone(1),
    free("A"),
  ],
  ["a snapshot keeps its page", "K3a violated", PAGES, A, SNAPSHOT, B, free("A")],
  ["a snapshot outlives its volume", "K3a violated", PAGES, A, SNAPSHOT, drop("v1"), free("A")],
  ["a deleted snapshot keeps nothing", "", PAGES, A, SNAPSHOT, B, drop("s"), free("A")],
  [
    "compaction may move the page of a snapshot",
    "",
    PAGES,
    A,
    SNAPSHOT,
    "page page=7 physical=D lsn=1 volume=v1",
    free("A"),
  ],
  [
    "a snapshot that is backed up needs no page",
    "",
    `${PAGES},stage`,
    "group pg=p0 members=a1 write=1/all read=1/all volume=v1",
    A,
    "stage seg=a1 upto=1 volume=v1",
    SNAPSHOT,
    B,
    free("A"),
  ],
  [
    "a restore window keeps its first state",
    "K3a violated",
    PAGES,
    A,
    B,
    "restorable earliest=15 latest=25 volume=v1",
    free("A"),
  ],
  [
    "a restore window keeps its later states",
    "K3a violated",
    PAGES,
    A,
    B,
    C,
    "restorable earliest=15 latest=30 volume=v1",
    free("B"),
  ],
  [
    "a restore window that has moved on keeps nothing",
    "",
    PAGES,
    A,
    B,
    "restorable earliest=20 latest=25 volume=v1",
    free("A"),
  ],
  [
    "a backtrack points at the pages of its position",
    "K3a violated",
    PAGES,
    A,
    B,
    "backtrack actual=1 volume=v1",
    free("A"),
  ],
  [
    "a backtrack releases the pages that it undoes",
    "",
    PAGES,
    A,
    B,
    "backtrack actual=1 volume=v1",
    free("B"),
  ],
  [
    "a deletion may precede a concurrent free",
    "K3a unknown",
    WALL,
    at(0, "a", CLONED_PAGE),
    at(50, "a", B),
    at(100, "b", free("A")),
    at(105, "a", drop("v2")),
  ],
  [
    "a deletion comes clearly after the free",
    "K3a violated",
    WALL,
    at(0, "a", CLONED_PAGE),
    at(50, "a", B),
    at(100, "b", free("A")),
    at(150, "a", drop("v2")),
  ],
  ["a page of the start state is freed", "K3a unknown", PAGES, "initial lsn=5", free("Z")],
  [
    "a page that a backtrack forward needs is no leak",
    "",
    `rewindable,${AURORA}`,
    A,
    B,
    "rewindable at=1 volume=v1",
    "backtrack actual=1 volume=v1",
    "end",
  ],
  ["a page from before the trace is freed", "K3a unknown", PAGES, stored(5, "A"), free("Z")],

  [
    "both volumes use one LSN for the shared page",
    "K1b violated",
    PAGES,
    A,
    clone(1),
    B,
    stored(2, "B", "v2"),
  ],
  ["the page of a snapshot is overwritten", "K1b violated", PAGES, A, SNAPSHOT, stored(2, "A")],
  ["the last sharer writes in place", "", PAGES, A, clone(1), drop("v1"), stored(2, "A", "v2")],
  [
    "a shared page catches up with a record that both have",
    "",
    PAGES,
    A,
    B.split("\n")[0]!,
    clone(2),
    "page page=7 physical=A lsn=2 volume=v1",
  ],
  [
    "a page holds the record of another page",
    "K1a violated",
    PAGES,
    A,
    "page page=8 physical=B lsn=1 volume=v1",
  ],

  [
    "a page that is left may be charged or not",
    "",
    PAGES,
    A,
    B,
    "usage of=v1 pages=1",
    "usage of=v1 pages=2",
  ],
  [
    "a page of a clone is not charged",
    "K3b violated",
    PAGES,
    A,
    clone(1),
    B,
    "usage of=v2 pages=1",
  ],
  ["another store need not free a page", "", PAGES, A, B, "end"],
  ["Aurora leaks a page", "K3c violated", AURORA, A, B, "end"],
  ["a snapshot's page is no leak", "", AURORA, A, SNAPSHOT, B, "end"],

  [
    "an LSN between two records is a state",
    "",
    PAGES,
    A,
    "write lsn=9 pg=p0 prev=1 cpl volume=v1",
    clone(5),
  ],
  ["a clone is made in the future", "K2a violated", PAGES, A, clone(2)],
  ["one segment still has the state", "", COLLECTS, COLLECTED, clone(1)],
  [
    "a backtrack goes below what all have collected",
    "K2b violated",
    COLLECTS,
    ALL_COLLECTED,
    "backtrack actual=1",
  ],
  [
    "a snapshot has the collected state",
    "",
    COLLECTS,
    COLLECTED,
    "snapshot name=s at=1",
    "collect seg=b1 upto=3",
    clone(1),
  ],
  [
    "a backup has the collected state",
    "",
    `${COLLECTS},stage`,
    ALL_COLLECTED,
    "stage seg=a1 upto=3",
    clone(1),
  ],
  [
    "a restore may use a backup that is not recorded",
    "K2b unknown",
    COLLECTS,
    ALL_COLLECTED,
    "restore of=db as=r at=1",
  ],
  [
    "a clone is made on a branch that a backtrack abandoned",
    "",
    `${PAGES},vdl`,
    A,
    B,
    "vdl lsn=2 volume=v1",
    "backtrack actual=1 volume=v1",
    clone(2),
  ],

  [
    "a deleted clone makes room for another",
    "",
    PAGES,
    "clone-limit clones=1",
    A,
    clone(1),
    drop("v2"),
    clone(1, "v1", "v3"),
  ],
  [
    "only Aurora has a limit of 15 clones",
    "",
    PAGES,
    A,
    ...Array.from({ length: 16 }, (_, i) => clone(1, "v1", `c${i}`)),
  ],
  [
    "Aurora has a limit of 15 clones",
    "K5 violated",
    AURORA,
    A,
    ...Array.from({ length: 16 }, (_, i) => clone(1, "v1", `c${i}`)),
  ],
  [
    "another store rewinds a clone past its origin",
    "",
    PAGES,
    A,
    clone(1),
    "backtrack actual=0 volume=v2",
  ],
];

for (const [situation, expected, kinds, ...lines] of cases) {
  Deno.test(`clones: ${situation}`, () => {
    const alarms = alarmsOn(traceOf(kinds, ...lines)).filter((alarm) => /^(K|B6)/.test(alarm));
    assertEquals(alarms.join(", "), expected);
  });
}

import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { recorderOf, TraceValidator } from "./consistency.ts";
import { TraceError } from "./error.ts";
import { printJson } from "./json.ts";
import { locate, parseLine } from "./parse.ts";

// Tests of the checks across lines, such as rejecting a name that no `group` line declares.

const KINDS = "write,receive,store,gossip,read,recovery,crash,partition,disk-loss,az-down,x-fsync";
const HEADER = [
  "trace version=2 clock=order profile=neighbours",
  `declares kinds=${KINDS},membership-epoch,pgmrpl,open,commit-acked,clone,restore`,
];
const GROUP = "group pg=p0 members=a1@A,b1@B,c1@C write=2/all read=2/all";

function follow(text: string): void {
  const validator = new TraceValidator("t");
  for (const located of locate(text)) validator.take(located);
  validator.finish();
}

const lines = (...body: readonly string[]) => [...HEADER, ...body, ""].join("\n");

function rejection(text: string): string {
  const error = assertThrows(() => follow(text), TraceError);
  return `${error.line}:${error.column} ${error.message.split("\n").at(-1)}`;
}

Deno.test("a lost disk need not name the volumes that have a segment on it", () => {
  const group = "group pg=p members=z write=1/all read=1/all volume=v";
  follow(lines(group, "disk-loss node=z"));
  assertThrows(() => follow(lines(group, "disk-loss node=y")), TraceError);
});

const STARTS_AT_ONE = "Expected an LSN of 1 or more; LSNs start at 1, and 0 means no record: " +
  "add one to every position in the trace";
const NEEDS_TERMS = "Expected no term in a trace without `terms`; " +
  "add `terms` to the `trace` line if LSNs are reused, or remove the field";

/** Inconsistent lines, and their errors. */
const REJECTED: readonly (readonly [why: string, line: string, says: string])[] = [
  ["a disk that is named twice", "disks nodes=d,d quorum=2", "4:13 Expected each disk once only"],
  ["a quorum of no disk", "disks nodes=d quorum=0", "4:22 Expected a quorum from 1 to 1"],
  ["a quorum of too many disks", "disks nodes=d quorum=2", "4:22 Expected a quorum from 1 to 1"],
  [
    "a segment that is misspelt",
    "store seg=al lsn=1",
    '4:11 Expected a segment that a `group` line names; did you mean "a1"?',
  ],
  [
    "a segment in capitals",
    "receive seg=B1 lsn=1",
    '4:13 Expected a segment that a `group` line names; did you mean "b1"?',
  ],
  [
    "a peer that is like no segment",
    "gossip seg=a1 from=node-17 lsn=1",
    '4:20 Expected a segment that a `group` line names; none names "node-17"',
  ],
  [
    "a responder of a recovery",
    "recovery vepoch=2 responders=a1,bi vcl=1 vdl=1 from=1 to=2",
    '4:33 Expected a segment that a `group` line names; did you mean "b1"?',
  ],
  [
    "a disk of nobody",
    "disk-loss node=z",
    '4:16 Expected a segment that a `group` line names; none names "z"',
  ],
  [
    "a segment of the initial state",
    "initial lsn=1 seg=al",
    '4:19 Expected a segment that a `group` line names; did you mean "a1"?',
  ],
  ["a record at LSN 0", "write lsn=0 pg=p0 prev=0", `4:11 ${STARTS_AT_ONE}`],
  ["a commit at LSN 0", "commit-acked txn=t scn=0", `4:24 ${STARTS_AT_ONE}`],
  [
    "a value of no page",
    "write lsn=1 pg=p0 prev=0 value=v",
    '4:33 Expected "page="; add the page that has this value',
  ],
  ["a term without `terms`", "store seg=a1 lsn=1 term=2", `4:25 ${NEEDS_TERMS}`],
  ["a parent's term without `terms`", "write lsn=1 pg=p0 prev=0 pterm=2", `4:32 ${NEEDS_TERMS}`],
  [
    "a group",
    "write lsn=1 pg=po prev=0",
    '4:16 Expected a group that a `group` line names; did you mean "p0"?',
  ],
  [
    "an AZ",
    "az-down az=a",
    '4:12 Expected an AZ that a `group` line names; did you mean "A"?',
  ],
  [
    "a segment of a volume that declares none",
    "store seg=a1 lsn=1 volume=v2",
    "4:11 Expected a segment that a `group` line of volume v2 names; no `group` line is of volume v2",
  ],
];

for (const [why, line, says] of REJECTED) {
  Deno.test(`${why} is rejected: ${line}`, () => {
    assertEquals(rejection(lines(GROUP, line)), says);
  });
}

Deno.test("the place is right in JSON, too", () => {
  const text = locate(lines(GROUP, "store seg=al lsn=1"))
    .map(({ event }) => `${printJson(event)}\n`).join("");
  assertEquals(
    rejection(text),
    '4:24 Expected a segment that a `group` line names; did you mean "a1"?',
  );
});

Deno.test("terms are accepted under `terms`", () => {
  follow(lines(GROUP, "write lsn=1 pg=p0 prev=0 term=2 pterm=1").replace("order", "order terms"));
});

Deno.test("a learner is a declared segment", () => {
  follow(lines(`${GROUP} learners=l1`, "store seg=l1 lsn=1"));
});

Deno.test("a cloned or restored volume inherits the names of its source, not the reverse", () => {
  const body = [`${GROUP} volume=a`, "clone of=a as=b at=0", "restore of=b as=c at=0"];
  const own = "group pg=p9 members=z write=1/all read=1/all volume=c";
  const uses = ["write lsn=1 pg=p0 prev=0 volume=c", "store seg=a1 lsn=1 volume=c"];
  follow(lines(own, ...body, ...uses, "store seg=z lsn=1 volume=c", "restore of=c as=a at=0"));
  assertEquals(
    rejection(lines(own, ...body, "store seg=z lsn=1 volume=b")),
    '7:11 Expected a segment that a `group` line of volume b names; none names "z"',
  );
});

Deno.test("`initial` comes before the first event of its volume", () => {
  const body = [GROUP, "initial lsn=0", "store seg=a1 lsn=1"];
  follow(lines(...body, "initial lsn=4 volume=v"));
  assertEquals(
    rejection(lines(...body, "initial lsn=4")),
    "6:1 Expected `initial` before the first event of its volume; move it above line 5",
  );
});

Deno.test("a name may be declared later, and stays declared", () => {
  const next = "group pg=p0 members=a1@A,b1@B,d1@D write=2/all read=2/all";
  follow(lines(GROUP, "gossip seg=d1 from=c1 lsn=1", next, "store seg=c1 lsn=2", "az-down az=C"));
});

Deno.test("volumes have segments and groups of their own, and the same AZs", () => {
  const body = [`${GROUP} volume=v1`, `${GROUP.replace("a1", "a9")} volume=v2`, "az-down az=A"];
  follow(lines(...body, "store seg=a1 lsn=1 volume=v1", "store seg=a9 lsn=1 volume=v2"));
  assertEquals(
    rejection(lines(...body, "store seg=a9 lsn=1 volume=v1")),
    '6:11 Expected a segment that a `group` line of volume v1 names; did you mean "a1"?',
  );
  assertEquals(
    rejection(lines(...body, "store seg=a1 lsn=1")),
    "6:11 Expected a segment that a `group` line names; no `group` line is without a volume",
  );
});

Deno.test("nothing is asked of nodes, of kinds of your own, or where nothing is declared", () => {
  follow(lines(GROUP, "crash node=writer", "partition nodes=a1,w", 'x-fsync x-seg="a7"'));
  follow(lines(GROUP, "open instance=r1 role=replica", "read page=7 at=1 instance=r1"));
  follow(lines("store seg=a7 lsn=1"));
});

Deno.test("many names that wait are looked at before the end", () => {
  const stores = Array.from({ length: 1001 }, (_, i) => `store seg=s${i} lsn=1`);
  const validator = new TraceValidator("t");
  const all = locate(lines(GROUP, ...stores));
  assertThrows(() => all.forEach((located) => validator.take(located)), TraceError, "t:4:11");
});

Deno.test("a page of two groups is rejected: names of pages are of the volume", () => {
  const other = GROUP.replace("p0", "p1").replaceAll(/([abc])1@/g, "$12@");
  const write = (lsn: number, pg: string, page: string, rest = "") =>
    `write lsn=${lsn} pg=${pg} prev=0 page=${page}${rest}`;
  const twice = lines(GROUP, other, write(1, "p0", "7"), write(2, "p1", "7"));
  const says = 'Expected a page of group p1; an earlier line writes page "7" to group p0';
  assertEquals(rejection(twice), `6:31 ${says}`);
  follow(
    lines(GROUP, other, write(1, "p0", "p0/7"), write(2, "p1", "p1/7"), write(3, "p0", "p0/7")),
  );
  follow(lines(write(1, "p0", "7", " volume=v1"), write(2, "p1", "7", " volume=v2")));
});

Deno.test("a group that is written to before it is added is left to an invariant, where growth is recorded", () => {
  const grows = (...body: readonly string[]) =>
    [HEADER[0], `${HEADER[1]},geometry-epoch`, GROUP, ...body, ""].join("\n");
  const write = "write lsn=1 pg=p1 prev=0";
  assertThrows(() => follow(grows(write)), TraceError, "Expected a group");
  follow(grows("geometry-epoch gepoch=1", write));
  assertThrows(() => follow(grows("geometry-epoch gepoch=1", "pgmrpl pg=p1 lsn=1")), TraceError);
  assertThrows(() => follow(grows("geometry-epoch gepoch=1 volume=v", write)), TraceError);
});

describe("who recorded a line", () => {
  for (
    const [line, node] of [
      ["store seg=a1 lsn=1 by=r", "r"],
      ["store seg=a1 lsn=1", "a1"],
      ["ack seg=a1 lsn=1 scl=1", "writer"],
      ["write lsn=1 pg=p0 prev=0 txn=t1", "writer"],
      ["commit-acked txn=t1", "client of t1"],
      ["open instance=w2 role=writer", "w2"],
      ["disk-loss node=a1", "a1"],
      ["az-down az=A", "network"],
    ] as const
  ) {
    it(`of \`${line}\` is ${node}`, () => assertEquals(recorderOf(parseLine(line)!), node));
  }
});

describe("the clock of a node", () => {
  const check = (error: string, ...lines: readonly string[]) => {
    const clocks = new TraceValidator("a.trace");
    const trace = ["trace version=1 clock=wall" + error, "declares kinds=vdl", ...lines, ""];
    for (const line of locate(trace.join("\n"))) clocks.take(line);
  };
  const back = ["vdl lsn=1 by=w t=200", "vdl lsn=1 by=w t=100"];

  it("may go back by less than clocks may differ", () => {
    check(" error=100", ...back);
    check(" error=0", "vdl lsn=1 by=w t=200", "vdl lsn=1 by=w2 t=100");
  });

  it("needs an error bound", () => {
    assertThrows(() => check("", ...back), TraceError, 'Expected "error=" with clock=wall; add');
  });

  it("is on every line but `end` and the header before the first time", () => {
    const timed = "vdl lsn=1 t=1";
    const header = "lal records=9";
    check(" error=1", header, timed, "end");
    for (const lines of [["vdl lsn=1"], [timed, header]]) {
      assertThrows(() => check(" error=1", ...lines), TraceError, 'Expected "t=" with clock=wall');
    }
  });

  it("counts no nanoseconds, beside which the error would be too small", () => {
    const line = "vdl lsn=1 by=w t=1790000000000000000";
    assertThrows(() => check(" error=100", line), TraceError, "this seems to be nanoseconds");
  });

  it("may not go back by more", () => {
    const { message } = assertThrows(() => check(" error=99", ...back), TraceError);
    assertEquals(message.split("\n"), [
      "a.trace:4:18",
      "> 4 | vdl lsn=1 by=w t=100",
      "                       ^~~",
      "Expected a time of 101 or later; the clock of w goes back by 100 us here, and the header says " +
      "that clocks differ by 99 us at most (error=99)",
    ]);
  });
});

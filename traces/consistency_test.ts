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

Deno.test("the trace validator accepts a new segment that enters an epoch and never becomes a member", () => {
  const filling = "gossip seg=a5 from=b1 lsn=1";
  assertThrows(() => follow(lines(GROUP, filling)), TraceError, "Expected a segment");
  follow(lines(GROUP, "membership-epoch pg=p0 mepoch=1 seg=a5", filling));
});

Deno.test("the trace validator accepts a disk-loss event that does not say which volume the disk belongs to", () => {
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
  [
    "a list of disks that names one disk twice",
    "disks nodes=d,d quorum=2",
    "4:13 Expected each disk once only",
  ],
  ["a disk quorum of 0", "disks nodes=d quorum=0", "4:22 Expected a quorum from 1 to 1"],
  [
    "a quorum that exceeds the number of disks",
    "disks nodes=d quorum=2",
    "4:22 Expected a quorum from 1 to 1",
  ],
  [
    "a misspelt name of a segment",
    "store seg=al lsn=1",
    '4:11 Expected a segment that a `group` line names; did you mean "a1"?',
  ],
  [
    "a segment's name in the wrong letter case",
    "receive seg=B1 lsn=1",
    '4:13 Expected a segment that a `group` line names; did you mean "b1"?',
  ],
  [
    "a record received from a segment that the trace never declares",
    "gossip seg=a1 from=node-17 lsn=1",
    '4:20 Expected a segment that a `group` line names; none names "node-17"',
  ],
  [
    "a recovery that lists an answer from a segment that the trace never declares",
    "recovery vepoch=2 responders=a1,bi vcl=1 vdl=1 from=1 to=2",
    '4:33 Expected a segment that a `group` line names; did you mean "b1"?',
  ],
  [
    "the loss of an undeclared disk",
    "disk-loss node=z",
    '4:16 Expected a segment that a `group` line names; none names "z"',
  ],
  [
    "an initial state for a segment that the trace never declares",
    "initial lsn=1 seg=al",
    '4:19 Expected a segment that a `group` line names; did you mean "a1"?',
  ],
  ["a record at LSN 0", "write lsn=0 pg=p0 prev=0", `4:11 ${STARTS_AT_ONE}`],
  ["a commit at LSN 0", "commit-acked txn=t scn=0", `4:24 ${STARTS_AT_ONE}`],
  [
    "a write with a value but no page",
    "write lsn=1 pg=p0 prev=0 value=v",
    '4:33 Expected "page="; add the page that has this value',
  ],
  ["a Raft term unless terms are enabled", "store seg=a1 lsn=1 term=2", `4:25 ${NEEDS_TERMS}`],
  [
    "a previous record's leader term (as in Raft) if the header does not enable terms",
    "write lsn=1 pg=p0 prev=0 pterm=2",
    `4:32 ${NEEDS_TERMS}`,
  ],
  [
    "a write to a protection group that the trace never declares",
    "write lsn=1 pg=po prev=0",
    '4:16 Expected a group that a `group` line names; did you mean "p0"?',
  ],
  [
    "an outage of an undeclared AZ",
    "az-down az=a",
    '4:12 Expected an AZ that a `group` line names; did you mean "A"?',
  ],
  [
    "an event of a segment in a volume for which the trace declares none",
    "store seg=a1 lsn=1 volume=v2",
    "4:11 Expected a segment that a `group` line of volume v2 names; no `group` line is of volume v2",
  ],
];

for (const [why, line, says] of REJECTED) {
  Deno.test(`the trace validator rejects ${why}`, () => {
    assertEquals(rejection(lines(GROUP, line)), says);
  });
}

Deno.test("the trace validator reports the line and column of an undeclared segment in JSON Lines", () => {
  const text = locate(lines(GROUP, "store seg=al lsn=1"))
    .map(({ event }) => `${printJson(event)}\n`).join("");
  assertEquals(
    rejection(text),
    '4:24 Expected a segment that a `group` line names; did you mean "a1"?',
  );
});

Deno.test("the trace validator accepts leader terms (as in Raft) on records if the trace header enables them", () => {
  follow(lines(GROUP, "write lsn=1 pg=p0 prev=0 term=2 pterm=1").replace("order", "order terms"));
});

Deno.test("the trace validator accepts events of a segment that is declared as a learner", () => {
  follow(lines(`${GROUP} learners=l1`, "store seg=l1 lsn=1"));
});

Deno.test("in a trace, a clone or restore inherits the segment names of its source, not the reverse", () => {
  const body = [`${GROUP} volume=a`, "clone of=a as=b at=0", "restore of=b as=c at=0"];
  const own = "group pg=p9 members=z write=1/all read=1/all volume=c";
  const uses = ["write lsn=1 pg=p0 prev=0 volume=c", "store seg=a1 lsn=1 volume=c"];
  follow(lines(own, ...body, ...uses, "store seg=z lsn=1 volume=c", "restore of=c as=a at=0"));
  assertEquals(
    rejection(lines(own, ...body, "store seg=z lsn=1 volume=b")),
    '7:11 Expected a segment that a `group` line of volume b names; none names "z"',
  );
});

Deno.test("the trace validator rejects a volume's initial state if it comes after that volume's first event", () => {
  const body = [GROUP, "initial lsn=0", "store seg=a1 lsn=1"];
  follow(lines(...body, "initial lsn=4 volume=v"));
  assertEquals(
    rejection(lines(...body, "initial lsn=4")),
    "6:1 Expected `initial` before the first event of its volume; move it above line 5",
  );
});

Deno.test("the trace validator accepts a segment that is declared later, or is no longer a member", () => {
  const next = "group pg=p0 members=a1@A,b1@B,d1@D write=2/all read=2/all";
  follow(lines(GROUP, "gossip seg=d1 from=c1 lsn=1", next, "store seg=c1 lsn=2", "az-down az=C"));
});

Deno.test("the trace validator keeps segment names separate for each volume, but shares AZ names", () => {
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

Deno.test("the trace validator does not require declarations of database nodes, nor of storage if none is declared", () => {
  follow(lines(GROUP, "crash node=writer", "partition nodes=a1,w", 'x-fsync x-seg="a7"'));
  follow(lines(GROUP, "open instance=r1 role=replica", "read page=7 at=1 instance=r1"));
  follow(lines("store seg=a7 lsn=1"));
});

Deno.test("the trace validator fails early, without reading to the end, once over 1,000 names are undeclared", () => {
  const stores = Array.from({ length: 1001 }, (_, i) => `store seg=s${i} lsn=1`);
  const validator = new TraceValidator("t");
  const all = locate(lines(GROUP, ...stores));
  assertThrows(() => all.forEach((located) => validator.take(located)), TraceError, "t:4:11");
});

Deno.test("the trace validator rejects a page that is written to two different protection groups of a volume", () => {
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

Deno.test("the trace validator accepts a write to an undeclared protection group only if the trace shows the volume can grow", () => {
  const grows = (...body: readonly string[]) =>
    [HEADER[0], `${HEADER[1]},geometry-epoch`, GROUP, ...body, ""].join("\n");
  const write = "write lsn=1 pg=p1 prev=0";
  assertThrows(() => follow(grows(write)), TraceError, "Expected a group");
  follow(grows("geometry-epoch gepoch=1", write));
  assertThrows(() => follow(grows("geometry-epoch gepoch=1", "pgmrpl pg=p1 lsn=1")), TraceError);
  assertThrows(() => follow(grows("geometry-epoch gepoch=1 volume=v", write)), TraceError);
});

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
  it(`the trace line \`${line}\` is attributed to "${node}" as the node that logged it`, () =>
    assertEquals(recorderOf(parseLine(line)!), node));
}

describe("a trace with wall-clock times needs plausible timestamps, within the clock skew that its header states", () => {
  const check = (error: string, ...lines: readonly string[]) => {
    const clocks = new TraceValidator("a.trace");
    const trace = ["trace version=1 clock=wall" + error, "declares kinds=vdl", ...lines, ""];
    for (const line of locate(trace.join("\n"))) clocks.take(line);
  };
  const back = ["vdl lsn=1 by=w t=200", "vdl lsn=1 by=w t=100"];

  it("the trace validator lets a node's clock go back by up to the clock skew that the header states", () => {
    check(" error=100", ...back);
    check(" error=0", "vdl lsn=1 by=w t=200", "vdl lsn=1 by=w2 t=100");
  });

  it("the trace validator rejects a trace with wall-clock times whose header states no maximum clock skew", () => {
    assertThrows(() => check("", ...back), TraceError, 'Expected "error=" with clock=wall; add');
  });

  it("the trace validator requires a timestamp on every event of a wall-clock trace", () => {
    const timed = "vdl lsn=1 t=1";
    const header = "lal records=9";
    check(" error=1", header, timed, "end");
    for (const lines of [["vdl lsn=1"], [timed, header]]) {
      assertThrows(() => check(" error=1", ...lines), TraceError, 'Expected "t=" with clock=wall');
    }
  });

  it("the trace validator rejects timestamps that look like nanoseconds", () => {
    const line = "vdl lsn=1 by=w t=1790000000000000000";
    assertThrows(() => check(" error=100", line), TraceError, "this seems to be nanoseconds");
  });

  it("the trace validator rejects a clock that goes back by more than the clock skew that the header states", () => {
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

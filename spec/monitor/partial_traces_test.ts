/** Short traces on which a fact must not assume what the recording leaves out. */
import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { TraceError } from "../../traces/mod.ts";
import { THREE_COPIES } from "../testing/example_lines.ts";
import { alarmsOn, traceOf, verdictOn } from "../testing/verdicts.ts";

const write = (lsn: number, prev: number, more = "") =>
  `write lsn=${lsn} pg=p0 prev=${prev} txn=t${lsn} cpl commit ${more}`.trim();

// deno-fmt-ignore
const CORRECT: readonly (readonly [name: string, kinds: string, ...lines: string[]])[] = [
  ["a former leader is elected again", "write,commit-acked",
    write(11, 0, "by=a"), write(21, 11, "by=b"), write(31, 21, "by=a"), "commit-acked txn=t31 scn=31 by=a"],
  ["a replaced writer writes its first record late", "write,recovery; profile=aurora", "initial lsn=0",
    "recovery vepoch=2 from=0 to=50 by=w2", write(1, 0, "by=w1"), write(51, 0, "by=w2")],
  ["an elected leader opens the volume with a record that the next one lacks", "write,vdl,recovery,open",
    write(11, 0), "recovery vepoch=2 from=11", "open instance=b role=writer vepoch=2", "recovery vepoch=3 from=0"],
  ["a segment stores a record while its node is down for another volume only",
    "write,store,crash,restart", `${THREE_COPIES} volume=v`,
    write(1, 0, "volume=v"), "crash node=a1 volume=w", "store seg=a1 lsn=1 volume=v"],
  ["the first record of the trace starts a leader term",
    "write; terms", write(7, 6, "term=2 pterm=1")],
  ["two leader terms have started before the trace began", "write,commit-acked; terms",
    write(3, 2, "term=1"), write(4, 3, "term=2"), "commit-acked txn=u scn=3 term=2"],
  ["a disk with the annulled range is lost before the first write",
    "write,truncate,recovery,disk-loss; profile=aurora",
    THREE_COPIES, "initial lsn=0", "truncate seg=a1 vepoch=2 from=0 to=50", "truncate seg=b1 vepoch=2 from=0 to=50",
    "recovery vepoch=2 from=0 to=50", "disk-loss node=a1", write(51, 0)],
  ["a replica gets the VDL of an unrecorded recovery",
    "write,vdl,replica-vdl; profile=aurora", write(1, 0), "replica-vdl instance=r lsn=1"],
];

describe("a correct run violates no invariant when only part of it is recorded", () => {
  for (const [name, ...trace] of CORRECT) {
    it(`no invariant is violated if ${name}`, () => {
      assertEquals(alarmsOn(traceOf(...trace)).filter((alarm) => alarm.endsWith("violated")), []);
    });
  }
});

it("the monitor cannot tell if a commit survived when a new writer lacks it and no recovery is logged", () => {
  const lines = [write(1, 0, "term=1"), write(2, 1, "term=2 pterm=1"), write(3, 1, "term=1")];
  const trace = traceOf("write,commit-acked; terms", ...lines, "commit-acked txn=t3 scn=3 term=1");
  assertEquals(verdictOn("D1a", trace), "unknown");
});

it("the monitor cannot tell if a deposed writer's acked commit survived when writes are not logged", () => {
  const recoveries = ["recovery vepoch=2 from=1 by=a", "recovery vepoch=3 from=1 by=b"];
  const trace = traceOf("recovery,commit-acked", ...recoveries, "commit-acked txn=t scn=2 by=a");
  assertEquals(verdictOn("D1a", trace), "unknown");
});

it("the monitor reports a violation if a replica reads a value that a recovery annulled", () => {
  const lost = (term: number) => [
    write(1, 0, `page=x value=a term=${term}`),
    `recovery vepoch=${term + 1} from=0`,
  ];
  const lines = ["open instance=r role=replica", ...lost(1), ...lost(2)];
  const trace = traceOf(
    "write,recovery,open,read; terms",
    ...lines,
    "read page=x instance=r value=a",
  );
  assertEquals(verdictOn("P7", trace), "violated");
});

it("the monitor rejects a trace that starts mid-log without giving its starting state", () => {
  const record = write(3, 2);
  const ack = "commit-acked txn=u scn=52";
  for (const lines of [[record, ack], [ack, record]]) {
    assertThrows(() => alarmsOn(traceOf("write,commit-acked", ...lines)), TraceError, "`initial`");
  }
});

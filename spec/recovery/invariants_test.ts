import { describe, it } from "@std/testing/bdd";
import { FULL_AND_TAIL, SIX_COPIES, THREE_COPIES, TWO_GROUPS } from "../example_traces.ts";
import { assertVerdict, expectVerdict, forEachSegment, type Verdict } from "../testing/verdicts.ts";

const write = (lsn: number, prev: number, rest = "cpl") =>
  `write lsn=${lsn} pg=p0 prev=${prev} ${rest}`;
const recovery = (points: string, vepoch = 2, responders = "a1,b1,c1") =>
  `recovery vepoch=${vepoch} responders=${responders} ${points}`;

describe("the VDL that a recovery computes", () => {
  const LOG = [write(1, 0), write(2, 1, ""), write(3, 2)];
  const expect = (expected: Verdict, points: string, ...lines: readonly string[]) =>
    assertVerdict(
      expected,
      "R2",
      "write,recovery",
      SIX_COPIES,
      ...lines.length > 0 ? lines : LOG,
      recovery(points),
    );

  it("is a CPL up to VCL, and what lies above it is annulled, no less and no more", () => {
    expect("holds 1", "vcl=3 vdl=3 from=3 to=13");
    expect("holds 1", "vcl=0 vdl=0 from=0 to=10");
    expect("VDL 2, which is no CPL", "vcl=2 vdl=2 from=2 to=12");
    expect("VDL 3, above its VCL 1", "vcl=1 vdl=3 from=3 to=13");
    expect("VDL 3, but annuls the LSNs above 1", "vcl=3 vdl=3 from=1 to=13");
    expect("VDL 9, which is no CPL", "vcl=9 vdl=9 from=9 to=19");
  });

  it("is no record that an earlier recovery annulled", () => {
    const first = recovery("vcl=2 vdl=1 from=1 to=11");
    const again = "recovery vepoch=3 responders=a1,b1,c1 vcl=3 vdl=3 from=3 to=13";
    assertVerdict("which is no CPL", "R2", "write,recovery", SIX_COPIES, ...LOG, first, again);
  });

  it("may lie below what is seen of the log", () => {
    const late = [write(20, 10), write(21, 20)];
    expect("holds 1", "vcl=9 vdl=7 from=7 to=30", ...late);
    expect("holds 1", "vcl=15 vdl=15 from=15 to=30", ...late);
    expect("no CPL", "vcl=20 vdl=20 from=20 to=30", write(15, 10), write(20, 15, ""));
    expect("unjudged", "vcl=20 vdl=20 from=20 to=30", write(20, 10, "")); // who marks none?
  });
});

describe("what a recovery annuls", () => {
  const kinds = "write,vdl,recovery,open";
  const LOG = ["lal records=10", write(1, 0), write(2, 1), write(3, 2)];
  const expect = expectVerdict("R5", kinds, SIX_COPIES, ...LOG);
  const cut = recovery("vcl=1 vdl=1 from=1 to=11");

  it("reaches as high as a writer can have got, told by LAL or by what was written", () => {
    expect("holds 1", cut);
    expect(/no LSN above 10.*as far as 11/, recovery("vcl=1 vdl=1 from=1 to=10"));
    expect(/no LSN above 2.*as far as 3/, recovery("vcl=1 vdl=1 from=1 to=2"));
    const blind = ["write,recovery", SIX_COPIES, write(1, 0), write(3, 1)] as const;
    assertVerdict("as far as 3", "R5", ...blind, recovery("vcl=1 vdl=1 from=1 to=2"));
    assertVerdict("holds 1", "R5", ...blind, recovery("vcl=1 vdl=1 from=1 to=3"));
    assertVerdict("holds 1", "R5", ...blind, recovery("vcl=3 vdl=3 from=3 to=3"));
  });

  it("need not grow as long as no writer opened the volume in between", () => {
    const next = (points: string) => recovery(points, 3);
    expect("holds 2", cut, next("vcl=1 vdl=1 from=1 to=11"));
    for (const opened of ["open instance=w role=writer", write(12, 1)]) {
      expect("as far as 21", cut, opened, next("vcl=1 vdl=1 from=1 to=20"));
    }
    expect("holds 3", cut, write(12, 1), next("vcl=1 vdl=1 from=1 to=21"));
  });

  it("is never given to a new record", () => {
    expect("LSN 11 is allocated, but the LSNs up to 11 are annulled", cut, write(11, 1));
    expect("holds 2", cut, write(12, 1));
  });

  it("may be given to a record by a writer that does not know yet, and nothing higher", () => {
    const two = ["open instance=w1 role=writer", cut, "open instance=w2 role=writer"];
    expect("holds 3", ...two, `${write(4, 3)} by=w1`, `${write(12, 1)} by=w2`);
    expect(/w1, which another.*above all annulled/, ...two, `${write(12, 3)} by=w1`);
  });
});

describe("a recovery after a recovery", () => {
  it("counts nothing that the one before annulled", () => {
    const first = recovery("vcl=2 vdl=1 from=1 to=11");
    const expect = (expected: Verdict, points: string) =>
      assertVerdict(
        expected,
        "R6",
        "write,recovery",
        SIX_COPIES,
        write(1, 0),
        first,
        write(12, 1),
        recovery(points, 3),
      );
    expect("holds 1", "vcl=1 vdl=1 from=1 to=21");
    expect("holds 1", "vcl=12 vdl=12 from=12 to=22");
    expect("VCL 2, which the recovery of volume epoch 2", "vcl=2 vdl=1 from=1 to=21");
    expect("VDL 11, which the recovery", "vcl=11 vdl=11 from=11 to=21");
  });

  it("that comes to its end late changes nothing, and is not judged", () => {
    const late = [recovery("vcl=5 vdl=5 from=5 to=25", 3), recovery("vcl=1 vdl=1 from=1 to=2", 2)];
    const lines = [SIX_COPIES, "vdl lsn=5", ...late, "vdl lsn=4"];
    assertVerdict("holds 2", "R7", "vdl,recovery", ...lines);
    assertVerdict("VDL falls from 5 to 4", "L8", "vdl,recovery", ...lines);
  });
});

describe("what a recovery keeps", () => {
  const kinds = "write,vdl,commit-acked,recovery,open,backtrack";
  const expect = expectVerdict("R7", kinds, SIX_COPIES);

  it("is all that was announced, acknowledged, or opened with", () => {
    const low = recovery("vcl=3 vdl=3 from=3 to=13", 3);
    expect("VDL 3, but VDL was 4", "vdl lsn=4", low);
    expect("t1 was acknowledged with SCN 4", "commit-acked txn=t1 scn=4", low);
    const opened = [recovery("vcl=4 vdl=4 from=4 to=14"), "open instance=w role=writer vepoch=2"];
    expect("VDL was 4", ...opened, low);
    expect("holds 2", opened[0]!, low);
    expect("holds 2", "vdl lsn=3", low);
  });

  it("may lie below what was announced in a history that a backtrack left", () => {
    const back = "backtrack target=2 actual=2";
    expect("holds 2", "vdl lsn=4", back, recovery("vcl=2 vdl=2 from=2 to=14"));
    expect("VDL was 2", "vdl lsn=4", back, recovery("vcl=1 vdl=1 from=1 to=14"));
  });

  it("is what a read quorum of every group has", () => {
    const heard = (expected: Verdict, responders: string, ...groups: readonly string[]) =>
      assertVerdict(
        expected,
        "R7",
        "recovery",
        ...groups,
        recovery("vcl=0 vdl=0 from=0 to=9", 2, responders),
      );
    heard("holds 1", "a1,b1,c1", SIX_COPIES);
    heard("hears only a1 and b1 of group p0", "a1,b1", SIX_COPIES);
    const two = TWO_GROUPS.split("\n");
    heard("holds 2", "a1,b1,b2,c2", ...two);
    heard("hears no segment of group p2", "a1,b1,c1", ...two);
    heard("only a2, b2 and c2", "a2,b2,c2", FULL_AND_TAIL);
  });

  it("is on a write quorum when the volume is opened", () => {
    const before = [write(1, 0), ...forEachSegment("store", "a1 b1 c1", "lsn=1"), write(2, 1)];
    const kinds = "write,store,gossip,recovery,open,promote";
    const opened = expectVerdict(
      "D2",
      kinds,
      SIX_COPIES,
      ...before,
      recovery("vcl=1 vdl=1 from=1 to=9"),
    );
    const open = "open instance=w2 role=writer vepoch=2";
    opened("opens the volume with VDL 1, but LSN 1 is durable on a1, b1 and c1", open);
    opened("r1 opens the volume", "promote instance=r1");
    opened("holds 1", "gossip seg=c2 from=a1 lsn=1", open, open);
    opened("unjudged", "open instance=r1 role=replica", write(10, 1));
    opened("unjudged", "open instance=w0 role=writer vepoch=1");
  });
});

/** What is refused of the old, and what is not: R1, R3 and R4. */

const KINDS =
  "write,receive,store,ack,gossip,coalesce,stage,scl,pgcl,vcl,vdl,volume-epoch,recovery,open,fence," +
  "crash,restart";
const CUT = "recovery vepoch=2 responders=a1,b1,c1 vcl=1 vdl=1 from=1 to=11";
const LOG = ["write lsn=1 pg=p0 prev=0 cpl", "write lsn=2 pg=p0 prev=1 cpl"];
const installed = (copies: string, vepoch = 2) =>
  copies.split(" ").map((seg) => `volume-epoch vepoch=${vepoch} seg=${seg}`);
const INSTALLED = installed("a1 a2 b1 c1");
const OPENED = [
  "open instance=w1 role=writer vepoch=1",
  CUT,
  "open instance=w2 role=writer vepoch=2",
];

describe("an annulled record", () => {
  const after = expectVerdict("R1", KINDS, SIX_COPIES, ...LOG, ...INSTALLED, CUT);
  const annulled = /annulled by the recovery of volume epoch 2/;

  it("is not touched by a copy that takes part in the new epoch", () => {
    for (
      const line of [
        "store seg=a1 lsn=2",
        "gossip seg=a1 from=c2 lsn=2",
        "gossip seg=c2 from=a1 lsn=2 vepoch=2",
        "coalesce seg=a1 lsn=2",
        "stage seg=a1 upto=2",
        "scl seg=a1 lsn=2",
        "store seg=c2 lsn=2 vepoch=2",
      ]
    ) {
      after(annulled, line);
    }
  });

  it("may be with a copy that was away, and counts nowhere", () => {
    const away = [
      "store seg=c2 lsn=2",
      "store seg=b2 lsn=2 vepoch=1",
      "gossip seg=c2 from=a1 lsn=2", // sent before a1 was fenced
      "gossip seg=b2 from=c2 lsn=2",
      "coalesce seg=c2 lsn=2",
      "scl seg=c2 lsn=2",
      "stage seg=c2 upto=2",
    ];
    after("unjudged", ...away);
    const back = ["volume-epoch vepoch=2 seg=c2", "scl seg=c2 lsn=1", "ack seg=c2 lsn=1 scl=1"];
    after("holds 2", ...away, ...back);
    for (const code of ["L2", "L8", "L9", "L11"]) {
      const lines = [SIX_COPIES, ...LOG, ...INSTALLED, CUT, ...away, ...back];
      assertVerdict(/^(holds|unjudged)/, code, KINDS, ...lines);
    }
    after(annulled, ...away, back[0]!, "scl seg=c2 lsn=2");
  });

  it("tells that a copy which is ahead of it has all below it", () => {
    const log = [SIX_COPIES, ...LOG, ...INSTALLED, CUT, "write lsn=12 pg=p0 prev=1 cpl"];
    const expect = (expected: Verdict, code: string, ...lines: readonly string[]) =>
      assertVerdict(expected, code, `${KINDS},collect`, ...log, ...lines);
    const staged = ["stage seg=c2 upto=2", "store seg=c2 lsn=1", "coalesce seg=c2 lsn=1"];
    expect("holds 1", "G2", ...staged, "collect seg=c2 upto=1");
    expect("staged its log up to 1 only", "G2", ...staged, "collect seg=c2 upto=2");
    const stored = "store seg=c2 lsn=12 vepoch=2";
    expect("holds 1", "L2", "scl seg=c2 lsn=2", stored, "scl seg=c2 lsn=12");
    expect("does not hold LSN 1", "L2", stored, "scl seg=c2 lsn=12");
  });

  it("is acknowledged to no writer but a replaced one", () => {
    const expect = (expected: Verdict, line: string) =>
      assertVerdict(expected, "R1", KINDS, SIX_COPIES, ...LOG, ...OPENED, line);
    expect(annulled, "ack seg=c2 lsn=2 scl=0");
    expect(annulled, "ack seg=c2 lsn=1 scl=2");
    expect(annulled, "ack seg=c2 lsn=2 scl=0 by=w2");
    expect("unjudged", "ack seg=c2 lsn=2 scl=0 by=w1");
    expect("unjudged", "ack seg=c2 lsn=2 scl=0 vepoch=1");
    for (const point of ["pgcl pg=p0", "vcl"]) {
      expect(annulled, `${point} lsn=2`);
      expect("unjudged", `${point} lsn=2 by=w1`);
    }
    expect(annulled, "vdl lsn=2 by=w1");
  });

  it("is none where a trace begins after the recovery", () => {
    const middle = ["write lsn=105 pg=p0 prev=100 cpl", "store seg=a1 lsn=105 vepoch=7"];
    for (const code of ["R1", "R2", "R3", "R5", "R6", "R7"]) {
      assertVerdict("unjudged", code, KINDS, SIX_COPIES, ...middle, "vdl lsn=105");
    }
  });
});

describe("a request of an older epoch", () => {
  const expect = expectVerdict("R3", KINDS, SIX_COPIES);
  const three = "volume-epoch vepoch=3 seg=a1";

  it("is refused by a copy that has installed a newer one", () => {
    for (
      const line of ["receive seg=a1 lsn=1", "store seg=a1 lsn=1", "gossip seg=b1 from=a1 lsn=1"]
    ) {
      expect("volume epoch 2, after a1 installed 3", three, `${line} vepoch=2`);
      expect("holds 1", three, `${line} vepoch=3`);
      expect("unjudged", three, line);
    }
    expect("holds 1", three, "fence seg=a1 vepoch=2");
  });

  it("is taken by the others, and what was taken before may be acknowledged later", () => {
    expect("unjudged", three, "store seg=b1 lsn=1 vepoch=2");
    expect("unjudged", three, "ack seg=a1 lsn=1 scl=1 vepoch=2");
    expect("unjudged", "volume-epoch vepoch=3", "store seg=a1 lsn=1 vepoch=2");
  });
});

describe("a volume epoch", () => {
  const expect = expectVerdict("R4", KINDS, SIX_COPIES);
  const [open, again] = [2, 3].map((vepoch) =>
    `open instance=w${vepoch} role=writer vepoch=${vepoch}`
  );

  it("is that of one recovery and one opening", () => {
    expect("holds 3", CUT, open!, CUT.replace("=2", "=3"), again!);
    expect("A recovery ends with volume epoch 2, which another had before", CUT, CUT);
    expect("is opened with volume", CUT, open!, "open instance=w9 role=writer vepoch=2");
    expect("which another had before", open!, CUT);
    expect("unjudged", open!, "open instance=r1 role=replica vepoch=2");
  });

  it("is installed on a write quorum of each group before the recovery ends", () => {
    const raised = "volume-epoch vepoch=2 instance=w2";
    expect("holds 2", raised, ...installed("a1 a2 b1 c1"), CUT);
    expect("of group p0 only a1, a2 and b1 installed", raised, ...installed("a1 a2 b1"), CUT);
    const two = [TWO_GROUPS, raised];
    const ended = (expected: Verdict, copies: string) =>
      assertVerdict(expected, "R4", KINDS, ...two, ...installed(copies), CUT);
    ended("holds 3", "a1 b1 b2 c2");
    ended("of group p2 only b2 installed", "a1 b1 b2");
    ended("of group p2 no segment installed", "a1 b1");
  });

  it("counts where a copy has gone on to a newer one", () => {
    const lines = [...installed("a1 a2 b1", 3), ...installed("c1")];
    expect("holds 2", "volume-epoch vepoch=2", ...lines, CUT);
  });

  it("may have been installed before a trace that starts in the middle", () => {
    const late = "write lsn=105 pg=p0 prev=100 cpl";
    expect("unjudged", late, "volume-epoch vepoch=2 seg=a1", CUT);
    expect("only a1 installed", LOG[0]!, "volume-epoch vepoch=2 seg=a1", CUT);
  });

  it("is not taken back by a writer that opens the volume with an older one", () => {
    const late = [CUT.replace("=2", "=3"), again!, "open instance=w2 role=writer vepoch=2"];
    expect("holds 2", ...late);
    assertVerdict(
      "w2, which another writer has replaced",
      "R5",
      KINDS,
      SIX_COPIES,
      ...late,
      "write lsn=12 pg=p0 prev=1 cpl by=w2",
    );
  });
});

const TRUNCATION_KINDS = "write,store,ack,vcl,volume-epoch,truncate,recovery,open,promote";
const expect = expectVerdict("R9", TRUNCATION_KINDS, THREE_COPIES);

const RAISED = "volume-epoch vepoch=2 instance=w2";
const OPENED_BY_W2 = "open instance=w2 role=writer vepoch=2";
const recovered = (vepoch: number, from = 1, to = 11) =>
  `recovery vepoch=${vepoch} responders=a1,b1 vcl=${from} vdl=${from} from=${from} to=${to}`;
const learn = (copies: string, vepoch = 2, from = 1, to = 11) =>
  forEachSegment("truncate", copies, `vepoch=${vepoch} from=${from} to=${to}`);

describe("what a recovery annuls", () => {
  it("is on a write quorum of every group before the volume is opened", () => {
    expect("holds 1", RAISED, ...learn("a1 c1"), recovered(2), OPENED_BY_W2);
    expect("but of group p0 only a1", RAISED, ...learn("a1"), recovered(2), OPENED_BY_W2);
    const two = (expected: Verdict, copies: string) =>
      assertVerdict(
        expected,
        "R9",
        TRUNCATION_KINDS,
        TWO_GROUPS,
        RAISED,
        ...learn(copies),
        recovered(2),
        OPENED_BY_W2,
      );
    two("holds 2", "a1 b1 a2 b2");
    two("but of group p2 only a2", "a1 b1 c1 a2");
  });

  it("may be learned after the recovery computed it, but not after the first write", () => {
    expect("holds 1", RAISED, recovered(2), ...learn("a1 b1"), OPENED_BY_W2);
    const write = "write lsn=12 pg=p0 prev=1 cpl";
    expect("LSN 12 is written, but of group p0 no segment", RAISED, recovered(2), write);
    expect("r1 opens the volume, but", RAISED, recovered(2), "promote instance=r1");
  });

  it("need not be told again to a copy that an earlier recovery told the same", () => {
    const raised = "volume-epoch vepoch=3 instance=w3";
    const before = [RAISED, ...learn("a1 b1"), recovered(2), raised];
    const next = [recovered(3), "open instance=w3 role=writer vepoch=3"];
    expect("holds 1", ...before, ...next);
    expect("volume epoch 3 annuls", ...before, recovered(3, 0, 20), next[1]!);
    expect("holds 1", ...before, ...learn("b1 c1", 3, 11, 20), recovered(3, 1, 20), next[1]!);
  });

  it("is not asked where it annuls nothing", () => {
    expect("unjudged", RAISED, recovered(2, 1, 1), OPENED_BY_W2);
    expect("but of group p0 no segment", RAISED, recovered(2, 1, 2), OPENED_BY_W2);
  });

  it("is not asked where copies may have learned it before anything was seen", () => {
    expect("unjudged", recovered(2), OPENED_BY_W2);
  });

  it("is not asked of a replica, nor of a writer that was too late", () => {
    const late = "open instance=w1 role=writer vepoch=1";
    const replica = "open instance=r1 role=replica";
    expect("unjudged", RAISED, recovered(2), late, replica);
  });
});

describe("a copy that is told again what an earlier recovery annulled", () => {
  it("keeps what lies above it, also where no store can be seen", () => {
    const lines = [
      ...["write lsn=1 pg=p0 prev=0 cpl", "ack seg=a1 lsn=1 scl=1", "ack seg=b1 lsn=1 scl=1"],
      ...[RAISED, ...learn("a1 b1"), recovered(2), OPENED_BY_W2, "write lsn=12 pg=p0 prev=1 cpl"],
      "ack seg=a1 lsn=12 scl=12 vepoch=2",
      ...learn("a1 b1", 3),
      "ack seg=b1 lsn=12 scl=12 vepoch=2",
    ];
    const blind = "write,ack,scl,vcl,volume-epoch,truncate,recovery,open";
    assertVerdict("holds 1", "L4", blind, THREE_COPIES, ...lines, "vcl lsn=12");
  });
});

/** What the invariants on log, points and commits say of a volume that was recovered. */

const writeLine = (lsn: number, prev: number, rest = "cpl") =>
  `write lsn=${lsn} pg=p0 prev=${prev} ${rest}`;
const RECOVERED_UP_TO_1 = "recovery vepoch=2 responders=a1,b1,c1 vcl=1 vdl=1 from=1 to=11";

describe("a record after a recovery", () => {
  it("links to the last that is left, however much of the log was seen", () => {
    const cut = "recovery vepoch=2 responders=a1,b1,c1 vcl=7 vdl=7 from=7 to=40";
    const late = [writeLine(20, 10), writeLine(21, 20), cut];
    assertVerdict("holds 1", "L7", "write,recovery", SIX_COPIES, ...late, writeLine(41, 7));
    const whole = [writeLine(1, 0), writeLine(2, 1), RECOVERED_UP_TO_1];
    assertVerdict("holds 2", "L7", "write,recovery", SIX_COPIES, ...whole, writeLine(12, 1));
    assertVerdict("LSN 1", "L7", "write,recovery", SIX_COPIES, ...whole, writeLine(12, 2));
  });

  it("links over the annulled ones in each chain: of its group, of the volume and of its block", () => {
    const before = [
      "write lsn=1 pg=p1 prev=0 vprev=0 page=7 pprev=0 cpl",
      "write lsn=2 pg=p2 prev=0 vprev=1 page=8 pprev=0 cpl",
      "write lsn=3 pg=p1 prev=1 vprev=2 page=7 pprev=1",
    ];
    const cut = "recovery vepoch=2 responders=a1,b1,a2,b2 vcl=2 vdl=2 from=2 to=12";
    const expect = (expected: Verdict, links: string) =>
      assertVerdict(
        expected,
        "L7",
        "write,recovery",
        TWO_GROUPS,
        ...before,
        cut,
        `write ${links} cpl`,
      );
    expect("holds 8", "lsn=13 pg=p1 prev=1 vprev=2 page=7 pprev=1");
    expect("in group p1 is LSN 1", "lsn=13 pg=p1 prev=3 vprev=2 page=7 pprev=1");
    expect("in the volume is LSN 2", "lsn=13 pg=p1 prev=1 vprev=3 page=7 pprev=1");
    expect("in block 7 is LSN 1", "lsn=13 pg=p1 prev=1 vprev=2 page=7 pprev=3");
  });

  it("may have an LSN up to LAL above the annulled ones, which reach to VDL + LAL themselves", () => {
    const lines = [SIX_COPIES, "lal records=10", writeLine(1, 0), "vdl lsn=1", RECOVERED_UP_TO_1];
    const expect = (expected: Verdict, lsn: number) =>
      assertVerdict(expected, "L6", "write,vdl,recovery", ...lines, writeLine(lsn, 1));
    expect("holds 2", 12);
    expect("holds 2", 21);
    expect("LSN 22 is allocated while VDL is 1 and LAL is 10", 22);
    const moved = [...lines, writeLine(12, 1), "vdl lsn=12"];
    assertVerdict("holds 3", "L6", "write,vdl,recovery", ...moved, writeLine(22, 12));
    assertVerdict("VDL is 12", "L6", "write,vdl,recovery", ...moved, writeLine(23, 12));
  });
});

describe("points after a recovery", () => {
  it("do not fall below it, whatever they were before", () => {
    const lines = [SIX_COPIES, "vcl lsn=3", "vdl lsn=1", RECOVERED_UP_TO_1];
    const expect = expectVerdict("L8", "vcl,vdl,recovery,open", ...lines);
    expect("holds 3", "vcl lsn=1", "vdl lsn=1", "vcl lsn=12");
    expect("VDL falls from 1 to 0", "vdl lsn=0");
  });

  it("leave an SCL where it was, or at the last record that is left of its group", () => {
    const records = [writeLine(1, 0), writeLine(2, 1), writeLine(5, 2)];
    const cut = "recovery vepoch=2 responders=a1,b1,c1 vcl=3 vdl=3 from=3 to=13";
    const expect = (expected: Verdict, before: number, after: number) =>
      assertVerdict(expected, "L8", "write,scl,recovery", ...[
        SIX_COPIES,
        ...records,
        `scl seg=a1 lsn=${before}`,
        cut,
        `scl seg=a1 lsn=${after}`,
      ]);
    expect("holds 1", 5, 2);
    expect("holds 1", 2, 2);
    expect("holds 1", 1, 2);
    expect("SCL of a1 falls from 2 to 1", 5, 1);
    expect("SCL of a1 falls from 2 to 1", 2, 1);
  });

  it("of the recovery itself are no announcements: they grow old", () => {
    const stored = (lsn: number) => forEachSegment("store", "a1 b1 b2 c1", `lsn=${lsn}`);
    const on = [writeLine(1, 0), ...stored(1), RECOVERED_UP_TO_1, writeLine(12, 1), ...stored(12)];
    const expect = (expected: Verdict, kinds: string) =>
      assertVerdict(expected, "L5", kinds, SIX_COPIES, ...on, "vdl lsn=12");
    expect("holds 1", "write,store,vdl,recovery");
    expect("VDL 12 is above VCL 1", "write,store,vcl,vdl,recovery");
  });

  it("may be told late by a replaced writer", () => {
    const opened = [
      "open instance=w1 role=writer",
      RECOVERED_UP_TO_1,
      "open instance=w2 role=writer",
    ];
    const expect = (expected: Verdict, by: string) =>
      assertVerdict(
        expected,
        "L8",
        "vdl,recovery,open",
        SIX_COPIES,
        ...opened,
        `vdl lsn=0 by=${by}`,
      );
    expect("unjudged", "w1");
    expect("VDL falls from 1 to 0", "w2");
  });

  it("count what is left as told to the writer: the recovery has asked the copies", () => {
    const left = [
      writeLine(1, 0),
      ...forEachSegment("store", "a1 b1 c1 c2", "lsn=1"),
      RECOVERED_UP_TO_1,
    ];
    const expect = expectVerdict("Q3", "write,store,ack,pgcl,recovery", SIX_COPIES, ...left);
    expect("holds 1", "pgcl pg=p0 lsn=1");
    const next = [writeLine(12, 1), ...forEachSegment("ack", "a1 b1 c1", "lsn=12 scl=12")];
    expect("counts LSN 12, which only a1, b1 and c1", ...next, "pgcl pg=p0 lsn=12");
  });

  it("do not count what copies told the writer before", () => {
    const told1 = [
      writeLine(1, 0),
      ...forEachSegment("ack", "a1 b1 c1 c2", "lsn=1 scl=1"),
      RECOVERED_UP_TO_1,
      writeLine(12, 1),
    ];
    const late = forEachSegment("ack", "a1 b1 c1 c2", "lsn=1 scl=1 vepoch=1");
    const expect = (expected: Verdict, ...lines: readonly string[]) =>
      assertVerdict(
        expected,
        "Q3",
        "write,ack,pgcl,recovery",
        SIX_COPIES,
        ...told1,
        ...lines,
        "pgcl pg=p0 lsn=12",
      );
    expect("LSN 12, which no segment acknowledged", ...late);
    expect("holds 1", ...forEachSegment("ack", "a1 b1 c1 c2", "lsn=12 scl=12 vepoch=2"));
  });

  it("take a recovery at its word where no store can be seen", () => {
    const acked = [
      writeLine(1, 0, "txn=t1 cpl commit"),
      ...forEachSegment("ack", "a1 b1", "lsn=1 scl=1"),
    ];
    const next = [
      writeLine(12, 1, "txn=t2 cpl commit"),
      ...forEachSegment("ack", "a1 a2 b1 c1", "lsn=12 scl=0"),
    ];
    const acknowledged = "commit-acked txn=t2";
    for (const [code, last] of [["L4", "vcl lsn=12"], ["C2", acknowledged], ["D1", acknowledged]]) {
      const expect = (expected: Verdict, ...lines: readonly string[]) =>
        assertVerdict(
          expected,
          code!,
          "write,ack,scl,vcl,commit-acked,recovery",
          SIX_COPIES,
          ...lines,
          ...next,
          last!,
        );
      expect("holds 1", ...acked, RECOVERED_UP_TO_1);
      expect(/^(?!holds)/, ...acked);
    }
  });
});

describe("a commit", () => {
  const kinds = "write,store,commit-requested,commit-acked,crash,recovery";
  const ASKED = ["commit-requested txn=t1", writeLine(1, 0, "txn=t1 cpl commit")];
  const LOST = ["commit-requested txn=t2", writeLine(2, 1, "txn=t2 cpl commit")];
  const stored = (lsn: number) => forEachSegment("store", "a1 b1", `lsn=${lsn}`);

  it("that nobody was told of may be left by a recovery, or not: no answer is required", () => {
    const lines = [...ASKED, ...stored(1), ...LOST, RECOVERED_UP_TO_1];
    assertVerdict("unjudged", "C4", kinds, THREE_COPIES, ...lines, "end");
    assertVerdict("unjudged", "D1", kinds, THREE_COPIES, ...lines, "end");
  });

  it("whose record was annulled may be asked for again, and has another SCN then", () => {
    const again = ["commit-requested txn=t2", writeLine(12, 1, "txn=t2 cpl commit"), ...stored(12)];
    const lines = [...ASKED, ...stored(1), ...LOST, RECOVERED_UP_TO_1];
    const expect = (expected: Verdict, code: string, ...more: readonly string[]) =>
      assertVerdict(expected, code, kinds, THREE_COPIES, ...lines, ...more);
    expect("holds 1", "C3", ...again, "commit-acked txn=t2 scn=12");
    expect("SCN 2, but its SCN is 12", "C3", ...again, "commit-acked txn=t2 scn=2");
    expect("t2 was never acknowledged", "C4", ...again, "end");
    // Asked for again, and not written again: it waits for a record that does not exist yet.
    expect("unjudged", "C4", "commit-requested txn=t2", writeLine(12, 1), ...stored(12), "end");
  });
});

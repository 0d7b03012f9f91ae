import { describe, it } from "@std/testing/bdd";
import { SIX_COPIES, THREE_COPIES, TWO_GROUPS } from "../example_traces.ts";
import { assertVerdict, expectVerdict, forEachSegment, type Verdict } from "../testing/verdicts.ts";

const write = (lsn: number, prev: number, rest = "cpl") =>
  `write lsn=${lsn} pg=p0 prev=${prev} ${rest}`;

/** Figure 3 of S18: odd LSNs in one group, even ones in the other. */
const FIGURE_3 = [
  "group pg=1 members=A1@A,B1@B,C1@C,D1@A,E1@B,F1@C write=4/all read=3/all",
  "group pg=2 members=A2@A,B2@B,C2@C,D2@A,E2@B,F2@C write=4/all read=3/all",
  ...[100, 101, 102, 103, 104, 105, 106, 107].map((lsn) =>
    `write lsn=${lsn} pg=${lsn % 2 === 1 ? 1 : 2} prev=${lsn - 2} cpl`
  ),
  ...Object.entries({
    A1: [101, 105],
    B1: [101, 103, 105],
    C1: [101, 103, 105, 107],
    D1: [101, 103, 107],
    E1: [101, 103, 107],
    F1: [101, 107],
    A2: [100, 102, 104, 106],
    B2: [100, 104, 106],
    C2: [100, 102],
    D2: [100, 104],
    E2: [100, 102],
    F2: [100, 102, 104, 106],
  }).flatMap(([seg, lsns]) => lsns.map((lsn) => `store seg=${seg} lsn=${lsn}`)),
];

describe("Figure 3 of the 2018 paper", () => {
  const kinds = "write,store,scl,pgcl,vcl";
  const expect = (expected: Verdict, code: string, ...lines: readonly string[]) =>
    assertVerdict(expected, code, kinds, ...FIGURE_3, ...lines);

  it("has PGCL 103 and 104, record by record", () => {
    expect("holds 2", "L3", "pgcl pg=1 lsn=103", "pgcl pg=2 lsn=104");
    expect(
      "passes LSN 105, which is durable on A1, B1 and C1",
      "L3",
      "pgcl pg=1 lsn=105",
    );
    expect(
      "passes LSN 106, which is durable on A2, B2 and F2",
      "L3",
      "pgcl pg=2 lsn=106",
    );
  });

  it("has VCL 104", () => {
    expect("holds 1", "L4", "vcl lsn=104");
    expect("VCL 105 passes LSN 105 of group 1", "L4", "vcl lsn=105");
  });

  it("has the SCLs that it prints", () => {
    const scls =
      "A1=101 B1=105 C1=107 D1=103 E1=103 F1=101 A2=106 B2=100 C2=102 D2=100 E2=102 F2=106";
    const lines = scls.split(" ").map((word) => `scl seg=${word.replace("=", " lsn=")}`);
    expect("holds 12", "L2", ...lines);
    expect("SCL 104, but does not hold LSN 102", "L2", "scl seg=B2 lsn=104");
  });
});

describe("an SCL", () => {
  const kinds = "write,store,scl,ack,gossip,disk-loss,crash";
  const expect = expectVerdict("L2", kinds, SIX_COPIES, write(1, 0), write(2, 1));

  it("may not have a gap in an acknowledgement either", () => {
    expect("does not hold LSN 1", "store seg=a1 lsn=2", "ack seg=a1 lsn=2 scl=2");
    expect("holds 1", "store seg=a1 lsn=2", "ack seg=a1 lsn=2 scl=0");
  });

  it("counts what gossip fetched", () => {
    const fetched = ["store seg=a1 lsn=2", "gossip seg=a1 from=b1 lsn=1", "scl seg=a1 lsn=2"];
    expect("holds 1", ...fetched);
  });

  it("may not lie between records or above them", () => {
    const all = ["store seg=a1 lsn=1", "store seg=a1 lsn=2"];
    expect("its chain ends at 2", ...all, "scl seg=a1 lsn=3");
  });

  it("may lag while records are not sorted, and not at the end", () => {
    const lag = [
      ...forEachSegment("store", "a1", "lsn=1"),
      ...forEachSegment("store", "a1", "lsn=2"),
      "scl seg=a1 lsn=1",
    ];
    expect("holds 1", ...lag);
    expect("left with SCL 1, but holds its chain up to 2", ...lag, "end");
    expect("holds 1", ...lag, "crash node=a1", "end");
  });

  it("starts again after a lost disk, but for reports that were under way", () => {
    const lost = ["store seg=a1 lsn=1", "disk-loss node=a1"];
    expect("holds 1", ...lost, "ack seg=a1 lsn=1 scl=1");
    expect("does not hold LSN 1", ...lost, "scl seg=a1 lsn=2");
  });

  it("below the start of the trace says nothing", () => {
    const late = [THREE_COPIES, write(105, 103), "scl seg=a1 lsn=90"];
    assertVerdict("unjudged", "L2", kinds, ...late);
    assertVerdict("holds 1", "L2", kinds, ...late, "store seg=b1 lsn=105", "scl seg=b1 lsn=105");
  });
});

describe("points", () => {
  it("may not speak for LSNs that nobody allocated", () => {
    const kinds = "write,store,pgcl,vcl";
    const lines = [THREE_COPIES, write(1, 0), ...forEachSegment("store", "a1 b1", "lsn=1")];
    assertVerdict("above LSN 1, the highest", "L3", kinds, ...lines, "pgcl pg=p0 lsn=2");
    assertVerdict("above LSN 1, the highest", "L4", kinds, ...lines, "vcl lsn=2");
  });

  it("bound VDL by VCL, announced or proved", () => {
    const lines = [
      THREE_COPIES,
      write(1, 0),
      write(2, 1),
      ...forEachSegment("store", "a1 b1", "lsn=1"),
    ];
    assertVerdict("VDL 2 is above VCL 1", "L5", "write,store,vdl", ...lines, "vdl lsn=2");
    assertVerdict("above", "L5", "write,vcl,vdl", ...lines.slice(0, 3), "vcl lsn=1", "vdl lsn=2");
    assertVerdict("holds 2", "L5", "write,store,vdl", ...lines, "vdl lsn=1", "vdl lsn=1");
  });

  it("make VDL the LSN of a record", () => {
    const lines = [THREE_COPIES, write(1, 0), write(5, 1), "vcl lsn=5"];
    assertVerdict("which is no CPL", "L5", "write,vcl,vdl", ...lines, "vdl lsn=3");
    assertVerdict("holds 1", "L5", "write,vcl,vdl", ...lines, "vdl lsn=0");
  });

  it("never fall, each kind on its own", () => {
    const kinds = "scl,pgcl,vcl,vdl,pgmrpl,volume-epoch,membership-epoch,geometry-epoch,recovery";
    const expect = expectVerdict("L8", kinds, SIX_COPIES);
    for (const point of ["scl seg=a1", "pgcl pg=p0", "vcl", "vdl", "pgmrpl pg=p0 lsn"]) {
      const at = (lsn: number) => point.endsWith("lsn") ? `${point}=${lsn}` : `${point} lsn=${lsn}`;
      expect("holds 2", at(5), at(5), at(6));
      expect("falls from 5 to 4", at(5), at(4));
    }
    for (
      const epoch of [
        "volume-epoch vepoch=",
        "geometry-epoch gepoch=",
        "membership-epoch pg=p0 mepoch=",
      ]
    ) {
      expect("holds 1", `${epoch}1`, `${epoch}2`);
      expect("falls from 2 to 1", `${epoch}2`, `${epoch}1`);
    }
    expect("unjudged", "scl seg=a1 lsn=5", "scl seg=b1 lsn=4");
    expect("unjudged", "pgmrpl pg=p0 lsn=5 instance=w", "pgmrpl pg=p0 lsn=4 instance=r");
    expect("falls from 5 to 4", "pgmrpl pg=p0 lsn=5 by=w", "pgmrpl pg=p0 lsn=4 by=w");
  });

  it("may fall with a recovery", () => {
    const recovery = "recovery vepoch=2 responders=a1,b1,c1 vcl=5 vdl=4 from=4 to=14";
    const lines = ["vcl lsn=7", "scl seg=a1 lsn=7", recovery, "vcl lsn=4", "scl seg=a1 lsn=4"];
    assertVerdict("holds 2", "L8", "vcl,scl,recovery", SIX_COPIES, ...lines);
  });

  const KINDS = "scl,volume-epoch,membership-epoch,store,crash,restart,az-down,az-up,disk-loss";

  it("may fall where a segment starts again, which then goes on from there", () => {
    const expect = expectVerdict("L8", KINDS, SIX_COPIES, "scl seg=a1 lsn=5");
    const [lower, lowest] = ["scl seg=a1 lsn=4", "scl seg=a1 lsn=3"];
    for (const back of ["restart node=a1", "crash node=a1", "az-down az=A", "disk-loss node=a1"]) {
      expect(back.startsWith("disk") ? "unjudged" : "holds 1", back, lower);
      expect("falls from 4 to 3", back, lower, lowest);
    }
    expect("holds 2", "restart node=a1", lower, "scl seg=a1 lsn=6");
    for (const elsewhere of ["restart node=b1", "az-down az=B", "disk-loss node=a2"]) {
      expect("falls from 5 to 4", elsewhere, lower);
    }
  });

  it("may fall where the disk that kept an epoch is lost, and not with a restart", () => {
    const of = (epoch: number) => `volume-epoch vepoch=${epoch} seg=a1`;
    const member = (epoch: number) => `membership-epoch pg=p0 mepoch=${epoch} seg=a1`;
    for (const at of [of, member]) {
      const expect = expectVerdict("L8", KINDS, SIX_COPIES, at(3));
      expect("holds 1", "disk-loss node=a1", "restart node=a1", at(1));
      expect("falls from 2 to 1", "disk-loss node=a1", at(2), at(1));
      expect("falls from 3 to 1", "restart node=a1", at(1));
      expect("falls from 3 to 1", "disk-loss node=b1", at(1));
    }
    const request = "store seg=a1 lsn=1 vepoch=1";
    assertVerdict("after a1 installed 3", "R3", KINDS, SIX_COPIES, of(3), request);
    assertVerdict("unjudged", "R3", KINDS, SIX_COPIES, of(3), "disk-loss node=a1", request);
  });

  it("may fall where an instance that kept an epoch in memory starts again", () => {
    const at = (epoch: number) => `membership-epoch pg=p0 mepoch=${epoch} instance=w`;
    const expect = expectVerdict("L8", KINDS, SIX_COPIES, at(2));
    expect("unjudged", "restart node=w", at(1));
    expect("falls from 2 to 1", "restart node=r1", at(1));
  });
});

describe("the log", () => {
  it("is allocated in order", () => {
    assertVerdict("LSN 2 is allocated after", "L1", "write", SIX_COPIES, write(3, 0), write(2, 3));
    assertVerdict("already names a record", "L1", "write", SIX_COPIES, write(3, 0), write(3, 0));
  });

  it("never gives out again what a recovery annulled", () => {
    const recovery = "recovery vepoch=2 responders=a1,b1,c1 vcl=1 vdl=1 from=1 to=11";
    const lines = [SIX_COPIES, "lal records=10", write(1, 0), write(2, 1), recovery];
    assertVerdict("LSN 2 is allocated after LSN 11", "L1", "write,recovery", ...lines, write(2, 1));
    assertVerdict("holds 3", "L1", "write,recovery", ...lines, write(12, 1));
    assertVerdict("holds 2", "L7", "write,recovery", ...lines, write(12, 1));
    assertVerdict(/the record before it.*LSN 1/, "L7", "write,recovery", ...lines, write(12, 2));
  });

  it("links each record to the one before it in the volume and in its block", () => {
    const first = "write lsn=1 pg=p1 prev=0 vprev=0 page=7 cpl";
    const expect = (expected: Verdict, line: string) =>
      assertVerdict(expected, "L7", "write", TWO_GROUPS, first, line);
    expect("holds 2", "write lsn=2 pg=p2 prev=0 vprev=1 cpl");
    expect("holds 3", "write lsn=2 pg=p1 prev=1 vprev=1 page=7 pprev=1 cpl");
    expect("in the volume is LSN 1", "write lsn=2 pg=p2 prev=0 vprev=0 cpl");
    expect("in block 7 is LSN 1", "write lsn=2 pg=p1 prev=1 page=7 pprev=0 cpl");
    expect("is the first record of group p2", "write lsn=2 pg=p2 prev=1 cpl");
  });

  it("may start in the middle: the first link of each group is taken as it is", () => {
    const lines = [TWO_GROUPS, "write lsn=105 pg=p1 prev=103 cpl"];
    assertVerdict("unjudged", "L7", "write", ...lines, "write lsn=106 pg=p2 prev=104 cpl");
    assertVerdict("holds 1", "L7", "write", ...lines, "write lsn=107 pg=p1 prev=105 cpl");
  });

  it("stays within LAL of what is durable, wherever the trace starts", () => {
    const expect = expectVerdict("L6", "write,vdl", SIX_COPIES, "lal records=2");
    expect("holds 2", write(105, 103), write(106, 105).replace("106", "105"));
    expect("LSN 106 is allocated while VDL is 103", write(105, 103), write(106, 105));
    expect("holds 2", write(105, 103), "vdl lsn=105", write(107, 105));
  });
});

describe("an acknowledgement", () => {
  it("speaks for what is on disk, gossip and a disk that was lost since included", () => {
    const expect = expectVerdict(
      "L9",
      "write,receive,store,gossip,ack,disk-loss",
      SIX_COPIES,
      write(1, 0),
    );
    expect("holds 1", "gossip seg=a1 from=b1 lsn=1", "ack seg=a1 lsn=1 scl=1");
    const lost = ["store seg=a1 lsn=1", "disk-loss node=a1", "ack seg=a1 lsn=1 scl=1"];
    expect("holds 1", ...lost);
    expect("not durable on it", "store seg=b1 lsn=1", "ack seg=a1 lsn=1 scl=0");
  });
});

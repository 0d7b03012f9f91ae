import { describe, it } from "@std/testing/bdd";
import { AFTER_REPLACEMENT, JOINT_MEMBERSHIP, SIX_COPIES, THREE_COPIES } from "./example_traces.ts";
import { assertVerdict, expectVerdict, forEachSegment, type Verdict } from "./testing/verdicts.ts";

/** Traces that once were refused, and should not have been. */

describe("a change of members while acknowledgements are under way", () => {
  const RECORD = "write lsn=1 pg=p0 prev=0 cpl";
  const CHANGED = "group pg=p0 members=a1@A,a2@A,b1@B,b2@B,c1@C,c3@C write=4/all read=3/all";
  const ON = "a1 a2 b1 c2";
  const expect = (expected: Verdict, ...lines: readonly string[]) =>
    assertVerdict(
      expected,
      "Q3",
      "write,store,ack,pgcl",
      SIX_COPIES,
      RECORD,
      ...lines,
      "pgcl pg=p0 lsn=1",
    );
  const stored = (copies: string) => forEachSegment("store", copies, "lsn=1");
  const acked = (copies: string) => forEachSegment("ack", copies, "lsn=1 scl=1");

  it("takes back nothing that was acknowledged before it", () => {
    expect("holds 1", ...stored(ON), ...acked(ON), CHANGED);
  });

  it("lets former members acknowledge a record that was durable before it", () => {
    expect("holds 1", ...stored(ON), ...acked("a1 a2"), CHANGED, ...acked("b1 c2"));
  });

  it("does not let one that has left help a record over its write quorum", () => {
    const late = [...stored("a1 a2 b1"), CHANGED, ...stored("c2"), ...acked(ON)];
    expect("only a1, a2 and b1 acknowledged", ...late);
    expect("holds 1", ...late, ...stored("c3"), ...acked("c3"));
  });
});

describe("a commit whose writer is gone before it answers", () => {
  const kinds =
    "write,store,commit-requested,commit-acked,crash,restart,freeze,thaw,open,promote," +
    "recovery,partition,heal";
  const [first, second] = [1, 2].map((n) => [
    `commit-requested txn=t${n}`,
    `write lsn=${n} pg=p0 prev=${n - 1} txn=t${n} cpl commit`,
    ...forEachSegment("store", "a1 b1", `lsn=${n}`),
  ]);
  const expect = (expected: Verdict, ...lines: readonly string[]) =>
    assertVerdict(expected, "C4", kinds, THREE_COPIES, ...lines, "end");
  const unanswered = /t1 was never acknowledged/;

  it("needs no answer, whatever tells that it is gone", () => {
    const recovery = "recovery vepoch=2 responders=a1,b1 vcl=1 vdl=1 from=1 to=9";
    expect(unanswered, ...first!);
    for (const gone of ["crash node=w", "promote instance=r1", recovery]) {
      expect("unjudged", ...first!, gone);
    }
    const opened = ["open instance=w role=writer", ...first!];
    expect(unanswered, ...opened);
    expect("unjudged", ...opened, "crash node=w", "restart node=w");
    expect("unjudged", ...opened, "open instance=w2 role=writer");
  });

  it("needs none from a writer that does not answer to the end, and one from a writer that may", () => {
    expect("unjudged", ...first!, "freeze node=w");
    expect(unanswered, ...first!, "freeze node=w", "thaw node=w");
    expect("unjudged", ...first!, "partition nodes=w");
    expect(unanswered, ...first!, "partition nodes=w", "heal");
  });

  it("is not confused by the crash of a copy, of a replica, or of another than the writer", () => {
    expect(unanswered, ...first!, "crash node=c1");
    expect(unanswered, "open instance=r1 role=replica", ...first!, "crash node=r1");
    expect(
      unanswered,
      "instance name=r1",
      "open instance=w role=writer",
      ...first!,
      "crash node=r1",
    );
  });

  it("does not excuse those that the next writer is asked for", () => {
    expect("t2 was never ack", ...first!, "crash node=w", "restart node=w", ...second!);
    expect("holds 1", ...first!, "crash node=w", ...second!, "commit-acked txn=t2");
  });
});

describe("the PGMRPL of an instance that crashed", () => {
  const announced = ["pgmrpl pg=p0 lsn=7 instance=w", "pgmrpl pg=p0 lsn=5 instance=r1"];
  const upto = (expected: Verdict, lsn: number, ...lines: readonly string[]) =>
    assertVerdict(expected, "G1", "collect,pgmrpl,crash,restart,freeze", ...[
      THREE_COPIES,
      ...announced,
      ...lines,
      `collect seg=a1 upto=${lsn}`,
    ]);

  it("holds nothing back, until it announces one again", () => {
    upto("above the PGMRPL 5", 7);
    upto("holds 1", 7, "crash node=r1");
    upto("above the PGMRPL 7", 8, "crash node=r1");
    upto("holds 1", 7, "crash node=r1", "restart node=r1");
    const back = ["crash node=r1", "restart node=r1", "pgmrpl pg=p0 lsn=6 instance=r1"];
    upto("above the PGMRPL 6", 7, ...back);
    upto("above the PGMRPL 5", 7, "freeze node=r1");
  });

  it("leaves nothing to judge by where every instance is gone", () => {
    upto("unjudged", 9, "crash node=r1", "crash node=w");
  });
});

describe("what a recorder that sees less cannot know", () => {
  it("is which replicas are gone, where no crash can be seen", () => {
    const replicas = Array.from({ length: 16 }, (_, nth) => `open instance=r${nth} role=replica`);
    assertVerdict("unjudged", "V5", "open,write", ...replicas);
    assertVerdict("as replica number 16", "V5", "open,crash,promote", ...replicas);
    const tiers = ["instance name=r1 tier=1", "instance name=r2 tier=0"];
    const line = [...tiers, replicas[1]!, replicas[2]!, "promote instance=r1"];
    assertVerdict("unjudged", "E2", "open,promote", ...line);
    assertVerdict("r2, of tier 0, is passed over", "E2", "open,promote,crash", ...line);
  });

  it("is which pages a replica still has, where it is not told what leaves a cache", () => {
    const lines = [
      "open instance=r1 role=replica",
      ...[7, 8].map((page) => `read page=${page} at=0 seg=a1 instance=r1`),
      "write lsn=1 pg=p0 prev=0 page=7",
      "write lsn=2 pg=p0 prev=1 page=8 cpl",
      "write lsn=3 pg=p0 prev=2 page=7 cpl",
      "apply instance=r1 lsn=1",
      "apply instance=r1 lsn=3  # or has page 8 left the cache?",
    ];
    const expect = (expected: Verdict, kinds: string) =>
      assertVerdict(expected, "V2", kinds, THREE_COPIES, ...lines);
    expect("unjudged", "write,open,apply,read");
    expect("applies LSN 3 before LSN 2", "write,open,apply,read,cache");
  });

  it("is whether the volume of a name is gone, where no deletion can be seen", () => {
    const lines = [
      "write lsn=1 pg=p0 prev=0 page=x cpl",
      ...["restore of=db as=test at=1", "restore of=db as=test at=1"],
    ];
    assertVerdict("holds 1", "T2", "write,restore", ...lines);
    assertVerdict("which is there already", "T2", "write,restore,delete-volume", ...lines);
  });
});

describe("what was not seen, or was right when it was asked for, breaks nothing:", () => {
  it("a restore to a time that could be restored when somebody asked for it", () => {
    const expect = (expected: Verdict, time: number, ...windows: readonly string[]) =>
      assertVerdict(
        expected,
        "T1",
        "write,restore,restorable",
        "write lsn=1 pg=p0 prev=0 page=x txn=t1 cpl commit time=10",
        "write lsn=2 pg=p0 prev=1 page=x txn=t2 cpl commit time=20",
        ...windows.map((window) => `restorable ${window}`.trim()),
        `restore of=db as=r1 at=1 time=${time}`,
      );
    expect("holds 1", 10, "earliest=10 latest=20", "earliest=20 latest=20");
    expect("holds 1", 10, "earliest=10 latest=20", "");
    expect(/earliest .* time 10/, 9, "earliest=10 latest=20", "earliest=20 latest=20");
    expect("before the earliest restorable time 20", 10, "earliest=20 latest=20");
  });

  it("a page that is dropped by one who crashed and has not opened the volume", () => {
    const kinds = "write,vdl,cache,crash,restart,recovery,open";
    const lines = [
      "open instance=w role=writer",
      "write lsn=1 pg=p0 prev=0 page=7 cpl",
      "crash node=w",
      "restart node=w",
    ];
    const drop = "cache instance=w page=7 lsn=1 result=dropped";
    const expect = (expected: Verdict, ...lines: readonly string[]) =>
      assertVerdict(expected, "P2", kinds, THREE_COPIES, ...lines, drop);
    expect("unjudged", ...lines);
    expect("w drops page 7 with LSN 1", ...lines.slice(0, 2));
    expect("w drops page 7 with LSN 1", ...lines, "open instance=w role=writer");
  });

  it("a newcomer that its peers filled, where a recorder hears the writer alone", () => {
    const durable = [
      "write lsn=1 pg=p0 prev=0 cpl",
      ...forEachSegment("ack", "a1 c1", "lsn=1 scl=1"),
    ];
    const changed = [THREE_COPIES, ...durable, JOINT_MEMBERSHIP, AFTER_REPLACEMENT];
    assertVerdict("unjudged", "M3", "write,ack", ...changed);
    assertVerdict("may miss LSN 1", "M3", "write,ack,scl", ...changed);
    assertVerdict("holds 1", "M5", "write,ack,discard", ...changed, "discard seg=c1");
    assertVerdict("not safe", "M5", "write,ack,scl,discard", ...changed, "discard seg=c1");
  });

  it("a writer that was a replica, where promotions are not told", () => {
    const lines = ["open instance=r1 role=replica", "write lsn=1 pg=p0 prev=0 cpl by=r1"];
    assertVerdict("unjudged", "V5", "open,write", ...lines);
    assertVerdict("r1, a replica, allocates LSN 1", "V5", "open,promote,write", ...lines);
  });

  it("a record without a page, where changes name theirs", () => {
    const ended = [
      "write lsn=1 pg=p0 prev=0 page=7 txn=t1 cpl",
      "write lsn=2 pg=p0 prev=1 txn=t1 cpl  # an abort record",
      "write lsn=3 pg=p0 prev=2 page=7 txn=t1 undoes=1 cpl",
      "write lsn=4 pg=p0 prev=3 txn=t1 cpl  # an end record",
    ];
    const over = "rolled-back txn=t1";
    const expect = expectVerdict("U1", "write,rolled-back,recovery,open", THREE_COPIES);
    expect("holds 2", ...ended, over);
    expect("holds 1", ...ended.toSpliced(2, 2), over);
    expect(
      "undoes LSN 1 of t1 before LSN 2",
      ...ended.map((line) => line.replace("page=7 ", "")),
      over,
    );
    const begun = [
      "write lsn=1 pg=p0 prev=0 txn=t2 cpl",
      "write lsn=2 pg=p0 prev=1 page=7 txn=t3 cpl",
    ];
    const after = [
      "recovery vepoch=2 responders=a1,b1 vcl=2 vdl=2 from=2 to=9",
      "open instance=w2 role=writer vepoch=2",
    ];
    expect("holds 1", ...begun, ...after, "rolled-back txn=t3", "end");
    expect("t3 was under way", ...begun, ...after, "end");
  });
});

/** Traces that once passed, and should not have. */

const FINAL = "group pg=p0 members=a1@A,a2@A,b1@B,b2@B,c1@C,c3@C write=4/all read=3/all";

describe("these are violations:", () => {
  it("an acknowledgement with the SCN of another record", () => {
    const lines = [
      SIX_COPIES,
      "write lsn=1 pg=p0 prev=0 cpl",
      "write lsn=2 pg=p0 prev=1 txn=t1 cpl commit",
      ...forEachSegment("store", "a1 a2 b1 b2", "lsn=1"),
      "commit-acked txn=t1 scn=1",
    ];
    assertVerdict(
      "t1 is acknowledged with SCN 1, but its SCN is 2",
      "C3",
      "write,store,commit-acked",
      ...lines,
    );
  });

  it("an acknowledgement without SCN, before the commit record is written", () => {
    const lines = [
      SIX_COPIES,
      "commit-acked txn=t1",
      "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit",
      "store seg=a1 lsn=1",
    ];
    assertVerdict(
      "the commit record of t1 is written after t1 was acknowledged",
      "C2",
      "write,store,commit-acked",
      ...lines,
    );
  });

  it("SCLs above all that was written, which would cover what is written later", () => {
    const lines = [
      SIX_COPIES,
      ...forEachSegment("scl", "a1 a2 b1 b2", "lsn=1000"),
      "write lsn=500 pg=p0 prev=0 txn=t1 cpl commit",
      "commit-acked txn=t1",
    ];
    assertVerdict(
      "LSN 500 is allocated after a1 reported SCL 1000",
      "L1",
      "write,scl,commit-acked",
      ...lines,
    );
  });
});

describe("a mini-transaction that is not whole is refused:", () => {
  const expect = (expected: Verdict, ...records: readonly string[]) =>
    assertVerdict(
      expected,
      "L10",
      "write,recovery",
      SIX_COPIES,
      ...records.map((rest, i) =>
        rest.startsWith("recovery") ? rest : `write lsn=${i + 1} pg=p0 prev=${i} ${rest}`
      ),
    );

  it("a CPL in the middle of one", () => {
    const why = "LSN 3 belongs to mini-transaction m1, which a CPL has ended already";
    expect(why, "mtr=m1", "mtr=m1 cpl", "mtr=m1 cpl");
    expect(why, "mtr=m1 cpl", "mtr=m2 cpl", "mtr=m1 cpl");
  });

  it("one between the records of another", () => {
    const why = "LSN 2 belongs to mini-transaction m2, but no CPL has ended m1 before it";
    expect(why, "mtr=m1", "mtr=m2", "mtr=m1 cpl", "mtr=m2 cpl");
    expect("LSN 3 belongs to mini-transaction m2", "mtr=m1", "", "mtr=m2 cpl");
  });

  it("none of those that have no name, or end with their one CPL", () => {
    expect("unjudged", "", "cpl", "cpl");
    expect("holds 4", "mtr=m1", "", "mtr=m1 cpl", "mtr=m2 cpl", "mtr=m3");
    expect("holds 2", "mtr=m1", "cpl", "mtr=m2 cpl");
  });

  it("none that begins after a recovery has cut another off", () => {
    const cut = "recovery vepoch=2 responders=a1,b1,c1 vcl=1 vdl=1 from=1 to=2";
    expect("holds 3", "mtr=m1 cpl", "mtr=m2", cut, "mtr=m1 cpl");
  });
});

describe("a commit that was acknowledged is not annulled", () => {
  const write = (lsn: number, rest: string) => `write lsn=${lsn} pg=p0 prev=${lsn - 1} ${rest}`;
  const ACKED = [
    write(1, "cpl"),
    write(2, "txn=t1 cpl commit"),
    write(3, "cpl"),
    "commit-acked txn=t1",
  ];
  const recovery = (from: number, to = 9) =>
    `recovery vepoch=2 responders=a1,b1,c1 vcl=${from} vdl=${from} from=${from} to=${to}`;
  const expect = expectVerdict("D1", "write,commit-acked,recovery,backtrack", SIX_COPIES, ...ACKED);

  it("by a recovery, with its own record or one below it", () => {
    const end = "SCN of t1, which was acknowledged";
    expect(`The recovery annuls LSN 2, the ${end}`, recovery(1));
    expect(`The recovery annuls LSN 1, below the ${end}`, recovery(0, 1));
    expect("holds 1", recovery(2));
  });

  it("whether anything else is seen or not", () => {
    const lines = ["commit-acked txn=t1 scn=2", recovery(1)];
    assertVerdict("annuls LSN 2", "D1", "commit-acked,recovery", ...lines);
    assertVerdict("unjudged", "D1", "commit-acked,recovery", "commit-acked txn=t1", recovery(1));
  });

  it("by the second recovery either, but by one that a backtrack asked for", () => {
    expect("annuls LSN 2", recovery(2), recovery(1, 19));
    expect("unjudged", "backtrack target=1 actual=1", recovery(1));
  });
});

describe("an instance that has opened the volume and announced no PGMRPL", () => {
  const WRITE = "write lsn=1 pg=p0 prev=0 cpl";
  const OPEN = "open instance=r1 role=replica";
  const by = (instance: string, lsn: number) => `pgmrpl pg=p0 lsn=${lsn} instance=${instance}`;
  const collect = (expected: Verdict, upto: number, ...lines: readonly string[]) =>
    assertVerdict(
      expected,
      "G1",
      "write,collect,pgmrpl,open,crash",
      SIX_COPIES,
      WRITE,
      ...lines,
      `collect seg=a1 upto=${upto}`,
    );
  const tooFar = (upto: number, lsn: number) =>
    `a1 collects up to LSN ${upto}, above the PGMRPL ${lsn} of group p0`;

  it("holds back the collection where it was when it opened", () => {
    collect(tooFar(7, 0), 7, OPEN, by("w", 7));
    collect(tooFar(9, 7), 9, by("w", 7), OPEN, by("w", 9));
    collect("holds 1", 7, by("w", 7), OPEN, by("w", 9));
  });

  it("does so until it announces one, crashes, or another speaks for all", () => {
    const opened = [by("w", 7), OPEN, by("w", 9)];
    collect("holds 1", 9, ...opened, by("r1", 9));
    collect("holds 1", 9, ...opened, "crash node=r1");
    collect("holds 1", 9, ...opened, "pgmrpl pg=p0 lsn=9");
  });

  it("does so again when it is back after a crash", () => {
    const back = [by("r1", 5), by("w", 7), "crash node=r1", OPEN];
    collect("holds 1", 7, ...back);
    collect(tooFar(9, 7), 9, ...back, by("w", 9));
    // Where everybody was gone, nobody knows from where it reads.
    collect("unjudged", 9, by("w", 7), "crash node=w", OPEN);
  });
});

describe("what is not compared is not counted:", () => {
  it("a record of a group that is not described, and what nobody saw written", () => {
    const kinds = "write,store,commit-acked";
    const other = "write lsn=1 pg=p9 prev=0 cpl";
    const own = "write lsn=2 pg=p0 prev=0 txn=t1 cpl commit";
    const lines = [SIX_COPIES, other, own, ...forEachSegment("store", "a1 b1 b2 c1", "lsn=2")];
    const acked = "commit-acked txn=t1 scn=2";
    assertVerdict("unjudged", "D1", kinds, ...lines, acked);
    const late = "group pg=p9 members=z1@A,z2@B,z3@C write=2/all read=2/all";
    assertVerdict(/takes LSN 1 away|no segment holds LSN 1/, "D1", kinds, ...lines, late, acked);
    const stored = forEachSegment("store", "z1 z2", "lsn=1");
    assertVerdict("holds 1", "D1", kinds, ...lines, acked, late, ...stored, acked);
    for (const [scn, verdict] of [[1, "unjudged"], [99, /no record of the log/]] as const) {
      const early = [
        SIX_COPIES,
        "write lsn=5 pg=p0 prev=1 cpl",
        ...forEachSegment("store", "a1 b1 c1", "lsn=5"),
      ];
      assertVerdict(verdict, "D1", kinds, ...early, `commit-acked txn=t1 scn=${scn}`);
    }
    assertVerdict("unjudged", "D1", kinds, SIX_COPIES, acked);
  });

  it("a change where stores are seen, and not what was written", () => {
    const stores = forEachSegment("store", "b1 b2 c1 c2", "lsn=1");
    assertVerdict("can miss", "Q1", "store", SIX_COPIES, ...stores, FINAL);
  });
});

describe("the invariants also require that", () => {
  const READER = "endpoint name=ro role=reader";

  it("the endpoint of the readers leads to readers", () => {
    const expect = (expected: Verdict, ...lines: readonly string[]) =>
      assertVerdict(
        expected,
        "E1",
        "open,promote,endpoint,crash,restart",
        "open instance=w role=writer",
        "open instance=r1 role=replica",
        "open instance=r2 role=replica",
        ...lines,
        "end",
      );
    expect("holds 1", `${READER} instances=r1,r2`);
    expect("leads to r2, which had crashed", "crash node=r2", `${READER} instances=r2,r1`);
    expect("unjudged", "crash node=r2", `${READER} instances=r2`, "restart node=r2");
    expect("unjudged", `${READER} instances=r2`, "crash node=r2");
    expect("unjudged", `${READER} instances=r1,zz`);
    const back = ["crash node=r2", `${READER} instances=r2`, "open instance=r2 role=replica"];
    expect("holds 1", ...back);
  });

  it("a clone begins where a mini-transaction ends", () => {
    const expect = (expected: Verdict, at: number, rest = "") =>
      assertVerdict(
        expected,
        "K2",
        "write,vdl,clone",
        "write lsn=1 pg=p0 prev=0 page=7 cpl volume=v1",
        "write lsn=2 pg=p0 prev=1 page=7 volume=v1",
        `write lsn=3 pg=p0 prev=2 page=8 ${rest} volume=v1`,
        "vdl lsn=3 volume=v1",
        `clone of=v1 as=v2 at=${at}`,
      );
    expect("at LSN 2, which is no CPL", 2, "cpl");
    expect("holds 1", 1, "cpl");
    expect("holds 1", 3, "cpl");
    const unmarked = ["write lsn=5 pg=p0 prev=4 page=7 volume=v1", "vdl lsn=6 volume=v1"];
    const at = (lsn: number) => `clone of=v1 as=v2 at=${lsn}`;
    assertVerdict("unjudged", "K2", "write,vdl,clone", ...unmarked, at(5));
    const marked = unmarked.with(0, "write lsn=5 pg=p0 prev=4 page=7 cpl volume=v1");
    assertVerdict("unjudged", "K2", "write,vdl,clone", ...marked, at(4));
  });

  it("a replica applies nothing before it was told VDL", () => {
    const lines = ["write lsn=1 pg=p0 prev=0 page=7 cpl", "vdl lsn=1", "apply instance=r1 lsn=1"];
    const opened = "open instance=r1 role=replica";
    const expect = (expected: Verdict, kinds: string, ...lines: readonly string[]) =>
      assertVerdict(expected, "V1", `write,vdl,open,apply${kinds}`, SIX_COPIES, ...lines);
    expect("was told no VDL since it opened", ",replica-vdl", opened, ...lines);
    expect("unjudged", ",replica-vdl", ...lines);
    expect("holds 1", "", opened, ...lines);
    const heard = lines.toSpliced(2, 0, "replica-vdl instance=r1 lsn=1");
    expect("holds 2", ",replica-vdl", opened, ...heard);
  });
});

describe("a failover whose `open` precedes its `promote`", () => {
  const expect = expectVerdict(
    "E2",
    "open,promote,crash,restart",
    ...["instance name=r0 tier=0", "instance name=r1 tier=1", "instance name=r2 tier=2"],
    "open instance=w role=writer",
    "open instance=r1 role=replica",
    "open instance=r2 role=replica",
    "crash node=w",
  );
  const failover = ["open instance=r1 role=writer", "promote instance=r1"];

  it("chooses no replica that is down", () => {
    expect("r1 is promoted while it is out of reach", "crash node=r1", ...failover);
    expect("holds", "crash node=r1", "restart node=r1", ...failover);
  });

  it("may pass over a replica that came too late", () => {
    expect("holds", "open instance=r0 role=replica", ...failover);
  });
});

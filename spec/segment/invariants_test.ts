import { describe, it } from "@std/testing/bdd";
import { FULL_AND_TAIL, SIX_COPIES, THREE_COPIES, TWO_GROUPS } from "../example_traces.ts";
import { assertVerdict, expectVerdict, forEachSegment, type Verdict } from "../testing/verdicts.ts";

const WRITES = ["write lsn=1 pg=p0 prev=0 cpl", "write lsn=2 pg=p0 prev=1 cpl"];

describe("coalescing", () => {
  const kinds = "write,store,gossip,scl,coalesce,disk-loss";
  const expect = expectVerdict(
    "P1",
    kinds,
    THREE_COPIES,
    ...WRITES,
    ...forEachSegment("store", "a1", "lsn=1"),
  );

  it("applies what the copy holds, by itself, by gossip or by its SCL", () => {
    expect("holds 1", "coalesce seg=a1 lsn=1");
    const fetched = [
      "gossip seg=a1 from=b1 lsn=2",
      "coalesce seg=a1 lsn=1",
      "coalesce seg=a1 lsn=2",
    ];
    expect("holds 2", ...fetched);
    expect("holds 1", "scl seg=b1 lsn=2", "coalesce seg=b1 lsn=1");
    expect("b1 applies LSN 1, which it does not hold", "coalesce seg=b1 lsn=1");
  });

  it("applies a record once, in any order where no block is named", () => {
    const late = ["coalesce seg=a1 lsn=2", "coalesce seg=a1 lsn=1"];
    expect("holds 2", "store seg=a1 lsn=2", ...late);
    expect("LSN 2 a second time", "store seg=a1 lsn=2", ...late, ...late);
    const twice = ["coalesce seg=a1 lsn=1", "store seg=a1 lsn=2", "coalesce seg=a1 lsn=1"];
    expect("LSN 1 a second time", ...twice);
  });

  it("goes block by block where blocks are named", () => {
    const writes = [["1", "0", "7"], ["2", "1", "9"], ["3", "2", "7"]].map(([lsn, prev, page]) =>
      `write lsn=${lsn} pg=p0 prev=${prev} page=${page} cpl`
    );
    const stores = [1, 2, 3].map((lsn) => `store seg=a1 lsn=${lsn}`);
    const inBlocks = (expected: Verdict, ...lsns: readonly number[]) =>
      assertVerdict(
        expected,
        "P1",
        kinds,
        THREE_COPIES,
        ...writes,
        ...stores,
        ...lsns.map((lsn) => `coalesce seg=a1 lsn=${lsn}`),
      );
    inBlocks("holds 3", 2, 1, 3);
    inBlocks("holds 3", 1, 3, 2);
    inBlocks("LSN 3 before LSN 1", 2, 3);
    inBlocks("LSN 3 a second time", 1, 3, 3);
  });

  it("goes on from the records of a block that a recovery leaves", () => {
    const write = (lsn: number, prev: number, page: string) =>
      `write lsn=${lsn} pg=p0 prev=${prev} page=${page} cpl`;
    const before = [write(1, 0, "7"), write(2, 1, "9"), write(3, 2, "7")];
    const recovery = "recovery vepoch=2 responders=a1,b1 vcl=2 vdl=2 from=2 to=9";
    const after = [write(10, 2, "7"), "scl seg=a1 lsn=10"];
    const applied = (expected: Verdict, ...lsns: readonly number[]) =>
      assertVerdict(expected, "P1", "write,scl,coalesce,recovery", ...[
        THREE_COPIES,
        ...before,
        recovery,
        ...after,
      ], ...lsns.map((lsn) => `coalesce seg=a1 lsn=${lsn}`));
    applied("holds 2", 1, 10);
    applied("LSN 10 before LSN 1", 10);
  });

  it("applies no record of another group", () => {
    const writes = ["write lsn=1 pg=p1 prev=0 cpl", "write lsn=2 pg=p2 prev=0 cpl"];
    const lines = [...writes, "write lsn=3 pg=p1 prev=1 cpl", "scl seg=a1 lsn=3"];
    const why = "a1 applies LSN 2, which it does not hold";
    assertVerdict(why, "P1", kinds, TWO_GROUPS, ...lines, "coalesce seg=a1 lsn=2");
  });
});

describe("collecting", () => {
  const kinds = "write,store,coalesce,stage,collect";
  const expect = (expected: Verdict, seg: string, ...lines: readonly string[]) =>
    assertVerdict(
      expected,
      "G2",
      kinds,
      FULL_AND_TAIL,
      ...WRITES,
      ...lines,
      `collect seg=${seg} upto=1`,
    );

  it("waits for blocks and for the backup store", () => {
    expect("holds 1", "a1", "coalesce seg=a1 lsn=1", "stage seg=a1 upto=1");
    expect("has not applied LSN 1", "a1", "stage seg=a1 upto=1");
    expect("staged its log up to 0 only", "a1", "coalesce seg=a1 lsn=1");
  });

  it("waits for the backup store only on a tail segment, which has no blocks", () => {
    expect("holds 1", "a2", "stage seg=a2 upto=1");
    expect("staged its log up to 0 only", "a2");
  });

  it("goes by the least PGMRPL of all instances, whoever announced last", () => {
    const lines = ["pgmrpl pg=p0 lsn=5 instance=r1", "pgmrpl pg=p0 lsn=7 instance=w"];
    const upto = (expected: Verdict, lsn: number) =>
      assertVerdict(
        expected,
        "G1",
        "collect,pgmrpl",
        THREE_COPIES,
        ...lines,
        `collect seg=a1 upto=${lsn}`,
      );
    upto("holds 1", 5);
    upto("above the PGMRPL 5", 6);
  });

  it("needs a PGMRPL of its own group", () => {
    const two = TWO_GROUPS.split("\n");
    const write = "write lsn=5 pg=p1 prev=0 cpl";
    const below = (expected: Verdict, pg: string) => {
      const lines = [...two, write, `pgmrpl pg=${pg} lsn=5`, "collect seg=a1 upto=5"];
      return assertVerdict(expected, "G1", "write,collect,pgmrpl", ...lines);
    };
    below("holds 1", "p1");
    below("above the PGMRPL 0 of group p1", "p2");
  });
});

describe("a baseline", () => {
  const expect = expectVerdict("G4", "write,store,scl,baseline,disk-loss");
  const TWO = ["write lsn=1 pg=p0 prev=0 cpl", "write lsn=2 pg=p0 prev=1 cpl"];

  it("may be of a copy that has lost since what it gave", () => {
    const stores = ["a1", "b1"].map((copy) => `store seg=${copy} lsn=1`);
    const lines = [THREE_COPIES, TWO[0]!, ...stores, "disk-loss node=a1"];
    expect("holds 1", ...lines, "baseline seg=c1 from=a1 upto=1");
    expect("holds 1", ...lines, "baseline seg=c1 from=b1 upto=1");
  });

  it("makes a copy complete up to its point", () => {
    const stores = ["a1", "b1"].flatMap((copy) => [1, 2].map((n) => `store seg=${copy} lsn=${n}`));
    const lines = [THREE_COPIES, ...TWO, ...stores, "baseline seg=c1 from=a1 upto=1"];
    const scl = expectVerdict("L2", "write,store,scl,baseline", ...lines);
    scl("holds 1", "scl seg=c1 lsn=1");
    scl("c1 reports SCL 2, but does not hold LSN 2", "scl seg=c1 lsn=2");
    scl("holds 1", "store seg=c1 lsn=2", "scl seg=c1 lsn=2");
    expect("holds 2", ...lines, "baseline seg=c2 from=c1 upto=1");
    expect("c1, which does not hold LSN 2", ...lines, "baseline seg=c2 from=c1 upto=2");
  });

  it("holds nothing that a recovery may annul: half of an MTR is not durable yet", () => {
    const half = ["write lsn=1 pg=p0 prev=0", "write lsn=2 pg=p0 prev=1 cpl"];
    const stores = ["a1", "b1"].map((copy) => `store seg=${copy} lsn=1`);
    expect(
      "up to 1 from a1, and VDL cannot be above 0",
      THREE_COPIES,
      ...half,
      ...stores,
      "baseline seg=c1 from=a1 upto=1",
    );
    const alone = [THREE_COPIES, TWO[0]!, "store seg=a1 lsn=1"];
    expect("VDL cannot be above 0", ...alone, "baseline seg=c1 from=a1 upto=1");
  });

  it("is not asked for what was written before the trace begins", () => {
    const later = ["write lsn=9 pg=p0 prev=8 cpl", "store seg=a1 lsn=9", "store seg=b1 lsn=9"];
    expect("unjudged", THREE_COPIES, ...later, "baseline seg=c1 from=a1 upto=8");
    expect("unjudged", THREE_COPIES, "baseline seg=c1 from=a1 upto=8");
  });

  it("comes from no tail segment", () => {
    expect("b2, which is no full", FULL_AND_TAIL, "baseline seg=a1 from=b2 upto=1");
  });
});

/** Records that a copy has from nowhere: what L11 refuses, and what it leaves alone. */

const KINDS = "write,receive,store,gossip,scl,ack,crash,restart,az-down,az-up,disk-loss,recovery";
const WRITE = "write lsn=1 pg=p0 prev=0 cpl";
const STORE = "store seg=a1 lsn=1";

const expect = expectVerdict("L11", KINDS, SIX_COPIES);

describe("a record that was never written", () => {
  it("is stored by no copy, nor fetched", () => {
    const why = "a1 stores LSN 2, which was not written";
    expect(why, WRITE, "store seg=a1 lsn=2");
    expect(why, WRITE, STORE, "gossip seg=a1 from=b1 lsn=2");
    const third = "write lsn=3 pg=p0 prev=1 cpl";
    expect(why, WRITE, third, "store seg=a1 lsn=2");
  });

  it("is stored by no copy before the first record of the log is seen either", () => {
    expect("LSN 1 is written after a1 stored it", STORE, WRITE);
  });

  it("of this group goes to no copy of another", () => {
    const lines = [TWO_GROUPS, "write lsn=1 pg=p2 prev=0 cpl", STORE];
    assertVerdict(
      "a1, a segment of group p1, stores LSN 1, a record of group p2",
      "L11",
      KINDS,
      ...lines,
    );
  });

  it("may have been written where that cannot be seen", () => {
    const middle = "write lsn=105 pg=p0 prev=100 cpl";
    expect("unjudged", middle, "store seg=a1 lsn=100");
    expect("holds 1", "store seg=a1 lsn=100", middle, "store seg=a1 lsn=105");
    assertVerdict("unjudged", "L11", "store,gossip", SIX_COPIES, STORE);
  });

  it("in another group before a trace that starts in the middle may be stored", () => {
    const [p1, p2] = TWO_GROUPS.split("\n") as [string, string];
    const middle = "write lsn=105 pg=p1 prev=100 cpl";
    const lines = [p1, p2, middle, "store seg=a2 lsn=104", "gossip seg=b2 from=a2 lsn=103"];
    assertVerdict("unjudged", "L11", KINDS, ...lines);
    assertVerdict("unjudged", "L9", KINDS, p1, p2, middle, "ack seg=a2 lsn=104 scl=104");
    const next = "write lsn=106 pg=p2 prev=104 cpl";
    assertVerdict(
      "a2, a segment of group p2, stores LSN 105, a record of group p1",
      "L11",
      KINDS,
      ...lines,
      next,
      "store seg=a2 lsn=105",
    );
  });

  it("is another thing than one that a recovery annulled", () => {
    const second = "write lsn=2 pg=p0 prev=1 cpl";
    const cut = "recovery vepoch=2 responders=a1,b1,c1 vcl=1 vdl=1 from=1 to=9";
    expect("holds 1", WRITE, second, STORE, cut, "store seg=a1 lsn=2");
    expect(
      "a1 stores LSN 10, which was not written",
      WRITE,
      second,
      STORE,
      cut,
      "store seg=a1 lsn=10",
    );
  });
});

describe("a record that is fetched", () => {
  it("comes from a peer that has held it", () => {
    expect("holds 2", WRITE, STORE, "gossip seg=b1 from=a1 lsn=1");
    const told = "b1 fetches LSN 1 from c1, which has never held it";
    expect(told, WRITE, STORE, "gossip seg=b1 from=c1 lsn=1");
    // What a copy tells the writer makes nothing durable on it: L9 is about that.
    expect(told, WRITE, "ack seg=c1 lsn=1 scl=1", "gossip seg=b1 from=c1 lsn=1");
    expect("holds 1", WRITE, "scl seg=c1 lsn=1", "gossip seg=b1 from=c1 lsn=1");
  });

  it("may have been sent before its peer lost it or went down", () => {
    const gossip = "gossip seg=b1 from=a1 lsn=1";
    for (const fault of ["crash node=a1", "disk-loss node=a1", "az-down az=A"]) {
      expect("holds 2", WRITE, STORE, fault, gossip);
    }
  });

  it("comes from another copy, of the same group", () => {
    expect("a1 fetches LSN 1 from itself", WRITE, "gossip seg=a1 from=a1 lsn=1");
    const lines = [TWO_GROUPS, "write lsn=1 pg=p1 prev=0 cpl"];
    assertVerdict(
      "a1 fetches LSN 1 from b2, which is in another group",
      "L11",
      "write,gossip",
      ...lines,
      "gossip seg=a1 from=b2 lsn=1",
    );
  });

  it("may be held by the peer where single stores cannot be seen, or began before", () => {
    const blind = "write,gossip,scl,ack";
    assertVerdict("holds 1", "L11", blind, SIX_COPIES, WRITE, "gossip seg=b1 from=c1 lsn=1");
    const middle = "write lsn=105 pg=p0 prev=100 cpl";
    expect("unjudged", middle, "gossip seg=b1 from=c1 lsn=99");
  });
});

describe("after a recovery, a record that is left", () => {
  it("is fetched from a peer that has held it, too", () => {
    const cut = "recovery vepoch=2 responders=a1,b1,c1 vcl=1 vdl=1 from=1 to=9";
    const asFetched = (expected: Verdict, peer: string) =>
      expect(expected, WRITE, STORE, cut, `gossip seg=b1 from=${peer} lsn=1`);
    asFetched("holds 2", "a1");
    asFetched("b1 fetches LSN 1 from c1, which has never held it", "c1");
  });
});

describe("a crash", () => {
  const RECEIVE = "receive seg=a1 lsn=1";
  const CRASH = ["crash node=a1", "restart node=a1"];

  it("takes what is in memory until it is received again, or fetched", () => {
    const why = "a1 stores LSN 1, which a crash took from its memory";
    expect(why, WRITE, RECEIVE, ...CRASH, STORE);
    expect("holds 1", WRITE, RECEIVE, ...CRASH, RECEIVE, STORE);
    const fetched = ["store seg=b1 lsn=1", "gossip seg=a1 from=b1 lsn=1"];
    expect("holds 3", WRITE, RECEIVE, ...CRASH, ...fetched, STORE);
  });

  it("leaves what was stored, and what an AZ out of reach had in memory", () => {
    expect("holds 2", WRITE, RECEIVE, STORE, ...CRASH, STORE);
    expect("holds 1", WRITE, RECEIVE, "az-down az=A", STORE);
  });

  it("lasts until the copy restarts, where restarts can be seen", () => {
    expect("a1 stores LSN 1 while it is down", WRITE, "crash node=a1", STORE);
    expect("holds 1", WRITE, ...CRASH, STORE);
    const blind = "write,store,crash";
    assertVerdict("holds 1", "L11", blind, SIX_COPIES, WRITE, "crash node=a1", STORE);
  });

  it("does not stop an acknowledgement that was sent before", () => {
    const lines = [SIX_COPIES, WRITE, STORE, "crash node=a1", "ack seg=a1 lsn=1 scl=1"];
    assertVerdict("holds 1", "L9", KINDS, ...lines);
    const unsent = [SIX_COPIES, WRITE, RECEIVE, "crash node=a1", "ack seg=a1 lsn=1 scl=1"];
    assertVerdict("a1 acknowledges LSN 1, which is not durable on it", "L9", KINDS, ...unsent);
  });
});

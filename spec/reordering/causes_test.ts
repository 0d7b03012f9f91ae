import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { invariants } from "../invariants.ts";
import { CLOCKS, mergedTrace, verdictsOn, verdictText } from "../testing/clock_verdicts.ts";

const GROUP = "group pg=p0 members=a,b,c write=2/all read=2/all";

/** What an invariant says of a log with terms, by clocks that differ by 2 ms. */
function judged(code: string, lines: readonly string[], kept?: number) {
  const trace = mergedTrace([GROUP, ...lines], 2000).replace("error=2000", "$& terms");
  return verdictsOn(trace, invariants.filter((invariant) => invariant.code === code), kept)[0]!;
}

describe("where a new leader gives an LSN again", () => {
  const REUSED = [
    "recovery vepoch=1 responders=a,b vcl=0 vdl=0 from=0 to=0 by=a t=10000",
    "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit vepoch=1 by=a t=20000",
    "store seg=a lsn=1 vepoch=1 by=a t=20100",
    "recovery vepoch=2 responders=b,c vcl=0 vdl=0 from=0 to=0 by=b t=100000",
    "write lsn=1 pg=p0 prev=0 txn=t2 cpl commit vepoch=2 by=b t=200000",
    "store seg=b lsn=1 vepoch=2 by=b t=200100",
    "store seg=a lsn=1 vepoch=2 by=a t=200300",
    "ack seg=a lsn=1 scl=1 vepoch=2 by=b t=200600",
    "commit-acked txn=t2 scn=1 by=b t=200700",
  ];

  it("its term tells which write is stored, and which store is acknowledged", () => {
    for (const code of ["L2", "L9", "L11", "C1", "C2", "D1"]) {
      assertEquals(verdictText(judged(code, REUSED)), "holds", code);
    }
  });

  it("the store of the old record does not stand for that of the new one", () => {
    assertEquals(judged("L9", REUSED.toSpliced(6, 1)).verdict, "violated");
  });

  /** The clock of a, whose two records b has replaced, is behind; no line tells a term. */
  const skewed = [
    "recovery vepoch=1 responders=a,b vcl=0 vdl=0 from=0 to=0 by=a t=10000",
    ...[1, 2].flatMap((lsn) => [
      `write lsn=${lsn} pg=p0 prev=${lsn - 1} cpl by=a t=2${lsn}000`,
      `store seg=a lsn=${lsn} by=a t=2${lsn}000`,
    ]),
    ...["b", "c"].map((seg) => `volume-epoch vepoch=2 seg=${seg} by=${seg} t=90000`),
    "recovery vepoch=2 responders=b,c vcl=0 vdl=0 from=0 to=0 by=b t=95000",
    "volume-epoch vepoch=2 seg=a by=a t=97000",
    ...[1, 2, 3, 4].flatMap((lsn) => [
      ...lsn === 1 ? [] : [`store seg=a lsn=${lsn} by=a t=${lsn}00000`],
      `write lsn=${lsn} pg=p0 prev=${lsn - 1} cpl by=b t=${lsn}00500`,
      `store seg=b lsn=${lsn} by=b t=${lsn}00500`,
      `store seg=c lsn=${lsn} by=c t=${lsn}00700`,
      ...lsn > 1 ? [] : [
        "truncate seg=a vepoch=2 from=0 to=2 by=a t=150000",
        "store seg=a lsn=1 by=a t=150000",
      ],
      `ack seg=a lsn=${lsn} scl=${lsn} by=b t=${lsn === 1 ? 151 : lsn * 100 + 1}000`,
    ]),
  ];

  it("a store that seems to precede its write is not taken for one of the old record", () => {
    assertMatch(verdictText(judged("L2", skewed)), CLOCKS);
  });

  it("nor is it in a long trace, whose lines leave no pause between the two records", () => {
    const beats = Array.from({ length: 800 }, (_, n) => `begin txn=t${n} by=client t=${500 * n}`);
    const timeOf = (line: string) => Number(line.split(" t=")[1]);
    const busy = [...skewed, ...beats].sort((one, other) => timeOf(one) - timeOf(other));
    assertMatch(verdictText(judged("L2", busy, 0)), CLOCKS);
  });

  it("a copy that never stores the new record is blamed", () => {
    const without = skewed.filter((line) => line !== "store seg=a lsn=2 by=a t=200000");
    assertEquals(judged("L2", without).verdict, "violated");
  });
});

describe("a violation by wall clocks", () => {
  const unless = (...stores: readonly string[]) =>
    judged("L9", [
      "write lsn=1 pg=p0 prev=0 cpl by=a t=1000",
      "ack seg=b lsn=1 scl=1 by=a t=2000",
      "ack seg=c lsn=1 scl=1 by=a t=2000",
      ...stores,
    ]).found!.unless;

  it("names the line that is furthest before its cause, for `error` may be too small", () => {
    assertEquals(
      unless("store seg=b lsn=1 by=b t=9000", "store seg=c lsn=1 by=c t=30000"),
      "the clocks differ by more than `error` says: the `ack` of a on line 6 is 28 ms before its " +
        "cause, the `store` of c on line 8",
    );
  });

  it("does not blame the clocks for what is within `error`, or on one node", () => {
    assertEquals(unless("store seg=b lsn=1 by=b t=4000"), undefined);
    assertEquals(unless("store seg=b lsn=1 by=a t=9000"), undefined);
  });
});

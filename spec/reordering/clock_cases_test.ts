import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { locate, parseLine } from "../../traces/mod.ts";
import {
  AFTER_REPLACEMENT,
  exampleTrace,
  JOINT_MEMBERSHIP,
  THREE_COPIES,
} from "../example_traces.ts";
import { invariants } from "../invariants.ts";
import { CLOCKS, mergedTrace, verdictsOn, verdictText } from "../testing/clock_verdicts.ts";
import { forEachSegment } from "../testing/verdicts.ts";
import type { Verdict } from "../trace_checker.ts";
import { AllowedOrders } from "./allowed_orders.ts";
import { ordersOf } from "./linearizations.ts";

/** The verdict on one invariant where the lines were merged by wall clocks. */
function verdictByClocks(code: string, trace: string): Verdict {
  const asked = invariants.filter((invariant) => invariant.code === code);
  return verdictsOn(trace.replace("clock=order", "clock=wall"), asked)[0]!;
}

const judged = (code: string, kinds: string, ...lines: readonly string[]) =>
  verdictByClocks(code, exampleTrace(kinds, THREE_COPIES, ...lines));

const COMMIT = "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit";

describe("an invariant that the order of wall clocks alone speaks against", () => {
  const kinds = "write,store,commit-acked";
  const asked = (...lines: readonly string[]) => verdictText(judged("C2", kinds, ...lines));
  const [acked, first, second] = [
    "commit-acked txn=t1",
    ...forEachSegment("store", "a1 b1", "lsn=1"),
  ];

  it("is unjudged, and says on which line", () => {
    assertMatch(asked(COMMIT, first!, second!, acked!), CLOCKS);
    assertMatch(asked(COMMIT, `${first} by=a1`, `${acked} by=w`, `${second} by=b1`), CLOCKS);
    assertMatch(asked(COMMIT, first!, acked!, second!), CLOCKS);
  });

  it("is violated where one node tells the order, or a message does", () => {
    const why = /t1 is acknowledged with SCN 1 while its own record is durable on a1 only/;
    assertMatch(asked(COMMIT, `${first} by=r`, `${acked} by=r`, `${second} by=r`), why);
    // The store cannot stand before its own record, which the node wrote after its answer.
    const early = ["commit-acked txn=t1 scn=1 by=w", `${COMMIT} by=w`, first!, second!];
    assertMatch(asked(...early), /no record has that LSN yet|is written after/);
  });

  it("is violated by what is missing in every order, on its line and not before", () => {
    const [next, late] = ["write lsn=2 pg=p0 prev=1 txn=t2 cpl commit", "commit-acked txn=t2"];
    const lines = [COMMIT, first!, `${acked} by=w`, `${second} by=b1`, next, late];
    const { found, violations } = judged("C2", kinds, ...lines);
    assertEquals([found!.line, violations], [9, 1]);
    assertMatch(found!.violation.why, /t2 .* its own record is durable on no segment/);
  });

  it("lacks what it needs, whatever the order", () => {
    const verdict = judged("C2", "commit-acked", acked!);
    assertEquals(verdict.lacks, [["write", "scl"], ["store", "scl", "ack"]]);
  });
});

describe("a restore that is told of by another clock than what it is made of", () => {
  const commit = `${COMMIT} time=10`;
  const staged = "stage seg=a1 upto=1 by=a1";
  const restore = "restore of=db as=r1 at=1 time=10";
  const asked = (code: string, ...lines: readonly string[]) =>
    verdictText(judged(code, "write,stage,restorable,restore", ...lines));

  it("may stand before the line that says that it is staged, or written", () => {
    assertMatch(asked("T3", commit, "restorable earliest=1 latest=10 by=s", staged), CLOCKS);
    assertMatch(asked("T3", commit, `${restore} by=s`, staged), CLOCKS);
    assertMatch(
      asked(
        "T1",
        "write lsn=1 pg=p0 prev=0 cpl",
        "restore of=db as=r1 at=2 by=s",
        "write lsn=2 pg=p0 prev=1 cpl",
      ),
      CLOCKS,
    );
  });

  it("is of what is staged at all", () => {
    const ofOne = staged.replace("by=a1", "by=s");
    assertEquals(asked("T3", commit, ofOne, `${restore} by=s`), "holds");
    const none = [commit, `${restore} by=s`, ofOne].map((line) => line.replace(/ by=.*/, ""));
    assertMatch(
      textByExactClocks("T3", "write,stage,restore", THREE_COPIES, ...none),
      /LSN 1, which no segment has staged/,
    );
  });
});

describe("orders that are tried", () => {
  it("have a record sent before it arrives", () => {
    const lines = locate(mergedTrace(["receive seg=a1 lsn=1 t=1", "ship seg=a1 lsn=1 t=2"]));
    const kinds: string[] = [];
    const orders = ordersOf(lines[0]!.event, [], ({ event }) => kinds.push(event.kind));
    for (const line of lines) orders.take(line);
    orders.end();
    assertEquals(kinds.slice(2), ["ship", "receive"]);
  });

  it("let a fault happen earlier, and a copy collect later", () => {
    const announced = (instance: string, lsn: number, by = instance) =>
      `pgmrpl pg=p0 lsn=${lsn} instance=${instance} by=${by}`;
    const collect = "collect seg=a1 upto=5 by=a1";
    const asked = (...lines: readonly string[]) =>
      verdictText(judged("G1", "collect,pgmrpl,crash", ...lines));
    const [w, r] = [announced("w", 5), announced("r", 1, "a1")];
    assertMatch(asked(w, r, collect), /above the PGMRPL 1/);
    assertMatch(asked(w, r, collect, "crash node=r by=nemesis"), CLOCKS);
    assertMatch(asked(w, r, collect, announced("r", 5)), CLOCKS);
    assertMatch(asked(w, r, collect, announced("r", 2)), /above the PGMRPL 1/);
  });

  it("let a fault happen later", () => {
    const stored = forEachSegment("store", "a1 b1", "lsn=1 by=w");
    const asked = (by: string) => {
      const lost = ["a1", "b1"].map((node) => `disk-loss node=${node} by=${by}`);
      const lines = [COMMIT, ...stored, ...lost, "commit-acked txn=t1 by=w"];
      return verdictText(judged("D1", "write,store,disk-loss,commit-acked", ...lines));
    };
    assertMatch(asked("w"), /no segment holds LSN 1/);
    assertMatch(asked("nemesis"), CLOCKS);
  });
});

/** What is true if one clock is off, and once was refused: lines around which all others stayed. */

/** What an invariant says of these lines, and with the same lines by one node. */
function asked(code: string, kinds: string, ...lines: readonly string[]): [string, string] {
  const one = lines.map((line) => line.replace(/ by=\w+/, " by=all"));
  return [
    textByClocks(code, exampleTrace(kinds, ...lines)),
    textByClocks(code, exampleTrace(kinds, ...one)),
  ];
}

const textByClocks = (code: string, trace: string) => verdictText(verdictByClocks(code, trace));

/** What an invariant says of these lines where clocks are exact enough to tell their order. */
function textByExactClocks(code: string, kinds: string, ...lines: readonly string[]): string {
  const trace = exampleTrace(kinds, ...lines.map((line, i) => `${line} t=${10 * i}`));
  return textByClocks(code, trace.replace("clock=order", "clock=wall error=9"));
}

/** Nobody knows where clocks differ, and one clock tells. */
function isDoubt([wall, one]: readonly [string, string], line: number, why: RegExp): void {
  assertMatch(wall, new RegExp(`^line ${line} breaks it in some orders that the clocks allow`));
  assertMatch(one, why);
}

describe("by wall clocks it is not known whether", () => {
  it("a block was damaged already when another node read or copied it", () => {
    const bad = "scrub seg=a1 page=7 result=bad by=a1";
    const read = "read page=7 at=1 seg=a1 by=w";
    isDoubt(asked("S1", "scrub,read", THREE_COPIES, bad, read), 5, /is damaged there/);
    const copied = "scrub seg=b1 page=7 result=repaired from=a1 by=b1";
    const mended = "scrub seg=a1 page=7 result=repaired from=c1 by=a1";
    isDoubt(asked("S1", "scrub", THREE_COPIES, bad, copied, mended), 5, /where it is damaged/);
  });

  it("who was passed over in a failover was there, or there already", () => {
    const lines = [
      "instance name=r1 tier=1",
      "instance name=r2 tier=0",
      "open instance=w role=writer by=w",
      "open instance=r1 role=replica by=r1",
      "open instance=r2 role=replica by=all",
      "promote instance=r1 by=m",
    ];
    const why = /r2, of tier 0, is passed over/;
    const kinds = "open,promote,crash";
    const [wall, one] = asked("E2", kinds, ...lines);
    assertMatch(wall, /line 8 breaks/);
    assertMatch(one, why);
    const early = lines.with(4, "open instance=r2 role=replica by=m");
    assertMatch(textByExactClocks("E2", kinds, ...early), why);
    isDoubt(asked("E2", kinds, ...early, "crash node=r2 by=r2"), 8, why);
    const other = [...early, "crash node=r1 by=r1"];
    assertMatch(textByExactClocks("E2", kinds, ...other), why);
  });

  it("copies had learned what a recovery annuls, or had its records, when another opened", () => {
    const [epoch, recovery] = [
      "volume-epoch vepoch=2 instance=w2 by=w2",
      "recovery vepoch=2 responders=a1,b1 vcl=1 vdl=1 from=1 to=10 by=w2",
    ];
    const open = "open instance=w2 role=writer vepoch=2 by=w2";
    const write = "write lsn=1 pg=p0 prev=0 cpl by=w";
    const later = ["a1", "b1"].map((seg) => `truncate seg=${seg} vepoch=2 from=1 to=10 by=${seg}`);
    const kinds = "write,volume-epoch,truncate,recovery,open";
    const lines = [THREE_COPIES, write, epoch, recovery, open];
    const why = /no segment learned what the recovery/;
    isDoubt(asked("R9", kinds, ...lines, ...later), 7, why);
    assertMatch(textByExactClocks("R9", kinds, ...lines, later[0]!), /no segment learned/);
    const next = "write lsn=11 pg=p0 prev=1 cpl by=w2";
    isDoubt(asked("R9", kinds, THREE_COPIES, write, epoch, recovery, next, ...later), 7, why);
    const stores = ["a1", "b1"].map((seg) => `store seg=${seg} lsn=1 by=${seg}`);
    const stored = asked("D2", "write,store,recovery,open", ...lines.toSpliced(2, 1), ...stores);
    isDoubt(stored, 6, /LSN 1/);
    const installs = ["a1", "b1"].map((seg) => `volume-epoch vepoch=2 seg=${seg} by=${seg}`);
    const early = [THREE_COPIES, write, epoch, installs[0]!, recovery, installs[1]!];
    isDoubt(asked("R4", kinds, ...early), 7, /only a1 installed it/);
  });

  it("a newcomer was filled before it counted, and who was thrown away did", () => {
    const stored = ["b1", "c1"].map((seg) => `store seg=${seg} lsn=1 by=${seg}`);
    const record = "write lsn=1 pg=p0 prev=0 cpl by=w";
    const lines = [
      `${THREE_COPIES} by=m`,
      record,
      ...stored,
      `${JOINT_MEMBERSHIP} by=m`,
      `${AFTER_REPLACEMENT} by=m`,
    ];
    const filled = "gossip seg=c2 from=c1 lsn=1 by=c2";
    const kinds = "write,store,gossip,discard";
    isDoubt(asked("M3", kinds, ...lines, filled), 8, /may miss LSN 1/);
    assertMatch(textByExactClocks("M3", kinds, ...lines), /may miss LSN 1/);
    const gone = lines.toSpliced(4, 0, filled, "discard seg=c1 by=c1");
    isDoubt(asked("M5", kinds, ...gone), 8, /discarded while it is a member/);
  });

  it("nobody pointed at a page when it was freed, or a clone was made at VDL", () => {
    const clones = [
      "write lsn=1 pg=p0 prev=0 page=7 cpl volume=v1 by=w",
      "page page=7 physical=A lsn=1 volume=v1 by=s",
      "clone of=v1 as=v2 at=1 by=m",
    ];
    const free = "free physical=A by=s2";
    const later = ["v1", "v2"].map((volume) =>
      `page page=7 physical=${volume} volume=${volume} by=s`
    );
    const kinds = "write,vdl,clone,page,free,delete-volume";
    isDoubt(asked("K3", kinds, ...clones, free, ...later), 6, /Physical page A is freed/);
    assertMatch(
      textByExactClocks("K3", kinds, ...clones, free, later[0]!),
      /Physical page A is freed/,
    );
    const vdl = "vdl lsn=1 volume=v1 by=w";
    isDoubt(asked("K2", kinds, ...clones, vdl), 5, /above its VDL/);
  });

  it("a transaction was taken back when its client heard so", () => {
    const lines = [
      "write lsn=1 pg=p0 prev=0 page=7 txn=t1 cpl by=w",
      "write lsn=2 pg=p0 prev=1 page=8 txn=t1 cpl by=w",
      "write lsn=3 pg=p0 prev=2 page=7 txn=t1 undoes=1 cpl by=w",
      "rolled-back txn=t1 by=c",
    ];
    const last = "write lsn=4 pg=p0 prev=3 page=8 txn=t1 undoes=2 cpl by=w";
    const kinds = "write,rolled-back";
    isDoubt(asked("U1", kinds, THREE_COPIES, ...lines, last), 7, /nothing undoes LSN 2/);
    assertMatch(
      textByExactClocks("U1", kinds, THREE_COPIES, ...lines),
      /nothing undoes LSN 2/,
    );
  });
});

describe("by wall clocks, too, it is known that", () => {
  it("a recovery annuls what a client was told, or computes too low a VDL", () => {
    const lines = [
      THREE_COPIES,
      "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit by=w",
      ...forEachSegment("store", "a1 b1", "lsn=1"),
      "vdl lsn=1 by=w",
      "commit-acked txn=t1 scn=1 by=c",
      "recovery vepoch=2 responders=a1,b1 vcl=0 vdl=0 from=0 to=10 by=w2",
    ];
    const kinds = "write,store,vdl,commit-acked,recovery";
    assertMatch(textByExactClocks("D1", kinds, ...lines), /annuls LSN 1, the SCN of t1/);
    assertMatch(textByExactClocks("R7", kinds, ...lines), /VDL/);
  });

  it("a copy cannot have learned of an epoch before it was raised", () => {
    const lines = [
      THREE_COPIES,
      "write lsn=1 pg=p0 prev=0 cpl by=w",
      "recovery vepoch=2 responders=a1,b1 vcl=1 vdl=1 from=1 to=10 by=w2",
      "open instance=w2 role=writer by=w2",
      "volume-epoch vepoch=3 instance=w3 by=w2",
      ...["a1", "b1"].map((seg) => `truncate seg=${seg} vepoch=3 from=1 to=20 by=${seg}`),
    ];
    const kinds = "write,volume-epoch,truncate,recovery,open";
    assertMatch(
      textByExactClocks("R9", kinds, ...lines),
      /no segment learned what the recovery/,
    );
  });
});

describe("a commit that one truncation loses, or the next", () => {
  const lines = Array.from({ length: 300 }, (_, nth) => nth + 1).flatMap((lsn) => [
    `write lsn=${lsn} pg=p0 prev=${lsn - 1} txn=t${lsn} cpl commit by=w t=${100 * lsn}`,
    ...["a1", "b1", "c1"].map((seg) => `store seg=${seg} lsn=${lsn} t=${100 * lsn + 10}`),
    `commit-acked txn=t${lsn} scn=${lsn} by=w t=${100 * lsn + 20}`,
  ]);
  const d1 = (kept: number | undefined, ...truncating: string[]) => {
    const cuts = truncating.map((seg) => `truncate seg=${seg} vepoch=2 from=1 to=999 t=90000`);
    const trace = mergedTrace([THREE_COPIES, ...lines, ...cuts], 200);
    return verdictsOn(trace, invariants.filter(({ code }) => code === "D1"), kept)[0]!.verdict;
  };

  it("violates D1 in a trace that is too long for a proof, be it kept whole or not", () => {
    for (const kept of [undefined, 100]) {
      assertEquals([d1(kept, "a1", "b1", "c1"), d1(kept, "a1")], ["violated", "unjudged"]);
    }
  });
});

describe("a wrong answer that each order shows at another line", () => {
  const commits = Array.from({ length: 100 }, (_, nth) => nth + 1).flatMap((lsn) => [
    `write lsn=${lsn} pg=p0 prev=${lsn - 1} txn=t${lsn} cpl commit by=w t=${100 * lsn}`,
    ...["a1", "b1", "c1"].map((seg) => `store seg=${seg} lsn=${lsn} t=${100 * lsn + 10}`),
    `commit-acked txn=t${lsn} scn=${lsn} by=u1 t=${100 * lsn + 20}`,
  ]);
  const verdicts = (code: string, ...lines: readonly string[]) => {
    const trace = mergedTrace([THREE_COPIES, ...lines], 500);
    const asked = invariants.filter((invariant) => invariant.code === code);
    return [undefined, 100].map((kept) => verdictsOn(trace, asked, kept)[0]!.verdict);
  };
  const failed = "commit-failed txn=t50 by=u1 t=5020";

  it("is a violation: a durable commit has failed, or a commit is answered twice", () => {
    assertEquals(verdicts("C6", ...commits.with(249, failed)), ["violated", "violated"]);
    const twice = commits.toSpliced(250, 0, failed.replace("u1", "u2"));
    assertEquals(verdicts("C3", ...twice), ["violated", "violated"]);
  });

  it("is none where a recovery may have come before the copies", () => {
    const recovery = "recovery vepoch=2 responders=a1,b1 vcl=49 vdl=49 from=49 to=99 by=w t=5030";
    assertEquals(verdicts("C6", ...commits.slice(0, 249), failed, recovery), [
      "unjudged",
      "unjudged",
    ]);
  });
});

it("of two records with one LSN, the first in the file is not taken for the cause of an answer", () => {
  const lines = [
    THREE_COPIES,
    "write lsn=1 pg=p0 prev=0 txn=t2 cpl commit vepoch=2 by=b1 t=0",
    "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit vepoch=1 by=a1 t=0",
    ...["a1", "c1"].map((seg) => `store seg=${seg} lsn=1 vepoch=1 by=${seg} t=0`),
    "commit-acked txn=t1 scn=1 by=a1 t=0",
  ];
  const trace = mergedTrace(lines, 10).replace("error=10", "error=10 terms");
  assertMatch(verdictText(verdictByClocks("C1", trace)), CLOCKS);
});

it("where no store is shown, an ack need not follow the gossip of its record", () => {
  const lines = ["ack seg=a1 lsn=1 scl=1 by=w", "gossip seg=a1 from=b1 lsn=1 by=a1"]
    .map((text) => parseLine(text)!).map((event) => ({ event, node: event.by!, time: undefined }));
  assertEquals(new AllowedOrders(lines, Infinity).all(10)!.length, 2);
});

it("a hint at exact clocks warns where a line is before its cause by them", () => {
  const { unjudged } = verdictByClocks(
    "C2",
    mergedTrace([
      THREE_COPIES,
      "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit by=w t=0",
      "store seg=a1 lsn=1 t=10",
      "ack seg=b1 lsn=1 scl=1 by=w t=90",
      "commit-acked txn=t1 scn=1 by=w t=100",
      "store seg=b1 lsn=1 t=900",
    ], 1000),
  );
  assertMatch(unjudged!, /is violated if .*, but they may well differ more: the `ack` of w/);
});

describe("a violation that rests on a guessed term", () => {
  it("is in doubt by wall clocks, too", () => {
    const { verdict, unjudged } = verdictByClocks(
      "C2",
      `trace version=1 clock=order error=300 terms
      declares kinds=write,ack,commit-acked
      group pg=g members=a,b,c write=2/all read=2/all
      write lsn=8 pg=g prev=0 cpl by=p t=0
      write lsn=8 pg=g prev=0 txn=t1 cpl commit by=b t=1000
      ack seg=a lsn=8 scl=8 vepoch=2 by=b t=2000
      commit-acked txn=t1 scn=8 by=b t=3000
      write lsn=16 pg=g prev=8 txn=t2 cpl commit by=b t=4000
      ack seg=a lsn=16 scl=16 vepoch=2 by=b t=5000
      ack seg=b lsn=16 scl=16 vepoch=2 by=b t=6000
      commit-acked txn=t2 scn=16 by=b t=7000`,
    );
    assertEquals(verdict, "unjudged");
    assertMatch(unjudged!, /line 7 violates it unless writers have other terms/);
  });

  it("is in doubt if it is so in one order, be the trace kept whole or not", () => {
    const trace = mergedTrace([
      "group pg=g members=a,b write=2/all read=1/all",
      "write lsn=24 pg=g prev=0 txn=t1 cpl commit by=a t=0",
      ...["a", "b"].map((seg) => `scl seg=${seg} lsn=24 by=${seg} t=1000`),
      "commit-acked txn=t1 scn=24 by=a t=2000",
      "write lsn=48 pg=g prev=24 cpl by=a t=3000",
      // If this is before the line above, `a` writes on: `old` may be the deposed one.
      "write lsn=16 pg=g prev=0 cpl by=old t=3100",
    ], 300).replace("error=300", "error=300 terms");
    const d1 = invariants.filter(({ code }) => code === "D1");
    for (const kept of [undefined, 2]) {
      assertMatch(verdictsOn(trace, d1, kept)[0]!.unjudged!, /unless writers have other terms/);
    }
    assertEquals(verdictsOn(trace.replace("t=3100", "t=3400"), d1)[0]!.verdict, "violated");
  });
});

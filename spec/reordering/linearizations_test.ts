import fc from "fast-check";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { locate, type Located, print, recorderOf, type TraceEvent } from "../../traces/mod.ts";
import {
  AFTER_REPLACEMENT,
  exampleTrace,
  JOINT_MEMBERSHIP,
  THREE_COPIES,
} from "../example_traces.ts";
import { invariants } from "../invariants.ts";
import { CrashHistory, LAL, type ProtocolBug } from "../testing/crash_histories.ts";
import { examples } from "../testing/runs.ts";
import { forEachSegment } from "../testing/verdicts.ts";
import { TraceChecker, type Verdict } from "../trace_checker.ts";
import { Linearizations, ordersOf } from "./linearizations.ts";

const verdictText = ({ found, unjudged }: Verdict) => found?.violation.why ?? unjudged ?? "holds";
const CLOCKS = /^line \d+ breaks it in some orders that the clocks allow/;

/** The verdicts on a trace; `kept` of its lines stay in memory, if that is recorded. */
function verdictsOn(trace: string, asked = invariants, kept?: number): Verdict[] {
  const lines = locate(trace);
  const first = lines[0]!.event;
  const judge = ({ event, line }: Located) => checker.take(event, line);
  const orders = kept !== undefined && first.kind === "trace" && first.clock === "wall"
    ? new Linearizations(asked, first.error, judge, kept)
    : ordersOf(first, asked, judge);
  const checker: TraceChecker = new TraceChecker(orders.invariants);
  for (const line of lines) orders.take(line);
  orders.end();
  return checker.finish().map((verdict) => orders.verdict(verdict));
}

/** A trace of these lines, by clocks that differ by so much. */
function mergedTrace(lines: readonly string[], error?: number): string {
  const kinds = new Set(lines.map((line) => line.split(" ")[0]!));
  for (const kind of ["group", "lal"]) kinds.delete(kind);
  const header = `trace version=1 clock=wall${error === undefined ? "" : ` error=${error}`}`;
  return [header, `declares kinds=${[...kinds].join()}`, ...lines, ""].join("\n");
}

/** Every order of these lines that keeps nodes, clocks and causes, found by trying all of them. */
function* everyOrder(lines: readonly Located[], error: number): Generator<Located[]> {
  const comesFirst = (one: Located, other: Located) => {
    const [a, b] = [one.event, other.event];
    return a.by === b.by ? one.line < other.line : Number(b.t) - Number(a.t) > error;
  };
  const isCause = (one: Located, other: Located) => {
    const [a, b] = [one.event, other.event];
    if (a.kind === "write") {
      return b.kind !== "write" && "lsn" in b && b.lsn === a.lsn ||
        b.kind === "commit-acked" && b.txn === a.txn;
    }
    return a.kind === "store" && b.kind === "ack" && a.seg === b.seg && a.lsn === b.lsn;
  };
  const follow = function* (
    done: readonly Located[],
    left: readonly Located[],
  ): Generator<Located[]> {
    if (left.length === 0) yield [...done];
    for (const next of left) {
      const others = left.filter((line) => line !== next);
      if (others.some((other) => comesFirst(other, next) || isCause(other, next))) continue;
      yield* follow([...done, next], others);
    }
  };
  yield* follow([], lines);
}

describe("a short trace that was merged by wall clocks", () => {
  const segment = fc.constantFrom("a1", "b1", "c1");
  const lsn = fc.constantFrom(1, 2);
  const stored = fc.tuple(segment, lsn)
    .map(([seg, lsn]) => `store seg=${seg} lsn=${lsn} by=${seg}`);
  const acked = lsn.map((lsn) => `commit-acked txn=t${lsn} by=c`);
  const line = fc.oneof(
    { weight: 5, arbitrary: stored },
    { weight: 4, arbitrary: acked },
    fc.tuple(segment, lsn).map(([seg, lsn]) => `ack seg=${seg} lsn=${lsn} scl=${lsn} by=w`),
    lsn.map((lsn) => `vdl lsn=${lsn} by=w`),
    segment.map((seg) => `disk-loss node=${seg} by=n`),
  );
  const bodies = fc.array(fc.tuple(line, fc.integer({ min: 5, max: 30 })), {
    minLength: 4,
    maxLength: 5,
  });
  const errors = fc.constantFrom(0, 5, 15, undefined);

  it("gets the verdict on which all its orders agree, and else none (property)", () => {
    const seen = new Map<string, number>();
    fc.assert(
      fc.property(bodies, errors, (body, error) => {
        const writes = [1, 2].map((lsn): [string, number] => [
          `write lsn=${lsn} pg=p0 prev=${lsn - 1} txn=t${lsn} cpl commit by=w`,
          3 * lsn,
        ]);
        const lines = [...writes, ...body].sort(([, one], [, other]) => one - other)
          .map(([line, t]) => `${line} t=${t}`);
        const trace = mergedTrace([THREE_COPIES, ...lines], error);
        const located = locate(trace);
        const orders = [...everyOrder(located.slice(3), error ?? Infinity)];
        // Where a line stands before its cause in any case, no order is the right one.
        if (orders.length === 0) return;
        const violated = orders.map((order) => {
          const checker = new TraceChecker(invariants);
          for (const { event, line } of [...located.slice(0, 3), ...order]) {
            checker.take(event, line);
          }
          return new Set(checker.violations.map(({ invariant }) => invariant.code));
        });
        for (const { invariant: { code }, verdict, unjudged, lacks } of verdictsOn(trace)) {
          if (lacks !== undefined) continue;
          const count = violated.filter((codes) => codes.has(code)).length;
          const isDoubt = CLOCKS.test(unjudged ?? "");
          assertEquals(
            [verdict === "violated", isDoubt],
            [count === orders.length, count > 0 && count < orders.length],
            `${code}, ${count} of ${orders.length} orders break it\n${trace}`,
          );
          const what = isDoubt ? "doubt" : verdict;
          seen.set(what, (seen.get(what) ?? 0) + 1);
        }
      }),
      { seed: 2018, numRuns: examples(600) },
    );
    assert(
      seen.get("doubt")! > examples(60) && seen.get("violated")! > examples(60),
      JSON.stringify([...seen]),
    );
  });
});

/** What clocks decide: the lines, and the verdict for each error that is recorded. */
const [WRITTEN, STORED] = [
  "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit by=w t=110",
  "store seg=a1 lsn=1 by=a1 t=120",
];
const CASES: readonly {
  readonly it: string;
  readonly code: string;
  readonly lines: readonly string[];
  readonly says: Readonly<Record<string, RegExp>>;
}[] = [
  {
    it: "a commit is acknowledged after the second copy stored it",
    code: "C2",
    lines: [WRITTEN, STORED, "store seg=b1 lsn=1 by=b1 t=130", "commit-acked txn=t1 by=c t=144"],
    says: { 13: /^holds$/, 14: CLOCKS, none: /it holds if they differ by less than 14 us$/ },
  },
  {
    it: "a commit is acknowledged before the second copy stored it",
    code: "C2",
    lines: [WRITTEN, STORED, "commit-acked txn=t1 by=c t=130", "store seg=b1 lsn=1 by=b1 t=144"],
    says: {
      13: /durable on a1 only/,
      14: CLOCKS,
      none: /it is violated if they differ by less than 14 us$/,
    },
  },
  {
    it: "the clock of a copy is ahead by one microsecond",
    code: "D1",
    lines: [WRITTEN, STORED, "commit-acked txn=t1 by=c t=131", "store seg=b1 lsn=1 by=b1 t=132"],
    says: { 0: /takes LSN 1 away/, 1: CLOCKS, 2000: CLOCKS },
  },
  {
    it: "a copy is a quarter of an hour late",
    code: "C1",
    lines: [
      WRITTEN,
      STORED,
      "commit-acked txn=t1 by=c t=131",
      "store seg=b1 lsn=1 by=b1 t=900000131",
    ],
    says: { 2000: /while VDL is 0/, none: /it is violated if they differ by less than 900 s$/ },
  },
  {
    it: "one node tells of all",
    code: "C2",
    lines: [WRITTEN, STORED, "commit-acked txn=t1", "store seg=b1 lsn=1"]
      .map((line) => `${line.replace(/ by=.*/, "")} by=r`),
    says: { none: /durable on a1 only/ },
  },
  {
    it: "a line of another kind stands before what a copy stored",
    code: "C2",
    lines: [
      WRITTEN,
      STORED,
      "x-fsync by=b1",
      "commit-acked txn=t1 by=c",
      "store seg=b1 lsn=1 by=b1",
    ]
      .map((line) => line.replace(/ t=.*/, "")),
    says: { none: /lines without `t=` may have happened at any time$/ },
  },
  {
    it: "a line without a time stands between two of its node",
    code: "C2",
    lines: [
      WRITTEN,
      STORED,
      "x-tick by=b1 t=115",
      "store seg=b1 lsn=1 by=b1",
      "x-tick by=b1 t=125",
      "commit-acked txn=t1 by=c t=200",
    ],
    says: { 74: /^holds$/, 75: CLOCKS },
  },
  {
    it: "causes put three nodes in order, whatever their clocks say",
    code: "C2",
    lines: [
      "gossip seg=b1 from=a1 lsn=1 by=b1 t=20",
      "store seg=a1 lsn=1 by=a1 t=50",
      WRITTEN,
      "commit-acked txn=t1 by=c t=200",
    ],
    says: { 100: /^holds$/, 180: CLOCKS },
  },
  {
    it: "a copy takes an old request from a peer that has entered a new epoch",
    code: "R3",
    lines: [
      WRITTEN,
      "volume-epoch vepoch=2 instance=w2 by=w2 t=115",
      STORED,
      "volume-epoch vepoch=2 seg=a1 instance=w2 by=a1 t=130",
      "gossip seg=b1 from=a1 lsn=1 vepoch=1 by=b1 t=160",
    ],
    says: { 29: /after a1 installed 2/, 30: CLOCKS },
  },
  {
    it: "a recovery annuls what a client is told, before or after",
    code: "D1",
    lines: [
      WRITTEN,
      STORED,
      "store seg=b1 lsn=1 by=b1 t=130",
      "commit-acked txn=t1 by=c t=200",
      "recovery vepoch=2 responders=a1,b1 vcl=0 vdl=0 from=0 to=10 by=w2 t=300",
    ],
    says: { 99: /annuls LSN 1, the SCN of t1/, 100: /annuls LSN 1, the SCN of t1/ },
  },
  {
    it: "a page is read from a copy that may not have its record yet",
    code: "P3",
    lines: [
      WRITTEN,
      "store seg=b1 lsn=1 by=b1 t=150",
      "read page=7 at=1 seg=b1 instance=r by=r t=180",
    ],
    says: { 29: /^holds$/, 30: CLOCKS },
  },
  {
    it: "a description in the middle holds back no line of another node",
    code: "C2",
    lines: [
      WRITTEN,
      STORED,
      "commit-acked txn=t1 by=c t=130",
      "instance name=r by=r t=131",
      "store seg=b1 lsn=1 by=b1 t=132",
    ],
    says: { 1: /durable on a1 only/, 2: CLOCKS },
  },
  {
    it: "two writers announce points",
    code: "L8",
    lines: ["vdl lsn=5 by=w1 t=100", "vdl lsn=4 by=w2 t=120"],
    says: { 19: /VDL falls from 5 to 4/, 20: CLOCKS },
  },
  {
    it: "two nodes answer one commit, each the second one in some order",
    code: "C3",
    lines: ["commit-acked txn=t1 by=c1", "commit-acked txn=t1 by=c2"],
    says: { none: /acknowledged a second time/ },
  },
  {
    it: "the clock of a copy goes back, by less than clocks may differ",
    code: "C2",
    lines: [
      WRITTEN,
      STORED,
      "x-tick by=b1 t=140",
      "store seg=b1 lsn=1 by=b1 t=135",
      "commit-acked txn=t1 by=c t=148",
    ],
    says: { 10: /^holds$/, none: /it holds if they differ by less than 13 us$/ },
  },
];

describe("where clocks may differ by so much", () => {
  for (const { it: what, code, lines, says } of CASES) {
    it(what, () => {
      for (const [error, expected] of Object.entries(says)) {
        const trace = mergedTrace(
          [THREE_COPIES, ...lines],
          error === "none" ? undefined : Number(error),
        );
        const asked = invariants.filter((invariant) => invariant.code === code);
        assertMatch(verdictText(verdictsOn(trace, asked)[0]!), expected, `error=${error}`);
      }
    });
  }
});

/** Histories with recoveries, longer than what is judged in every order. */

const SHAPE = { groups: { p0: ["a1", "b1", "c1"] }, write: 2, read: 2 };
const choices = fc.array(fc.nat({ max: 1 << 20 }), { minLength: 500, maxLength: 500 });
const skews = fc.array(fc.nat({ max: 6 }), { minLength: 9, maxLength: 9 });

/** A history, each event by the node that it happened on. */
function events(choices: readonly number[], bug?: ProtocolBug): TraceEvent[] {
  const history = new CrashHistory(SHAPE, bug);
  for (const choice of choices) history.step(choice);
  const raised = new Map<number, string>();
  return history.events.filter(({ kind }) => kind !== "end").map((event) => {
    if (event.kind === "volume-epoch" && event.seg === undefined) {
      raised.set(event.vepoch, event.instance!);
    }
    return {
      ...event,
      by: event.kind === "recovery" ? raised.get(event.vepoch)! : recorderOf(event),
    };
  });
}

/** The same events by clocks that are so far ahead, one event in ten microseconds. */
function byClocks(events: readonly TraceEvent[], skews: readonly number[]): string[] {
  const nodes = [...new Set(events.map(({ by }) => by))];
  return events
    .map((event, i) => ({ ...event, t: BigInt(10 * (i + skews[nodes.indexOf(event.by) % 9]!)) }))
    .sort((one, other) => Number(one.t - other.t))
    .map((event) => print(event));
}

const HISTORY_HEADER = [THREE_COPIES, `lal records=${LAL}`];

const violatedCodes = (trace: string, asked = invariants) =>
  verdictsOn(trace, asked, 256).filter(({ verdict }) => verdict === "violated")
    .map(({ invariant }) => invariant.code);

describe("a long history of recoveries that was merged by wall clocks", () => {
  it("breaks no invariant, though it does in the order of the lines (property)", () => {
    let wrong = 0;
    fc.assert(
      fc.property(choices, skews, fc.constantFrom(60, undefined), (choices, skews, error) => {
        const trace = mergedTrace([...HISTORY_HEADER, ...byClocks(events(choices), skews)], error);
        if (locate(trace).length <= 256) return;
        assertEquals(violatedCodes(trace), []);
        wrong += Math.min(1, violatedCodes(trace.replace("clock=wall", "clock=order")).length);
      }),
      { seed: 2018, numRuns: examples(60) },
    );
    assert(wrong > examples(30), `the clocks must be far enough apart to matter: ${wrong}`);
  });

  for (
    const [bug, code] of [
      ["cut at VCL", "R2"],
      ["too few responders", "R7"],
      ["copies do not check epochs", "R3"],
      ["range given again", "R5"],
      ["range in memory only", "R9"],
    ] as const
  ) {
    it(`with the bug "${bug}" breaks ${code} all the same`, () => {
      const asked = invariants.filter((invariant) => invariant.code === code);
      const histories = fc.sample(fc.tuple(choices, skews), { seed: 5, numRuns: 20 });
      assert(histories.some(([choices, skews]) => {
        const lines = byClocks(events(choices, bug), skews);
        return violatedCodes(mergedTrace([...HISTORY_HEADER, ...lines], 60), asked).length > 0;
      }));
    });
  }
});

describe("a trace with more orders than can be tried", () => {
  /** The logs of a writer and two copies, one after the other; the clock of b1 is ahead. */
  function logs(ahead: number, lost?: number): string[] {
    const lsns = Array.from({ length: 70 }, (_, i) => i + 1);
    return [
      ...lsns.flatMap((n) => [
        `write lsn=${n} pg=p0 prev=${n - 1} txn=t${n} cpl commit by=w t=${1000 * n}`,
        `commit-acked txn=t${n} by=w t=${1000 * n + 600}`,
      ]),
      ...lsns.map((n) => `store seg=a1 lsn=${n} by=a1 t=${1000 * n + 100}`),
      ...lsns.filter((n) => n !== lost).map((n) =>
        `store seg=b1 lsn=${n} by=b1 t=${1000 * n + 100 + ahead}`
      ),
    ];
  }
  const asked = invariants.filter(({ code }) => code === "D1");
  const judged = (lines: readonly string[], error?: number, kept?: number) =>
    verdictsOn(mergedTrace([THREE_COPIES, ...lines], error), asked, kept)[0]!;

  it("holds however its lines are sorted, and says that orders were left out", () => {
    const { verdict, leansOn } = judged(logs(0), 10);
    assertEquals(verdict, "holds");
    assertMatch(leansOn!.join(), /orders that were not tried/);
  });

  it("says which error would decide it", () => {
    assertMatch(verdictText(judged(logs(0))), /it holds if they differ by less than 100 us$/);
  });

  it("is violated by a lost record, and blames no other", () => {
    for (const error of [9000, undefined]) {
      assertMatch(verdictText(judged(logs(9000, 50), error)), /^t50 .* takes LSN 50 away/);
    }
  });

  it("is not violated by lines that come too late to be tried, where it is too long to be kept", () => {
    assertMatch(verdictText(judged(logs(0), 10, 0)), /lines too far from it/);
    const time = (line: string) => Number(line.split("t=").at(-1));
    const sorted = logs(0, 50).sort((one, other) => time(one) - time(other));
    assertMatch(verdictText(judged(sorted, 10, 0)), /^t50 /);
  });
});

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
      toldInTime("T3", "write,stage,restore", THREE_COPIES, ...none),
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
    toldByClocks(code, exampleTrace(kinds, ...lines)),
    toldByClocks(code, exampleTrace(kinds, ...one)),
  ];
}

const toldByClocks = (code: string, trace: string) => verdictText(verdictByClocks(code, trace));

/** What an invariant says of these lines where clocks are exact enough to tell their order. */
function toldInTime(code: string, kinds: string, ...lines: readonly string[]): string {
  const trace = exampleTrace(kinds, ...lines.map((line, i) => `${line} t=${10 * i}`));
  return toldByClocks(code, trace.replace("clock=order", "clock=wall error=9"));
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
    assertMatch(toldInTime("E2", kinds, ...early), why);
    isDoubt(asked("E2", kinds, ...early, "crash node=r2 by=r2"), 8, why);
    const other = [...early, "crash node=r1 by=r1"];
    assertMatch(toldInTime("E2", kinds, ...other), why);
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
    assertMatch(toldInTime("R9", kinds, ...lines, later[0]!), /no segment learned/);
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
    assertMatch(toldInTime("M3", kinds, ...lines), /may miss LSN 1/);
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
      toldInTime("K3", kinds, ...clones, free, later[0]!),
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
      toldInTime("U1", kinds, THREE_COPIES, ...lines),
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
    assertMatch(toldInTime("D1", kinds, ...lines), /annuls LSN 1, the SCN of t1/);
    assertMatch(toldInTime("R7", kinds, ...lines), /VDL/);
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
      toldInTime("R9", kinds, ...lines),
      /no segment learned what the recovery/,
    );
  });
});

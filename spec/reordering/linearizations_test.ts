import fc from "fast-check";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { randomWalk } from "../../checker/mod.ts";
import {
  HEADER_KINDS,
  locate,
  type Located,
  print,
  recorderOf,
  type TraceEvent,
} from "../../traces/mod.ts";
import { THREE_COPIES } from "../example_traces.ts";
import type { Invariant } from "../invariant.ts";
import { invariants } from "../invariants.ts";
import { smallScopes, systemOfScope } from "../scopes.ts";
import { CLOCKS, mergedTrace, verdictsOn, verdictText } from "../testing/clock_verdicts.ts";
import { CrashHistory, LAL, type ProtocolBug } from "../testing/crash_histories.ts";
import { examples } from "../testing/runs.ts";
import { TraceChecker } from "../trace_checker.ts";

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
    says: {
      13: /^holds$/,
      14: CLOCKS,
      none: /the invariant holds if the clocks differ by less than 14 us$/,
    },
  },
  {
    it: "a commit is acknowledged before the second copy stored it",
    code: "C2",
    lines: [WRITTEN, STORED, "commit-acked txn=t1 by=c t=130", "store seg=b1 lsn=1 by=b1 t=144"],
    says: {
      13: /durable on a1 only/,
      14: CLOCKS,
      none: /the invariant is violated if the clocks differ by less than 14 us$/,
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
    says: {
      2000: /while VDL is 0/,
      none: /the invariant is violated if the clocks differ by less than 900 s$/,
    },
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
    lines: ["commit-acked txn=t1 by=a1", "commit-acked txn=t1 by=b1"],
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
    says: { 10: /^holds$/, none: /the invariant holds if the clocks differ by less than 13 us$/ },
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
  const nodes = [...new Set(events.map(recorderOf))];
  return events
    .map((event, i) => ({
      ...event,
      t: BigInt(10 * (i + skews[nodes.indexOf(recorderOf(event)) % 9]!)),
    }))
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

describe("a run of the model that was merged by wall clocks", () => {
  /** The lines that say what a run is about, and the others by clocks that are so far ahead. */
  function traceOf(scope: string, choices: readonly number[], skews: readonly number[]): string {
    const system = systemOfScope(scope);
    const events = randomWalk(system, choices).flatMap((step) => system.eventsOf(step));
    const begin = events.findIndex(({ kind }) => !HEADER_KINDS.has(kind));
    return [
      "trace version=1 clock=wall error=60",
      `declares kinds=${system.eventKinds.join()}`,
      ...[...system.header ?? [], ...events.slice(0, begin)].map((event) => print(event)),
      ...byClocks(events.slice(begin), skews),
    ].join("\n");
  }

  it("breaks no invariant, whether it is kept whole or counts as long (property)", () => {
    const violated = (trace: string, kept?: number) =>
      verdictsOn(trace, invariants, kept).flatMap(({ found }) => found?.violation.why ?? []);
    let wrong = 0;
    fc.assert(
      fc.property(fc.constantFrom(...smallScopes), choices, skews, (scope, choices, skews) => {
        const trace = traceOf(scope, choices.slice(0, 50), skews);
        assertEquals([...violated(trace), ...violated(trace, 0)], [], trace);
        wrong += Math.min(1, violated(trace.replace("wall error=60", "order")).length);
      }),
      { seed: 2018, numRuns: examples(100), endOnFailure: true },
    );
    assert(wrong > examples(10), `the clocks must be far enough apart to matter: ${wrong}`);
  });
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
    assertMatch(
      verdictText(judged(logs(0))),
      /the invariant holds if the clocks differ by less than 100 us$/,
    );
  });

  /** In how many orders a trace is judged, with its hint: each has the first answer once. */
  function ordersFor(trace: string): number {
    let orders = 0;
    const counted = asked.map((invariant): Invariant => ({
      ...invariant,
      check(view, event) {
        if (event.kind === "commit-acked" && event.txn === "t1") orders++;
        return invariant.check(view, event);
      },
    }));
    assertMatch(verdictText(verdictsOn(trace, counted)[0]!), /differ by less than 100 us$/);
    return orders;
  }

  it("says so after one more search where the next power of ten is enough", () => {
    const orders = ordersFor(mergedTrace([THREE_COPIES, ...logs(0)], 600));
    assert(orders <= 30, `${orders} orders`);
  });

  it("says so after fewer orders where each has many readings", () => {
    // Two leaders write each LSN, and nothing tells whose record the next leader has.
    const twins = [71, 73, 75, 77, 79].flatMap((lsn, i) => [
      `write lsn=${lsn} pg=p0 prev=${lsn - 1} cpl`,
      `store seg=a1 lsn=${lsn}`,
      ...["b1", "c1"].map((seg) => `volume-epoch vepoch=${2 * i + 2} seg=${seg}`),
      `write lsn=${lsn} pg=p0 prev=${lsn - 1} cpl`,
      `store seg=c1 lsn=${lsn}`,
      ...["a1", "b1"].map((seg) => `volume-epoch vepoch=${2 * i + 3} seg=${seg}`),
      `write lsn=${lsn + 1} pg=p0 prev=${lsn} cpl`,
    ]);
    const later = [...twins, ...Array(600).fill("commit-requested txn=x")]
      .map((line, at) => `${line} by=w t=${100_000 + at}`);
    const trace = mergedTrace([THREE_COPIES, ...logs(0), ...later], 600).replace("\n", " terms\n");
    const orders = ordersFor(trace);
    assert(orders <= 20, `${orders} orders`);
  });

  it("is violated by a lost record, and blames no other", () => {
    for (const error of [9000, undefined]) {
      assertMatch(verdictText(judged(logs(9000, 50), error)), /^t50 .* takes LSN 50 away/);
    }
  });

  it("is not violated where a fault may have come before a store, however long ago", () => {
    const lines = (lostAt: number) => [
      "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit by=w t=0",
      "store seg=a1 lsn=1 by=a1 t=100",
      "store seg=b1 lsn=1 by=b1 t=101",
      "x-tick by=n t=102",
      `disk-loss node=a1 by=m t=${lostAt}`,
      "disk-loss node=b1 by=m t=500",
      "commit-acked txn=t1 by=w t=900",
    ];
    assertEquals(judged(lines(105), 10, 0).verdict, "unjudged");
    assertEquals(judged(lines(111), 10, 0).verdict, "violated");
  });

  it("is not violated where a crash may have come before the restart, however long it is", () => {
    const lines = [
      "write lsn=1 pg=p0 prev=0 cpl by=w t=0",
      "restart node=a1 by=a1 t=100",
      "crash node=a1 by=n t=105",
      "store seg=a1 lsn=1 by=a1 t=200",
    ];
    const asked = invariants.filter(({ code }) => code === "L11");
    for (const [ticks, kept] of [[20_000, undefined], [0, 0]] as const) {
      const idle = Array.from({ length: ticks }, (_, i) => `x-tick by=w t=${300 + i}`);
      const trace = mergedTrace([THREE_COPIES, ...lines, ...idle], 10);
      assertEquals(verdictsOn(trace, asked, kept)[0]!.verdict, "unjudged");
    }
  });

  it("is not violated where only an order between the extremes is right", () => {
    // All three losses may have come before the store.
    const lines = [
      "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit by=w t=0",
      "store seg=a1 lsn=1 by=a1 t=103",
      "store seg=b1 lsn=1 by=b1 t=105",
      ...["n t=107", "m t=107", "o t=109"].map((by) => `disk-loss node=a1 by=${by}`),
      "commit-acked txn=t1 by=w t=300",
      "disk-loss node=b1 by=n t=400",
    ];
    assertMatch(verdictText(judged(lines, 10)), CLOCKS);
    assertMatch(verdictText(judged(lines, 10, 0)), CLOCKS);
  });

  it("is not violated by a line that is too early in some orders and too late in the others", () => {
    const lines = [
      THREE_COPIES,
      "write lsn=1 pg=p0 prev=0 cpl by=w t=0",
      "volume-epoch vepoch=1 seg=c1 by=c1 t=30",
      "open instance=w2 role=writer vepoch=2 by=w2 t=102",
      "recovery vepoch=2 responders=a1,b1 vcl=1 vdl=1 from=1 to=9 by=r t=103",
      "volume-epoch vepoch=2 seg=a1 by=a1 t=104",
      "volume-epoch vepoch=2 seg=b1 by=b1 t=107",
    ];
    const asked = invariants.filter(({ code }) => code === "R4");
    assertMatch(verdictText(verdictsOn(mergedTrace(lines, 10), asked, 0)[0]!), CLOCKS);
  });

  it("does not hold where one node may have been ahead of another, whichever the two are", () => {
    const asked = invariants.filter(({ code }) => code === "V1");
    const others = ["n1", "n2", "n3", "n4"].map((node) => `x-tick by=${node} t=1`);
    const lines = [
      ...others,
      "write lsn=1 pg=p0 prev=0 cpl by=w t=2",
      "vdl lsn=1 by=w t=100",
      "replica-vdl instance=r lsn=1 by=r t=105",
    ];
    for (const [ticks, kept] of [[20_000, undefined], [0, 0]] as const) {
      const idle = Array.from({ length: ticks }, (_, i) => `x-tick by=w t=${300 + i}`);
      const trace = mergedTrace([...lines, ...idle], 10);
      assertMatch(verdictText(verdictsOn(trace, asked, kept)[0]!), CLOCKS);
    }
  });

  it("is not violated by lines that come too late to be tried, where it is too long to be kept", () => {
    assertMatch(verdictText(judged(logs(0), 10, 0)), /lines too far from it/);
    const time = (line: string) => Number(line.split("t=").at(-1));
    const sorted = logs(0, 50).sort((one, other) => time(one) - time(other));
    assertMatch(verdictText(judged(sorted, 10, 0)), /^t50 /);
  });
});

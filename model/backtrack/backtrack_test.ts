import { assert, assertEquals, assertFalse } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { isAnnulled } from "../terms.ts";
import { play } from "../testing/machines.ts";
import { backtrack, nearestPoint } from "./backtrack.ts";
import { cache } from "./cache.ts";
import { client, nextMtrPlan } from "./client.ts";
import {
  collectedUpto,
  copy,
  type CopyContext,
  hasEveryRecord,
  mergedWithPeer,
  pageLsnAt,
} from "./copy.ts";
import {
  backtrackPoints,
  earliestPoint,
  history,
  type HistoryContext,
  historyVdl,
  type MtrPlan,
  reachableRecords,
  recordsOfMtr,
  undoneAt,
  withRange,
} from "./history.ts";

const T1: MtrPlan = { txn: "T1", pages: ["x"], commits: true };
const HALF: MtrPlan = { txn: "T2", pages: ["x", "y"], commits: false };
const REST: MtrPlan = { txn: "T2", pages: ["y"], commits: true };
/** Records 1; 2 and 3; 4. */
const LOG = [T1, HALF, REST].reduce(
  (log: ReturnType<typeof recordsOfMtr>, batch, nth) => [
    ...log,
    ...recordsOfMtr(log, historyVdl({ log }) + 1n, batch, nth + 1),
  ],
  [],
);

const write = (batch: MtrPlan) => ({ type: "write", batch });
const back = (to: number) => [
  { type: "pause", target: BigInt(to) },
  { type: "goTo", actual: BigInt(to) },
];
const written = (...more: readonly object[]): HistoryContext =>
  play(history(9), { type: "create" }, write(T1), write(HALF), write(REST), ...more as never[])
    .context;

describe("where one may go", () => {
  it("is where a commit ended what was under way, at or below what is asked for", () => {
    assertEquals(backtrackPoints(LOG), [0n, 1n, 4n]);
    assertEquals([0n, 1n, 3n, 4n, 9n].map((to) => nearestPoint(LOG, to)), [0n, 1n, 1n, 4n, 4n]);
  });

  it("is not before changes are kept, nor ahead of all that was ever there", () => {
    const machine = history(1);
    const events = [{ type: "create" }, write(T1), write(HALF), write(REST)] as never[];
    const { context } = play(machine, ...events);
    assertEquals(context.earliest, 2);
    assertEquals(earliestPoint(context), 1n);
    assert(play(machine, ...events).can({ type: "pause", target: 1n }));
    for (const target of [0n, 5n]) {
      assertFalse(play(machine, ...events).can({ type: "pause", target }));
    }
  });
});

describe("a history", () => {
  it("goes back and forth, as long as nothing is written", () => {
    const gone = written(...back(1));
    assertEquals([historyVdl(gone), gone.undone?.to, gone.lastBacktrack?.way], [1n, 4n, "back"]);
    assertEquals(reachableRecords(gone), LOG);
    const again = written(...back(1), ...back(4));
    assertEquals([again.log, again.undone, again.lastBacktrack?.way], [LOG, undefined, "forward"]);
  });

  it("begins a branch with the first record, above all that was given", () => {
    const branched = written(...back(1), write(T1));
    assertEquals(branched.log.map(({ lsn, prev }) => [lsn, prev]), [[1n, 0n], [5n, 1n]]);
    assertEquals([branched.undone, branched.discarded], [undefined, [{ from: 1n, to: 4n }]]);
    assertEquals(undoneAt(branched, 0n), [{ from: 0n, to: 5n }]);
    assertEquals(undoneAt(branched, 5n), [{ from: 1n, to: 4n }]);
  });

  it("takes nothing while it is rewound", () => {
    const paused = play(history(9), { type: "create" }, write(T1) as never, back(0)[0] as never);
    assertFalse(paused.can({ type: "shrink" }));
  });
});

describe("spans out of sight", () => {
  it("take in those that they cover", () => {
    const spans = withRange(withRange([], { from: 1n, to: 4n }), { from: 6n, to: 8n });
    assertEquals(spans.length, 2);
    assertEquals(withRange(spans, { from: 2n, to: 9n }), [{ from: 2n, to: 9n }]);
    assertEquals([1n, 2n, 4n, 5n].map((lsn) => isAnnulled(spans, lsn)), [false, true, true, false]);
  });
});

describe("a copy", () => {
  const whole: CopyContext = { ...play(copy).context, records: LOG };

  it("shows of a page the last record that is in sight", () => {
    assertEquals(pageLsnAt(whole, "x", 4n), 2n);
    assertEquals(pageLsnAt({ ...whole, undone: [{ from: 1n, to: 4n }] }, "x", 4n), 1n);
    assertEquals(pageLsnAt({ ...whole, undone: [{ from: 1n, to: 4n }] }, "y", 4n), 0n);
  });

  it("has its blocks where it let go of the log", () => {
    const collected: CopyContext = { ...whole, ...collectedUpto(whole, 1n) };
    assertEquals(collected.records.map(({ lsn }) => lsn), [2n, 3n, 4n]);
    assertEquals([pageLsnAt(collected, "x", 1n), pageLsnAt(collected, "x", 4n)], [1n, 2n]);
    assert(hasEveryRecord(collected, LOG));
  });

  it("gets from a peer what it lacks, and keeps no log that either has let go of", () => {
    const bare = play(copy).context;
    assertEquals(mergedWithPeer(bare, whole).records, LOG);
    const peer = { ...whole, ...collectedUpto(whole, 1n) };
    assertEquals(mergedWithPeer(bare, peer), collectedUpto(whole, 1n));
    assertEquals(mergedWithPeer(peer, whole).collected, 1n);
  });

  it("serves nobody before it is told what is out of sight", () => {
    const serve = { type: "serve", epoch: 2, page: "x", log: [] } as const;
    const fence = { type: "fence", epoch: 2 } as const;
    assertFalse(play(copy, fence).can(serve));
    assert(play(copy, fence, { type: "tell", epoch: 2, undone: [] }).can(serve));
    assertFalse(play(copy).can({ ...serve, epoch: 1, log: LOG }));
  });
});

describe("a backtrack", () => {
  it("goes on when a write quorum is fenced, and ends when one knows what is undone", () => {
    const machine = backtrack({ backtracks: 1, breaks: 1 });
    const ask = { type: "ask", target: 1n, records: LOG } as const;
    const rewound = (from: string) => ({ type: "rewound", from }) as const;
    const fenced = (from: string) => ({ type: "fenced", from }) as const;
    assertEquals(play(machine, ask, fenced("a1")).value, "fencing");
    const way = [ask, fenced("a1"), fenced("b1"), { type: "cutOff" }, rewound("b1")] as const;
    assertFalse(play(machine, ...way, rewound("b1")).can({ type: "reopen" }));
    assert(play(machine, ...way, rewound("c1")).can({ type: "reopen" }));
    const again = play(machine, ...way, { type: "breakOff" }, { type: "startAgain" });
    assertEquals([again.value, again.context.epoch, again.context.rewound], ["fencing", 3, []]);
  });
});

describe("a client", () => {
  it("does not go on with a transaction that was cut off", () => {
    const machine = client([[["x"], ["y"]], [["x"]]]);
    const { context } = play(machine, { type: "begin" }, { type: "write" }, { type: "disconnect" });
    assertEquals([context.at, context.written, context.dropped], [1, 0, "T1"]);
    assertEquals(nextMtrPlan(context, [[["x"], ["y"]], [["x"]]]), undefined);
  });
});

describe("a cache", () => {
  it("follows the records of the pages that it has, and is emptied", () => {
    const fetched = { type: "page", page: "x", lsn: 1n } as const;
    assertEquals(play(cache, fetched, { type: "store", records: LOG }).context.pages, { x: 2n });
    assertEquals(play(cache, fetched, { type: "disconnect" }).context.pages, {});
  });
});

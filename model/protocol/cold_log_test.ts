import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { answers, play } from "../search/testing/machines.ts";
import { segment } from "./segment.ts";
import { reportOf } from "./segment_messages.ts";
import type { SegmentContext } from "./segment_state.ts";

const home = { name: "a1", pg: "p1", kind: "full", hasColdLog: true };
const online = [
  { type: "mount", disk: "d1" },
  { type: "probe", home, disk: "d1", since: 1, members: { a1: true, a2: true } },
];

/** The records of a group that has every second LSN. Each comes with the VDL before it. */
function stores(count: number) {
  return Array.from({ length: count }, (_, nth) => {
    const prev = BigInt(2 * nth);
    return {
      type: "store",
      epoch: 1,
      durable: prev,
      record: { lsn: prev + 2n, prev, pg: "p1", cpl: true },
    };
  });
}

it("a segment takes the chunks of a baseline only in order, and the baseline counts with the last", () => {
  const baseline = {
    upto: 8n,
    pgmrpl: 8n,
    truncationEpoch: 1,
    applied: [],
    blocks: {},
    inBlocks: [],
  };
  const chunk = (first: number, end?: number) => ({
    ...baseline,
    type: "hydrate",
    from: "a2",
    peer: { scl: 8n, collected: 8n },
    spans: [],
    chunk: { first, ...end && { end } },
  });
  const sclAfter = (...chunks: { type: string }[]) => after(...chunks).scl;
  assertEquals(sclAfter(chunk(0, 4), chunk(4, 8)), 0n);
  assertEquals(sclAfter(chunk(0, 4), chunk(8)), 0n);
  assertEquals(sclAfter(chunk(0, 4), chunk(4, 8), chunk(0, 4), chunk(8)), 8n);
});

const back = {
  type: "truncate",
  epoch: 2,
  ranges: [{ from: 5n, to: 99n, hidden: true, groupEnds: { p1: 4n } }],
};
const forward = {
  type: "truncate",
  epoch: 3,
  ranges: [{ from: 18n, to: 199n, hidden: true, groupEnds: { p1: 18n } }],
};
const after = (...events: readonly { type: string }[]): SegmentContext =>
  play(segment, ...online, ...events).context;

it("the state of a segment with a cold log does not grow with the log", () => {
  const sizeOf = (context: SegmentContext) =>
    Object.values(context).filter(Array.isArray).flat().length;
  assertEquals(sizeOf(after(...stores(200))), sizeOf(after(...stores(3))));
  assertEquals(after(...stores(200)).coldLog, [{ prev: 0n, first: 2n, last: 398n }]);
});

it("a backtrack hides a part of the cold log, and a forward backtrack brings it back", () => {
  assertEquals(after(...stores(10), back).scl, 4n);
  assertEquals(after(...stores(10), back, forward).scl, 18n);
});

it("a segment with a cold log tells its disk which records a page is made of", () => {
  const serve = { type: "serve", page: "x", at: 150n, needs: 4n, epoch: 2, from: "w2" };
  const [answer] = answers(segment, [...online, ...stores(10), back], serve) as [
    Record<string, unknown>,
  ];
  assertEquals(answer["spans"], [{ first: 2n, last: 4n }]);
});

it("a segment sends a peer the run that the peer lacks, and the peer becomes complete with it", () => {
  const lagging = stores(10).toSpliced(2, 5);
  const digest = { type: "digest", report: reportOf(after(...lagging)), from: "a2" };
  const [gossip] = answers(segment, [...online, ...stores(10)], digest) as [
    { type: string; run: unknown },
  ];
  assertEquals(gossip.run, { prev: 4n, first: 5n, last: 14n });
  assertEquals(after(...lagging, { ...gossip, from: "a2" } as typeof gossip).scl, 20n);
});

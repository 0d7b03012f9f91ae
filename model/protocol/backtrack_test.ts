import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { groupOf, layoutOf, threeCopies } from "./layout.ts";
import type { RecoveryOrder, SegmentEvent } from "./messages.ts";
import { volume } from "./volume.ts";
import { reportOf } from "./segment_messages.ts";
import { runningSegment as segment } from "../search/network.ts";
import type { RecoveryAnswer, SegmentContext } from "./segment_state.ts";
import { type Annulment, LEASE_TERMS, type Lsn, type RedoRecord } from "./terms.ts";
import { answers, mail, play } from "../search/testing/machines.ts";
import { acks, commit, configOf } from "../search/testing/small_volumes.ts";
import { writer } from "./writer.ts";
import { NEW_VOLUME, type WriterContext } from "./writer_state.ts";
import { recovery } from "./recovery.ts";
import type { RecoveryContext } from "./recovery_state.ts";

const record = (lsn: Lsn, prev = lsn - 1n): RedoRecord => ({
  lsn,
  prev,
  pg: "1",
  cpl: true,
  page: "x",
});

const create = { type: "create", plan: { groups: { "1": threeCopies } }, keepFrom: 1n };
const mark = (point: Lsn, epoch = 1) => ({ type: "mark", point, epoch });
const backtrack = (target: Lsn, seenEpoch = 9) => ({ type: "backtrack", target, seenEpoch });
const sealed = (point: Lsn, epoch = 1) => ({ type: "sealed", point, epoch, from: `w${epoch}` });
/** A backtrack of the first writer, which stops at LSN 3. */
const first = (target: Lsn) => [backtrack(target), sealed(3n)];
/** A backtrack of the second writer, which stops at LSN 8. */
const second = (target: Lsn) => [backtrack(target), sealed(8n, 2)];
const opened = (epoch: number) => ({ type: "opened", epoch });
const narrowWindow = (point: Lsn, epoch: number) => ({ type: "narrowWindow", point, epoch });

/** A volume with the marks 0 to 3, whose window starts at LSN 1. */
const MARKED = [create, ...[0n, 1n, 2n, 3n].map((point) => mark(point))];
/** That volume after a backtrack to LSN 1. Its next writer has made a mark at LSN 8. */
const BRANCHED = [...MARKED, ...first(1n), opened(2), mark(8n, 2)];

/** The LSNs that a volume accepts as the target of a backtrack. */
function targets(...events: { type: string }[]): Lsn[] {
  const state = play(volume, ...events);
  return [0n, 1n, 2n, 3n, 4n, 8n].filter((target) => state.can(backtrack(target)));
}

describe("the metadata service starts a backtrack only to a mark that it can reach", () => {
  it("a backtrack goes only to a mark within the backtrack window", () => {
    assertEquals(targets(...MARKED), [1n, 2n, 3n]);
    assertEquals(targets(...MARKED, narrowWindow(3n, 1)), [3n]);
  });

  it("a backtrack first stops the latest writer, and can go forward to its last commit", () => {
    assertEquals(mail(volume, MARKED, backtrack(1n)), ["suspendClients to host", "seal to w1"]);
    assertEquals(targets(...MARKED, backtrack(1n), sealed(4n), opened(2)), [1n, 2n, 3n, 4n]);
    const afterFailover = [...MARKED, backtrack(1n), { type: "raiseEpoch" }];
    assertEquals(mail(volume, afterFailover, sealed(3n)), ["close to w1"]);
    assertEquals(mail(volume, afterFailover, { type: "resend" }), ["seal to w2"]);
  });

  it("while a backtrack waits for the writer, neither the window nor a fork point passes its target", () => {
    const sealing = play(volume, ...MARKED, backtrack(1n));
    assertEquals(sealing.can(narrowWindow(2n, 1)), false);
    assertEquals(sealing.can({ type: "held", clone: "v2", point: { at: 2n, epoch: 1 } }), false);
  });

  it("a backtrack starts its recovery only once every replica has stopped", () => {
    const withReplica = [...MARKED, { type: "locate", from: "r1" }];
    const closing = [...withReplica, ...first(1n)];
    const launch = ["launch to host", "start to recovery2", "raised to failover"];
    assertEquals(
      mail(volume, [...withReplica, backtrack(1n)], sealed(3n)),
      ["marked to client", "close to r1", "marks to client"],
    );
    assertEquals(mail(volume, closing, { type: "raiseEpoch" }), []);
    assertEquals(mail(volume, closing, { type: "locate", from: "r1", term: 1 }), []);
    assertEquals(mail(volume, closing, { type: "exit", from: "r1" }), launch);
  });

  it("a backtrack waits longer than a lease for a replica that does not answer", () => {
    const closing = [...MARKED, { type: "locate", from: "r1" }, ...first(1n)];
    const stateAfter = (ticks: number) =>
      play(volume, ...closing, ...Array(ticks).fill({ type: "lease" })).value;
    assertEquals(stateAfter(LEASE_TERMS), { available: "closing" });
    assertEquals(stateAfter(LEASE_TERMS + 1), { available: "rewinding" });
  });

  it("a repeated request to backtrack changes nothing, and a failover voids no request", () => {
    const request = backtrack(1n, 1);
    assertEquals(play(volume, ...MARKED, request, sealed(3n), opened(2)).can(request), false);
    assertEquals(play(volume, ...MARKED, { type: "raiseEpoch" }).can(request), true);
  });

  it("the mark of a writer that a failover has replaced is void", () => {
    assertEquals(targets(...MARKED, { type: "raiseEpoch" }, mark(4n, 1)), [1n, 2n, 3n]);
  });

  it("the window begins on the current branch, at or below every mark that the operator retains", () => {
    const windowFor = (...marks: Lsn[]) => answers(volume, BRANCHED, { type: "retain", marks });
    assertEquals(windowFor(8n, 3n), [{ type: "tellWindow", vdl: 1n }]);
    assertEquals(windowFor(), [{ type: "tellWindow", vdl: 8n }]);
  });

  it("a second backtrack waits until a recovery since the first has opened the volume", () => {
    const rewinding = [...MARKED, ...first(2n)];
    assertEquals(targets(...rewinding, opened(1)), []);
    assertEquals(targets(...rewinding, { type: "raiseEpoch" }, opened(3)), [1n, 2n, 3n]);
  });

  it("the metadata service tells a later recovery about the last backtrack", () => {
    const [_launch, start] = answers(volume, [...MARKED, ...first(1n)], { type: "raiseEpoch" });
    const rewind = { epoch: 2, target: 1n, furthest: 3n };
    assertEquals(start, { type: "start", epoch: 3, keepFrom: 1n, rewind });
  });

  it("only the current writer can move the start of the backtrack window", () => {
    const windowAfter = (epoch: number) =>
      play(volume, ...MARKED, ...first(1n), narrowWindow(2n, epoch)).context.keepFrom;
    assertEquals([windowAfter(1), windowAfter(2)], [1n, 2n]);
  });

  it("a late mark of the writer that a backtrack has replaced is no target", () => {
    assertEquals(targets(...MARKED, ...first(1n), opened(2), mark(4n, 1)), [1n, 2n, 3n]);
  });

  it("a backtrack goes forward to the undone marks, also after a mark on the new branch", () => {
    assertEquals(targets(...BRANCHED), [1n, 2n, 3n, 8n]);
  });

  it("a backtrack along the new branch gives up the marks of the older branch", () => {
    assertEquals(targets(...BRANCHED, ...second(1n), opened(3)), [1n, 8n]);
  });

  it("a forward backtrack gives up the marks that were made since the backtrack", () => {
    assertEquals(targets(...BRANCHED, ...second(2n), opened(3)), [1n, 2n, 3n]);
  });

  it("a volume is live again once the backtrack window has passed the undone marks", () => {
    assertEquals(play(volume, ...BRANCHED).value, { available: "rewound" });
    assertEquals(play(volume, ...BRANCHED, narrowWindow(8n, 2)).value, { available: "live" });
  });

  it("while a clone is being made, a backtrack neither undoes its fork point nor goes forward", () => {
    const held = (at: Lsn, epoch: number) => ({ type: "held", clone: "v2", point: { at, epoch } });
    assertEquals(targets(...MARKED, held(2n, 1)), [2n, 3n]);
    assertEquals(targets(...BRANCHED, held(1n, 2)), [1n, 8n]);
  });
});

describe("a recovery completes an interrupted backtrack, and keeps what was written after a finished one", () => {
  const machine = recovery({ groups: { "1": groupOf(layoutOf(threeCopies, 0)) }, lal: 2n });
  const recover = (log: Pick<RecoveryAnswer, "records" | "truncationEpoch" | "annulled">) => {
    const answer = { pg: "1", scl: 0n, collected: 0n, hidden: [], inBlocks: [], ...log };
    const { recovered, sentTruncations }: RecoveryContext = play(
      machine,
      { type: "start", epoch: 3, rewind: { epoch: 2, target: 1n } },
      ...["fenced", "answer"].flatMap((type) =>
        ["a1", "b1"].map((from) => ({ type, from, epoch: 3, answer }))
      ),
      { type: "compute" },
    ).context;
    return [recovered.vdl, sentTruncations[0]!.ranges.at(-1)];
  };

  it("a recovery finishes an interrupted backtrack, and annuls all later LSNs the old writer could have used", () => {
    const found = recover({ records: [record(1n), record(2n)], truncationEpoch: 1, annulled: [] });
    assertEquals(found, [1n, { from: 1n, to: 4n, hidden: true }]);
  });

  it("a recovery keeps records that were written after a completed backtrack", () => {
    const annulled = [{ from: 1n, to: 4n }];
    const found = recover({ records: [record(1n), record(5n, 1n)], truncationEpoch: 2, annulled });
    assertEquals(found, [5n, { from: 5n, to: 7n }]);
  });
});

const UNDONE: Annulment = { from: 1n, to: 4n, hidden: true };

describe("a recovery brings hidden records back for a forward backtrack, until they leave the window", () => {
  const machine = recovery({ groups: { "1": groupOf(layoutOf(threeCopies, 0)) }, lal: 2n });
  /** Recovers a volume that went back from LSN 2 to LSN 1, and may have written records since. */
  const recover = (order: RecoveryOrder, ...since: RedoRecord[]) => {
    const log = { records: [record(1n), ...since], hidden: [record(2n)], annulled: [UNDONE] };
    const answer = { pg: "1", scl: 0n, collected: 0n, inBlocks: [], truncationEpoch: 2, ...log };
    const { recovered, sentTruncations }: RecoveryContext = play(
      machine,
      { type: "start", epoch: 3, ...order },
      ...["fenced", "answer"].flatMap((type) =>
        ["a1", "b1"].map((from) => ({ type, from, epoch: 3, answer }))
      ),
      { type: "compute" },
      ...["a1", "b1"].map((from) => ({ type: "writtenBack", from, epoch: 3, lsn: 2n })),
    ).context;
    return [recovered.records.map(({ lsn }) => lsn), sentTruncations[0]!.ranges];
  };

  it("a forward backtrack keeps the hidden records up to its target, and annuls the records written since", () => {
    assertEquals(recover({ rewind: { epoch: 3, target: 2n, furthest: 2n } }, record(5n, 1n)), [
      [1n, 2n],
      [{ from: 2n, to: 7n, hidden: true }],
    ]);
  });

  it("a recovery directly after a backtrack leaves the undone records hidden", () => {
    assertEquals(recover({}), [[1n], [UNDONE, { from: 1n, to: 6n, hidden: true }]]);
  });

  it("a recovery annuls hidden records for good once the backtrack window has passed them", () => {
    const ranges = [{ from: 1n, to: 4n }, { from: 5n, to: 7n }];
    assertEquals(recover({ keepFrom: 5n }, record(5n, 1n)), [[1n, 5n], ranges]);
  });
});

describe("a segment hides the records that a backtrack undoes", () => {
  const stores = [1n, 2n].map((lsn) => ({ type: "store", record: record(lsn), epoch: 1 }));
  const truncate = (epoch: number, range: Annulment) => ({
    type: "truncate",
    epoch,
    ranges: [range],
  });
  const after = (...events: { type: string }[]) => {
    const { scl, hidden }: SegmentContext = play(segment, ...events).context;
    return [scl, hidden];
  };

  it("a segment returns a hidden record to its log when a truncation no longer annuls it", () => {
    const back = [...stores, truncate(2, UNDONE)];
    assertEquals(after(...back), [1n, [record(2n)]]);
    assertEquals(after(...back, truncate(3, { ...UNDONE, from: 2n })), [2n, []]);
  });

  it("after a forward backtrack, a segment does not count the returning records as backed up", () => {
    const { scl, staged }: SegmentContext = play(
      segment,
      stores[0]!,
      truncate(2, UNDONE),
      { type: "store", record: record(5n, 1n), epoch: 2 },
      { type: "stage" },
      { type: "fence", epoch: 3 },
      { type: "writeBack", record: record(2n), epoch: 3 },
      truncate(3, { from: 2n, to: 7n, hidden: true }),
    ).context;
    assertEquals([scl, staged], [2n, 1n]);
  });

  it("a segment drops a hidden record when a truncation annuls it for good", () => {
    const erases = truncate(3, { from: 1n, to: 4n });
    assertEquals(after(...stores, truncate(2, UNDONE), erases), [1n, []]);
  });

  it("a segment fetches a hidden record from a peer, and keeps it out of its log", () => {
    const lacking = [stores[0]!, truncate(2, UNDONE)];
    const digest = { type: "digest", report: reportOf(play(segment, ...lacking).context) };
    const replies = answers(segment, [...stores, truncate(2, UNDONE)], digest) as SegmentEvent[];
    assertEquals(after(...lacking, ...replies), [1n, [record(2n)]]);
  });
});

describe("the writer trims only log records that are durable and too old for a backtrack", () => {
  const trimmedWith = (window: { readonly keepFrom?: Lsn }): WriterContext =>
    play(
      writer(configOf([])),
      { type: "open", start: { ...NEW_VOLUME, ...window } },
      ...["T1", "T2"].flatMap((
        txn,
      ) => [{ type: "submit", mtr: commit("1", txn) }, { type: "allocate" }]),
      ...acks("1", 2n, 2n, "a1 a2 b1 b2"),
      { type: "trim" },
      { type: "submit", mtr: commit("1", "T3") },
    ).context;

  it("trimming the writer's log drops the records below VDL, and keeps the next record linked", () => {
    const { log, batch } = trimmedWith({});
    assertEquals([...log, ...batch].map(({ lsn, prev }) => [lsn, prev]), [[2n, 1n], [3n, 2n]]);
  });

  it("trimming the writer's log keeps the records that a backtrack may still need", () => {
    assertEquals(trimmedWith({ keepFrom: 1n }).log.map(({ lsn }) => lsn), [1n, 2n]);
  });
});

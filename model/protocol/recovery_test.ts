import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { completeUpto } from "./log_points.ts";
import { storageScopes } from "../search/scopes/scopes.ts";
import type { SegmentEvent } from "./messages.ts";
import { runningSegment as segment } from "../search/network.ts";
import { holds, type RecoveryAnswer } from "./segment_state.ts";
import type { Bounds } from "../search/bounds.ts";
import { storageSystem } from "../search/system.ts";
import type { Lsn, RedoRecord } from "./terms.ts";
import { play } from "../search/testing/machines.ts";
import { acks, commit, configOf } from "../search/testing/small_volumes.ts";
import { writer } from "./writer.ts";
import { NEW_VOLUME, type WriterContext, type WriterStart } from "./writer_state.ts";
import {
  AFTER_CRASH,
  annulmentsAfter,
  newWriterStart,
  recordsBeforeGap,
  recordsHeldBySegment,
  recoveredPgcls,
  recoverFrom,
  unionOfRecords,
} from "./recovery_state.ts";

/** A chain of records with the given LSNs. The records listed in `cpls` are CPLs. */
function chain(lsns: readonly Lsn[], cpls: readonly Lsn[] = lsns, pg = "1"): RedoRecord[] {
  return lsns.map((lsn, i) => ({ lsn, pg, prev: lsns[i - 1] ?? 0n, cpl: cpls.includes(lsn) }));
}

function answering(records: readonly RedoRecord[], held: readonly Lsn[], pg = "1"): RecoveryAnswer {
  return {
    pg,
    records: records.filter(({ lsn }) => held.includes(lsn)),
    scl: 0n,
    collected: 0n,
    truncationEpoch: 1,
    annulled: [],
    hidden: [],
    inBlocks: [],
  };
}

const points = (answers: Record<string, RecoveryAnswer>) => {
  const { vcl, vdl, records } = recoverFrom(answers);
  return { vcl, vdl, records: records.map(({ lsn }) => lsn) };
};

describe("a recovery keeps the log up to VDL, and annuls the rest", () => {
  it("a recovery assembles a complete log from segments that each have gaps", () => {
    const records = chain([1n, 2n, 3n]);
    const answers = { b1: answering(records, [1n, 3n]), c1: answering(records, [2n]) };
    assertEquals(points(answers), { vcl: 3n, vdl: 3n, records: [1n, 2n, 3n] });
  });

  it("a recovery truncates the log at the end of the last whole mini-transaction, never inside one", () => {
    const records = chain([1n, 2n, 3n], [1n, 3n]);
    const seen = answering(records, [1n, 2n]);
    assertEquals(points({ a1: seen, b1: seen }), { vcl: 2n, vdl: 1n, records: [1n] });
    assertEquals(annulmentsAfter(recoverFrom({ a1: seen, b1: seen }), 10n), [{
      from: 1n,
      to: 11n,
    }]);
  });

  it("a recovery keeps an unacknowledged record that only one segment has", () => {
    const records = chain([1n, 2n, 3n], [1n, 3n]);
    const answers = { a1: answering(records, [1n, 2n]), b1: answering(records, [3n]) };
    assertEquals(points(answers), { vcl: 3n, vdl: 3n, records: [1n, 2n, 3n] });
  });

  it("a recovery ends the log at a missing record, even if another protection group has later records", () => {
    const [one] = chain([1n]);
    const [two] = chain([2n], [2n], "2");
    const answers = { a1: answering([one!], []), a2: answering([two!], [2n], "2") };
    assertEquals(points(answers), { vcl: 0n, vdl: 0n, records: [] });
  });

  it("when segments disagree on which LSNs were annulled, recovery follows the latest truncation", () => {
    const records = chain([1n, 2n]);
    const old = answering(records, [1n, 2n]);
    const told: RecoveryAnswer = {
      ...answering(records, [1n]),
      truncationEpoch: 2,
      annulled: [{ from: 1n, to: 11n }],
    };
    assertEquals(unionOfRecords([old, told]).map(({ lsn }) => lsn), [1n]);
    assertEquals(unionOfRecords([old, { ...told, truncationEpoch: 0 }]).map(({ lsn }) => lsn), [
      1n,
      2n,
    ]);
  });

  it("a second recovery reads past the range that the first annulled, and truncates at the new VDL", () => {
    const first = { from: 1n, to: 11n };
    const records = [...chain([1n]), { lsn: 12n, pg: "1", prev: 1n, cpl: true }];
    const answer = { ...answering(records, [1n, 12n]), truncationEpoch: 2, annulled: [first] };
    const found = recoverFrom({ a1: answer });
    assertEquals([found.vcl, found.vdl], [12n, 12n]);
    const ranges = annulmentsAfter(found, 10n);
    assertEquals(ranges, [first, { from: 12n, to: 22n }]);
    const next = { vdl: 12n, annulledUpto: 22n, records, collected: { "1": 0n }, inBlocks: [] };
    const sentTruncations = [{ epoch: 3, ranges }];
    const start = newWriterStart({
      ...AFTER_CRASH,
      epoch: 3,
      lastEpochAsked: 3,
      recovered: found,
      sentTruncations,
      members: {},
      finished: [],
    });
    assertEquals(start, { epoch: 3, inFlight: [], members: {}, annulled: ranges, ...next });
  });

  it("a recovery treats garbage-collected records as durable", () => {
    const [, two] = chain([1n, 2n]);
    const answer = { ...answering([two!], [2n]), collected: 1n };
    assertEquals(points({ a1: answer }), { vcl: 2n, vdl: 2n, records: [2n] });
  });
});

describe("a recovery finds a durable record from any read quorum, even if each segment has a gap before it", () => {
  const records = chain([100n, 102n, 104n, 106n]);
  const held = {
    A: [100n, 102n, 104n, 106n],
    B: [100n, 104n, 106n],
    C: [100n, 102n],
    D: [100n, 104n],
    E: [100n, 102n],
    F: [100n, 102n, 104n, 106n],
  };
  const copies = Object.keys(held) as (keyof typeof held)[];
  const threes = copies.flatMap((one, i) =>
    copies.slice(i + 1).flatMap((two, j) => copies.slice(i + j + 2).map((six) => [one, two, six]))
  );
  const found = threes.map((three) => {
    const own = three.map((copy) => answering(records, held[copy]));
    const answers = Object.fromEntries(three.map((copy, i) => [copy, own[i]!]));
    const scl = own.map(({ records }) => completeUpto(0n, records)).reduce((a, b) => a > b ? a : b);
    return { three: three.join(""), pgcl: recoveredPgcls(Object.values(answers))["1"]!, scl };
  });

  it("a recovery finds the last durable record from every read quorum, even if segments have gaps", () => {
    assertEquals([found.length, found.filter(({ pgcl }) => pgcl < 104n)], [20, []]);
  });

  it("the highest SCL in a read quorum can be below the last VDL if the segments have gaps", () => {
    const short = found.filter(({ scl }) => scl < 104n).map(({ three }) => three);
    assertEquals(short, ["BCD", "BCE", "BDE", "CDE"]);
  });
});

const record = (lsn: Lsn, prev: Lsn, more: Partial<RedoRecord> = {}): RedoRecord => ({
  lsn,
  pg: "1",
  prev,
  cpl: true,
  ...more,
});
const one = record(1n, 0n, { commits: "T1" });
const two = record(2n, 1n, { txn: "T2" });

/** The answer of a segment that has garbage-collected its log up to an LSN. */
const answer = (collected: Lsn, records: readonly RedoRecord[], pg = "1") => ({
  pg,
  records,
  scl: records.at(-1)?.lsn ?? collected,
  collected,
  truncationEpoch: 1,
  annulled: [],
  hidden: [],
  inBlocks: [one, two].filter(({ lsn }) => pg === "1" && lsn <= collected),
});

describe("a recovery of a garbage-collected log starts from each protection group's highest garbage-collected LSN", () => {
  it("a recovery starts from the highest garbage collection point that any segment reports", () => {
    const { vdl, records, collected, inBlocks } = recoverFrom({
      a1: answer(2n, []),
      b1: answer(0n, [one]),
    });
    assertEquals(
      { vdl, records, collected, inBlocks },
      { vdl: 2n, records: [], collected: { "1": 2n }, inBlocks: [one, two] },
    );
  });

  it("a recovery rewrites to the segments only records above the highest garbage-collected LSN", () => {
    const three = record(3n, 2n);
    const answers = { a1: answer(2n, []), b1: answer(1n, [two, three]) };
    const { vdl, records } = recoverFrom(answers);
    assertEquals([vdl, records], [3n, [three]]);
    assertEquals(recordsHeldBySegment(answers, records), { a1: [], b1: [3n] });
  });

  it("a recovery tracks how far the log was garbage-collected separately for each protection group", () => {
    const other = record(3n, 0n, { pg: "2" });
    const { vdl, records, collected } = recoverFrom({
      a1: answer(2n, []),
      a2: answer(0n, [other], "2"),
    });
    assertEquals([vdl, records, collected], [3n, [other], { "1": 2n, "2": 0n }]);
  });

  it("a recovery reads past several annulled ranges that start at the same LSN", () => {
    const ranges = [{ from: 1n, to: 3n }, { from: 1n, to: 5n }];
    const log = [one, record(6n, 1n)];
    assertEquals(recordsBeforeGap(log, ranges, 0n).map(({ lsn }) => lsn), [1n, 6n]);
  });
});

const store = (record: RedoRecord, epoch = 1): SegmentEvent => ({ type: "store", record, epoch });
const coalesce: SegmentEvent = { type: "coalesce" };
const stage: SegmentEvent = { type: "stage" };
const cut: SegmentEvent = { type: "truncate", epoch: 2, ranges: [{ from: 1n, to: 3n }] };

describe("garbage collection after a recovery keeps no annulled record, and obeys only the new writer", () => {
  const next = record(4n, 1n, { commits: "T4" });
  const life = [store(one), store(two), coalesce, coalesce, cut, store(next, 2), coalesce, stage];
  const collect = (epoch: number): SegmentEvent => ({ type: "collect", pgmrpl: 4n, epoch });
  const collected = play(segment, ...life, collect(2));

  it("after garbage collection, a segment does not claim to hold LSNs that recovery annulled", () => {
    const held = [1n, 2n, 3n, 4n].filter((lsn) => holds(collected.context, lsn));
    assertEquals([collected.context.collected, held], [4n, [1n, 4n]]);
  });

  it("after garbage collection, a segment's data has the commits but no record that recovery annulled", () => {
    const { inBlocks, applied, hotLog } = collected.context;
    assertEquals([inBlocks, applied, hotLog], [[one, next], [1n, 4n], []]);
  });

  it("a segment garbage-collects only at the request of the writer of its own epoch", () => {
    assertEquals([1, 2, 3].filter((epoch) => play(segment, ...life).can(collect(epoch))), [2]);
    assertEquals(play(segment, store(one), coalesce, stage).can(collect(2)), false);
    const fenced = play(segment, store(one), coalesce, stage, { type: "fence", epoch: 2 });
    assertEquals(fenced.can(collect(2)), false);
  });
});

describe("a new writer continues correctly from a log whose start was garbage-collected", () => {
  const config = configOf([commit("1", "T1"), commit("1", "T3")]);
  const start: WriterStart = {
    ...NEW_VOLUME,
    epoch: 2,
    vdl: 2n,
    annulledUpto: 12n,
    collected: { "1": 2n },
    inBlocks: [one, two],
    inFlight: [{ txn: "T2", changes: [2n] }],
  };
  const contextAfter = (...events: Parameters<typeof play>[1][]): WriterContext =>
    play(writer(config), { type: "open", start }, ...events).context;
  const first = { ...record(13n, 2n, { commits: "T3" }), linkEpoch: 2 };

  it("a new writer does not repeat a garbage-collected commit, and links to the last collected record", () => {
    assertEquals(contextAfter({ type: "allocate" }).log, [first]);
  });

  it("a new writer undoes an uncommitted change whose record was garbage-collected", () => {
    const { pg, prev, linkEpoch, cpl, lsn } = first;
    assertEquals(contextAfter({ type: "undo" }).log, [{
      pg,
      prev,
      linkEpoch,
      cpl,
      lsn,
      txn: "T2",
      undoes: 2n,
    }]);
  });

  it("a new writer learns from a segment's SCL how much of the garbage-collected log it holds", () => {
    const told = (lsn: Lsn, scl: Lsn) =>
      contextAfter({ type: "allocate" }, ...acks("1", lsn, scl, "a1")).acks["a1"];
    assertEquals([told(13n, 0n), told(13n, 1n), told(13n, 13n)], [[13n], [1n, 13n], [2n, 13n]]);
    const twice = [...acks("1", 13n, 1n, "a1"), ...acks("1", 13n, 0n, "a1")];
    assertEquals(contextAfter({ type: "allocate" }, ...twice).acks["a1"], [1n, 13n]);
  });
});

const within = (lal: bigint): Bounds => ({
  ...storageScopes["recovery"]!.bounds,
  workload: [[{ pg: "p1" }], [{ pg: "p1", commits: "T1" }]],
  lal,
});

it("the model rejects an LAL so small that the old and the new writer could share an LSN", () => {
  const why =
    "LAL 1 is too small for a recovery: LSN 2 of group p1 may be a record of the first writer, " +
    "or of the next. 2, the records of the first, is enough";
  assertThrows(() => storageSystem("small LAL", within(1n)), RangeError, why);
  const { name } = storageSystem("enough", within(2n));
  assertEquals(name, "enough");
});

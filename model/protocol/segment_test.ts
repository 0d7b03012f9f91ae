import * as fc from "fast-check";
import { assert, assertEquals, assertFalse } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { completeUpto } from "./log_points.ts";
import type { BlockReply, SegmentEvent } from "./messages.ts";
import { type Lsn, minLsn, NO_LSN, type RedoRecord } from "./terms.ts";
import { answers, play, statesOf } from "../search/testing/machines.ts";
import { runs } from "../search/testing/samples.ts";
import { runningSegment as segment } from "../search/network.ts";
import { blockAt, durableRecords, holds, type SegmentContext } from "./segment_state.ts";

const record = (lsn: Lsn, prev = lsn - 1n, page?: string): RedoRecord => ({
  lsn,
  prev,
  pg: "1",
  cpl: true,
  ...page !== undefined && { page },
});
/** The chain of one group. LSNs 2, 3 and 5 belong to other groups. */
const one = record(1n, 0n);
const four = record(4n, 1n);
const six = record(6n, 4n);
const chain = [one, four, six];
const lsns = chain.map(({ lsn }) => lsn);

const store = (record: RedoRecord, epoch = 1): SegmentEvent => ({ type: "store", record, epoch });
/** Stores a record for a page, with a back-link to the preceding LSN. */
const write = (lsn: Lsn, page = "x"): SegmentEvent => store(record(lsn, lsn - 1n, page));
const receive = (record: RedoRecord): SegmentEvent => ({ type: "receive", record, epoch: 1 });
const gossip = (record: RedoRecord, truncationEpoch = 1): SegmentEvent => ({
  type: "gossip",
  from: "b1",
  record,
  truncationEpoch,
});
const collect = (pgmrpl: Lsn): SegmentEvent => ({ type: "collect", pgmrpl });
const persist: SegmentEvent = { type: "persist" };
const sort: SegmentEvent = { type: "sort" };
const coalesce: SegmentEvent = { type: "coalesce" };
const stage: SegmentEvent = { type: "stage" };
const crash: SegmentEvent = { type: "crash" };
const restart: SegmentEvent = { type: "restart" };

const after = (...events: readonly SegmentEvent[]): SegmentContext =>
  play(segment, ...events).context;
const durable = (context: SegmentContext) => durableRecords(context).map(({ lsn }) => lsn);
const hot = ({ hotLog }: SegmentContext) => hotLog.map(({ lsn }) => lsn);

const anyRecord = fc.constantFrom(...chain);
const anyEvent: fc.Arbitrary<SegmentEvent> = fc.oneof(
  anyRecord.map(receive),
  { weight: 2, arbitrary: anyRecord.map(store) },
  anyRecord.map(gossip),
  { weight: 3, arbitrary: fc.constantFrom(0n, 1n, 4n, 6n).map(collect) },
  fc.constantFrom(persist, sort, crash, restart),
  { weight: 5, arbitrary: fc.constantFrom(coalesce, stage) },
);

const collects = [store(one), store(six), coalesce, stage, collect(1n), store(one), gossip(four)];

/** Asserts a property on every step of random event sequences of a segment. */
async function always(
  check: (before: SegmentContext, event: SegmentEvent, after: SegmentContext) => void,
): Promise<void> {
  await fc.assert(
    fc.property(fc.array(anyEvent, { maxLength: 25 }), (events) => {
      const states = statesOf(segment, events);
      events.forEach((event, i) => check(states[i]!.context, event, states[i + 1]!.context));
    }),
    { seed: 2017, numRuns: runs(500), examples: [[collects]] },
  );
}

describe("a segment acknowledges only persisted records, and keeps them through a crash", () => {
  it("a segment does not count a received record as durable until it is persisted", () => {
    assertFalse(holds(after(receive(one)), 1n));
    assert(holds(after(receive(one), persist), 1n));
  });

  it("a segment acknowledges a record only after writing it to disk", () => {
    const acked = (...events: SegmentEvent[]) =>
      after(...events).sentAcks.map(({ lsn, scl }) => [lsn, scl]);
    assertEquals(acked(receive(one)), []);
    assertEquals(acked(receive(one), persist), [[1n, 0n]]);
    assertEquals(acked(receive(one), persist, sort), [[1n, 1n]]);
    assertEquals(acked(receive(one), persist, crash), [[1n, 0n]]);
  });

  it("a segment that crashes loses only the received records that it has not yet written to disk", async () => {
    await always((before, { type }, after) => {
      if (type === "crash") assertEquals(after, { ...before, incoming: [], sender: null });
    });
    assertEquals(durable(after(receive(one), persist, receive(four), crash, restart)), [1n]);
  });

  it("a crashed segment ignores requests, and restarts with its durable state unchanged", () => {
    const down = play(segment, store(one), store(six), coalesce, stage, crash);
    const events = [receive(four), store(four), gossip(four), collect(6n), persist, sort, stage];
    for (const event of [...events, coalesce, crash]) assertFalse(down.can(event), event.type);
    assertEquals(
      after(store(one), store(six), coalesce, stage, crash, restart),
      after(store(one), store(six), coalesce, stage),
    );
  });
});

describe("a segment's SCL covers exactly the part of its log with no missing record", () => {
  it("a segment's SCL includes the last stored record", () =>
    assertEquals(after(store(one)).scl, 1n));

  it("a segment does not treat LSNs that belong to other protection groups as gaps in its log", () => {
    assertEquals(after(store(one), store(four), store(six)).scl, 6n);
  });

  it("a segment's SCL stops below a missing record, and advances when a peer fills the gap", () => {
    assertEquals(after(store(six), store(one)).scl, 1n);
    assertEquals(after(store(six), store(one), gossip(four)).scl, 6n);
  });

  it("a segment's SCL counts a persisted record only once it is sorted into the log", () => {
    assertEquals(after(receive(one), persist).scl, NO_LSN);
    assertEquals(after(receive(one), persist, sort).scl, 1n);
  });

  it("under random events, a segment's SCL matches its stored log and never falls", async () => {
    await always((before, _, after) => {
      const collected = chain.filter(({ lsn }) => lsn <= after.collected);
      assertEquals(after.scl, completeUpto(NO_LSN, [...collected, ...after.hotLog]));
      assert(after.scl >= before.scl);
    });
  });
});

describe("a segment keeps its durable records, however and in whatever order they arrive", () => {
  it("under random writes, crashes and garbage collection, a segment never loses a durable record", async () => {
    await always((before, _, after) => {
      for (const lsn of lsns) assert(holds(after, lsn) || !holds(before, lsn), `lost ${lsn}`);
    });
  });

  it("a duplicate of a durable record does not change a segment's state", async () => {
    await always((before, event, after) => {
      assertEquals([...new Set(durable(after))], durable(after));
      if ("record" in event && holds(before, event.record.lsn)) assertEquals(after, before);
    });
  });

  it("a segment reaches the same state in whatever order its records arrive", () => {
    const inOrder = after(...chain.map((record) => store(record)));
    for (const others of [[six, four, one], [four, six, one], [six, one, four]]) {
      assertEquals(after(...others.map((record) => store(record))), inOrder);
    }
  });

  it("storing a record on a segment in one step equals receiving, persisting and sorting it", () => {
    assertEquals(after(store(four), store(one)), after(receive(four), receive(one), persist, sort));
  });

  it("a record that a segment has only in memory becomes durable when it also arrives by gossip", () => {
    const { incoming, hotLog } = after(receive(one), receive(four), gossip(one));
    assertEquals([incoming, hotLog], [[four], [one]]);
    assert(holds(after(receive(one), gossip(one), crash), 1n));
  });
});

describe("a segment applies and backs up only up to its SCL, and deletes only what is no longer needed", () => {
  it("a segment applies each log record to its pages once, in order, and stops at the first gap", async () => {
    await always((_, __, after) => {
      assertEquals(after.applied, lsns.slice(0, after.applied.length));
      assert((after.applied.at(-1) ?? NO_LSN) <= after.scl);
    });
    assertEquals(after(store(one), store(six), coalesce, coalesce).applied, [1n]);
    const whole = [store(six), store(one), store(four), coalesce, coalesce, coalesce, coalesce];
    assertEquals(after(...whole).applied, [1n, 4n, 6n]);
  });

  it("a segment backs up its log as far as the first gap and no further", async () => {
    await always((_, __, { staged, scl }) => assert(staged <= scl));
    assertEquals(after(store(one), store(six), stage).staged, 1n);
  });

  it("a decommissioned segment still reports how far its log was backed up", () => {
    const { staged, scl } = after(store(one), stage, { type: "discard" });
    assertEquals([staged, scl], [1n, NO_LSN]);
  });

  it("a segment garbage-collects only records that are applied, backed up and needed by no reader", async () => {
    const ready = [store(one), store(four), store(six), coalesce, coalesce, stage];
    assertEquals(hot(after(...ready, collect(6n))), [6n]);
    assertEquals(hot(after(...ready, collect(1n))), [4n, 6n]);
    assertEquals(hot(after(store(one), stage, collect(6n))), [1n]);
    assertEquals(hot(after(store(one), coalesce, collect(6n))), [1n]);
    await always((before, event, after) => {
      const { applied, staged, collected } = before;
      const upto = event.type === "collect"
        ? minLsn(applied.at(-1) ?? NO_LSN, staged, event.pgmrpl)
        : NO_LSN;
      assert(after.collected === collected || after.collected === upto);
    });
  });

  it("a stale garbage collection request never lowers a segment's garbage-collected LSN", async () => {
    await always((before, _, after) => assert(after.collected >= before.collected));
    const ready = [store(one), coalesce, stage, collect(1n)];
    assertEquals(after(...ready, collect(0n)).collected, 1n);
  });
});

const two = record(2n);
const next = record(12n, 1n);

const fence = (epoch: number): SegmentEvent => ({ type: "fence", epoch });
const report = (epoch: number): SegmentEvent => ({ type: "report", epoch, pg: "1" });
const truncate = (epoch: number, from: Lsn, to: Lsn): SegmentEvent => ({
  type: "truncate",
  epoch,
  ranges: [{ from, to }],
});
const writeBack = (record: RedoRecord, epoch: number): SegmentEvent => ({
  type: "writeBack",
  record,
  epoch,
});

const cut = truncate(2, 1n, 11n);

describe("a segment fenced by a recovery rejects the old writer, and waits for the truncation", () => {
  it("a fenced segment rejects writes from the writer of an older epoch", () => {
    assertEquals(play(segment).can(store(one)), true);
    assertEquals(play(segment, fence(2)).can(store(one)), false);
    assertEquals(play(segment, cut).can(store(one)), false);
  });

  it("a fenced segment rejects the new writer's records until it learns the truncation", () => {
    const fenced = play(segment, store(one), fence(2));
    assertEquals(fenced.can(store(next, 2)), false);
    assertEquals(
      play(segment, store(one), fence(2), cut).can(store(next, 2)),
      true,
    );
  });

  it("a fenced segment applies, backs up and takes from peers nothing until it learns the truncation", () => {
    const labels: SegmentEvent[] = [
      coalesce,
      stage,
      gossip(two, 1),
    ];
    const before = play(segment, store(one), fence(2));
    const after = play(segment, store(one), fence(2), truncate(2, 2n, 12n));
    assertEquals(labels.filter((label) => before.can(label)), []);
    assertEquals(labels.filter((label) => after.can(label)), labels);
  });

  it("a segment reports its log only to the recovery of its current epoch", () => {
    assertEquals(play(segment).can(report(2)), false);
    assertEquals(play(segment, fence(2)).can(report(2)), true);
    assertEquals(play(segment, fence(3)).can(report(2)), false);
  });

  it("a segment accepts records rewritten by the current recovery, but not by an older one", () => {
    const fenced = play(segment, fence(2));
    assertEquals([fenced.can(writeBack(one, 2)), fenced.can(writeBack(one, 1))], [true, false]);
    assertEquals(play(segment, fence(2), writeBack(one, 2)).context.scl, 1n);
  });

  it("a fenced segment does not acknowledge later records to the old writer", () => {
    const { sentAcks } = play(segment, store(one), fence(2), writeBack(two, 2), fence(3)).context;
    assertEquals(sentAcks, [{ epoch: 1, lsn: 1n, scl: 1n }]);
  });
});

describe("a segment that learns of a truncation drops the annulled records for good", () => {
  it("a truncation drops a segment's annulled records and lowers its SCL", () => {
    const { hotLog, scl } = play(segment, store(one), store(two), cut).context;
    assertEquals(
      { lsns: hotLog.map((each: RedoRecord) => each.lsn), scl },
      { lsns: [1n], scl: 1n },
    );
  });

  it("a segment keeps the records below a truncation, and continues the log from them", () => {
    const copy = play(segment, store(one), store(two), cut, store(next, 2));
    assertEquals(copy.context.scl, 12n);
    // A record written before the crash may still be missing, and can arrive by gossip.
    assertEquals(play(segment, cut).can(gossip(one, 1)), true);
  });

  it("a segment rejects a record from a peer if recovery has annulled that record", () => {
    assertEquals(play(segment, store(one), cut).can(gossip(two, 1)), false);
  });

  it("a segment rejects records from a peer that knows of a newer truncation than it does", () => {
    const absent = play(segment, store(one), store(two));
    assertEquals([absent.can(gossip(next, 2)), absent.can(gossip(two, 1))], [false, false]);
    assertEquals(play(segment, store(one), cut).can(gossip(next, 2)), true);
  });

  it("when two recoveries compete, a segment follows the higher epoch, whichever arrives last", () => {
    const late = play(segment, store(one), store(two), truncate(3, 2n, 12n));
    assertEquals([late.context.scl, late.can(cut)], [2n, false]);
    // A later recovery may keep records that an interrupted recovery annulled on only some
    // segments.
    const revived = play(
      segment,
      store(one),
      store(two),
      cut,
      fence(3),
      writeBack(two, 3),
    );
    assertEquals(revived.context.scl, 2n);
  });

  it("a truncation also removes records that a segment has already applied or queued for backup", () => {
    const applied = [
      store(one),
      store(two),
      coalesce,
      coalesce,
      stage,
    ];
    const copy = play(segment, ...applied, cut).context;
    assertEquals([copy.applied, copy.staged], [[1n], 1n]);
  });
});

/** A baseline as of 2, from a peer that has garbage-collected up to 1 and is complete up to 3. */
const baseline = {
  type: "hydrate",
  from: "b1",
  upto: 2n,
  applied: [1n, 2n],
  blocks: { x: [1n, 2n] },
  inBlocks: [],
  pgmrpl: 2n,
  peer: { scl: 3n, collected: 1n },
  truncationEpoch: 1,
} as const;

describe("a segment accepts a baseline only if it is current and safe for readers", () => {
  it("a baseline brings a segment up to its LSN, and keeps its later records", () => {
    const { scl, collected, applied, hotLog } = after(write(1n), write(4n), baseline);
    assertEquals([scl, collected, applied], [2n, 2n, [1n, 2n]]);
    assertEquals(hotLog.map(({ lsn }) => lsn), [4n]);
    assertEquals(after(write(4n), write(3n), baseline).scl, 4n);
  });

  it("a segment applies later records to a baseline, and serves no read older than the baseline", () => {
    const events = [baseline, write(3n), coalesce];
    const copy = play(segment, ...events);
    assertEquals(copy.context.blocks, { x: [1n, 2n, 3n] });
    const served = (at: bigint) =>
      answers(segment, events, { type: "serve", page: "x", at, needs: at, epoch: 1 })
        .map((answer) => (answer as BlockReply).block);
    assertEquals([1n, 2n, 3n].map(served), [[], [[1n, 2n]], [[1n, 2n, 3n]]]);
  });

  it("a segment rejects a baseline at an LSN that the peer has not reached or no longer keeps", () => {
    const takes = (change: Partial<typeof baseline | { pgmrpl: bigint; peer: unknown }>) =>
      play(segment).can({ ...baseline, ...change } as SegmentEvent);
    assertEquals(takes({}), true);
    assertEquals(takes({ peer: { scl: 1n, collected: 1n } }), false);
    assertEquals(takes({ peer: { scl: 3n, collected: 3n } }), false);
  });

  it("a segment rejects a baseline that is too new for the oldest active reader", () => {
    assertEquals(play(segment).can({ ...baseline, pgmrpl: 1n }), false);
  });

  it("a segment rejects a baseline until it has caught up on all truncations", () => {
    const taken = [[], [fence(2)], [fence(2), truncate(2, 3n, 9n)]].map((events) =>
      [1, 2].map((truncationEpoch) =>
        play(segment, ...events).can({ ...baseline, truncationEpoch })
      )
    );
    assertEquals(taken, [[true, false], [false, false], [true, true]]);
  });

  it("a segment rejects a baseline of an older membership epoch, and adopts the epoch of a newer one", () => {
    const old = play(segment, { type: "enter", membership: 3 });
    assertEquals(old.can({ ...baseline, membership: 2 }), false);
    assertEquals(after({ ...baseline, membership: 2 }).membership, 2);
  });
});

const WRITTEN = [write(1n), write(2n, "y"), write(3n)];

/** A request for page `x` as of LSN `at`. */
function serving(at: bigint, needs = at, epoch = 1): SegmentEvent {
  return { type: "serve", page: "x", at, needs, epoch };
}

describe("a segment builds any retained version of a block from its log up to SCL", () => {
  it("a segment builds a block as of an LSN on demand from the records of that page", () => {
    const copy = after(...WRITTEN);
    assertEquals([0n, 1n, 2n, 3n].map((at) => blockAt(copy, "x", at)), [[], [1n], [1n], [1n, 3n]]);
    assertEquals(blockAt(copy, "y", 3n), [2n]);
  });

  it("a page read as of an LSN is the same however many log records the segment has already applied", () => {
    for (const times of [1, 2, 3]) {
      const copy = after(...WRITTEN, ...Array<SegmentEvent>(times).fill(coalesce));
      assertEquals([1n, 3n].map((at) => blockAt(copy, "x", at)), [[1n], [1n, 3n]]);
    }
  });

  it("a segment keeps no block version below its garbage collection point", () => {
    const whole = [...WRITTEN, coalesce, coalesce, coalesce];
    const copy = after(...whole, stage, collect(3n));
    assertEquals([copy.hotLog, blockAt(copy, "x", 1n)], [[], [1n, 3n]]);
  });

  it("a segment that builds a page from its log leaves out the records after a gap", () => {
    const copy = after(write(1n), write(3n));
    assertEquals(blockAt(copy, "x", 3n), [1n]);
  });
});

describe("a segment serves a page read only if it has complete, current data for the requested LSN", () => {
  /** The block that the segment serves, or nothing if the segment does not reply. */
  const served = (event: SegmentEvent, ...events: readonly SegmentEvent[]) =>
    answers(segment, events, event).map((answer) => (answer as BlockReply).block);

  it("a segment answers a page read with the page's version as of the requested LSN", () => {
    assertEquals(served(serving(1n), ...WRITTEN), [[1n]]);
    assertEquals(served(serving(3n), ...WRITTEN), [[1n, 3n]]);
  });

  it("a segment serves a page read only if its SCL reaches the last record the read needs", () => {
    assertEquals(served(serving(9n, 3n), ...WRITTEN), [[1n, 3n]]);
    assertEquals(served(serving(9n, 9n), ...WRITTEN), []);
  });

  it("a segment rejects a read at an LSN that it has already garbage-collected", () => {
    const made = [...WRITTEN, coalesce, coalesce, coalesce, stage];
    const collected = [...made, collect(3n)];
    assertEquals(served(serving(1n), ...made), [[1n]]);
    assertEquals(served(serving(1n), ...collected), []);
    assertEquals(served(serving(3n), ...collected), [[1n, 3n]]);
  });

  it("a segment serves reads only in its current epoch, and only once it knows the truncation", () => {
    assertEquals(served(serving(1n, 1n, 2), ...WRITTEN), []);
    assertEquals(served(serving(1n, 1n, 2), ...WRITTEN, fence(2)), []);
    const told: SegmentEvent = { type: "truncate", epoch: 2, ranges: [{ from: 1n, to: 9n }] };
    assertEquals(served(serving(1n, 1n, 2), ...WRITTEN, told), [[1n]]);
    assertEquals(served(serving(1n, 1n, 1), ...WRITTEN, told), []);
  });
});

describe("a running segment reports its contents to the membership service when asked", () => {
  const report = {
    scl: 1n,
    lsns: [1n],
    hidden: [],
    collected: 0n,
    annulled: [],
    epoch: 1,
    truncationEpoch: 1,
  };
  const enter = (membership: number): SegmentEvent => ({ type: "enter", membership });

  it("a segment confirms a current or past membership epoch with a report of its contents", () => {
    const entered = (membership: number) => [{ type: "entered", membership, report }];
    assertEquals(answers(segment, [write(1n)], enter(2)), entered(2));
    assertEquals(answers(segment, [write(1n), enter(3)], enter(2)), entered(2));
  });

  it("a segment reports its contents on request, unless it has crashed", () => {
    const describes = { type: "describe" } as const;
    assertEquals(answers(segment, [write(1n)], describes)[0], {
      type: "reported",
      membership: 1,
      report,
    });
    assertEquals(answers(segment, [write(1n), { type: "crash" }], describes), []);
  });
});

describe("a segment never serves a damaged block, and repairs it from an intact peer", () => {
  const damaged = [write(1n), coalesce, { type: "damage", page: "x" }] as const;
  const scrub: SegmentEvent = { type: "scrub", page: "x" };
  const repair = (isGood: boolean): SegmentEvent => ({
    type: "repair",
    page: "x",
    block: [1n],
    isGood,
  });

  it("a segment rejects a read of a damaged block", () => {
    assert(!statesOf(segment, damaged).at(-1)!.can(serving(1n)));
  });

  it("a scrub finds a damaged block, and only an intact block from a peer repairs it", () => {
    assertEquals(after(...damaged).suspected, []);
    assertEquals(after(...damaged, scrub).suspected, ["x"]);
    assertEquals(after(...damaged, scrub, repair(false)).damaged, ["x"]);
    const { damaged: left, suspected, blocks } = after(...damaged, scrub, repair(true));
    assertEquals([left, suspected, blocks], [[], [], { x: [1n] }]);
  });

  it("a segment does not reapply records that a repaired block already contains", () => {
    const newer: SegmentEvent = { type: "repair", page: "x", block: [1n, 3n], isGood: true };
    const behind = [...WRITTEN, coalesce, damaged[2], scrub, newer, coalesce, coalesce];
    const { applied, blocks } = after(...behind);
    assertEquals([applied, blocks], [[1n, 2n, 3n], { x: [1n, 3n], y: [2n] }]);
  });

  it("the model cannot inject corruption into a page that a segment has not built yet", () => {
    assertEquals(after(write(1n), { type: "damage", page: "x" }).damaged, []);
  });
});

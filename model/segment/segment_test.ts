import fc from "fast-check";
import { assert, assertEquals, assertFalse } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { completeUpto } from "../log_points.ts";
import { type Lsn, minLsn, NO_LSN, type RedoRecord } from "../terms.ts";
import { answers, play, statesOf } from "../testing/machines.ts";
import type { BlockReply } from "./messages.ts";
import { segment } from "./segment.ts";
import {
  blockAt,
  durableRecords,
  holds,
  type SegmentContext,
  type SegmentEvent,
} from "./segment_state.ts";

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
function always(
  check: (before: SegmentContext, event: SegmentEvent, after: SegmentContext) => void,
): void {
  fc.assert(
    fc.property(fc.array(anyEvent, { maxLength: 25 }), (events) => {
      const states = statesOf(segment, events);
      events.forEach((event, i) => check(states[i]!.context, event, states[i + 1]!.context));
    }),
    { seed: 2017, numRuns: 500, examples: [[collects]] },
  );
}

describe("a segment: receive, persist, acknowledge (facts 1.1, steps 1 and 2)", () => {
  it("holds a received record in memory only, until it is on disk", () => {
    assertFalse(holds(after(receive(one)), 1n));
    assert(holds(after(receive(one), persist), 1n));
  });

  it("acknowledges a record after the disk write and not before", () => {
    const acked = (...events: SegmentEvent[]) =>
      after(...events).sentAcks.map(({ lsn, scl }) => [lsn, scl]);
    assertEquals(acked(receive(one)), []);
    assertEquals(acked(receive(one), persist), [[1n, 0n]]);
    assertEquals(acked(receive(one), persist, sort), [[1n, 1n]]);
    assertEquals(acked(receive(one), persist, crash), [[1n, 0n]]);
  });

  it("loses its incoming queue in a crash, and only that", () => {
    always((before, { type }, after) => {
      if (type === "crash") assertEquals(after, { ...before, incoming: [], sender: null });
    });
    assertEquals(durable(after(receive(one), persist, receive(four), crash, restart)), [1n]);
  });

  it("does nothing while it is down, and is as it was when it is back", () => {
    const down = play(segment, store(one), store(six), coalesce, stage, crash);
    const events = [receive(four), store(four), gossip(four), collect(6n), persist, sort, stage];
    for (const event of [...events, coalesce, crash]) assertFalse(down.can(event), event.type);
    assertEquals(
      after(store(one), store(six), coalesce, stage, crash, restart),
      after(store(one), store(six), coalesce, stage),
    );
  });
});

describe("a segment: SCL (facts 2.1)", () => {
  it("is inclusive", () => assertEquals(after(store(one)).scl, 1n));

  it("follows the back-links across LSNs of other groups", () => {
    assertEquals(after(store(one), store(four), store(six)).scl, 6n);
  });

  it("stops below a hole, and jumps when gossip fills it", () => {
    assertEquals(after(store(six), store(one)).scl, 1n);
    assertEquals(after(store(six), store(one), gossip(four)).scl, 6n);
  });

  it("does not count what is not sorted", () => {
    assertEquals(after(receive(one), persist).scl, NO_LSN);
    assertEquals(after(receive(one), persist, sort).scl, 1n);
  });

  it("is the end of the chain in the hot log and what was collected; it never falls", () => {
    always((before, _, after) => {
      const collected = chain.filter(({ lsn }) => lsn <= after.collected);
      assertEquals(after.scl, completeUpto(NO_LSN, [...collected, ...after.hotLog]));
      assert(after.scl >= before.scl);
    });
  });
});

describe("a segment: what it holds", () => {
  it("is never lost again, whatever happens", () => {
    always((before, _, after) => {
      for (const lsn of lsns) assert(holds(after, lsn) || !holds(before, lsn), `lost ${lsn}`);
    });
  });

  it("is there once: a duplicate of a durable record changes nothing", () => {
    always((before, event, after) => {
      assertEquals([...new Set(durable(after))], durable(after));
      if ("record" in event && holds(before, event.record.lsn)) assertEquals(after, before);
    });
  });

  it("is the same in whatever order it came", () => {
    const inOrder = after(...chain.map((record) => store(record)));
    for (const others of [[six, four, one], [four, six, one], [six, one, four]]) {
      assertEquals(after(...others.map((record) => store(record))), inOrder);
    }
  });

  it("is the same after store as after receive, persist and sort", () => {
    assertEquals(after(store(four), store(one)), after(receive(four), receive(one), persist, sort));
  });

  it("can come by gossip while it waits in memory, and then outlives a crash", () => {
    const { incoming, hotLog } = after(receive(one), receive(four), gossip(one));
    assertEquals([incoming, hotLog], [[four], [one]]);
    assert(holds(after(receive(one), gossip(one), crash), 1n));
  });
});

describe("a segment: coalesce, stage, collect (facts 1.1, steps 5 to 7)", () => {
  it("applies in chain order, up to SCL, each record once", () => {
    always((_, __, after) => {
      assertEquals(after.applied, lsns.slice(0, after.applied.length));
      assert((after.applied.at(-1) ?? NO_LSN) <= after.scl);
    });
    assertEquals(after(store(one), store(six), coalesce, coalesce).applied, [1n]);
    const whole = [store(six), store(one), store(four), coalesce, coalesce, coalesce, coalesce];
    assertEquals(after(...whole).applied, [1n, 4n, 6n]);
  });

  it("stages up to SCL and no further", () => {
    always((_, __, { staged, scl }) => assert(staged <= scl));
    assertEquals(after(store(one), store(six), stage).staged, 1n);
  });

  it("has staged what it staged, even once it is thrown away: that is in the backup store", () => {
    const { staged, scl } = after(store(one), stage, { type: "discard" });
    assertEquals([staged, scl], [1n, NO_LSN]);
  });

  it("collects up to the least of applied, staged and PGMRPL", () => {
    const ready = [store(one), store(four), store(six), coalesce, coalesce, stage];
    assertEquals(hot(after(...ready, collect(6n))), [6n]);
    assertEquals(hot(after(...ready, collect(1n))), [4n, 6n]);
    assertEquals(hot(after(store(one), stage, collect(6n))), [1n]);
    assertEquals(hot(after(store(one), coalesce, collect(6n))), [1n]);
    always((before, event, after) => {
      const { applied, staged, collected } = before;
      const upto = event.type === "collect"
        ? minLsn(applied.at(-1) ?? NO_LSN, staged, event.pgmrpl)
        : NO_LSN;
      assert(after.collected === collected || after.collected === upto);
    });
  });

  it("never takes its GC point back, were the news of PGMRPL ever so old", () => {
    always((before, _, after) => assert(after.collected >= before.collected));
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

describe("a segment that enters an epoch", () => {
  it("takes nothing more from an older writer (facts 3.7)", () => {
    assertEquals(play(segment).can(store(one)), true);
    assertEquals(play(segment, fence(2)).can(store(one)), false);
    assertEquals(play(segment, cut).can(store(one)), false);
  });

  it("takes nothing of the next writer before it knows what is annulled (facts 6.3)", () => {
    const fenced = play(segment, store(one), fence(2));
    assertEquals(fenced.can(store(next, 2)), false);
    assertEquals(
      play(segment, store(one), fence(2), cut).can(store(next, 2)),
      true,
    );
  });

  it("does nothing with what it has, and fetches nothing, before it knows what is annulled", () => {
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

  it("tells a recovery what it has only in the epoch of that recovery", () => {
    assertEquals(play(segment).can(report(2)), false);
    assertEquals(play(segment, fence(2)).can(report(2)), true);
    assertEquals(play(segment, fence(3)).can(report(2)), false);
  });

  it("takes back what that recovery found, and nothing of an older one", () => {
    const fenced = play(segment, fence(2));
    assertEquals([fenced.can(writeBack(one, 2)), fenced.can(writeBack(one, 1))], [true, false]);
    assertEquals(play(segment, fence(2), writeBack(one, 2)).context.scl, 1n);
  });

  it("has acknowledged to the first writer what it had, and nothing that it gets later", () => {
    const { sentAcks } = play(segment, store(one), fence(2), writeBack(two, 2), fence(3)).context;
    assertEquals(sentAcks, [{ epoch: 1, lsn: 1n, scl: 1n }]);
  });
});

describe("a segment that learns what is annulled", () => {
  it("drops it, and its chain ends lower", () => {
    const { hotLog, scl, annulledRecords } = play(segment, store(one), store(two), cut).context;
    assertEquals({ lsns: hotLog.map((each: RedoRecord) => each.lsn), scl, annulledRecords }, {
      lsns: [1n],
      scl: 1n,
      annulledRecords: [2n],
    });
  });

  it("keeps what is in no range, wherever it got it, and links the next record to it", () => {
    const copy = play(segment, store(one), store(two), cut, store(next, 2));
    assertEquals(copy.context.scl, 12n);
    // A record written before the crash may still be missing, and can arrive by gossip.
    assertEquals(play(segment, cut).can(gossip(one, 1)), true);
  });

  it("takes nothing annulled from a peer that was absent", () => {
    assertEquals(play(segment, store(one), cut).can(gossip(two, 1)), false);
  });

  it("understands no peer that knows more than itself", () => {
    const absent = play(segment, store(one), store(two));
    assertEquals([absent.can(gossip(next, 2)), absent.can(gossip(two, 1))], [
      false,
      false,
    ]);
    assertEquals(play(segment, store(one), cut).can(gossip(next, 2)), true);
  });

  it("believes the later recovery, not the one that comes later", () => {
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

  it("has not applied it to its blocks, nor staged it, in the end", () => {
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

describe("a segment that takes a baseline", () => {
  it("is complete up to its point, and has its log above that", () => {
    const { scl, collected, applied, hotLog } = after(write(1n), write(4n), baseline);
    assertEquals([scl, collected, applied], [2n, 2n, [1n, 2n]]);
    assertEquals(hotLog.map(({ lsn }) => lsn), [4n]);
    assertEquals(after(write(4n), write(3n), baseline).scl, 4n);
  });

  it("applies to the blocks what lies above them, and serves nothing below", () => {
    const events = [baseline, write(3n), coalesce];
    const copy = play(segment, ...events);
    assertEquals(copy.context.blocks, { x: [1n, 2n, 3n] });
    const served = (at: bigint) =>
      answers(segment, events, { type: "serve", page: "x", at, needs: at, epoch: 1 })
        .map((answer) => (answer as BlockReply).block);
    assertEquals([1n, 2n, 3n].map(served), [[], [[1n, 2n]], [[1n, 2n, 3n]]]);
  });

  it("takes none of a point that the peer has not reached, or has left behind", () => {
    const takes = (change: Partial<typeof baseline | { pgmrpl: bigint; peer: unknown }>) =>
      play(segment).can({ ...baseline, ...change } as SegmentEvent);
    assertEquals(takes({}), true);
    assertEquals(takes({ peer: { scl: 1n, collected: 1n } }), false);
    assertEquals(takes({ peer: { scl: 3n, collected: 3n } }), false);
  });

  it("takes none above a point that somebody may still read at", () => {
    assertEquals(play(segment).can({ ...baseline, pgmrpl: 1n }), false);
  });

  it("takes none before it knows what its epoch annuls, nor of a peer that knows more", () => {
    const taken = [[], [fence(2)], [fence(2), truncate(2, 3n, 9n)]].map((events) =>
      [1, 2].map((truncationEpoch) =>
        play(segment, ...events).can({ ...baseline, truncationEpoch })
      )
    );
    assertEquals(taken, [[true, false], [false, false], [true, true]]);
  });

  it("takes none of an older membership epoch, and enters a newer one with it", () => {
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

describe("a block as of a point", () => {
  it("is made on demand of the records of its page", () => {
    const copy = after(...WRITTEN);
    assertEquals([0n, 1n, 2n, 3n].map((at) => blockAt(copy, "x", at)), [[], [1n], [1n], [1n, 3n]]);
    assertEquals(blockAt(copy, "y", 3n), [2n]);
  });

  it("is the same, however much of it was coalesced before", () => {
    for (const times of [1, 2, 3]) {
      const copy = after(...WRITTEN, ...Array<SegmentEvent>(times).fill(coalesce));
      assertEquals([1n, 3n].map((at) => blockAt(copy, "x", at)), [[1n], [1n, 3n]]);
    }
  });

  it("has no older version below the GC point", () => {
    const whole = [...WRITTEN, coalesce, coalesce, coalesce];
    const copy = after(...whole, stage, collect(3n));
    assertEquals([copy.hotLog, blockAt(copy, "x", 1n)], [[], [1n, 3n]]);
  });

  it("has nothing above a hole", () => {
    const copy = after(write(1n), write(3n));
    assertEquals(blockAt(copy, "x", 3n), [1n]);
  });
});

describe("a segment answers", () => {
  /** The block that the segment serves, or nothing if the segment does not reply. */
  const served = (event: SegmentEvent, ...events: readonly SegmentEvent[]) =>
    answers(segment, events, event).map((answer) => (answer as BlockReply).block);

  it("with the block as of the read point", () => {
    assertEquals(served(serving(1n), ...WRITTEN), [[1n]]);
    assertEquals(served(serving(3n), ...WRITTEN), [[1n, 3n]]);
  });

  it("if its SCL has reached the last record of its group at the read point", () => {
    assertEquals(served(serving(9n, 3n), ...WRITTEN), [[1n, 3n]]);
    assertEquals(served(serving(9n, 9n), ...WRITTEN), []);
  });

  it("as of no point below what it has collected", () => {
    const made = [...WRITTEN, coalesce, coalesce, coalesce, stage];
    const collected = [...made, collect(3n)];
    assertEquals(served(serving(1n), ...made), [[1n]]);
    assertEquals(served(serving(1n), ...collected), []);
    assertEquals(served(serving(3n), ...collected), [[1n, 3n]]);
  });

  it("in its own epoch only, and when it knows what that annulled", () => {
    assertEquals(served(serving(1n, 1n, 2), ...WRITTEN), []);
    assertEquals(served(serving(1n, 1n, 2), ...WRITTEN, fence(2)), []);
    const told: SegmentEvent = { type: "truncate", epoch: 2, ranges: [{ from: 1n, to: 9n }] };
    assertEquals(served(serving(1n, 1n, 2), ...WRITTEN, told), [[1n]]);
    assertEquals(served(serving(1n, 1n, 1), ...WRITTEN, told), []);
  });
});

describe("a segment tells the membership of its group", () => {
  const report = {
    scl: 1n,
    records: [{ lsn: 1n, prev: 0n }],
    collected: 0n,
    annulled: [],
    epoch: 1,
    truncationEpoch: 1,
  };
  const enter = (membership: number): SegmentEvent => ({ type: "enter", membership });

  it("that it has entered an epoch, at once or long ago, and with what", () => {
    const entered = (membership: number) => [{ type: "entered", membership, report }];
    assertEquals(answers(segment, [write(1n)], enter(2)), entered(2));
    assertEquals(answers(segment, [write(1n), enter(3)], enter(2)), entered(2));
  });

  it("what it has, if it is up", () => {
    const describes = { type: "describe" } as const;
    assertEquals(answers(segment, [write(1n)], describes), [{ type: "reported", report }]);
    assertEquals(answers(segment, [write(1n), { type: "crash" }], describes), []);
  });
});

describe("a damaged block", () => {
  const damaged = [write(1n), coalesce, { type: "damage", page: "x" }] as const;
  const scrub: SegmentEvent = { type: "scrub", page: "x" };
  const repair = (isGood: boolean): SegmentEvent => ({
    type: "repair",
    page: "x",
    block: [1n],
    isGood,
  });

  it("answers no read", () => {
    assert(!statesOf(segment, damaged).at(-1)!.can(serving(1n)));
  });

  it("is found by a scrub, and repaired from a good one", () => {
    assertEquals(after(...damaged).suspected, []);
    assertEquals(after(...damaged, scrub).suspected, ["x"]);
    assertEquals(after(...damaged, scrub, repair(false)).damaged, ["x"]);
    const { damaged: left, suspected, blocks } = after(...damaged, scrub, repair(true));
    assertEquals([left, suspected, blocks], [[], [], { x: [1n] }]);
  });

  it("may come back newer than the copy had got: nothing is applied to it again", () => {
    const newer: SegmentEvent = { type: "repair", page: "x", block: [1n, 3n], isGood: true };
    const behind = [...WRITTEN, coalesce, damaged[2], scrub, newer, coalesce, coalesce];
    const { applied, blocks } = after(...behind);
    assertEquals([applied, blocks], [[1n, 2n, 3n], { x: [1n, 3n], y: [2n] }]);
  });

  it("is none where nothing was made yet", () => {
    assertEquals(after(write(1n), { type: "damage", page: "x" }).damaged, []);
  });
});

import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { AnyMachineSnapshot } from "xstate";
import { globalStateOf } from "../checker/system/system.ts";
import type { SegmentEvent } from "../protocol/messages.ts";
import { answers, play } from "./testing/machines.ts";
import { three } from "./testing/small_systems.ts";
import { writer } from "../protocol/writer.ts";
import { deliverAck, deliverGossip, deliverRecord, runningSegment as segment } from "./network.ts";
import { segmentLocations } from "./segment_locations.ts";
import { writerConfig } from "./system.ts";

describe("the model's network carries only records and acknowledgements that their sender really had", () => {
  const config = writerConfig(three);
  const allocate = { type: "allocate" };
  const wrote = play(writer(config), { type: "open" }, allocate, allocate);
  const [one, two] = wrote.context.log;
  const store = (record: unknown) => ({ type: "store", record, epoch: 1 }) as SegmentEvent;
  const place = segmentLocations(three)[0]!;
  const nothing = play(segment);
  const crash: SegmentEvent = { type: "crash" };

  /** The deliveries of a move, given the states of some segments. */
  function plan(move: ReturnType<typeof deliverAck>, copies: Record<string, AnyMachineSnapshot>) {
    const states: Record<string, AnyMachineSnapshot> = {
      writer: wrote,
      a1: nothing,
      b1: nothing,
      c1: nothing,
      ...copies,
    };
    return move.plan(globalStateOf((actor) => states[actor]!));
  }
  const acked = (lsn: bigint, scl: bigint) => [
    { to: "writer", event: { type: "ack", segment: "a1", pg: "1", epoch: 1, lsn, scl } },
  ];

  it("the model's network delivers only records that are in the writer's log", () => {
    const sent = (move: ReturnType<typeof deliverRecord>) =>
      plan(move, {})!.flatMap(({ event }) =>
        answers(writer(config), [{ type: "open" }, allocate, allocate], event)
      );
    const arrived = [{ type: "receive", record: two, epoch: 1 }];
    assertEquals(sent(deliverRecord(place, 2n, "receive")), arrived);
    assertEquals(sent(deliverRecord(place, 3n, "receive")), []);
  });

  it("a segment's acknowledgement carries its SCL, and can arrive after the segment crashes", () => {
    const both = [store(one), store(two)];
    assertEquals(plan(deliverAck(place, 1n), { a1: play(segment, ...both) }), acked(1n, 2n));
    assertEquals(plan(deliverAck(place, 1n), { a1: play(segment, ...both, crash) }), acked(1n, 2n));
    assertEquals(plan(deliverAck(place, 2n), { a1: play(segment, store(two)) }), acked(2n, 0n));
  });

  it("a segment sends no acknowledgement for a record that is only in memory", () => {
    const a1 = play(segment, { type: "receive", record: one, epoch: 1 });
    assertEquals(plan(deliverAck(place, 1n), { a1 }), undefined);
  });

  it("peers exchange only records already sorted into their log, which can arrive after the sender crashes", () => {
    const learns = (...events: SegmentEvent[]) =>
      plan(deliverGossip(place, "b1", 2n), { b1: play(segment, ...events) });
    const event = { type: "gossip", from: "b1", record: two, truncationEpoch: 1 };
    assertEquals(learns(store(two)), [{ to: "a1", event }]);
    assertEquals(learns(store(two), crash), [{ to: "a1", event }]);
    assertEquals(
      learns({ type: "receive", record: two!, epoch: 1 }, { type: "persist" }),
      undefined,
    );
  });

  it("a peer's log record is not delivered to a segment that is down or already has the record", () => {
    assertEquals(plan(deliverGossip(place, "b1", 2n), { a1: play(segment, crash) }), undefined);
    assertEquals(
      plan(deliverGossip(place, "b1", 2n), { a1: play(segment, store(two)) }),
      undefined,
    );
  });
});

/**
 * The network between writers and segments. Messages may be delayed, duplicated, reordered or lost.
 *
 * Messages are not stored separately. A writer may send any record of its log at any time, so the
 * log represents the writer's in-flight messages. A segment stores its own in-flight
 * acknowledgements and gossip (`segment_messages.ts`). A reply is delivered in the same step as the
 * request, because a late reply has the same effect as a late request.
 *
 * @module
 */
import { type AnyStateMachine, createMachine } from "xstate";
import { type GlobalState, type LocalState, type Machine, memoizeByName } from "../checker/mod.ts";
import type { MessageOf } from "../protocol/messages.ts";
import {
  holds,
  type Home,
  NEW_SEGMENT,
  type SegmentContext,
  type SentAck,
  type SentRecord,
} from "../protocol/segment_state.ts";
import { segment } from "../protocol/segment.ts";
import type { Lsn, PgId, SegmentId } from "../protocol/terms.ts";
import type { WriterContext } from "../protocol/writer_state.ts";
import { give } from "./deliveries.ts";
import type { StorageMove } from "./labels.ts";
import type { SegmentLocation } from "./segment_locations.ts";

/**
 * A segment as a scope has it. The segment is online from the start. Its answers to outdated and to
 * repeated requests are lost, so such a request changes nothing, and is no move.
 */
export const runningSegment = createMachine(
  { ...segment.config, initial: "online" } as never,
  segment.implementations as never,
).provide({
  guards: { isOutdated: () => false, isDuplicate: () => false },
}) as unknown as typeof segment;

/** A segment machine that knows a part of its home from the start, such as that it is a tail. */
export function withHome(machine: Machine, home: Partial<Home>): Machine {
  const { config, implementations } = machine as AnyStateMachine;
  const context = { ...NEW_SEGMENT, home: { ...NEW_SEGMENT.home, ...home } };
  return createMachine({ ...config, context } as never, implementations as never);
}

/** The state of a segment. */
export function segmentIn(state: GlobalState, segment: SegmentId): SegmentContext {
  return state.local(segment).context;
}

/**
 * The role of a writer: the first writer of a volume, or the writer that opens after a recovery.
 */
export type WriterRole = "writer" | "newWriter";

/**
 * Delivers a writer's record to a segment's incoming queue, or directly to the segment's hot log.
 */
export function deliverRecord(
  { segment, pg }: SegmentLocation,
  lsn: Lsn,
  action: "receive" | "store",
  by: WriterRole = "writer",
): StorageMove {
  const delivery = give(by, { type: "tellRecord", lsn, pg, as: action }, { [action]: segment });
  return {
    name: `${segment}.${action}s.${lsn}`,
    label: { action, segment, lsn },
    plan: () => [delivery],
  };
}

/** An acknowledgement reaches the writer of its volume epoch. */
export function deliverAck(
  { segment, pg }: SegmentLocation,
  lsn: Lsn,
  to: WriterRole = "writer",
): StorageMove {
  const sent = sentOn(`${lsn}`);
  return {
    name: `${segment}.acks.${lsn}`,
    label: { action: "ack", segment, pg, lsn },
    plan(state) {
      const epoch = state.part(to, epochOfWriter);
      // If the record was acknowledged in several membership epochs, deliver the latest ack.
      const ack = state.part(segment, sent).findLast((ack) => ack.epoch === epoch);
      return ack && [give(to, ackEvent(segment, pg, ack))];
    },
  };
}

/** The event that delivers a segment's acknowledgement to a writer. */
export function ackEvent(segment: SegmentId, pg: PgId, sent: SentAck): MessageOf<"ack"> {
  return { type: "ack", segment, pg, ...sent };
}

/** A segment receives a missing record that a peer has offered. */
export function deliverGossip(
  { segment }: SegmentLocation,
  peer: SegmentId,
  lsn: Lsn,
): StorageMove {
  return {
    name: `${segment}.learns.${lsn}.from.${peer}`,
    label: { action: "gossip", segment, lsn, from: peer },
    plan(state) {
      const copy = state.local(segment);
      if (copy.matches("crashed") || holds(copy.context, lsn)) return undefined;
      const offer = state.part(peer, offerOn(`${lsn}`));
      return offer && [give(segment, { type: "gossip", from: peer, ...offer })];
    },
  };
}

/** The volume epoch of a writer. */
export const epochOfWriter = ({ context }: { readonly context: WriterContext }) =>
  context.start.epoch;

/** The acknowledgements of one record that a segment has in flight. */
export const sentOn = memoizeByName((lsn) => ({ context }: LocalState): readonly SentAck[] =>
  (context as SegmentContext).sentAcks.filter((ack) => ack.lsn === BigInt(lsn))
);

/** One record that a segment has in flight to its peers. */
const offerOn = memoizeByName((lsn) => ({ context }: LocalState): SentRecord | undefined =>
  (context as SegmentContext).sentRecords.find(({ record }) => record.lsn === BigInt(lsn))
);

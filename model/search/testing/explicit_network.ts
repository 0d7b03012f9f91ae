/**
 * A storage system whose network stores every message. Tests compare this system with `network.ts`,
 * in which a later message may replace an earlier message.
 *
 * @module
 */
import { type AnyStateMachine, enqueueActions } from "xstate";
import type { System } from "../../checker/mod.ts";
import { give } from "../deliveries.ts";
import { ackEvent, runningSegment } from "../network.ts";
import { type SegmentLocation, segmentLocations } from "../segment_locations.ts";
import { durableRecords, type SegmentContext } from "../../protocol/segment_state.ts";
import { type StorageSystem, writerConfig } from "../system.ts";
import type { RedoRecord, SegmentId } from "../../protocol/terms.ts";
import { writer } from "../../protocol/writer.ts";

/** Restricts a system so that only the given segments respond. */
export function onlyHearing(system: StorageSystem, heard: readonly SegmentId[]): StorageSystem {
  const isHeard = ({ label }: StorageSystem["moves"][number]) =>
    !("segment" in label) || heard.includes(label.segment);
  return { ...system, moves: system.moves.filter(isHeard) };
}

/**
 * Builds the system with explicit messages. The writer sends each record to the responding
 * segments. After every change, a segment acknowledges each durable record with its current SCL,
 * and offers each sorted record to its peers. Sending fewer messages adds no behaviour, because the
 * network may lose any message.
 */
export function withExplicitMessages(system: StorageSystem, heard: readonly SegmentId[]): System {
  const places = segmentLocations(system.bounds).filter(({ segment }) => heard.includes(segment));
  return {
    name: `${system.name}, message by message`,
    actors: {
      ...system.actors,
      writer: sendingWriter(system, heard),
      ...Object.fromEntries(places.map((place) => [place.segment, sendingSegment(place, heard)])),
    },
    moves: onlyHearing(system, heard).moves.filter(({ label: { action } }) =>
      !IN_MESSAGES.has(action)
    ),
  };
}

const IN_MESSAGES: ReadonlySet<string> = new Set(["receive", "store", "ack", "gossip"]);

function sendingSegment(
  { segment: name, pg, peers }: SegmentLocation,
  heard: readonly SegmentId[],
): AnyStateMachine {
  const machine: AnyStateMachine = runningSegment;
  const { persistIncoming, advanceScl } = machine.implementations.actions;
  const messagesOf = (copy: SegmentContext) => [
    ...durableRecords(copy).map(({ lsn }) =>
      give("writer", ackEvent(name, pg, { lsn, scl: copy.scl, epoch: 1 }))
    ),
    ...peers.filter((peer) => heard.includes(peer)).flatMap((to) =>
      copy.hotLog.map((record) =>
        give(to, { type: "gossip", from: name, record, truncationEpoch: 1 })
      )
    ),
  ];
  const sendAll = enqueueActions(({ context, enqueue }) => {
    for (const params of messagesOf(context as SegmentContext)) enqueue({ type: "send", params });
  });
  return machine.provide({
    actions: {
      persistIncoming: enqueueActions(({ event, enqueue }) => {
        enqueue(persistIncoming!);
        // `store` is atomic, so no messages are sent partway through that step.
        if (event.type === "persist") enqueue(sendAll);
      }),
      advanceScl: enqueueActions(({ enqueue }) => {
        enqueue(advanceScl!);
        enqueue(sendAll);
      }),
      send: () => {},
    },
  });
}

function sendingWriter({ bounds }: StorageSystem, heard: readonly SegmentId[]): AnyStateMachine {
  const config = writerConfig(bounds);
  const machine: AnyStateMachine = writer(config);
  const type = bounds.steps === "apart" ? "receive" : "store";
  return machine.provide({
    actions: {
      allocateBatch: enqueueActions(({ context: { log, batch }, enqueue }) => {
        enqueue.assign({ log: [...log, ...batch] });
        for (const record of batch as readonly RedoRecord[]) {
          for (const { segment: to } of config.groups[record.pg]!.members) {
            if (!heard.includes(to)) continue;
            enqueue({ type: "send", params: give(to, { type, record, epoch: 1 }) });
          }
        }
      }),
      send: () => {},
    },
  });
}

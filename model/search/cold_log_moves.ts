/**
 * What cold logs change in a scope. The writer takes its mini-transactions from a client and trims its
 * log, as in a real cluster, so its log no longer stands for its messages in flight. An outbox keeps
 * those messages instead. Segments pass on their cold logs as runs.
 *
 * @module
 */
import { assign, setup } from "xstate";
import { type Delivery, emittedBy, type GlobalState, type Move } from "../checker/mod.ts";
import { emit, guardsSay } from "../protocol/chart.ts";
import type { Emitted, MessageOf } from "../protocol/messages.ts";
import { type Span } from "../protocol/runs.ts";
import { reportOf } from "../protocol/segment_messages.ts";
import type { Lsn, RedoRecord, SegmentId, TxnId } from "../protocol/terms.ts";
import type { WriterContext } from "../protocol/writer_state.ts";
import { lossy, move } from "./bounded_system.ts";
import type { Bounds } from "./bounds.ts";
import { give } from "./deliveries.ts";
import type { StorageMove } from "./labels.ts";
import { segmentIn, type WriterRole } from "./network.ts";
import type { SegmentLocation } from "./segment_locations.ts";

/** All that a writer has sent to its segments and to its clients, in order. */
export interface OutboxContext {
  readonly requests: readonly Pick<MessageOf<"store">, "record" | "epoch" | "durable">[];
  readonly acknowledged: readonly TxnId[];
}

type OutboxEvent = MessageOf<"store" | "committed" | "tellRecord">;

const requestFor = ({ requests }: OutboxContext, event: OutboxEvent) =>
  requests.find(({ record }) => "lsn" in event && record.lsn === event.lsn);

const outbox = setup({
  types: { context: {} as OutboxContext, events: {} as OutboxEvent, emitted: {} as Emitted },
  guards: { hasRecord: ({ context, event }) => requestFor(context, event) !== undefined },
  actions: {
    keepRequest: assign(({ context: { requests }, event }) => {
      const { record, epoch, durable } = event as MessageOf<"store">;
      return { requests: [...requests, { record, epoch, durable: durable! }] };
    }),
    keepCommit: assign(({ context: { acknowledged }, event }) => (
      { acknowledged: [...acknowledged, (event as MessageOf<"committed">).txn] }
    )),
    sendRecord: emit(({ context, event }) => (
      { type: "store", ...requestFor(context, event)!, address: [] }
    )),
  },
}).createMachine({
  id: "outbox",
  context: { requests: [], acknowledged: [] },
  on: {
    store: { actions: "keepRequest" },
    committed: { actions: "keepCommit" },
    tellRecord: [{ guard: "hasRecord", actions: "sendRecord" }, {}],
  },
  meta: guardsSay({ hasRecord: "Only a record that was sent can arrive (a choice of the model)." }),
});

/** The name of the actor that keeps the messages of a writer. */
export const outboxOf = (role: WriterRole): string => `${role}Outbox`;

/** The outboxes of both writers, as actors of a system. */
export const OUTBOXES = { [outboxOf("writer")]: outbox, [outboxOf("newWriter")]: outbox };

/** The records that a writer has written, also those that it has trimmed. */
export const sentRecords = (state: GlobalState, role: WriterRole): readonly RedoRecord[] =>
  state.part(outboxOf(role), recordsIn);

const recordsIn = ({ context }: { readonly context: OutboxContext }) =>
  context.requests.map(({ record }) => record);

/** Makes a move submit the mini-transaction that it allocates, and use the outboxes. */
export function withOutboxes<Given extends Move>(given: Given, bounds: Bounds): Given {
  if (!bounds.hasColdLog) return given;
  const plan = (state: GlobalState) => {
    const deliveries = given.plan(state)?.map((one) => throughOutbox(one, state, bounds));
    return deliveries?.every((one) => one !== undefined) ? deliveries : undefined;
  };
  return { ...given, plan };
}

function throughOutbox(delivery: Delivery, state: GlobalState, bounds: Bounds) {
  const { to, event: { type } } = delivery;
  if (to !== "writer" && to !== "newWriter") return delivery;
  const routes = { ...delivery.routes, committed: outboxOf(to) };
  if (type === "tellRecord") return { ...delivery, to: outboxOf(to), routes };
  if (type !== "allocate") return { ...delivery, routes };
  const workload = to === "writer" ? bounds.workload : bounds.recovery!.workload;
  const mtr = workload[sentRecords(state, to).filter(({ cpl }) => cpl).length];
  return mtr && give(to, { type: "submit", mtr }, { trim: to, allocate: to, store: outboxOf(to) });
}

/** The LSNs of some runs. No scope is so long that a run spans a record of another group. */
export const lsnsInSpans = (spans: readonly Span[]): Lsn[] =>
  spans.flatMap(({ first, last }) =>
    Array.from({ length: Number(last - first) + 1 }, (_, nth) => first + BigInt(nth))
  );

/** The writers trim their logs, and segments pass on runs. */
export function coldLogMoves(locations: readonly SegmentLocation[], bounds: Bounds): StorageMove[] {
  return [
    trimLog("writer", bounds),
    ...bounds.recovery ? [trimLog("newWriter", bounds)] : [],
    ...locations.flatMap((location) => location.peers.map((peer) => deliverRun(location, peer))),
  ];
}

/** A writer trims its log at any moment. It first marks the target of a backtrack, while it can. */
export function trimLog(role: WriterRole, { recovery }: Bounds): StorageMove {
  const targets = recovery?.backtrackTo === undefined ? [] : [recovery.backtrackTo];
  const marks = targets.map((at) => give(role, { type: "tellMark", at }, { mark: "volume" }));
  return move(`${role}.trims`, { action: "trim" }, (state) => {
    const writer = state.local(role);
    const { log, vdl }: WriterContext = writer.context;
    if (!log.some(({ lsn }) => lsn < vdl)) return undefined;
    return [
      ...marks.filter(({ event }) => writer.can(event)).map(lossy),
      give(role, { type: "trim" }),
    ];
  });
}

/** A segment gets the run with which a peer answers its digest. */
function deliverRun({ segment }: SegmentLocation, peer: SegmentId): StorageMove {
  return move(`${segment}.learns.a.run.from.${peer}`, { action: "gossipRun", segment }, (state) => {
    if (segmentIn(state, peer).coldLog.length === 0) return undefined;
    const digest = { type: "digest", report: reportOf(segmentIn(state, segment)), from: segment };
    const [answer] = emittedBy<Emitted>(state.local(peer), digest);
    if (answer?.type !== "gossipRun") return undefined;
    const { type, run, truncationEpoch } = answer;
    return [give(segment, { type, run, truncationEpoch, from: peer })];
  });
}

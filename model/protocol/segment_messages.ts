/**
 * The messages of a segment: acknowledgements to writers, records to peers, and replies.
 * Acknowledgements and offers are kept in an outbox in the segment's state, from which a search may
 * deliver them at any time.
 *
 * @module
 */
import { firstLacked } from "./catch_up.ts";
import { coldReportOf, runsLackedBy, visibleUpTo } from "./cold_log.ts";
import { chainOf, isInRuns, type Run, spansUpTo } from "./runs.ts";
import {
  type BlockReply,
  type Emitted,
  type Message,
  type MessageTo,
  type PartRequest,
  type RecoveryReply,
  type SegmentEvent,
  type SegmentReportReply,
  senderOf,
  writerAddress,
} from "./messages.ts";
import {
  FIRST_EPOCH,
  isAnnulled,
  isHidden,
  type Lsn,
  type MembershipStamp,
  membershipStamp,
  NO_LSN,
  type RedoRecord,
} from "./terms.ts";
import {
  blockAt,
  durableRecords,
  type HydrateEvent,
  keptRecords,
  lastApplied,
  type SegmentContext,
  type SegmentReport,
  type SentAck,
  type SentRecord,
  transactionRecords,
} from "./segment_state.ts";

/**
 * Acknowledges each record in the segment's log, and the last garbage-collected record, with the
 * current SCL. The acknowledgements go to the writer that sent the last write. Records from a peer
 * are acknowledged as if the writer of the segment's own epoch had resent them.
 */
function acksOf(copy: SegmentContext): SentAck[] {
  const { sender, scl, collected, membership } = copy;
  const held = durableRecords(copy).map(({ lsn }) => lsn);
  const stamps = { epoch: sender ?? copy.epoch, ...membershipStamp(membership) };
  return (collected > NO_LSN ? [collected, ...held] : held).map((lsn) => ({ lsn, scl, ...stamps }));
}

/**
 * The in-flight acknowledgements after the segment acknowledges all its records. A new
 * acknowledgement replaces an older one for the same record and epochs. This loses no behaviour,
 * because the older acknowledgement could have had the same effect when first sent.
 */
export function withLatestAcks(copy: SegmentContext): Pick<SegmentContext, "sentAcks" | "sender"> {
  const sentAcks = [...copy.sentAcks.filter((ack) => !isCurrentAck(copy, ack)), ...acksOf(copy)];
  return { sentAcks, sender: copy.incoming.length > 0 ? copy.sender : null };
}

function isCurrentAck(copy: SegmentContext, { epoch, membership = FIRST_EPOCH }: SentAck): boolean {
  return epoch === (copy.sender ?? copy.epoch) && membership === copy.membership;
}

/** Drops in-flight messages that concern older epochs or garbage-collected records. */
export function withoutOldMessages(copy: SegmentContext): Partial<SegmentContext> {
  return {
    sentAcks: copy.sentAcks.filter((ack) => isCurrentAck(copy, ack)),
    sentRecords: copy.sentRecords.filter(({ record }) => record.lsn > copy.collected),
  };
}

/**
 * The in-flight gossip after the segment offers its hot log to peers. A new offer replaces an older
 * offer of the same record. An offer may still arrive after its record is garbage-collected,
 * except from a segment with a cold log, whose state must not grow.
 */
export function withLatestOffers(copy: SegmentContext): Pick<SegmentContext, "sentRecords"> {
  const { hotLog, truncationEpoch, membership } = copy;
  const offered = new Set(hotLog.map(({ lsn }) => lsn));
  const isCollected = ({ record }: SentRecord) => !offered.has(record.lsn);
  const offers = hotLog.map((record) => ({
    record,
    // A record that a recovery has written back may be newer than the segment's own truncation.
    truncationEpoch: Math.max(truncationEpoch, record.linkEpoch ?? FIRST_EPOCH),
    ...membershipStamp(membership),
  }));
  const earlier = copy.home.hasColdLog ? [] : copy.sentRecords.filter(isCollected);
  return { sentRecords: [...earlier, ...offers] };
}

/** The acknowledgements that a write request or a finished write to the disk has caused. */
export function acksFor(copy: SegmentContext, event: SegmentEvent): Emitted[] {
  return ("record" in event ? [event.record] : copy.updateQueue).flatMap(({ lsn }) => {
    const ack = copy.sentAcks.findLast((sent) => sent.lsn === lsn);
    return ack ? [ackMessage(copy, ack)] : [];
  });
}

/** An acknowledgement as a message to the writer of its epoch. */
export function ackMessage({ home: { name: segment, pg } }: SegmentContext, ack: SentAck): Emitted {
  return { type: "ack", segment, pg, ...ack, address: [writerAddress(ack.epoch)] };
}

/** The most records of its hot log that a segment with a cold log sends for one digest. */
const MOST_OFFERS = 16;

/** The records that a peer lacks, by its digest: those of the log, and those to keep hidden. */
export function missingIn(copy: SegmentContext, peer: SegmentReport): MessageTo<"segment">[] {
  const { coldLog, truncationEpoch, membership } = copy;
  const isCold = (lsn: Lsn) => isInRuns(peer.cold?.runs ?? [], lsn);
  const offers = withLatestOffers(copy).sentRecords
    .filter(({ record: { lsn } }) => lsn > peer.scl && !peer.lsns.includes(lsn))
    .filter(({ record: { lsn } }) => !isAnnulled(peer.annulled, lsn) && !isCold(lsn))
    .slice(0, copy.home.hasColdLog ? MOST_OFFERS : undefined);
  const undone = (peer.annulled.some(({ hidden }) => hidden) ? keptRecords(copy) : [])
    .filter(({ lsn }) =>
      isHidden(peer.annulled, lsn) && !peer.hidden.includes(lsn) && !isCold(lsn)
    );
  // A run may be long, so the peer gets one, and then asks again.
  const runs = runsLackedBy(peer, coldLog).slice(0, 1);
  return [
    ...runs.map((run) => ({
      type: "gossipRun" as const,
      run,
      truncationEpoch,
      ...membershipStamp(membership),
    })),
    ...offers.map((offer) => ({ type: "gossip" as const, ...offer })),
    ...undone.map((record) => ({ type: "hide" as const, record })),
  ];
}

// Replies. In a search, the requesting actor receives a reply in the same step as the request.

/** Addresses a reply to the sender of a request. */
export function replyTo(request: SegmentEvent, reply: Message): Emitted {
  return { ...reply, address: senderOf(request) };
}

/** Replies to a read with the block as of the read point. */
export function blockReply(copy: SegmentContext, event: SegmentEvent): BlockReply {
  const { page, at } = event as Extract<SegmentEvent, { readonly type: "serve" }>;
  if (copy.home.hasColdLog) {
    return { type: "answer", page, at, block: [], spans: visibleUpTo(copy, at) };
  }
  return { type: "answer", page, at, block: blockAt(copy, page, at) };
}

/** The segment's runs that a part is made of. Undefined if it lacks one, or has collected one. */
export function runsOfPart(copy: SegmentContext, request: PartRequest): Run[] | undefined {
  const after = request.type === "tellRun" ? request.after : copy.collected;
  const held = coldReportOf(copy).cold?.held ?? [];
  return chainOf(held, after, request.upto);
}

/** Replies to an archiver with the first run that it asks for, or with the pages from a first one on. */
export function partReply(copy: SegmentContext, request: PartRequest): MessageTo<"archiver"> {
  const { pg, upto } = request;
  const runs = runsOfPart(copy, request)!;
  if (request.type === "tellRun") return { type: "part", part: { pg, upto, run: runs[0]! } };
  const logged = runs.map(({ first, last }) => ({ first, last }));
  const spans = [...spansUpTo(copy.collected, copy.annulled), ...logged];
  return { type: "part", part: { pg, upto, chunk: { first: request.first }, spans } };
}

/** A reply with a block, for a peer whose own block is damaged. */
export type RepairReply = Extract<SegmentEvent, { readonly type: "repair" }>;

/** Replies to a repair request with the block as of an LSN, and whether its checksum is valid. */
export function repairReply(copy: SegmentContext, event: SegmentEvent): RepairReply {
  const { page, at } = event as Extract<SegmentEvent, { readonly type: "fetchBlock" }>;
  const isGood = !copy.damaged.includes(page);
  return { type: "repair", page, block: blockAt(copy, page, at), isGood };
}

/** The membership epoch of a request, which the reply repeats. */
export function stampOf(request: SegmentEvent): MembershipStamp {
  return membershipStamp("membership" in request ? request.membership : FIRST_EPOCH);
}

/** Replies to a recovery with the segment's contents. */
export function logReply(copy: SegmentContext, event: SegmentEvent): RecoveryReply {
  const { scl, collected, truncationEpoch, annulled, inBlocks, hidden, coldLog } = copy;
  const { pg, epoch } = event as Extract<SegmentEvent, { type: "report" }>;
  const records = durableRecords(copy);
  const answer = { pg, records, hidden, scl, collected, truncationEpoch, annulled, inBlocks };
  const cold = coldLog.length > 0 && { coldLog };
  return { type: "answer", epoch, answer: { ...answer, ...cold }, ...stampOf(event) };
}

/** Reports the segment's contents to the group's membership machine. */
export function reportOf(copy: SegmentContext): SegmentReport {
  const { scl, collected, epoch, truncationEpoch, annulled } = copy;
  const lsns = durableRecords(copy).map(({ lsn }) => lsn);
  const hidden = copy.hidden.map(({ lsn }) => lsn);
  return { scl, lsns, hidden, collected, epoch, truncationEpoch, annulled, ...coldReportOf(copy) };
}

/**
 * Reports to the membership machine that the segment has entered an epoch, with the segment's
 * contents.
 */
export function enteredReply(copy: SegmentContext, event: SegmentEvent): SegmentReportReply {
  const { membership } = event as Extract<SegmentEvent, { readonly type: "enter" }>;
  return { type: "entered", membership, report: reportOf(copy) };
}

/** Confirms to a recovery that a written-back record is durable. */
export function writtenBackReply({ epoch }: SegmentContext, event: SegmentEvent): RecoveryReply {
  const { record } = event as SegmentEvent & { readonly record: RedoRecord };
  return { type: "writtenBack", epoch, lsn: record.lsn, ...stampOf(event) };
}

/** A baseline: blocks as of an LSN, which replace the log up to that LSN. */
export type BaselineReply = Omit<HydrateEvent, "from">;

/** Replies with a baseline to a peer that lacks garbage-collected records. */
export function baselineReply(copy: SegmentContext, event: SegmentEvent): BaselineReply {
  const { scl, collected, truncationEpoch, membership, hotLog, inBlocks } = copy;
  // PGMRPL has reached the GC point, so a baseline as of the GC point needs no PGMRPL from a
  // writer.
  const { upto, pgmrpl } = event.type === "fetchBaseline"
    ? event
    : { upto: collected, pgmrpl: collected };
  const first = firstLacked(event.type === "digest" ? event.copied : undefined, upto);
  return {
    type: "hydrate",
    upto,
    pgmrpl,
    applied: recordsUpTo(copy, upto),
    blocks: blocksUpTo(copy, upto),
    inBlocks: [...inBlocks, ...transactionRecords(hotLog.filter(({ lsn }) => lsn <= upto))],
    ...copy.home.hasColdLog && { spans: visibleUpTo(copy, upto), chunk: { first } },
    peer: { scl, collected },
    truncationEpoch,
    ...membershipStamp(membership),
  };
}

/** The records in the blocks as of an LSN, including records that are applied on demand. */
function recordsUpTo({ applied, hotLog, scl }: SegmentContext, upto: Lsn): Lsn[] {
  const last = lastApplied({ applied });
  const onDemand = hotLog.map(({ lsn }) => lsn).filter((lsn) => lsn > last && lsn <= scl);
  return [...applied, ...onDemand].filter((lsn) => lsn <= upto);
}

function blocksUpTo(peer: SegmentContext, upto: Lsn): HydrateEvent["blocks"] {
  const pages = new Set([
    ...Object.keys(peer.blocks),
    ...peer.hotLog.flatMap(({ page }) => page === undefined ? [] : [page]),
  ]);
  const made = [...pages].map((page) => [page, blockAt(peer, page, upto)] as const);
  return Object.fromEntries(made.filter(([, block]) => block.length > 0));
}

/**
 * The messages of a segment: acknowledgements to writers, records to its peers, and answers. What
 * it sends unasked may arrive late, twice or never, so it stays in the state of the segment.
 *
 * @module
 */
import type { SegmentReport, SegmentReportReply } from "../membership/membership_state.ts";
import type { RecoveryReply } from "../recovery/recovery_state.ts";
import {
  FIRST_EPOCH,
  type Lsn,
  membershipStamp,
  NO_LSN,
  type PageId,
  type RedoRecord,
} from "../terms.ts";
import {
  type Block,
  blockAt,
  durableRecords,
  type HydrateEvent,
  lastApplied,
  type SegmentContext,
  type SegmentEvent,
  type SentAck,
  type SentRecord,
  transactionRecords,
} from "./segment_state.ts";

/**
 * Acknowledges each record in the log of the segment, and the last one that it has collected, with its
 * present SCL. The acknowledgements go to the writer that sent the last write. Records from a peer are
 * acknowledged as if the writer of the segment's own epoch had sent them again.
 */
function acksOf(copy: SegmentContext): SentAck[] {
  const { sender, scl, collected, membership } = copy;
  const held = durableRecords(copy).map(({ lsn }) => lsn);
  const stamps = { epoch: sender ?? copy.epoch, ...membershipStamp(membership) };
  return (collected > NO_LSN ? [collected, ...held] : held).map((lsn) => ({ lsn, scl, ...stamps }));
}

/**
 * The acknowledgements in flight once the segment has acknowledged all that it has. A later one
 * replaces an earlier one of the same record and epochs: whatever the earlier one can cause when it
 * arrives late, it could have caused when it was sent.
 */
export function withLatestAcks(copy: SegmentContext): Pick<SegmentContext, "sentAcks" | "sender"> {
  const sentAcks = [...copy.sentAcks.filter((ack) => !isCurrentAck(copy, ack)), ...acksOf(copy)];
  return { sentAcks, sender: copy.incoming.length > 0 ? copy.sender : null };
}

function isCurrentAck(copy: SegmentContext, { epoch, membership = FIRST_EPOCH }: SentAck): boolean {
  return epoch === (copy.sender ?? copy.epoch) && membership === copy.membership;
}

/** The messages in flight, without those about older epochs or collected records. */
export function withoutOldMessages(copy: SegmentContext): Partial<SegmentContext> {
  return {
    sentAcks: copy.sentAcks.filter((ack) => isCurrentAck(copy, ack)),
    sentRecords: copy.sentRecords.filter(({ record }) => record.lsn > copy.collected),
  };
}

/**
 * The records in flight to peers once the segment has offered its hot log. A later offer replaces
 * an earlier one of the same record; an offer of a record that was collected since may still
 * arrive.
 */
export function withLatestOffers(copy: SegmentContext): Pick<SegmentContext, "sentRecords"> {
  const { hotLog, truncationEpoch, membership } = copy;
  const isCollected = ({ record }: SentRecord) => !hotLog.some(({ lsn }) => lsn === record.lsn);
  const offers = hotLog.map((record) => ({
    record,
    truncationEpoch,
    ...membershipStamp(membership),
  }));
  return { sentRecords: [...copy.sentRecords.filter(isCollected), ...offers] };
}

// Replies: the actor that asked takes them in the same step.

/** Any answer of a segment. */
export type SegmentReply =
  | RecoveryReply
  | SegmentReportReply
  | BlockReply
  | BaselineReply
  | RepairReply;

/** A page as of a read point, for the instance that reads it. */
export interface BlockReply {
  readonly type: "answer";
  readonly page: PageId;
  /** The read point. */
  readonly at: Lsn;
  /** The block as of that point. */
  readonly block: Block;
}

/** Answers a read: makes the block as of the read point. */
export function blockReply(copy: SegmentContext, event: SegmentEvent): BlockReply {
  const { page, at } = event as Extract<SegmentEvent, { readonly type: "serve" }>;
  return { type: "answer", page, at, block: blockAt(copy, page, at) };
}

/** A block, for a peer that has a damaged one. */
export type RepairReply = Extract<SegmentEvent, { readonly type: "repair" }>;

/**
 * Answers a peer with a damaged block: the block as of a point, and whether its checksum is right.
 */
export function repairReply(copy: SegmentContext, event: SegmentEvent): RepairReply {
  const { page, at } = event as Extract<SegmentEvent, { readonly type: "fetchBlock" }>;
  const isGood = !copy.damaged.includes(page);
  return { type: "repair", page, block: blockAt(copy, page, at), isGood };
}

/** Answers a recovery: all that the segment has. */
export function logReply(copy: SegmentContext, event: SegmentEvent): RecoveryReply {
  const { scl, collected, truncationEpoch, annulled, inBlocks } = copy;
  const { pg, epoch, membership = FIRST_EPOCH } = event as Extract<
    SegmentEvent,
    { type: "report" }
  >;
  const records = durableRecords(copy);
  const answer = { pg, records, scl, collected, truncationEpoch, annulled, inBlocks };
  return { type: "answer", epoch, answer, ...membershipStamp(membership) };
}

/** Tells the membership of its group what the segment has. */
export function reportOf(copy: SegmentContext): SegmentReport {
  const { scl, collected, epoch, truncationEpoch, annulled } = copy;
  const records = durableRecords(copy).map(({ lsn, prev }) => ({ lsn, prev }));
  return { scl, records, collected, epoch, truncationEpoch, annulled };
}

/** Tells the membership of its group that the segment has entered an epoch, and with what. */
export function enteredReply(copy: SegmentContext, event: SegmentEvent): SegmentReportReply {
  const { membership } = event as Extract<SegmentEvent, { readonly type: "enter" }>;
  return { type: "entered", membership, report: reportOf(copy) };
}

/** Answers a recovery: the record that it wrote back is durable. */
export function writtenBackReply({ epoch }: SegmentContext, event: SegmentEvent): RecoveryReply {
  const { record } = event as SegmentEvent & { readonly record: RedoRecord };
  return { type: "writtenBack", epoch, lsn: record.lsn };
}

/** A baseline: blocks as of a point, in place of the log up to there. */
export type BaselineReply = Omit<HydrateEvent, "from">;

/** Answers a peer that lacks collected records: a baseline. */
export function baselineReply(copy: SegmentContext, event: SegmentEvent): BaselineReply {
  const { scl, collected, truncationEpoch, membership, hotLog, inBlocks } = copy;
  // PGMRPL has reached the GC point, so a baseline as of that point needs no word from a writer.
  const { upto, pgmrpl } = event.type === "fetchBaseline"
    ? event
    : { upto: collected, pgmrpl: collected };
  return {
    type: "hydrate",
    upto,
    pgmrpl,
    applied: recordsUpTo(copy, upto),
    blocks: blocksUpTo(copy, upto),
    inBlocks: [...inBlocks, ...transactionRecords(hotLog.filter(({ lsn }) => lsn <= upto))],
    peer: { scl, collected },
    truncationEpoch,
    ...membershipStamp(membership),
  };
}

/** The records in the blocks as of a point, those included that are applied on demand. */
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

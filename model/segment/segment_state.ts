/**
 * The state of a segment, its events, and the functions that change it.
 *
 * @module
 */
import { ignoring } from "../bounded_system.ts";
import { completeUpto } from "../log_points.ts";
import {
  type Annulment,
  type Epoch,
  FIRST_EPOCH,
  isAnnulled,
  type Lsn,
  maxLsn,
  type MembershipStamp,
  minLsn,
  NO_LSN,
  type PageId,
  type PgId,
  type RedoRecord,
  type SegmentId,
  type Truncation,
} from "../terms.ts";

/** A baseline from a peer: blocks as of a point, in place of records that were collected. */
export interface HydrateEvent extends MembershipStamp {
  readonly type: "hydrate";
  /** The peer. */
  readonly from: SegmentId;
  /** The blocks are as of this point. */
  readonly upto: Lsn;
  /** The records that they are made of. */
  readonly applied: readonly Lsn[];
  /** The blocks, where records name them. */
  readonly blocks: Readonly<Record<PageId, Block>>;
  /** Changes and commits that remain only in these blocks. */
  readonly inBlocks: readonly RedoRecord[];
  /** PGMRPL, the lowest read point of the group: no read is as of an earlier point. */
  readonly pgmrpl: Lsn;
  /** The SCL and the GC point of the peer. */
  readonly peer: { readonly scl: Lsn; readonly collected: Lsn };
  /** The epoch whose truncation the peer knows. */
  readonly truncationEpoch: Epoch;
}

/** What happens to a segment. */
export type SegmentEvent =
  | ({
    readonly type: "receive" | "store" | "writeBack";
    readonly record: RedoRecord;
    readonly epoch: Epoch;
  } & MembershipStamp)
  | ({
    readonly type: "gossip";
    readonly from: SegmentId;
    readonly record: RedoRecord;
    /** The epoch whose truncation the peer knows. */
    readonly truncationEpoch: Epoch;
  } & MembershipStamp)
  /** It wants a baseline: first it asks the writer for PGMRPL, then a peer for the blocks. */
  | { readonly type: "askForBaseline"; readonly upto: Lsn; readonly pg: PgId }
  | { readonly type: "pgmrpl"; readonly upto: Lsn; readonly pgmrpl: Lsn }
  /** A peer asks for a baseline, or for a block that is damaged there. */
  | { readonly type: "fetchBaseline"; readonly upto: Lsn; readonly pgmrpl: Lsn }
  | { readonly type: "fetchBlock"; readonly page: PageId; readonly at: Lsn }
  | HydrateEvent
  | { readonly type: "enter"; readonly membership: Epoch }
  /** The membership of its group asks what it has. */
  | { readonly type: "describe" }
  | ({ readonly type: "report"; readonly epoch: Epoch; readonly pg: PgId } & MembershipStamp)
  | ({ readonly type: "fence"; readonly epoch: Epoch } & MembershipStamp)
  | ({ readonly type: "truncate" } & Truncation & MembershipStamp)
  /** It passes its truncation, or its blocks as of its GC point, on to a peer. */
  | { readonly type: "tellTruncation" | "tellBaseline" }
  /** A writer clones the volume at a durable point, and tells what is annulled below it. */
  | ({ readonly type: "fork"; readonly at: Lsn } & Truncation)
  /** The first event of a segment of a clone. */
  | { readonly type: "inherit"; readonly contents: Partial<SegmentContext> }
  /** The network loses the messages that are about collected records or older epochs. */
  | { readonly type: "expire" }
  | {
    readonly type: "collect";
    readonly pgmrpl: Lsn;
    /** The volume epoch of the writer; absent: the first. */
    readonly epoch?: Epoch;
  }
  | {
    readonly type: "serve";
    readonly page: PageId;
    /** The read point. */
    readonly at: Lsn;
    /** The last record of the group up to there. */
    readonly needs: Lsn;
    readonly epoch: Epoch;
  }
  | { readonly type: "damage" | "scrub" | "askForBlock"; readonly page: PageId }
  | {
    readonly type: "repair";
    readonly page: PageId;
    /** The block of a peer. */
    readonly block: Block;
    /** Whether its checksum is right. */
    readonly isGood: boolean;
  }
  | { readonly type: "persist" | "sort" | "coalesce" | "stage" }
  | { readonly type: "crash" | "restart" | "discard" | "destroy" };

/** Events that a crashed segment ignores. */
export const IGNORED_EVENTS = ignoring(
  "receive persist sort store gossip askForBaseline fetchBaseline askForBlock fetchBlock hydrate",
  "pgmrpl coalesce stage collect serve damage scrub repair",
  "writeBack report fence truncate enter describe discard crash destroy",
  "tellTruncation tellBaseline fork inherit expire",
);

/** Could the peer make its blocks as of that point? */
export function canServeBaseline({ upto, peer }: HydrateEvent): boolean {
  return upto <= peer.scl && upto >= peer.collected;
}

// Blocks, each as the LSNs of the records that were applied to it, in that order. Source: S17 §3.2,
// §3.3 (steps 5 and 8); S18 §3.4.

/** The LSNs of the records applied to a block, in that order. */
export type Block = readonly Lsn[];

/** The blocks of a segment. */
export interface Blocks {
  /** Each block as it was coalesced last, where records name their blocks. */
  readonly blocks: Readonly<Record<PageId, Block>>;
  /** The damaged blocks: their content is not what was written. */
  readonly damaged: readonly PageId[];
  /** The damaged blocks that a scrub has found. */
  readonly suspected: readonly PageId[];
}

/** The part of a segment from which blocks are made. */
export interface BlockSource extends Pick<Blocks, "blocks"> {
  /** Its log. */
  readonly hotLog: readonly RedoRecord[];
  /** The end of the unbroken chain in it. */
  readonly scl: Lsn;
  /** The log is collected up to here, and so are the older versions of blocks. */
  readonly collected: Lsn;
}

/** No block was made yet. */
const NO_BLOCKS: Blocks = { blocks: {}, damaged: [], suspected: [] };

/** The block that a record changes: its records are applied in the order of its chain. */
export function pageOfRecord({ pg, page }: Pick<RedoRecord, "pg" | "page">): PageId {
  return page ?? `${pg}-block`;
}

/** Page LSN: the last record applied to a block. */
export function pageLsn(block: Block): Lsn {
  return block.at(-1) ?? NO_LSN;
}

/**
 * A block as of a point: the newest version at or below it, and what the log adds to that on
 * demand. Below the GC point there is one version only, and no log.
 */
export function blockAt({ blocks, hotLog, scl, collected }: BlockSource, page: PageId, at: Lsn) {
  const made = blocks[page] ?? [];
  const newest = at > collected ? at : collected;
  const onDemand = hotLog.filter((record) =>
    record.page === page && record.lsn <= at && record.lsn <= scl && !made.includes(record.lsn)
  );
  return [...made.filter((lsn) => lsn <= newest), ...onDemand.map(({ lsn }) => lsn)];
}

/**
 * The blocks with the record that was applied last. A block that was repaired from a peer may have
 * the record already, so its page LSN is compared.
 */
export function withRecordInBlock(
  { applied, blocks, hotLog }: BlockSource & { readonly applied: readonly Lsn[] },
): Partial<Blocks> {
  const record = hotLog.find(({ lsn }) => lsn === applied.at(-1));
  if (record?.page === undefined) return {};
  const { page, lsn } = record;
  const made = blocks[page] ?? [];
  return lsn > pageLsn(made) ? { blocks: { ...blocks, [page]: [...made, lsn] } } : {};
}

/** The blocks without the records that fail a test. */
function filterBlocks(
  blocks: Blocks["blocks"],
  survives: (lsn: Lsn) => boolean,
): Blocks["blocks"] {
  return Object.fromEntries(
    Object.entries(blocks).map(([page, block]) => [page, block.filter(survives)]),
  );
}

// The whole state.

/** An acknowledgement on its way to the writer of a volume epoch. */
export interface SentAck extends MembershipStamp {
  /** The volume epoch of the writer. */
  readonly epoch: Epoch;
  /** A record that is durable. */
  readonly lsn: Lsn;
  /** The SCL of the segment when it sent this. */
  readonly scl: Lsn;
}

/** A record on its way to the peers of a segment. */
export interface SentRecord extends MembershipStamp {
  readonly record: RedoRecord;
  /** The epoch whose truncation the segment knew when it sent this. */
  readonly truncationEpoch: Epoch;
}

/** The state of a segment. Only the incoming queue is in memory: the rest survives a crash. */
export interface SegmentContext extends Blocks {
  /** Step 1: received, not durable. */
  readonly incoming: readonly RedoRecord[];
  /** The volume epoch of the writer that sent those records, until they are acknowledged. */
  readonly sender: Epoch | null;
  /** Step 2: durable, not sorted. */
  readonly updateQueue: readonly RedoRecord[];
  /** Step 3: durable, sorted by LSN, open to gossip. */
  readonly hotLog: readonly RedoRecord[];
  /** Segment Complete LSN: the end of the unbroken chain in the hot log, inclusive. */
  readonly scl: Lsn;
  /** Step 5: the records applied to blocks, in the order in which they were applied. */
  readonly applied: readonly Lsn[];
  /** Step 6: the log is staged to the backup store up to here. */
  readonly staged: Lsn;
  /** Step 7: the GC point: the log is collected up to here. */
  readonly collected: Lsn;
  /** Changes and commits that were garbage-collected from the log, and remain in blocks. */
  readonly inBlocks: readonly RedoRecord[];
  /** The latest volume epoch that it knows: it refuses reads and writes of any other. */
  readonly epoch: Epoch;
  /** The volume epoch whose truncation it knows. */
  readonly truncationEpoch: Epoch;
  /** The ranges that this truncation annulled. */
  readonly annulled: readonly Annulment[];
  /** Annulled records that it held once, and may have acknowledged. */
  readonly annulledRecords: readonly Lsn[];
  /** Acknowledgements in flight. */
  readonly sentAcks: readonly SentAck[];
  /** Records in flight to its peers. */
  readonly sentRecords: readonly SentRecord[];
  /** The latest membership epoch that it knows: it refuses requests of older ones. */
  readonly membership: Epoch;
  /** What it held when it left each membership epoch, and may have acknowledged in it. */
  readonly lastStateByEpoch: Readonly<Record<Epoch, LastStateInEpoch>>;
}

/** A new segment. */
export const NEW_SEGMENT: SegmentContext = {
  incoming: [],
  sender: null,
  updateQueue: [],
  hotLog: [],
  scl: NO_LSN,
  applied: [],
  staged: NO_LSN,
  collected: NO_LSN,
  inBlocks: [],
  epoch: FIRST_EPOCH,
  truncationEpoch: FIRST_EPOCH,
  annulled: [],
  annulledRecords: [],
  sentAcks: [],
  sentRecords: [],
  ...NO_BLOCKS,
  membership: FIRST_EPOCH,
  lastStateByEpoch: {},
};

/** What a segment held when it left a membership epoch. */
export interface LastStateInEpoch {
  /** The records that were durable. */
  readonly held: readonly Lsn[];
  /** Its SCL. */
  readonly scl: Lsn;
}
/** The log of a segment as far as it survives a crash. */
export type DurableLog = Pick<SegmentContext, "updateQueue" | "hotLog" | "collected" | "annulled">;

/** The records that survive a crash. */
export function durableRecords(
  { updateQueue, hotLog }: Pick<DurableLog, "updateQueue" | "hotLog">,
): RedoRecord[] {
  return sortedByLsn([...updateQueue, ...hotLog]);
}

/** Does the segment hold a record durably, in its log or in its blocks? */
export function holds(durable: DurableLog, lsn: Lsn): boolean {
  return hasCollected(durable, lsn) || durableRecords(durable).some((record) => record.lsn === lsn);
}

/** Was a record collected? An annulled LSN does not count, even below the GC point. */
function hasCollected({ collected, annulled }: DurableLog, lsn: Lsn): boolean {
  return lsn <= collected && !isAnnulled(annulled, lsn);
}

/** The next record to apply to blocks, if the segment has it. */
export function nextToApply({ hotLog, applied, scl }: SegmentContext): Lsn | undefined {
  return hotLog.find(({ lsn }) => lsn <= scl && lsn > (applied.at(-1) ?? NO_LSN))?.lsn;
}

/** The last record that was applied to blocks. */
export function lastApplied({ applied }: Pick<SegmentContext, "applied">): Lsn {
  return applied.at(-1) ?? NO_LSN;
}

/** The logs with a record from a peer, which goes straight to the hot log. */
export function withGossiped(
  { incoming, hotLog }: SegmentContext,
  record: RedoRecord,
): Pick<SegmentContext, "incoming" | "hotLog"> {
  return {
    incoming: incoming.filter(({ lsn }) => lsn !== record.lsn),
    hotLog: sortedByLsn([...hotLog, record]),
  };
}

/** A segment that starts at a baseline, with the part of its log above that. */
export function withBaseline(
  { incoming, updateQueue, hotLog }: SegmentContext,
  { upto, applied, blocks, inBlocks }: Pick<
    HydrateEvent,
    "upto" | "applied" | "blocks" | "inBlocks"
  >,
): Partial<SegmentContext> {
  const above = ({ lsn }: RedoRecord) => lsn > upto;
  return {
    incoming: incoming.filter(above),
    updateQueue: updateQueue.filter(above),
    hotLog: hotLog.filter(above),
    applied,
    blocks,
    inBlocks,
    collected: upto,
  };
}

/** Advances the GC point, which never goes back. */
export function withGcPoint({ collected }: SegmentContext, upto: Lsn): Partial<SegmentContext> {
  return upto > collected ? { collected: upto } : {};
}

/** Drops the log up to the GC point. Its changes and commits remain in blocks. */
export function withoutCollected(
  { hotLog, collected, inBlocks }: SegmentContext,
): Pick<SegmentContext, "hotLog" | "inBlocks"> {
  return {
    hotLog: hotLog.filter(({ lsn }) => lsn > collected),
    inBlocks: [...inBlocks, ...transactionRecords(hotLog.filter(({ lsn }) => lsn <= collected))],
  };
}

/** The changes and commits among records: undo needs them after the log is collected. */
export function transactionRecords(records: readonly RedoRecord[]): RedoRecord[] {
  return records.filter(({ commits, txn }) => commits !== undefined || txn !== undefined);
}

/** Drops the records in annulled ranges, wherever the segment has them. */
export function withoutAnnulled(
  copy: SegmentContext,
  { ranges }: Pick<Truncation, "ranges">,
): Partial<SegmentContext> {
  const { incoming, updateQueue, hotLog, applied, staged, collected } = copy;
  const survives = ({ lsn }: Pick<RedoRecord, "lsn">) => !isAnnulled(ranges, lsn);
  const dead = durableRecords(copy).filter((record) => !survives(record));
  const left = hotLog.filter(survives);
  const scl = completeUpto(collected, left);
  return {
    incoming: incoming.filter(survives),
    updateQueue: updateQueue.filter(survives),
    hotLog: left,
    scl,
    applied: applied.filter((lsn) => survives({ lsn })),
    blocks: filterBlocks(copy.blocks, (lsn) => survives({ lsn })),
    staged: minLsn(staged, scl),
    sentRecords: copy.sentRecords.filter(({ record }) => survives(record)),
    annulledRecords: [...new Set([...copy.annulledRecords, ...dead.map(({ lsn }) => lsn)])].sort(
      compareLsns,
    ),
  };
}

/**
 * What the segment of a clone shares with the segment of its source on the same node: the records and
 * blocks up to the fork. Neither changes them in place. Source: User Guide (Cloning a volume).
 */
export function sharedUpTo(
  copy: SegmentContext,
  { at, epoch, ranges }: Extract<SegmentEvent, { readonly type: "fork" }>,
): Partial<SegmentContext> {
  const last = maxLsn(at, ...durableRecords(copy).map(({ lsn }) => lsn));
  const { updateQueue, hotLog, scl, applied, blocks, staged, collected, inBlocks } = {
    ...copy,
    ...withoutAnnulled(copy, { ranges: [...ranges, { from: at, to: last }] }),
  };
  return {
    ...{ updateQueue, hotLog, scl, applied, blocks, staged, collected, inBlocks },
    ...{ epoch, truncationEpoch: epoch, annulled: ranges },
  };
}

/** What a segment holds in the membership epoch that it is about to leave. */
function lastStateOf(copy: SegmentContext): LastStateInEpoch {
  return { held: durableRecords(copy).map(({ lsn }) => lsn), scl: copy.scl };
}

/** Enters a newer membership epoch, if the event carries one. */
export function withMembership(
  copy: SegmentContext,
  event: SegmentEvent,
): Partial<SegmentContext> {
  const { membership = FIRST_EPOCH } = "membership" in event ? event : {};
  if (membership <= copy.membership) return {};
  return {
    membership,
    lastStateByEpoch: { ...copy.lastStateByEpoch, [copy.membership]: lastStateOf(copy) },
  };
}

/** Drops all contents of a segment that is thrown away, but for what it may have acknowledged. */
export function withoutContents(copy: SegmentContext): Partial<SegmentContext> {
  return {
    incoming: [],
    sender: null,
    updateQueue: [],
    hotLog: [],
    applied: [],
    scl: NO_LSN,
    collected: NO_LSN,
    inBlocks: [],
    ...NO_BLOCKS,
    sentRecords: [],
    annulledRecords: [
      ...copy.applied.filter((lsn) => lsn <= copy.collected),
      ...lastStateOf(copy).held,
    ],
    lastStateByEpoch: { ...copy.lastStateByEpoch, [copy.membership]: lastStateOf(copy) },
  };
}

/** Records in the order of their LSNs. */
export function sortedByLsn(records: readonly RedoRecord[]): RedoRecord[] {
  return [...records].sort((a, b) => compareLsns(a.lsn, b.lsn));
}

function compareLsns(one: Lsn, other: Lsn): number {
  return Number(one - other);
}

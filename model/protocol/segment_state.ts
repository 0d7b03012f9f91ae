/**
 * The state of a segment, and the functions that update the state.
 *
 * @module
 */
import { type ColdReport, isCold, sclOf, withRuns } from "./cold_log.ts";
import type { Run, Span } from "./runs.ts";
import {
  type Annulment,
  type DiskId,
  type Epoch,
  FIRST_EPOCH,
  isAnnulled,
  isHidden,
  type Lsn,
  maxLsn,
  type MembershipStamp,
  minLsn,
  NO_LSN,
  type PageId,
  type PgId,
  type RedoRecord,
  type SegmentId,
  type SegmentKind,
  type SegmentSet,
  type Truncation,
  type VolumeId,
} from "./terms.ts";

/**
 * A baseline from a peer: blocks as of a point, in place of records that were garbage-collected.
 */
export interface HydrateEvent extends MembershipStamp {
  readonly type: "hydrate";
  /** The peer that sent the baseline. */
  readonly from: SegmentId;
  /** The blocks are as of this point. */
  readonly upto: Lsn;
  /** The records applied to the baseline's blocks. */
  readonly applied: readonly Lsn[];
  /** The blocks by page, in workloads whose records name pages. */
  readonly blocks: Readonly<Record<PageId, Block>>;
  /** Changes and commits that remain only in these blocks. */
  readonly inBlocks: readonly RedoRecord[];
  /** From a segment with a cold log: the records of which its disk builds the blocks. */
  readonly spans?: readonly Span[];
  /**
   * From such a segment: the pages that the message has, by their numbers on the disk. The disk sets
   * `end`, which is exclusive, if it has more pages than one message takes.
   */
  readonly chunk?: { readonly first: number; readonly end?: number };
  /** PGMRPL, the lowest read point of the group: no read is as of an earlier point. */
  readonly pgmrpl: Lsn;
  /** The SCL and the GC point of the peer. */
  readonly peer: { readonly scl: Lsn; readonly collected: Lsn };
  /** The epoch of the latest truncation that the peer knows. */
  readonly truncationEpoch: Epoch;
}

/** The peer from which a segment copies. `catch_up.ts` has the rules. */
export interface Source {
  readonly peer: SegmentId;
  /** The peer holds its garbage collection until the segment's SCL is here. */
  readonly goal: Lsn;
  /** The ticks of `poll` since the peer has last sent something that the segment lacked. */
  readonly silentPolls: number;
  /** The segment's last record when it asked. Absent while the request waits for a commit. */
  readonly askedAt: Lsn | undefined;
}

/** How much of a baseline is stored: the pages below `next`, as of `upto`. */
export interface BaselineProgress {
  readonly upto: Lsn;
  readonly next: number;
}

/** Why a segment collects nothing: a peer needs its log up to `goal`. */
export interface GcHold {
  readonly goal: Lsn;
  /** How many more orders to collect are passed over, unless the peer asks again. */
  readonly left: number;
}

/** Who a segment is. */
export interface Home {
  readonly name: SegmentId;
  readonly pg: PgId;
  readonly kind: SegmentKind;
  /** True if durable records leave the segment's state. See `cold_log.ts`. */
  readonly hasColdLog?: true;
}

/** The members of a group, with whom a segment exchanges records. */
export interface Roster {
  /** The membership epoch in which `members` are in effect. */
  readonly since: Epoch;
  readonly members: SegmentSet;
}

/** The request to share the log up to a durable LSN with a clone. `ranges` is what is annulled. */
export interface ForkRequest extends Truncation {
  readonly type: "fork";
  readonly clone: VolumeId;
  readonly at: Lsn;
  /** The group's last record at or below `at`. */
  readonly needs: Lsn;
  /** The members of the group in the clone. */
  readonly members: SegmentSet;
}

/** The state with which the segment of a clone starts. */
export type SharedContents =
  & Partial<SegmentContext>
  & Pick<
    SegmentContext,
    "updateQueue" | "hotLog" | "coldLog" | "blocks" | "collected" | "annulled"
  >;

/** A segment's report of its contents and of the recoveries that the segment knows. */
export interface SegmentReport extends RecoveryKnowledge {
  /**
   * The segment's SCL. The segment has every record up to this LSN, in its log or in a baseline.
   */
  readonly scl: Lsn;
  /** The records in the segment's log. */
  readonly lsns: readonly Lsn[];
  /** The segment's hidden records. */
  readonly hidden: readonly Lsn[];
  /** The segment's log is garbage-collected up to this LSN. */
  readonly collected: Lsn;
  /** The LSN ranges that the segment knows to be annulled. */
  readonly annulled: readonly Annulment[];
  /** Present if the segment has a cold log. */
  readonly cold?: ColdReport;
}

/** A segment's report of its contents to a recovery. */
export interface RecoveryAnswer {
  /** The segment's protection group. */
  readonly pg: PgId;
  /** The segment's durable records, in order. */
  readonly records: readonly RedoRecord[];
  /** The segment's hidden records, in order. */
  readonly hidden: readonly RedoRecord[];
  readonly scl: Lsn;
  /** The segment's GC point. All records up to this LSN were durable. */
  readonly collected: Lsn;
  /** The volume epoch of the latest truncation that the segment knows. */
  readonly truncationEpoch: Epoch;
  /** The LSN ranges that the segment's latest truncation annuls. */
  readonly annulled: readonly Annulment[];
  /** Changes and commits that were garbage-collected from its log, and remain in its blocks. */
  readonly inBlocks: readonly RedoRecord[];
  /** The segment's cold log, unless that is empty. */
  readonly coldLog?: readonly Run[];
}

/** The volume epochs that a segment knows. */
export interface RecoveryKnowledge {
  /** The volume epoch that the segment has entered. */
  readonly epoch: Epoch;
  /** The volume epoch of the latest truncation that the segment knows. */
  readonly truncationEpoch: Epoch;
}

/** Checks whether the peer could build its blocks as of the baseline's LSN. */
export function canServeBaseline({ upto, peer }: HydrateEvent): boolean {
  return upto <= peer.scl && upto >= peer.collected;
}

// A block is modelled as the ordered list of LSNs applied to the block. Source: S17 §3.2, §3.3
// (steps 5 and 8); S18 §3.4.

/** The LSNs of the records applied to a block, in that order. */
export type Block = readonly Lsn[];

/** A page as of a read point. */
export interface PageVersion {
  readonly page: PageId;
  /** The read point. */
  readonly at: Lsn;
  /** The block as of the read point. */
  readonly block: Block;
  /** From a segment with a cold log: the records of which its disk builds the block. */
  readonly spans?: readonly Span[];
}

/** The blocks of a segment. */
export interface Blocks {
  /** The last coalesced version of each block, in workloads whose records name pages. */
  readonly blocks: Readonly<Record<PageId, Block>>;
  /** The damaged blocks: their content is not what was written. */
  readonly damaged: readonly PageId[];
  /** The damaged blocks that a scrub has found. */
  readonly suspected: readonly PageId[];
}

/** The part of a segment from which blocks are made. */
export interface BlockSource extends Pick<Blocks, "blocks"> {
  /** The segment's sorted, durable log. */
  readonly hotLog: readonly RedoRecord[];
  /** The end of the unbroken chain in the hot log. */
  readonly scl: Lsn;
  /** The GC point. The log and older block versions are garbage-collected up to this LSN. */
  readonly collected: Lsn;
}

/** The block state of a segment that has no blocks yet. */
const NO_BLOCKS: Blocks = { blocks: {}, damaged: [], suspected: [] };

/** The block that a record changes. A block's records are applied in chain order. */
export function pageOfRecord({ pg, page }: Pick<RedoRecord, "pg" | "page">): PageId {
  return page ?? `${pg}-block`;
}

/** A block as of an earlier LSN, with all later records undone. */
export function blockAsOf(block: Block, at: Lsn): Block {
  return block.filter((lsn) => lsn <= at);
}

/** Page LSN: the last record applied to a block. */
export function pageLsn(block: Block): Lsn {
  return block.at(-1) ?? NO_LSN;
}

/**
 * Builds a block as of an LSN from the newest version at or below that LSN, plus log records
 * applied on demand. Below the GC point, only one version and no log remain.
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
 * Applies the latest coalesced record to its block. Compares the page LSN first, because a block
 * that was repaired from a peer may already contain the record.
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

// The complete state of a segment.

/** An acknowledgement in flight to the writer of a volume epoch. */
export interface SentAck extends MembershipStamp {
  /** The volume epoch of the writer. */
  readonly epoch: Epoch;
  /** A record that is durable. */
  readonly lsn: Lsn;
  /** The segment's SCL when the acknowledgement was sent. */
  readonly scl: Lsn;
}

/** A record in flight to the peers of a segment. */
export interface SentRecord extends MembershipStamp {
  readonly record: RedoRecord;
  /** The epoch of the truncation that a receiver must know: the sender's, or else the record's. */
  readonly truncationEpoch: Epoch;
}

/**
 * The state of a segment. A crash loses only `incoming` and `sender`. Step numbers refer to Figure
 * 4 of S17.
 */
export interface SegmentContext extends Blocks {
  readonly home: Home;
  /** The disk that the segment runs on, once the host has named it. */
  readonly disk: DiskId | null;
  readonly roster: Roster;
  /** The peer that was polled last. */
  readonly polled: SegmentId;
  /** With a cold log: where the segment copies from, and how far it is with a baseline. */
  readonly source?: Source | undefined;
  readonly copied?: BaselineProgress | undefined;
  /** With a cold log: the peers that copy a baseline from this segment. */
  readonly gcHolds?: Readonly<Record<SegmentId, GcHold>>;
  /** Step 1: records that are received but not yet durable. */
  readonly incoming: readonly RedoRecord[];
  /**
   * The volume epoch of the writer that sent the incoming records, until the records are
   * acknowledged.
   */
  readonly sender: Epoch | null;
  /** Step 2: records that are durable but not yet sorted. */
  readonly updateQueue: readonly RedoRecord[];
  /** Step 3: durable records, sorted by LSN and available for gossip. */
  readonly hotLog: readonly RedoRecord[];
  /** The durable records that have left the hot log, visible or hidden, if `home` says so. */
  readonly coldLog: readonly Run[];
  /** Segment Complete LSN: the end of the unbroken chain in the log, inclusive. */
  readonly scl: Lsn;
  /** Step 5: the records applied to blocks, in that order. With a cold log, only the last. */
  readonly applied: readonly Lsn[];
  /** Step 6: the log is staged to the backup store up to here. */
  readonly staged: Lsn;
  /** Step 7: the GC point: the log is garbage-collected up to here. */
  readonly collected: Lsn;
  /** Changes and commits that were garbage-collected from the log, and remain in blocks. */
  readonly inBlocks: readonly RedoRecord[];
  /**
   * The latest volume epoch that the segment knows. Reads and writes from other epochs are
   * rejected.
   */
  readonly epoch: Epoch;
  /** The volume epoch of the latest truncation that the segment knows. */
  readonly truncationEpoch: Epoch;
  /** The LSN ranges that the latest known truncation annulled. */
  readonly annulled: readonly Annulment[];
  /** Annulled records that a forward backtrack may bring back. They are durable, and in order. */
  readonly hidden: readonly RedoRecord[];
  /** Acknowledgements in flight. */
  readonly sentAcks: readonly SentAck[];
  /** Records in flight to the segment's peers. */
  readonly sentRecords: readonly SentRecord[];
  /**
   * The latest membership epoch that the segment knows. Requests from older epochs are rejected.
   */
  readonly membership: Epoch;
}

/** A new segment. */
export const NEW_SEGMENT: SegmentContext = {
  home: { name: "", pg: "", kind: "full" },
  disk: null,
  roster: { since: FIRST_EPOCH, members: {} },
  polled: "",
  incoming: [],
  sender: null,
  updateQueue: [],
  hotLog: [],
  coldLog: [],
  scl: NO_LSN,
  applied: [],
  staged: NO_LSN,
  collected: NO_LSN,
  inBlocks: [],
  epoch: FIRST_EPOCH,
  truncationEpoch: FIRST_EPOCH,
  annulled: [],
  hidden: [],
  sentAcks: [],
  sentRecords: [],
  ...NO_BLOCKS,
  membership: FIRST_EPOCH,
};

/** The part of a segment's log that survives a crash. */
export type DurableLog = Pick<
  SegmentContext,
  "updateQueue" | "hotLog" | "coldLog" | "collected" | "annulled"
>;

/** The records that survive a crash. */
export function durableRecords(
  { updateQueue, hotLog }: Pick<DurableLog, "updateQueue" | "hotLog">,
): RedoRecord[] {
  return sortedByLsn([...updateQueue, ...hotLog]);
}

/** The durable records and the hidden records. A record that was written back may be both. */
export function keptRecords(copy: SegmentContext): RedoRecord[] {
  return uniqueRecords([...durableRecords(copy), ...copy.hidden]);
}

/** Does the segment hold a record durably, in its log or in its blocks? */
export function holds(durable: DurableLog, lsn: Lsn): boolean {
  const isMeant = (record: RedoRecord) => record.lsn === lsn;
  return hasCollected(durable, lsn) || isCold(durable, lsn) || durable.hotLog.some(isMeant) ||
    durable.updateQueue.some(isMeant);
}

/** Was a record garbage-collected? An annulled LSN does not count, even below the GC point. */
function hasCollected({ collected, annulled }: DurableLog, lsn: Lsn): boolean {
  return lsn <= collected && !isAnnulled(annulled, lsn);
}

/** The next record to apply to blocks, if the segment has that record. */
export function nextToApply({ hotLog, applied, scl }: SegmentContext): Lsn | undefined {
  return hotLog.find(({ lsn }) => lsn <= scl && lsn > (applied.at(-1) ?? NO_LSN))?.lsn;
}

/** The other members of the segment's group. A segment that is not yet a member has no peers. */
export function peersOf({ home, roster: { members } }: SegmentContext): SegmentId[] {
  return members[home.name] ? Object.keys(members).filter((one) => one !== home.name) : [];
}

/** The last record that was applied to blocks. */
export function lastApplied({ applied }: Pick<SegmentContext, "applied">): Lsn {
  return applied.at(-1) ?? NO_LSN;
}

/** The highest record that a segment has in its log or in its blocks. */
export function lastRecordOf(copy: SegmentContext): Lsn {
  const hot = durableRecords(copy).map(({ lsn }) => lsn);
  return maxLsn(copy.scl, ...copy.coldLog.map(({ last }) => last), ...hot);
}

/** Adds a record from a peer directly to the hot log. */
export function withGossiped(
  { incoming, hotLog }: SegmentContext,
  record: RedoRecord,
): Pick<SegmentContext, "incoming" | "hotLog"> {
  return {
    incoming: incoming.filter(({ lsn }) => lsn !== record.lsn),
    hotLog: sortedByLsn([...hotLog, record]),
  };
}

/**
 * Resets a segment to a baseline, and keeps the log records above the baseline. A tail segment has
 * no blocks, so it only skips the records up to the baseline.
 */
export function withBaseline(
  copy: SegmentContext,
  { upto, applied, blocks, inBlocks }: Pick<
    HydrateEvent,
    "upto" | "applied" | "blocks" | "inBlocks"
  >,
): Partial<SegmentContext> {
  const { incoming, updateQueue, hotLog, home } = copy;
  const above = ({ lsn }: RedoRecord) => lsn > upto;
  return {
    incoming: incoming.filter(above),
    updateQueue: updateQueue.filter(above),
    hotLog: hotLog.filter(above),
    coldLog: withRuns({ ...copy, collected: upto }, []).coldLog,
    ...home.kind === "full" && { applied, blocks },
    inBlocks,
    collected: upto,
  };
}

/** Advances the GC point, which never decreases. */
export function withGcPoint({ collected }: SegmentContext, upto: Lsn): Partial<SegmentContext> {
  return upto > collected ? { collected: upto } : {};
}

/** Drops the log up to the GC point. Its changes and commits remain in blocks. */
export function withoutCollected(copy: SegmentContext): Partial<SegmentContext> {
  const { hotLog, collected, inBlocks, home } = copy;
  const left = hotLog.filter(({ lsn }) => lsn > collected);
  if (home.hasColdLog) return withRuns({ ...copy, hotLog: left }, []);
  return {
    hotLog: left,
    inBlocks: [...inBlocks, ...transactionRecords(hotLog.filter(({ lsn }) => lsn <= collected))],
  };
}

/** Selects the changes and commits, which undo still needs after the log is garbage-collected. */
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
  const left = hotLog.filter(survives);
  const { coldLog } = withRuns({ ...copy, annulled: ranges }, []);
  const scl = sclOf({ coldLog, hotLog: left, annulled: ranges }, collected);
  return {
    incoming: incoming.filter(survives),
    updateQueue: updateQueue.filter(survives),
    hotLog: left,
    coldLog,
    scl,
    applied: applied.filter((lsn) => survives({ lsn })),
    blocks: filterBlocks(copy.blocks, (lsn) => survives({ lsn })),
    staged: minLsn(lastSurvivingAncestor(copy, staged, ranges), scl),
    sentRecords: copy.sentRecords.filter(({ record }) => survives(record)),
  };
}

/**
 * Follows the back-links from an LSN to the first record that is not annulled. A lower LSN alone
 * proves nothing: a forward backtrack returns to records of another branch.
 */
function lastSurvivingAncestor(copy: SegmentContext, lsn: Lsn, ranges: readonly Annulment[]): Lsn {
  if (!isAnnulled(ranges, lsn)) return lsn;
  const record = copy.hotLog.find((one) => one.lsn === lsn);
  return record ? lastSurvivingAncestor(copy, record.prev, ranges) : copy.collected;
}

/** Adds the records that a truncation hides to the hidden records, before the log drops them. */
export function withUndoneHidden(copy: SegmentContext): Pick<SegmentContext, "hidden"> {
  const undone = durableRecords(copy).filter(({ lsn }) => isHidden(copy.annulled, lsn));
  return { hidden: uniqueRecords([...copy.hidden, ...undone]) };
}

/** Moves the hidden records that are no longer annulled to the log, and drops the erased records. */
export function withHiddenReleased(copy: SegmentContext): Partial<SegmentContext> {
  const { annulled, hidden, hotLog } = copy;
  const revealed = hidden.filter(({ lsn }) => !isAnnulled(annulled, lsn) && !holds(copy, lsn));
  const left = { hidden: hidden.filter(({ lsn }) => isHidden(annulled, lsn)) };
  if (revealed.length === 0) return left;
  const log = sortedByLsn([...hotLog, ...revealed]);
  return { ...left, hotLog: log, scl: sclOf({ ...copy, hotLog: log }, copy.scl) };
}

/**
 * The records and blocks up to the fork, which a clone's segment shares with the source's segment
 * on the same node. Neither segment changes shared data in place. Source: User Guide (Cloning a
 * volume).
 */
export function sharedUpTo(
  copy: SegmentContext,
  { at, needs, epoch, ranges, members }: ForkRequest,
): SharedContents {
  const later = {
    from: at,
    to: maxLsn(at, lastRecordOf(copy)),
    groupEnds: { [copy.home.pg]: needs },
  };
  // The clone never goes forward into the undone branches of its source.
  const erased = ranges.map(({ hidden: _, ...range }) => range);
  const { updateQueue, hotLog, coldLog, scl, applied, blocks, staged, collected, inBlocks } = {
    ...copy,
    ...withoutAnnulled(copy, { ranges: [...erased, later] }),
  };
  return {
    home: copy.home,
    disk: copy.disk,
    roster: { since: FIRST_EPOCH, members },
    updateQueue,
    hotLog,
    coldLog,
    scl,
    applied,
    blocks,
    staged,
    collected,
    inBlocks,
    damaged: copy.damaged,
    epoch,
    truncationEpoch: epoch,
    annulled: ranges,
  };
}

/** Enters the event's membership epoch, if that epoch is newer. */
export function withMembership(
  copy: SegmentContext,
  { membership = FIRST_EPOCH }: MembershipStamp,
): Partial<SegmentContext> {
  return membership > copy.membership ? { membership } : {};
}

/** Drops the contents of a discarded segment. Its acknowledgements stay in flight. */
export function withoutContents(copy: SegmentContext): Partial<SegmentContext> {
  return {
    incoming: [],
    sender: null,
    updateQueue: [],
    hotLog: [],
    coldLog: [],
    hidden: [],
    applied: [],
    scl: NO_LSN,
    collected: NO_LSN,
    inBlocks: [],
    ...NO_BLOCKS,
    ...copy.copied && { copied: undefined },
    sentRecords: [],
  };
}

/** Records in the order of their LSNs. */
export function sortedByLsn(records: readonly RedoRecord[]): RedoRecord[] {
  return [...records].sort((a, b) => compareLsns(a.lsn, b.lsn));
}

/** Records in the order of their LSNs, each once. */
export function uniqueRecords(records: readonly RedoRecord[]): RedoRecord[] {
  return sortedByLsn([...new Map(records.map((record) => [record.lsn, record])).values()]);
}

function compareLsns(one: Lsn, other: Lsn): number {
  return Number(one - other);
}

/**
 * The state of a writer: its log, its knowledge of the segments, and the log points derived from
 * both.
 *
 * @module
 */
import { pgclByRecord } from "./log_points.ts";
import {
  knownEpoch,
  knownGroup,
  type KnownMembers,
  oldGroup,
  type Placement,
} from "./configuration.ts";
import { type Group, meets } from "./quorum.ts";
import { type PageVersion, transactionRecords } from "./segment_state.ts";
import {
  type Annulment,
  type Epoch,
  FIRST_EPOCH,
  type GroupEnds,
  type InstanceId,
  type Lsn,
  maxLsn,
  type MembershipStamp,
  membershipStamp,
  minLsn,
  type NameSet,
  NO_LSN,
  omit,
  type PageId,
  type PgId,
  type RedoRecord,
  type SegmentId,
  type Truncation,
  type TxnId,
  type VolumeId,
} from "./terms.ts";

/** One record of a workload. */
export interface WorkloadRecord {
  /** The group of the block that the record changes. */
  readonly pg: PgId;
  /** For a commit record, the committed transaction. */
  readonly commits?: TxnId;
  /** The block that the record changes. Default: the only block of the record's group. */
  readonly page?: PageId;
  /** The transaction that makes the change, if the scope models undo. */
  readonly txn?: TxnId;
}

/** The configuration of a writer. */
export interface WriterConfig {
  /** The groups of the writer's volume. */
  readonly groups: Readonly<Record<PgId, Group>>;
  /** The mini-transactions to write, in order. */
  readonly workload: readonly (readonly WorkloadRecord[])[];
  /** LSN Allocation Limit: how far LSNs may run ahead of VDL. Source: S17 §4.2.1. */
  readonly lal: Lsn;
  /** Where segments are placed, in a volume with a group whose members change. */
  readonly placement?: Placement;
  /** Whether segments queue, persist and sort a record in three steps instead of one. */
  readonly hasQueues?: boolean;
  /** Whether segments have cold logs. The writer then keeps no durable records either. */
  readonly hasColdLog?: boolean;
}

/** A commit that waits for VDL. */
export interface PendingCommit {
  readonly txn: TxnId;
  /** The LSN of the commit record. */
  readonly scn: Lsn;
}

/** A page that the engine lacks. Without `segment`, the writer chooses whom to ask. */
export interface Fetch {
  readonly page: PageId;
  readonly pg: PgId;
  readonly segment?: SegmentId;
  /** True if an earlier request got no answer. All full members are then asked. */
  readonly isRepeated?: boolean;
  /** The transaction that begins with this read. */
  readonly txn?: TxnId;
}

/** A page that the engine waits for. */
export interface PendingFetch extends Fetch {
  /** The lowest read point at which the page has every change from before the request. */
  readonly since: Lsn;
  readonly isSent: boolean;
}

/** A transaction that has only read, and waits to answer its client. */
export interface PendingRead {
  readonly txn: TxnId;
  /** The last record that the transaction may have seen. */
  readonly seen: Lsn;
  /** Where the groups end at that record. */
  readonly groupEnds: GroupEnds;
  readonly read?: PageVersion;
}

/** The latest check that a writer has not been replaced. */
export interface WriterCheck {
  readonly round: number;
  /** The reads that began before the check. */
  readonly reads: readonly PendingRead[];
  /** The segments that have vouched for the writer, each with the membership epoch of its answer. */
  readonly vouchers: Readonly<Record<SegmentId, Epoch>>;
}

/** The state of the volume from which a writer starts. */
export interface WriterStart {
  /** The volume epoch of all the writer's requests. */
  readonly epoch: Epoch;
  /** VDL. All records at or below this LSN are durable. */
  readonly vdl: Lsn;
  /** The last annulled LSN. The writer allocates only higher LSNs. */
  readonly annulledUpto: Lsn;
  /** The recovered records up to VDL, in order. */
  readonly records: readonly RedoRecord[];
  /** A durable record of each group, such as its GC point. `records` has only those above it. */
  readonly collected: Readonly<Record<PgId, Lsn>>;
  /** Changes and commits that were garbage-collected from the log, and remain in blocks. */
  readonly inBlocks: readonly RedoRecord[];
  /** The transactions to undo. */
  readonly inFlight: readonly InFlightTransaction[];
  /** The members that the recovery learned. */
  readonly members: KnownMembers;
  /** The ranges that all recoveries so far have annulled. */
  readonly annulled: readonly Annulment[];
  /** The earliest allowed backtrack target. Absent if the volume has no backtrack window. */
  readonly keepFrom?: Lsn;
  /** The fork point of each clone that is being made. Default: none. */
  readonly pins?: Readonly<Record<VolumeId, Lsn>>;
  /** With cold logs, `keepFrom` may be below the writer's log. The groups then end here. */
  readonly windowEnds?: GroupEnds;
  /** With cold logs, so may the fork point of a clone. */
  readonly pinEnds?: Readonly<Record<VolumeId, GroupEnds>>;
}

/** The point at which a clone leaves its source, with the source's truncation at that point. */
export interface ForkPoint extends Truncation {
  /** The last record that the clone shares: the end of a durable mini-transaction. */
  readonly at: Lsn;
  /** The last record of each non-empty group at or below `at`. */
  readonly groupEnds: Readonly<Record<PgId, Lsn>>;
  /** The groups of the source, on whose nodes the clone is made. */
  readonly groups: Readonly<Record<PgId, Group>>;
  /** Whether the source has a backtrack window. The clone then has one too. */
  readonly hasWindow: boolean;
}

/** Consecutive records of a writer's log. */
export interface LogChunk {
  /** The volume epoch of the writer. */
  readonly epoch: Epoch;
  /** The LSN that the records follow in the writer's log. */
  readonly prev: Lsn;
  readonly records: readonly RedoRecord[];
}

/** Where the writer of a new volume starts. */
export const NEW_VOLUME: WriterStart = {
  epoch: FIRST_EPOCH,
  vdl: NO_LSN,
  annulledUpto: NO_LSN,
  records: [],
  collected: {},
  inBlocks: [],
  inFlight: [],
  members: {},
  annulled: [],
};

/** The state of a writer, held entirely in memory and without consensus with other nodes. */
export interface WriterContext {
  /** The volume state from which the writer started. */
  readonly start: WriterStart;
  /** The next mini-transaction to allocate. Empty if no mini-transaction is waiting. */
  readonly batch: readonly RedoRecord[];
  /** The records that the writer started with, and every record that the writer allocated. */
  readonly log: readonly RedoRecord[];
  /** With cold logs, the last records before `log`, for replicas that have not received them yet. */
  readonly backlog: readonly RedoRecord[];
  /** The records that each segment is known to hold, in order. */
  readonly acks: Readonly<Record<SegmentId, readonly Lsn[]>>;
  /** Protection Group Complete LSN of each group. */
  readonly pgcl: Readonly<Record<PgId, Lsn>>;
  /** Volume Complete LSN. */
  readonly vcl: Lsn;
  /** Volume Durable LSN. */
  readonly vdl: Lsn;
  /** Commits that wait, in SCN order. */
  readonly commitQueue: readonly PendingCommit[];
  /** The transactions whose commits were acknowledged to clients, in order. */
  readonly acknowledged: readonly TxnId[];
  readonly fetches: readonly PendingFetch[];
  /** The reads that wait for the next check. */
  readonly waitingReads: readonly PendingRead[];
  readonly check: WriterCheck;
  /** The lowest read point of each replica, as last reported. Source: S17 §4.2.3. */
  readonly replicaReadPoints: Readonly<Record<InstanceId, Lsn>>;
  /** The replicas that have not polled since the last timeout. */
  readonly silentReplicas: NameSet;
  /** The group members that the writer has learned. */
  readonly members: KnownMembers;
  /** Earlier incarnations of the writer that wrote records. Their messages may still arrive. */
  readonly previousIncarnations: readonly PreviousIncarnation[];
}

/** A segment's acknowledgement of a record, with the segment's SCL. */
export interface Acknowledgement {
  readonly segment: SegmentId;
  /** The segment's protection group. */
  readonly pg: PgId;
  readonly lsn: Lsn;
  /** The segment's SCL when the record became durable. */
  readonly scl: Lsn;
}

/**
 * The LSN of a group's last record at or below `upto`, or the group's GC point in `below` if there
 * is no such record.
 */
export function lastLsnOf(
  records: readonly RedoRecord[],
  pg: PgId,
  below: WriterStart["collected"] = {},
  upto: Lsn | number = Infinity,
): Lsn {
  const last = records.findLast((record) => record.pg === pg && record.lsn <= upto);
  return last?.lsn ?? below[pg] ?? NO_LSN;
}

/**
 * The records that a segment is known to hold after an acknowledgement: the record itself, and
 * every record of its group up to its SCL.
 */
export function knownAfterAck({ log, acks, start }: WriterContext, ack: Acknowledgement): Lsn[] {
  const known = acks[ack.segment] ?? [];
  const held = knownCollected(known, ack, start);
  for (const { lsn, pg } of log) {
    if (lsn === ack.lsn || pg === ack.pg && lsn <= ack.scl || known.includes(lsn)) held.push(lsn);
  }
  return held;
}

/**
 * How far a segment is known to hold the records that were garbage-collected before this writer
 * started.
 */
function knownCollected(
  known: readonly Lsn[],
  { pg, scl }: Acknowledgement,
  { collected }: WriterStart,
): Lsn[] {
  const end = collected[pg] ?? NO_LSN;
  if (end === NO_LSN) return [];
  const upto = maxLsn(minLsn(scl, end), ...known.filter((lsn) => lsn <= end));
  return upto > NO_LSN ? [upto] : [];
}

/** The segments that are known to hold a record. */
export function holders({ acks }: WriterContext, lsn: Lsn): SegmentId[] {
  return Object.keys(acks).filter((segment) => acks[segment]!.includes(lsn));
}

/** Removes the acknowledgements from the members of one group. */
export function withoutAcksOf(context: WriterContext, config: WriterConfig, pg: PgId) {
  const { members } = knownGroup(config, context.members, pg);
  return members.reduce((acks, { segment }) => omit(acks, segment), context.acks);
}

/** Is a record known to be on a write quorum of its group? */
export function hasQuorum(context: WriterContext, config: WriterConfig, record: RedoRecord) {
  const { write, members } = knownGroup(config, context.members, record.pg);
  return meets(write, holders(context, record.lsn), members);
}

/** PGCL of each group, given which records are durable. */
export function pgclOfEachGroup(
  { log, pgcl }: WriterContext,
  { groups }: WriterConfig,
  isDurable: (record: RedoRecord) => boolean,
): Record<PgId, Lsn> {
  const points: Record<PgId, Lsn> = {};
  for (const pg of Object.keys(groups)) {
    // PGCL never decreases when members change, because durable records stay durable.
    points[pg] = pgclByRecord(log.filter((record) => record.pg === pg), isDurable, pgcl[pg]);
  }
  return points;
}

/** The state of a writer that opens a volume. */
export function openedFrom(before: WriterContext, start: WriterStart): Partial<WriterContext> {
  const { vdl, records, collected } = start;
  const tails = Object.keys(before.pgcl).map((pg) => [pg, lastLsnOf(records, pg, collected)]);
  return {
    start,
    acks: {},
    commitQueue: [],
    log: records,
    pgcl: Object.fromEntries(tails),
    vcl: vdl,
    vdl,
    previousIncarnations: previousIncarnations(before),
    members: start.members,
  };
}

/**
 * The highest LSN that may be allocated. Annulled LSNs do not count towards LAL. Source: S17
 * §4.2.1.
 */
export function allocationLimit({ vdl, start }: WriterContext, { lal }: WriterConfig): Lsn {
  return (vdl > start.vdl ? vdl : start.annulledUpto) + lal;
}

/**
 * PGMRPL of a group: the LSN below which no instance will read again. Source: S17 §4.2.3.
 *
 * @param readPoint The lowest read point of the writer itself.
 */
export function pgmrplOf(context: WriterContext, pg: PgId, readPoint: Lsn = context.vdl): Lsn {
  const { log, start: { collected, windowEnds } } = context;
  const lowest = lowestNeeded(context, readPoint);
  const known = [lastLsnOf(log, pg, collected, lowest), windowEnds?.[pg] ?? NO_LSN];
  return maxLsn(NO_LSN, ...known.filter((lsn) => lsn <= lowest));
}

/** The lowest point that a replica may read at, a backtrack may go to, or a clone forks at. */
function lowestNeeded({ replicaReadPoints, start }: WriterContext, readPoint: Lsn): Lsn {
  const { keepFrom = readPoint, pins = {} } = start;
  return minLsn(readPoint, keepFrom, ...Object.values(replicaReadPoints), ...Object.values(pins));
}

/** The full segments among the members of a group that the writer knows. */
export function fullMembers(context: WriterContext, config: WriterConfig, pg: PgId): SegmentId[] {
  return knownGroup(config, context.members, pg).members.filter(({ kind }) => kind === "full")
    .map(({ segment }) => segment);
}

/**
 * Are the full segments alone a write quorum for each record of a group up to PGMRPL? A tail segment
 * that falls behind the GC point skips those records, and cannot give them to a full segment.
 */
export function isOnFullSegments(context: WriterContext, config: WriterConfig, pg: PgId): boolean {
  const { write, members } = knownGroup(config, context.members, pg);
  const full = members.filter(({ kind }) => kind === "full");
  if (full.length === members.length) return true;
  const pgmrpl = pgmrplOf(context, pg);
  return context.log.filter((record) => record.pg === pg && record.lsn <= pgmrpl)
    .every(({ lsn }) => meets(write, holders(context, lsn), full));
}

/** Is an LSN the end of a durable mini-transaction in the writer's log? */
export function isDurablePoint(context: WriterContext, at: Lsn): boolean {
  const last = maxLsn(NO_LSN, ...Object.values(groupEndsAt(context, at)));
  return at <= context.vdl && last === at &&
    !context.log.some(({ lsn, cpl }) => lsn === at && !cpl);
}

/** The fork point of a clone at a durable LSN. The clone uses the nodes of the old members. */
export function forkPointAt(
  context: WriterContext,
  config: WriterConfig,
  at: Lsn,
  groupEnds: GroupEnds = groupEndsAt(context, at),
): ForkPoint {
  const { members, start: { epoch, annulled: ranges, keepFrom } } = context;
  const groups = Object.keys(config.groups).map((pg) => [pg, oldGroup(config, members, pg)]);
  const hasWindow = keepFrom !== undefined;
  return { at, epoch, ranges, groupEnds, groups: Object.fromEntries(groups), hasWindow };
}

/** The last record of each non-empty group, at or below an LSN. */
export function groupEndsAt({ log, start }: WriterContext, upto: Lsn): Record<PgId, Lsn> {
  const ends = Object.entries(start.collected).filter(([, lsn]) => lsn > NO_LSN);
  for (const { pg, lsn } of log) if (lsn <= upto) ends.push([pg, lsn]);
  return Object.fromEntries(ends);
}

/**
 * Prunes the records below every read point and below the backtrack window. Segments get pruned
 * records from peers.
 */
export function trimmed(context: WriterContext): Pick<WriterContext, "log" | "start"> {
  const { log, start, vdl } = context;
  // Keep the record at VDL, because the next LSN and the log points are computed from that record.
  const upto = lowestNeeded(context, vdl) - 1n;
  const isKept = ({ lsn }: RedoRecord) => lsn > upto;
  const changes = transactionRecords(log.filter((record) => !isKept(record)));
  const records = start.records.filter(isKept);
  const collected = groupEndsAt(context, upto);
  const inBlocks = [...start.inBlocks, ...changes];
  return { log: log.filter(isKept), start: { ...start, records, collected, inBlocks } };
}

/**
 * With cold logs: prunes the records below VDL, and forgets their transactions. A replica that misses
 * a record must empty its cache, so as many records as LAL stay in the backlog.
 */
export function withoutDurable(
  context: WriterContext,
  { lal }: WriterConfig,
): Partial<WriterContext> {
  const { start, vdl, log, backlog, replicaReadPoints } = context;
  const isKept = ({ lsn }: RedoRecord) => lsn >= vdl;
  const collected = groupEndsAt(context, vdl - 1n);
  const lowest = minLsn(vdl, ...Object.values(replicaReadPoints));
  const pruned = [...backlog, ...log.filter((record) => !isKept(record))];
  return {
    log: log.filter(isKept),
    backlog: pruned.slice(-Number(lal) - 1).filter(({ lsn }) => lsn >= lowest),
    start: { ...start, records: start.records.filter(isKept), collected },
    acknowledged: [],
  };
}

// The stream to replicas: whole mini-transactions, VDL, and acknowledged commits. Source: S18
// §3.3-3.4.

/** The records of the first mini-transaction above an LSN. */
export function mtrAfter({ log }: WriterContext, after: Lsn): readonly RedoRecord[] {
  const records = log.filter(({ lsn }) => lsn > after);
  return records.slice(0, records.findIndex(({ cpl }) => cpl) + 1);
}

/**
 * The records above `after` and up to `upto`. If the writer has pruned some of them, or `after` is
 * not in its log, then `prev` differs from `after`, and the replica sees the gap.
 */
export function chunkAfter(context: WriterContext, after: Lsn, upto: Lsn): LogChunk {
  const { backlog, log, start: { epoch } } = context;
  const isInBacklog = backlog.some(({ lsn }) => lsn === after);
  const known = isInBacklog ? [...backlog, ...log] : log;
  return {
    epoch,
    prev: isInBacklog ? after : maxLsn(NO_LSN, ...Object.values(groupEndsAt(context, after))),
    records: known.filter(({ lsn }) => lsn > after && lsn <= upto),
  };
}

/** The SCN of the first acknowledged commit above an LSN. */
export function nextAcknowledged(
  { log, acknowledged }: WriterContext,
  after: Lsn,
): Lsn | undefined {
  return log.find(({ lsn, commits }) =>
    lsn > after && commits !== undefined && acknowledged.includes(commits)
  )?.lsn;
}

// Allocation of LSNs and back-links to new records.

/**
 * The records of the next mini-transaction, with the LSNs that they would get after a given log.
 */
export function nextMtr(
  { log, start }: Pick<WriterContext, "log" | "start">,
  { workload }: WriterConfig,
): RedoRecord[] {
  // A mini-transaction whose commit survived a crash is not repeated.
  const isDone = ({ commits }: WorkloadRecord) =>
    commits !== undefined &&
    [...start.inBlocks, ...start.records].some((record) => record.commits === commits);
  let written = log.slice(start.records.length).filter(({ undoes }) => undoes === undefined).length;
  for (const mtr of workload) {
    if (mtr.some(isDone)) continue;
    if (written >= mtr.length) {
      written -= mtr.length;
      continue;
    }
    return withLsns({ log, start }, mtr.slice(written));
  }
  return [];
}

/** Assigns LSNs and back-links to the records of a mini-transaction that follows a given log. */
export function withLsns(
  { log, start }: Pick<WriterContext, "log" | "start">,
  mtr: readonly WorkloadRecord[],
): RedoRecord[] {
  const records = [...log];
  for (const [at, draft] of mtr.entries()) {
    const link = nextLsnAndLink(records, draft.pg, start);
    records.push({ ...link, ...draft, cpl: at === mtr.length - 1 });
  }
  return records.slice(log.length);
}

/** The next compensation record, with the LSN that it would get after a given log. */
export function nextCompensation(
  { log, start }: Pick<WriterContext, "log" | "start">,
): RedoRecord[] {
  const next = nextToUndo(start.inFlight, [...start.inBlocks, ...log]);
  return next === undefined ? [] : [{ ...nextLsnAndLink(log, next.pg, start), ...next }];
}

/** The LSN and the back-link of the next record. Annulled LSNs are not used again. */
function nextLsnAndLink(
  records: readonly RedoRecord[],
  pg: PgId,
  { epoch, vdl, annulledUpto, collected }: WriterStart,
): Pick<RedoRecord, "lsn" | "prev" | "linkEpoch"> {
  const last = records.at(-1)?.lsn ?? NO_LSN;
  const prev = lastLsnOf(records, pg, collected);
  const lsn = (last > vdl ? last : annulledUpto) + 1n;
  return prev < annulledUpto ? { lsn, prev, linkEpoch: epoch } : { lsn, prev };
}

// Undo: after a crash, the writer undoes the changes of uncommitted transactions one by one, while
// serving clients. Source: S17 §4.3, S18 §2.4.

/** A transaction that was under way when its writer died. */
export interface InFlightTransaction {
  readonly txn: TxnId;
  /** The transaction's changes to undo, newest first. */
  readonly changes: readonly Lsn[];
}

/** The changes of each transaction that are not yet undone. */
export function changesToUndo(records: readonly RedoRecord[]): InFlightTransaction[] {
  const undone = new Set(records.flatMap(({ undoes }) => undoes ?? []));
  const changes = new Map<TxnId, Lsn[]>();
  for (const { lsn, txn, undoes } of records) {
    if (txn === undefined || undoes !== undefined || undone.has(lsn)) continue;
    changes.set(txn, [lsn, ...changes.get(txn) ?? []]);
  }
  return [...changes].map(([txn, changes]) => ({ txn, changes }));
}

/** The uncommitted transactions that still have changes to undo. */
export function inFlightTransactions(records: readonly RedoRecord[]): InFlightTransaction[] {
  const committed = new Set(records.flatMap(({ commits }) => commits ?? []));
  return changesToUndo(records).filter(({ txn }) => !committed.has(txn));
}

/** Removes an undone change. A transaction is removed together with its last change. */
export function withoutChange(
  inFlight: readonly InFlightTransaction[],
  lsn: Lsn,
): InFlightTransaction[] {
  return inFlight
    .map(({ txn, changes }) => ({ txn, changes: changes.filter((change) => change !== lsn) }))
    .filter(({ changes }) => changes.length > 0);
}

/** The contents of a compensation record, which undoes one change. */
export interface Compensation extends Pick<RedoRecord, "pg" | "page" | "cpl"> {
  readonly txn: TxnId;
  readonly undoes: Lsn;
}

/** The next change to undo. Each change is undone in a separate mini-transaction. */
export function nextToUndo(
  inFlight: readonly InFlightTransaction[],
  log: readonly RedoRecord[],
): Compensation | undefined {
  for (const { txn, changes } of inFlight) {
    const undoes = changes.find((lsn) => !log.some((record) => record.undoes === lsn));
    const change = log.find(({ lsn }) => lsn === undoes);
    if (change === undefined) continue;
    const { pg, page, lsn } = change;
    return { pg, ...page !== undefined && { page }, txn, undoes: lsn, cpl: true };
  }
  return undefined;
}

// An instance may crash, recover the volume and write again. Its earlier messages may still arrive.

/** A crashed writer whose instance has since become the writer again. */
export interface PreviousIncarnation {
  /** The volume epoch of the crashed writer's requests. */
  readonly epoch: Epoch;
  /** The records that the crashed writer allocated. */
  readonly records: readonly RedoRecord[];
  /** The crashed writer's VDL. */
  readonly vdl: Lsn;
  /** The commits that still waited for VDL. */
  readonly commitQueue: readonly PendingCommit[];
}

/** The earlier incarnations of a restarting instance, except incarnations that wrote nothing. */
function previousIncarnations(
  { previousIncarnations, start, log, vdl, commitQueue }: WriterContext,
): readonly PreviousIncarnation[] {
  const records = log.slice(start.records.length);
  if (records.length === 0) return previousIncarnations;
  return [...previousIncarnations, { epoch: start.epoch, records, vdl, commitQueue }];
}

/** A record in flight to the segments of its group. */
export interface RecordRequest extends MembershipStamp {
  readonly record: RedoRecord;
  /** The volume epoch of the writer that sent the record. */
  readonly epoch: Epoch;
}

/** Builds the write request for a record of the writer, or of an earlier incarnation. */
export function recordRequest(
  { log, start, members, previousIncarnations }: WriterContext,
  { lsn, pg }: Pick<RedoRecord, "lsn" | "pg">,
): RecordRequest | undefined {
  const isMeant = (record: RedoRecord) => record.lsn === lsn && record.pg === pg;
  const record = log.find(isMeant);
  if (record !== undefined) {
    return { record, epoch: start.epoch, ...membershipStamp(knownEpoch(members, pg)) };
  }
  for (const { epoch, records } of previousIncarnations) {
    const late = records.find(isMeant);
    if (late !== undefined) return { record: late, epoch };
  }
  return undefined;
}

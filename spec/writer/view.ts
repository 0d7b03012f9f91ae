/**
 * What an observer knows of the writer: the points and epochs that were announced, the commits that
 * clients wait for, and the acks that it received.
 *
 * @module
 */
import {
  type Annulment,
  type Lsn,
  NO_LSN,
  type PgId,
  type SegmentId,
  type TxnId,
} from "../../model/basics.ts";
import { type EventOf, Names } from "../../traces/mod.ts";
import { NO_RECORDS, RecordSet, type RecordSetFacts } from "../segment/record_set.ts";
import { AckedCommits } from "./acked_commits.ts";
import type { Log } from "./log.ts";
import { type OpenCommit, OpenCommitIndex } from "./open_commits.ts";

/** The points that were announced: `NO_LSN`, or no entry, where none was. */
export interface PointFacts {
  /** Protection Group Complete LSNs. */
  readonly pgcl: Readonly<Record<PgId, Lsn>>;
  /** Volume Complete LSN. */
  readonly vcl: Lsn;
  /** Volume Durable LSN. */
  readonly vdl: Lsn;
  /** The lowest read point still in use: by group, by instance (`""` where none is named). */
  readonly pgmrpl: Readonly<Record<PgId, Readonly<Record<string, Lsn>>>>;
  /** Epochs, by what they are the epoch of, such as `volume` or `membership of p0`. */
  readonly epochs: Readonly<Record<string, number>>;
}

export const NO_POINTS: PointFacts = { pgcl: {}, vcl: NO_LSN, vdl: NO_LSN, pgmrpl: {}, epochs: {} };

/** The lowest read point of a group, and whose it is. */
export interface ReadPoint {
  readonly lsn: Lsn;
  /** The instance that may read from here on, if it has not announced a read point yet. */
  readonly silent?: string;
}

/** The points of a volume as they were announced last; `NO_LSN` where none was. */
export class Points {
  vcl: Lsn;
  vdl: Lsn;
  readonly #pgcl: Map<PgId, Lsn>;
  readonly #pgmrpl: Map<PgId, Map<string, Lsn>>;
  readonly #epochs: Map<string, number>;
  readonly #lostEpochs = new Map<string, number>();
  /** Members come and go without end, and of their membership epochs only the loss matters. */
  #lostMemberships: Names | undefined;
  /** For each instance that opened the volume: the PGMRPL of each group at that time. */
  readonly #opened = new Map<string, ReadonlyMap<PgId, Lsn | undefined>>();

  constructor({ vcl, vdl, pgcl, pgmrpl, epochs }: PointFacts = NO_POINTS) {
    this.vcl = vcl;
    this.vdl = vdl;
    this.#pgcl = new Map(Object.entries(pgcl));
    this.#pgmrpl = new Map(
      Object.entries(pgmrpl).map(([pg, points]) => [pg, new Map(Object.entries(points))]),
    );
    this.#epochs = new Map(Object.entries(epochs));
  }

  /** Protection Group Complete LSN of a group. */
  pgcl(pg: PgId): Lsn {
    return this.#pgcl.get(pg) ?? NO_LSN;
  }

  setPgcl(pg: PgId, lsn: Lsn): void {
    this.#pgcl.set(pg, lsn);
  }

  /** The lowest read point of a group that one instance may still use. */
  pgmrplOf(pg: PgId, instance = ""): Lsn {
    return this.#pgmrpl.get(pg)?.get(instance) ?? NO_LSN;
  }

  /**
   * The PGMRPL of a group: the lowest read point that a live instance announced; `NO_LSN` if none
   * was announced, undefined if all instances are gone. An instance that has announced none yet
   * counts with the PGMRPL at the time it opened the volume, unless a PGMRPL without `instance`
   * applies to all. Source: S18 §3.4.
   */
  pgmrpl(pg: PgId): ReadPoint | undefined {
    const announced = this.#pgmrpl.get(pg);
    if (announced === undefined) return { lsn: NO_LSN };
    let least: ReadPoint | undefined;
    for (const lsn of announced.values()) {
      if (least === undefined || lsn < least.lsn) least = { lsn };
    }
    if (announced.has("")) return least;
    for (const [silent, points] of this.#opened) {
      if (announced.has(silent)) continue;
      const lsn = points.has(pg) ? points.get(pg) : NO_LSN;
      if (lsn === undefined) return undefined;
      if (least === undefined || lsn < least.lsn) least = { lsn, silent };
    }
    return least;
  }

  /**
   * The lowest read point that an instance may use: its own PGMRPL, or the one for all instances.
   */
  lowestReadPointOf(pg: PgId, instance: string): Lsn {
    const announced = this.#pgmrpl.get(pg);
    return announced?.get(instance) ?? announced?.get("") ?? this.floorOf(pg, instance) ?? NO_LSN;
  }

  /** The PGMRPL of a group when an instance opened the volume; undefined where it is not known. */
  floorOf(pg: PgId, instance: string): Lsn | undefined {
    return this.#opened.get(instance)?.get(pg);
  }

  /** An instance opened the volume. */
  open(instance: string): void {
    const points = [...this.#pgmrpl.keys()].map((pg) => [pg, this.pgmrpl(pg)?.lsn] as const);
    this.#opened.set(instance, new Map(points));
  }

  /** An instance is gone, and its read views with it. */
  lose(instance: string): void {
    this.#opened.delete(instance);
    for (const points of this.#pgmrpl.values()) points.delete(instance);
  }

  setPgmrpl(pg: PgId, lsn: Lsn, instance = ""): void {
    const points = this.#pgmrpl.get(pg) ?? new Map<string, Lsn>();
    this.#pgmrpl.set(pg, points.set(instance, lsn));
  }

  /** An epoch, by what it is the epoch of; 0 where none was announced. */
  epoch(of: string): number {
    // Names are put together for each call, and hashing them is slow.
    return this.#epochs.size === 0 ? 0 : this.#epochs.get(of) ?? 0;
  }

  /** The same, or a higher one that was lost with a disk; a lost membership epoch counts as 1. */
  highestEpoch(of: string): number {
    const lost = this.#lostMemberships?.has(of) ? 1 : this.#lostEpochs.get(of) ?? 0;
    return Math.max(this.epoch(of), lost);
  }

  setEpoch(of: string, epoch: number): void {
    this.#epochs.set(of, epoch);
  }

  /** The epochs that a segment had installed went with its disk. */
  loseEpochs(segment: string): void {
    for (const of of this.#epochs.keys()) {
      if (!of.endsWith(` on ${segment}`)) continue;
      if (of.startsWith("volume")) this.#lostEpochs.set(of, this.highestEpoch(of));
      else if (this.epoch(of) > 0) (this.#lostMemberships ??= new Names()).add(of);
      this.#epochs.delete(of);
    }
  }

  /** History goes on from here, after a recovery or a backtrack. */
  restart(vdl: Lsn): void {
    this.vcl = vdl;
    this.vdl = vdl;
    this.#pgcl.clear();
  }

  /** The same after a backtrack, which also ends all reads above that point. */
  rewind(vdl: Lsn): void {
    this.restart(vdl);
    for (const points of this.#pgmrpl.values()) {
      for (const [instance, lsn] of points) if (lsn > vdl) points.set(instance, vdl);
    }
    for (const [instance, points] of this.#opened) {
      const lower = [...points].map(([pg, lsn]) =>
        [pg, lsn !== undefined && lsn > vdl ? vdl : lsn] as const
      );
      this.#opened.set(instance, new Map(lower));
    }
  }

  facts(): PointFacts {
    return {
      pgcl: Object.fromEntries([...this.#pgcl].filter(([, lsn]) => lsn !== NO_LSN)),
      vcl: this.vcl,
      vdl: this.vdl,
      pgmrpl: Object.fromEntries(
        [...this.#pgmrpl].map(([pg, points]) => [pg, Object.fromEntries(points)]),
      ),
      epochs: Object.fromEntries(this.#epochs),
    };
  }
}

// Commits of clients. The names of answered transactions are kept, so that a second answer is noticed:
// about 45 MB for a million, unless they are counted.

/** A set of the most recent names: it keeps between one and two times its limit of names and ranges. */
export class RecentNames {
  readonly #least: number;
  #recent = new Names();
  #older: Names | undefined;

  /** A set of these names. The default is half of what a JavaScript set can hold. */
  constructor(names: readonly string[] = [], least = 2 ** 23) {
    this.#least = least;
    for (const name of names) this.add(name);
  }

  /** Number of names that are still known. */
  get size(): number {
    return this.#recent.size + (this.#older?.size ?? 0);
  }

  /** Was the name added, and is it still known? */
  has(name: string): boolean {
    return this.#recent.has(name) || this.#older !== undefined && this.#older.has(name);
  }

  /** Adds a name, and forgets the oldest where there are too many. */
  add(name: string): void {
    if (this.#older?.has(name)) return;
    if (this.#recent.entries >= this.#least && !this.#recent.has(name)) {
      [this.#older, this.#recent] = [this.#recent, new Names()];
    }
    this.#recent.add(name);
  }

  /** The names that are still known. */
  *[Symbol.iterator](): Generator<string> {
    yield* this.#older ?? [];
    yield* this.#recent;
  }
}

export interface CommitFacts {
  /** Those without an answer, by transaction. */
  readonly open: Readonly<Record<TxnId, OpenCommit>>;
  /** Transactions whose clients were told that they are durable. */
  readonly acked: readonly TxnId[];
  /** Transactions whose clients were told that they did not commit. */
  readonly failed: readonly TxnId[];
  /** The one with the highest SCN of those that were acknowledged and must still be there. */
  readonly lastAcked?: CommitRecord;
}

/** A transaction with its commit record. */
export interface CommitRecord {
  readonly txn: TxnId;
  /** LSN of its commit record. */
  readonly scn: Lsn;
}

/** Limit on the failed transactions whose commit records are remembered. */
const MAX_EARLY_FAILURES = 64;

/** The LSN of a commit record that has left the log. */
export interface PastScn {
  readonly scn: Lsn;
  /** True if a recovery or a backtrack took it back, false if it is old and was forgotten. */
  readonly isTakenBack: boolean;
  /** True if its writer had been replaced when it wrote it. */
  readonly isLate?: true;
}

/**
 * Minimum number of unanswered commits whose SCN is remembered after their records have left the
 * log.
 */
const MIN_PAST_SCNS = 4096;

/** Beyond so many open commits, they are indexed, and a recovery drops those that came to nothing. */
const FEW_OPEN = 64;

const NO_COMMITS: CommitFacts = { open: {}, acked: [], failed: [] };

export class Commits {
  readonly #open: Map<TxnId, OpenCommit>;
  /** Undefined until a pass meets many open commits. */
  #index: OpenCommitIndex | undefined;
  readonly #acked: RecentNames;
  readonly #failed: RecentNames;
  /** Those that were acknowledged and by design waited for no copy. */
  readonly #async = new RecentNames();
  /** Those that are durable and were asked for by clients that wait no longer. */
  readonly #givenUp = new RecentNames();
  /** The highest SCN that a request has named. */
  highestRequested: Lsn = NO_LSN;
  /** Nodes that began transactions or asked for commits: clients, unless they are known to write. */
  readonly clients: Set<string> = new Set();
  /** The one with the highest SCN of those that were acknowledged and must still be there. */
  lastAcked: CommitRecord | undefined;
  /** What `lastAcked` was when each open transaction began or, where no `write` is shown, asked. */
  readonly follows = new Map<TxnId, CommitRecord | undefined>();
  /** Was a transaction acknowledged under the name that its commit record has? */
  areNamedAlike = false;
  /** The first transaction that was acknowledged with neither an SCN nor a commit record. */
  ackedWithoutScn: TxnId | undefined;
  /** Why the first one whose record is not in the log may have been acknowledged wrongly. */
  whyDoubted: string | undefined;
  /** The last ones that were acknowledged with an SCN. Traces only. */
  readonly recent: AckedCommits = new AckedCommits();
  /** The first annulled range of which it cannot be told whether it had an acknowledged commit. */
  perhapsAnnulled: Annulment | undefined;
  /** Was the SCN of a commit dropped that had no answer, or was reported as failed? */
  hasDroppedScns = false;
  #pastScns = new Map<TxnId, PastScn>();
  #olderScns = new Map<TxnId, PastScn>();
  readonly #failedEarly = new Map<TxnId, Lsn>();
  #requiredAcks: number;

  constructor({ open, acked, failed, lastAcked }: CommitFacts = NO_COMMITS) {
    this.#open = new Map(Object.entries(open));
    this.#acked = new RecentNames(acked);
    this.#failed = new RecentNames(failed);
    this.#requiredAcks = acked.length;
    this.lastAcked = lastAcked;
  }

  /** The commits without an answer. */
  get open(): ReadonlyMap<TxnId, OpenCommit> {
    return this.#open;
  }

  /** Number of transactions that were acknowledged. */
  get ackedCount(): number {
    return this.#acked.size;
  }

  /** Number of acknowledged commits with a known SCN that the current writer had to answer. */
  get requiredAckCount(): number {
    return this.#requiredAcks;
  }

  /** LSN of the commit record of a transaction that waits, if known. */
  scnOf(txn: TxnId): Lsn | undefined {
    return this.#open.get(txn)?.scn;
  }

  /** Did a client ask for it, and get no answer yet? */
  isRequested(txn: TxnId): boolean {
    return this.#open.get(txn)?.requested || this.#givenUp.has(txn);
  }

  /** Was its client told that it is durable? */
  isAcked(txn: TxnId): boolean {
    return this.#acked.has(txn);
  }

  /** Was its client told that it is done, and not that it is durable? */
  isAsync(txn: TxnId): boolean {
    return this.#async.has(txn);
  }

  /** Was its client told that it did not commit? */
  isFailed(txn: TxnId): boolean {
    return this.#failed.has(txn);
  }

  /**
   * Transactions whose clients were told that they did not commit, though they have a commit record:
   * the SCN of each. A recovery may still annul it.
   */
  get failedEarly(): ReadonlyMap<TxnId, Lsn> {
    return this.#failedEarly;
  }

  /** LSN of a commit record that was taken back or forgotten before its client got an answer. */
  pastScnOf(txn: TxnId): PastScn | undefined {
    return this.#pastScns.get(txn) ?? this.#olderScns.get(txn);
  }

  /** LSN of such a record if it was merely forgotten: it is still in the volume. */
  forgottenScnOf(txn: TxnId): Lsn | undefined {
    const past = this.pastScnOf(txn);
    return past?.isTakenBack ? undefined : past?.scn;
  }

  /** Its commit record was written. */
  written(txn: TxnId, scn: Lsn): void {
    const open = this.#open.get(txn);
    // Spreading is slow, and most commits have nothing else to keep.
    const isPlain = open?.client === undefined && !open?.abandoned;
    this.#open.set(txn, isPlain ? { requested: open?.requested ?? false, scn } : { ...open, scn });
    this.#index?.update(txn);
    if (this.isFailed(txn)) this.#noteEarlyFailure(txn, scn);
  }

  /** A writer that was replaced wrote a record. */
  writtenLate({ lsn, txn, commit }: EventOf<"write">): void {
    if (commit && txn) this.#notePastScn(txn, { scn: lsn, isTakenBack: true, isLate: true });
  }

  /** A client asked for it. */
  requested(txn: TxnId, scn: Lsn | undefined = this.scnOf(txn), client?: string): void {
    const commit = scn === undefined ? { requested: true } : { requested: true, scn };
    this.#open.set(txn, client === undefined ? commit : { ...commit, client });
    this.#index?.update(txn);
    if (client !== undefined) this.clients.add(client);
    if (scn !== undefined && scn > this.highestRequested) this.highestRequested = scn;
  }

  /** The writer that was asked for them is gone, or one client: nobody is left to answer or to hear. */
  abandon(client?: string): void {
    if (client === undefined) this.#requiredAcks = 0;
    const index = this.#indexIfMany();
    const awaited = client === undefined ? index?.awaited() : index?.awaitedBy(client);
    for (const txn of awaited ?? this.#open.keys()) {
      if (client === undefined || this.#open.get(txn)!.client === client) this.giveUp(txn);
    }
  }

  /** A client crashed: any request that names no client may have been its own. */
  abandonNameless(): void {
    for (const txn of this.#indexIfMany()?.awaitedBy(undefined) ?? this.#open.keys()) {
      if (this.#open.get(txn)!.client === undefined) this.giveUp(txn);
    }
  }

  /** Its client waits no longer. An answer may come all the same. */
  giveUp(txn: TxnId): void {
    const commit = this.#open.get(txn);
    if (!commit?.requested || commit.abandoned) return;
    this.#open.set(txn, { ...commit, abandoned: true });
    this.#index?.update(txn);
  }

  /** Its client was told that it is durable. */
  acked(txn: TxnId, scn: Lsn | undefined = this.scnOf(txn)): void {
    if (scn !== undefined && this.isRequested(txn)) this.#requiredAcks++;
    this.#open.delete(txn);
    this.#index?.update(txn);
    this.#acked.add(txn);
    if (scn === undefined) return;
    this.recent.add({ txn, scn });
    if (scn > (this.lastAcked?.scn ?? NO_LSN)) this.lastAcked = { txn, scn };
  }

  /** Its client was told that it is done, whether it is durable or not. */
  ackedAsync(txn: TxnId): void {
    this.#open.delete(txn);
    this.#index?.update(txn);
    this.#async.add(txn);
  }

  /** Its client was told that it did not commit. */
  refused(txn: TxnId): void {
    const scn = this.scnOf(txn) ?? this.forgottenScnOf(txn);
    if (scn !== undefined) this.#noteEarlyFailure(txn, scn);
    this.#open.delete(txn);
    this.#index?.update(txn);
    this.#failed.add(txn);
  }

  /** A recovery or a backtrack took back what lies above a point. */
  cut(above: Lsn): void {
    if (this.lastAcked !== undefined && this.lastAcked.scn > above) this.lastAcked = undefined;
    for (const [txn, scn] of this.#failedEarly) if (scn > above) this.#failedEarly.delete(txn);
    if (this.#open.size > FEW_OPEN) this.forget(NO_LSN);
    const index = this.#indexIfMany();
    const affected = index && [...index.unawaitedAbove(above), ...index.awaited()];
    for (const txn of affected ?? this.#open.keys()) {
      const { scn, ...commit } = this.#open.get(txn)!;
      if (scn === undefined || scn <= above) continue;
      this.#notePastScn(txn, { scn, isTakenBack: true });
      if (commit.requested) this.#open.set(txn, commit);
      else this.#open.delete(txn);
      index?.update(txn);
    }
  }

  /** Forgets the commits for which nobody waits, unless they have a record above a point. */
  forget(upto: Lsn): void {
    for (const txn of this.#indexIfMany()?.takeUnawaitedUpto(upto) ?? this.#open.keys()) {
      const { scn, requested, abandoned } = this.#open.get(txn)!;
      if ((scn ?? NO_LSN) > upto || requested && !abandoned) continue;
      if (scn !== undefined) this.#notePastScn(txn, { scn, isTakenBack: false });
      this.#open.delete(txn);
      if (requested) this.#givenUp.add(txn);
    }
  }

  facts(): CommitFacts {
    return {
      open: Object.fromEntries(this.#open),
      acked: [...this.#acked],
      failed: [...this.#failed],
    };
  }

  #indexIfMany(): OpenCommitIndex | undefined {
    if (this.#open.size < FEW_OPEN / 2) this.#index = undefined;
    else if (this.#open.size > FEW_OPEN) this.#index ??= new OpenCommitIndex(this.#open);
    return this.#index;
  }

  #notePastScn(txn: TxnId, scn: PastScn): void {
    if (this.#pastScns.set(txn, scn).size < MIN_PAST_SCNS) return;
    this.hasDroppedScns ||= this.#olderScns.size > 0;
    [this.#olderScns, this.#pastScns] = [this.#pastScns, new Map()];
  }

  #noteEarlyFailure(txn: TxnId, scn: Lsn): void {
    this.#failedEarly.set(txn, scn);
    if (this.#failedEarly.size <= MAX_EARLY_FAILURES) return;
    const [oldest] = this.#failedEarly.keys();
    this.#failedEarly.delete(oldest!);
    this.hasDroppedScns = true;
  }
}

/** The acks that the writer received, by segment. */
export class WriterAcks {
  readonly #read: ((segment: SegmentId) => RecordSetFacts) | undefined;
  readonly #acked = new Map<SegmentId, RecordSet>();
  readonly #late = new Map<SegmentId, Set<Lsn>>();

  /** Acks that `read` gives when a segment is first asked about. */
  constructor(read?: (segment: SegmentId) => RecordSetFacts) {
    this.#read = read;
  }

  /** The records that a segment acknowledged. */
  of(segment: SegmentId): RecordSet {
    let acked = this.#acked.get(segment);
    if (acked === undefined) {
      acked = new RecordSet(this.#read?.(segment));
      this.#acked.set(segment, acked);
    }
    return acked;
  }

  /** The segments that were asked about. */
  get segments(): IterableIterator<SegmentId> {
    return this.#acked.keys();
  }

  /** Notes an ack of a membership epoch that the writer has left: it does not count. */
  ignore(segment: SegmentId, lsn: Lsn): void {
    const known = this.#late.get(segment) ?? new Set<Lsn>();
    this.#late.set(segment, known.add(lsn));
  }

  /** The segments whose ack of a record came too late to count. */
  lateAckers(lsn: Lsn): SegmentId[] {
    return [...this.#late.keys()].filter((segment) => this.#late.get(segment)!.has(lsn));
  }

  /** Forgets a former member. */
  retire(segment: SegmentId): void {
    this.#acked.delete(segment);
    this.#late.delete(segment);
  }

  /** Another writer opens the volume: it has no ack of these segments yet. */
  forget(segments: Iterable<SegmentId>): void {
    for (const segment of segments) this.#acked.set(segment, new RecordSet(NO_RECORDS));
  }

  /** Lists as few records one by one as it can. */
  tidy(log: Log): void {
    for (const [segment, acked] of this.#acked) {
      acked.tidy(log);
      for (const lsn of this.#late.get(segment) ?? []) {
        if (acked.has(lsn)) this.#late.get(segment)!.delete(lsn);
      }
    }
  }
}

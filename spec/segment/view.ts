/**
 * What an observer knows of a segment (one copy of a protection group): the records that it holds,
 * applied and lost, and its SCL.
 *
 * @module
 */
import { type Annulment, type Lsn, maxLsn, NO_LSN, type PageId } from "../../model/basics.ts";
import type { Log } from "../writer/log.ts";
import { NO_RECORDS, RecordSet, type RecordSetFacts } from "./record_set.ts";

/** Limit on the past membership epochs remembered for a segment. */
const MAX_PAST_EPOCHS = 32;

/**
 * The records that a segment held when it left each membership epoch. They still count by the quorum
 * rules of that epoch.
 */
export class EpochHistory {
  readonly #facts: SegmentFacts;
  #known: Map<number, RecordSet> | undefined;
  /** Epochs that it left with the records that it holds now. */
  #open: number[] = [];

  constructor(facts: SegmentFacts) {
    this.#facts = facts;
  }

  /** The records by epoch; `held` is what the segment holds now. */
  of(held: RecordSet): ReadonlyMap<number, RecordSet> {
    this.settle(held);
    return this.#all;
  }

  /** The segment leaves an epoch with the records that it holds now. */
  leave(epoch: number): void {
    this.#open.push(epoch);
    if (this.#open.length > MAX_PAST_EPOCHS) this.#open.shift();
  }

  /** The segment leaves an epoch with these records. */
  leaveWith(epoch: number, held: RecordSet): void {
    const left = new RecordSet(NO_RECORDS);
    left.absorb(held);
    this.#all.set(epoch, left);
    const [oldest] = this.#all.keys();
    if (this.#all.size > MAX_PAST_EPOCHS) this.#all.delete(oldest!);
  }

  /** Copies what the segment holds, before that changes. */
  settle(held: RecordSet): void {
    if (this.#open.length === 0) return;
    for (const epoch of this.#open) this.leaveWith(epoch, held);
    this.#open = [];
  }

  /**
   * Did the segment hold a record when it left an epoch, or the last one that it was in before?
   *
   * @param holds Does it hold the record now?
   */
  has(epoch: number, lsn: Lsn, holds: () => boolean): boolean {
    if (this.#open.some((each) => each <= epoch)) return holds();
    const epochs = [...this.#all.keys()].filter((each) => each <= epoch);
    return epochs.length > 0 && this.#all.get(Math.max(...epochs))!.has(lsn);
  }

  get #all(): Map<number, RecordSet> {
    return this.#known ??= new Map(
      Object.entries(this.#facts.epochHistory ?? {})
        .map(([epoch, held]) => [Number(epoch), new RecordSet(held)]),
    );
  }
}

/** Adds a range to the annulments that a segment knows. A later epoch starts the list again. */
function addAnnulment(
  known: KnownAnnulments | undefined,
  vepoch: number,
  range: Annulment,
): KnownAnnulments | undefined {
  const ranges = known?.vepoch === vepoch ? known.ranges : [];
  if ((known?.vepoch ?? 0) > vepoch || ranges.some((one) => isSameRange(one, range))) return known;
  return { vepoch, ranges: [...ranges, range] };
}

function isSameRange(one: Annulment, other: Annulment): boolean {
  return one.from === other.from && one.to === other.to;
}

/** The LSNs that a segment knows to be annulled. */
export interface KnownAnnulments {
  /** The volume epoch of the recovery that told it last. */
  readonly vepoch: number;
  /** The ranges that it annulled. */
  readonly ranges: readonly Annulment[];
}

/** What a segment that began empty has of the records that were written before that. */
interface Refill {
  /** The last LSN that was allocated when it began. */
  readonly from: Lsn;
  /** The older records that it is known to have got since. */
  readonly records: RecordSet;
}

export interface SegmentFacts {
  /**
   * What is durable on it: all up to its SCL at least. What it collected since counts: it is in its
   * blocks.
   */
  readonly held: RecordSetFacts;
  /** Whether one record is durable on it, for a source that tells single records apart. */
  holds?(lsn: Lsn): boolean;
  /** What was durable on it and is not any more: it lost its disk, or dropped what is annulled. */
  readonly lostRecords?: RecordSetFacts | undefined;
  /** What was durable on it when it left a membership epoch, by the epoch. */
  readonly epochHistory?: Readonly<Record<number, RecordSetFacts>> | undefined;
  /** The SCL that it announced last; `NO_LSN` where it announced none. */
  readonly scl: Lsn;
  /** What it received and did not store: in memory only. */
  readonly incoming: readonly Lsn[];
  /** What it applied to its blocks. */
  readonly applied: RecordSetFacts;
  /** Its log is staged to the backup store up to here. */
  readonly staged: Lsn;
  /** Its log is collected up to here. */
  readonly collected: Lsn;
  /** What it was told to be annulled, if it was told at all. */
  readonly knownAnnulments?: KnownAnnulments | undefined;
  /** Its blocks that are known to be damaged. */
  readonly damaged?: readonly PageId[] | undefined;
}

export const UNSEEN_SEGMENT: SegmentFacts = {
  held: NO_RECORDS,
  scl: NO_LSN,
  incoming: [],
  applied: NO_RECORDS,
  staged: NO_LSN,
  collected: NO_LSN,
};

/** An SCL below what its segment had confirmed. */
export interface LoweredScl {
  /** The most that it had confirmed. */
  readonly from: Lsn;
  /** That SCL, or what it has confirmed since. */
  to: Lsn;
  /** Did it start again in between? */
  readonly isByRestart: boolean;
}

/** One segment as an observer sees it. Each fact is read when it is first needed. */
export class SegmentView {
  readonly #facts: SegmentFacts;
  #held: RecordSet | undefined;
  #applied: RecordSet | undefined;
  #incoming: Set<Lsn> | undefined;
  #scl: Lsn | undefined;
  #staged: Lsn | undefined;
  #collected: Lsn | undefined;
  #damaged: Set<PageId> | undefined;
  /** Its SCL before a backtrack, for a later one that goes forward again. */
  #sclAside: Lsn | undefined;
  /** The SCL of its last `scl` line, which no recovery lowers. Traces only. */
  announced: Lsn | undefined = undefined;
  #had: { readonly is: RecordSet | undefined } | undefined;
  #learned: { readonly is: KnownAnnulments | undefined } | undefined;
  #epochHistory: EpochHistory | undefined;
  /** Known if it began empty while the volume was in use. Traces only. */
  #refill: Refill | undefined;
  /** What it received while it lacked an earlier record, where only SCLs are shown. Traces only. */
  #behindHoles: RecordSet | undefined;
  /** It started again and has reported no SCL since: it may begin with less than it had confirmed. */
  mayReportLess = false;
  /** Undefined unless it has announced a lower SCL than it had confirmed, on its present disk. Traces only. */
  lowered: LoweredScl | undefined = undefined;
  /** Did its SCL fall last without a restart? Then it has dropped records. Traces only. */
  hasTakenBack = false;
  /** Did it ever announce the same one twice in a row? Traces only. */
  hasRepeatedScl = false;
  /** The highest SCL in its acks since it started again, if it has sent one. Traces only. */
  sclAckedSinceRestart: Lsn | undefined = undefined;
  /** Records that a crash took from its memory, and that it did not receive again. Traces only. */
  lost: Set<Lsn> | undefined = undefined;

  constructor(facts: SegmentFacts = UNSEEN_SEGMENT) {
    this.#facts = facts;
  }

  /** The records that are durable on it. The caller may change the set. */
  get held(): RecordSet {
    const held = this.#held ??= new RecordSet(this.#facts.held);
    this.#epochHistory?.settle(held);
    return held;
  }

  set held(held: RecordSet) {
    this.#held = held;
  }

  /** Which records it held when it left membership epochs. */
  get epochHistory(): EpochHistory {
    return this.#epochHistory ??= new EpochHistory(this.#facts);
  }

  /** What was durable on it and is not any more: it lost its disk, or dropped what is annulled. */
  get lostRecords(): RecordSet | undefined {
    const { lostRecords: had } = this.#facts;
    return (this.#had ??= { is: had && new RecordSet(had) }).is;
  }

  set lostRecords(had: RecordSet | undefined) {
    this.#had = { is: had };
  }

  /** What it was told to be annulled. */
  get knownAnnulments(): KnownAnnulments | undefined {
    return (this.#learned ??= { is: this.#facts.knownAnnulments }).is;
  }

  set knownAnnulments(learned: KnownAnnulments | undefined) {
    this.#learned = { is: learned };
  }

  /** What it applied to its blocks. */
  get applied(): RecordSet {
    return this.#applied ??= new RecordSet(this.#facts.applied);
  }

  set applied(applied: RecordSet) {
    this.#applied = applied;
  }

  /** What it received and did not store. */
  get incoming(): Set<Lsn> {
    return this.#incoming ??= new Set(this.#facts.incoming);
  }

  /** The SCL that it announced last. */
  get scl(): Lsn {
    return this.#scl ??= this.#facts.scl;
  }

  set scl(scl: Lsn) {
    this.#scl = scl;
  }

  /** Its log is staged up to here. */
  get staged(): Lsn {
    return this.#staged ??= this.#facts.staged;
  }

  set staged(upto: Lsn) {
    this.#staged = upto;
  }

  /** Its log is collected up to here. */
  get collected(): Lsn {
    return this.#collected ??= this.#facts.collected;
  }

  set collected(upto: Lsn) {
    this.#collected = upto;
  }

  /** Its blocks that are known to be damaged: somebody damaged them, or they were found so. */
  get damaged(): Set<PageId> {
    return this.#damaged ??= new Set(this.#facts.damaged);
  }

  /** Is a record durable on it? */
  holds(lsn: Lsn): boolean {
    if (this.#held === undefined && this.#facts.holds) return this.#facts.holds(lsn);
    return this.held.has(lsn);
  }

  /** Was a record ever durable on it? */
  everHeld(lsn: Lsn): boolean {
    return this.holds(lsn) || this.lostRecords !== undefined && this.lostRecords.has(lsn);
  }

  /**
   * Is its own report the only evidence that it holds a record? True if the segment began empty
   * after the record was written, and no event shows that it got the record since.
   */
  merelyReports(lsn: Lsn): boolean {
    const refill = this.#refill;
    return refill !== undefined && lsn <= refill.from && !refill.records.has(lsn);
  }

  /** Did it receive a record behind a hole, and has no SCL covered that record since? */
  isBehindHole(lsn: Lsn): boolean {
    return this.#behindHoles !== undefined && this.#behindHoles.has(lsn) && !this.everHeld(lsn);
  }

  /** Is an LSN among those that it was last told to annul? */
  knowsAnnulled(lsn: Lsn): boolean {
    return this.knownAnnulments?.ranges.some(({ from, to }) => lsn > from && lsn <= to) ?? false;
  }

  /** Did it begin empty while the volume was in use? */
  get beganEmpty(): boolean {
    return this.#refill !== undefined;
  }

  /** The older records that it is shown to have got since it last began empty. */
  get refilled(): RecordSet | undefined {
    return this.#refill?.records;
  }

  /** The last LSN that had been given when it last began empty; `NO_LSN` if it never did. */
  get emptySince(): Lsn {
    return this.#refill?.from ?? NO_LSN;
  }

  /** Did it begin empty when an LSN had been given already? */
  beganEmptyAfter(lsn: Lsn): boolean {
    return this.#refill !== undefined && this.#refill.from >= lsn;
  }

  /** It begins empty, or with these records, when no LSN above `from` was given yet. */
  beginEmpty(from: Lsn, held?: RecordSet): void {
    const records = RecordSet.bare();
    if (held !== undefined) records.absorb(held);
    this.#refill = { from, records };
  }

  /** A record reached its memory. */
  receive(lsn: Lsn): void {
    if (!this.held.has(lsn)) this.incoming.add(lsn);
    this.lost?.delete(lsn);
  }

  /** It lacks an earlier record than one that it received. */
  receiveBehindHole(lsn: Lsn): void {
    (this.#behindHoles ??= RecordSet.bare()).add(lsn);
    this.incoming.delete(lsn);
  }

  /**
   * A record is durable on it. `isSent`: the trace gives no reason to doubt that it was sent there.
   */
  store(lsn: Lsn, isSent = true): void {
    this.held.add(lsn);
    if (isSent && this.#refill && lsn <= this.#refill.from) this.#refill.records.add(lsn);
    if (this.incoming.size > 0) this.incoming.delete(lsn);
    this.lost?.delete(lsn);
  }

  /** It took the blocks of a peer: all up to a point is in them, and no older version is there. */
  hydrate(upto: Lsn): void {
    this.held.raise(upto);
    this.#refill?.records.raise(upto);
    this.confirm(upto);
    this.applied.raise(upto);
    if (upto > this.collected) this.collected = upto;
    for (const lsn of this.incoming) if (lsn <= upto) this.incoming.delete(lsn);
  }

  /** It crashed, and lost its memory. */
  crash(): void {
    this.restart();
    this.lost = new Set([...this.lost ?? [], ...this.incoming]);
    this.incoming.clear();
  }

  /** It is lost with its AZ, and what it had in memory. */
  loseMemory(): void {
    this.incoming.clear();
    this.restart();
  }

  /** It is up again, with what it had on disk. */
  restart(): void {
    this.mayReportLess = true;
    this.sclAckedSinceRestart = undefined;
  }

  /** An ack of it has brought an SCL. */
  acknowledge(scl: Lsn): void {
    this.confirm(scl);
    if (!this.mayReportLess) return;
    this.sclAckedSinceRestart = maxLsn(scl, this.sclAckedSinceRestart ?? NO_LSN);
  }

  /** Another line than an `scl` shows that it has a record. */
  confirm(lsn: Lsn): void {
    if (this.lowered !== undefined && lsn > this.lowered.to) this.lowered.to = lsn;
  }

  /** Has it confirmed a record, and then reported less, and not confirmed it again? */
  hasUnsaid(lsn: Lsn): boolean {
    return this.lowered !== undefined && this.lowered.to < lsn && lsn <= this.lowered.from;
  }

  /** It announced that it is complete up to a point, and had `confirmed` so much in any way. */
  announce(scl: Lsn, confirmed: Lsn = this.scl): void {
    if (scl < this.scl) this.hasTakenBack = !this.mayReportLess;
    if (scl < confirmed || this.lowered !== undefined) {
      const { from = NO_LSN, isByRestart = false } = this.lowered ?? {};
      const lowered = {
        from: maxLsn(from, confirmed),
        to: scl,
        isByRestart: isByRestart || this.mayReportLess,
      };
      this.lowered = scl < lowered.from ? lowered : undefined;
    }
    this.hasRepeatedScl ||= scl === this.announced;
    this.announced = scl;
    this.#scl = scl;
    this.mayReportLess = false;
    this.sclAckedSinceRestart = undefined;
    this.held.raise(scl);
    // Otherwise the set would keep an entry for each hole that was ever filled.
    this.#behindHoles?.raise(scl);
  }

  loseDisk(): void {
    (this.lostRecords ??= RecordSet.bare()).absorb(this.held);
    this.held = RecordSet.bare();
    this.applied = RecordSet.bare();
    this.scl = NO_LSN;
    this.lowered = undefined;
    this.#sclAside = undefined;
    this.incoming.clear();
    this.collected = NO_LSN;
    this.damaged.clear();
  }

  /**
   * A recovery or a backtrack took back what lies above a point; `end` is the last record of its
   * group that is left, if known. A segment that had announced more is complete up to there.
   */
  cut(above: Lsn, end: Lsn = NO_LSN): void {
    for (const records of this.#recordSets()) records.cut(above);
    if (this.scl > above) this.scl = end;
    for (const memory of this.#memories()) {
      for (const lsn of memory) if (lsn > above) memory.delete(lsn);
    }
  }

  /** Lowers the staged point, because the records above it are annulled. */
  unstage(above: Lsn, end: Lsn = above): void {
    if (this.staged > above) this.staged = end;
  }

  /** Saves its records before a backtrack, since a later one may go forward again. */
  setAside(): void {
    this.#sclAside = maxLsn(this.#sclAside ?? NO_LSN, this.scl);
    for (const records of this.#recordSets()) records.setAside();
  }

  /** What it had is there again, up to a point; `end` is the last record of its group there. */
  bringBack(upto: Lsn, end: Lsn = NO_LSN): void {
    for (const records of this.#recordSets()) records.bringBack(upto);
    const scl = this.#sclAside ?? NO_LSN;
    const shown = scl > upto ? end : scl;
    if (shown > this.scl) this.scl = shown;
  }

  /** Drops the records that were saved before a backtrack. */
  forgetAside(): void {
    this.#sclAside = undefined;
    for (const records of this.#recordSets()) records.forgetAside();
  }

  /**
   * Drops the records in an annulled range, which it may have reported already. `end` is the last
   * record of its group that is left.
   */
  truncate({ from, to }: Annulment, dropped: readonly Lsn[], end: Lsn): void {
    if (dropped.length > 0) this.lostRecords ??= new RecordSet(NO_RECORDS);
    for (const lsn of dropped) this.lostRecords!.add(lsn);
    for (const records of [this.held, this.applied]) records.cut(from, to);
    if (this.scl > from && this.scl <= to) this.scl = end;
    if (this.staged > from && this.staged <= to) this.staged = end;
    for (const memory of this.#memories()) {
      for (const lsn of memory) if (lsn > from && lsn <= to) memory.delete(lsn);
    }
  }

  /** Notes an annulled range. A later recovery sends all ranges again. */
  learn(vepoch: number, range: Annulment): void {
    this.knownAnnulments = addAnnulment(this.knownAnnulments, vepoch, range);
  }

  /** Lists as few records one by one as it can. */
  tidy(log: Log): void {
    for (const records of this.#recordSets()) records.tidy(log);
    this.#refill?.records.tidy(log);
    for (const memory of this.#memories()) {
      for (const lsn of memory) if (this.held.has(lsn)) memory.delete(lsn);
    }
  }

  /** What it has, had and applied. */
  #recordSets(): RecordSet[] {
    const sets = [this.held, this.applied];
    for (const records of this.epochHistory.of(this.held).values()) sets.push(records);
    if (this.lostRecords !== undefined) sets.push(this.lostRecords);
    if (this.#behindHoles !== undefined) sets.push(this.#behindHoles);
    return sets;
  }

  /** What it has in memory, and what it had there. */
  #memories(): Set<Lsn>[] {
    return this.lost === undefined ? [this.incoming] : [this.incoming, this.lost];
  }
}

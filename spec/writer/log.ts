/**
 * The log as an observer sees it: redo records linked in the order of the volume and of each
 * protection group, as far as they still matter.
 *
 * @module
 */
import { type Lsn, maxLsn, NO_LSN, type PgId } from "../../model/basics.ts";
import { countWhile, LsnIndex } from "../sorted.ts";
import {
  lastInVolumeUpto,
  LogRecord,
  PackedRun,
  type RecordFacts,
  unpacked,
} from "./log_record.ts";
import { Shortcuts } from "./shortcuts.ts";

export { lastInVolumeUpto, lastUpto, LogRecord, type RecordFacts, unpacked } from "./log_record.ts";

export interface LogFacts {
  /** Its records, in the order of their LSNs. */
  readonly records: readonly RecordFacts[];
  /** Those behind them that a backtrack undid, and that another one may bring back. */
  readonly undone?: readonly RecordFacts[];
  /** The end of the last range of LSNs that a recovery or a backtrack annulled. */
  readonly annulled?: Lsn;
}

const beforeInGroup = ({ before }: LogRecord) => unpacked(before);
const beforeInVolume = ({ vbefore }: LogRecord) => unpacked(vbefore);

/** Where a list starts if the back-link of its first record leads forward. */
const justBelow = (first: Lsn) => maxLsn(first - 1n, NO_LSN);

/** The records of the volume or of a group. */
interface RecordList {
  first: LogRecord | undefined;
  last: LogRecord | undefined;
  /** The records that a backtrack cut off. They keep their links, but none leads forward to them. */
  undone: { readonly first: LogRecord; readonly last: LogRecord } | undefined;
}

/** Ends a list before a record that it has or that is undone. Without one, nothing is undone. */
function endBefore(list: RecordList, first: LogRecord | undefined, link: "next" | "vnext"): void {
  if (list.undone !== undefined) {
    if (list.last !== undefined) list.last[link] = list.undone.first;
    list.first ??= list.undone.first;
    list.last = list.undone.last;
  }
  list.undone = first && { first, last: list.last! };
  if (first === undefined) return;
  list.last = link === "next" ? first.before : first.vbefore;
  if (list.last !== undefined) list.last[link] = undefined;
  if (list.first === first) list.first = undefined;
}

/** The records of one group, in order. */
export class GroupLog {
  /** What lies at or below this LSN was written before anything was seen. */
  readonly start: Lsn;
  /** LSN of its first record that was forgotten. */
  firstForgotten: Lsn | undefined = undefined;
  /** The first record that is kept. */
  first: LogRecord | undefined = undefined;
  /** The last record, kept or not. */
  last: LogRecord | undefined = undefined;
  /** The last record that was forgotten. */
  lastForgotten: LogRecord | undefined = undefined;
  undone: RecordList["undone"] = undefined;
  readonly #shortcuts: () => Shortcuts;

  /** A chain whose first record has this back-link. */
  constructor(start: Lsn, shortcuts: () => Shortcuts) {
    this.start = start;
    this.#shortcuts = shortcuts;
  }

  /** What is kept starts behind this LSN. */
  get floor(): Lsn {
    return this.lastForgotten?.lsn ?? this.start;
  }

  /** LSN of the last record, or where the chain starts. */
  get end(): Lsn {
    return this.last?.lsn ?? this.start;
  }

  /** Is a record one of this chain? Another one may have begun at a point that a backtrack led to. */
  has(record: LogRecord | undefined): record is LogRecord {
    return record !== undefined && record.lsn > this.start;
  }

  /** LSN of the last record up to a point, or where what is kept starts. */
  endUpto(upto: Lsn): Lsn {
    const above = this.#firstAbove(upto, this.last);
    const last = this.first && (above === undefined ? this.last : above.before);
    return last?.lsn ?? (this.floor < upto ? this.floor : upto);
  }

  /** Its record with an LSN, if there is one and it is kept. */
  record(lsn: Lsn): LogRecord | undefined {
    const record = lsn <= this.end ? this.#shortcuts().find(lsn) : undefined;
    return record?.pg === this.last?.pg ? record : undefined;
  }

  /** The first record above a point that is kept. */
  firstAbove(point: Lsn): LogRecord | undefined {
    return point <= this.floor ? this.first : this.#firstAbove(point, this.last);
  }

  /** The records above one point and up to another that are kept, in order. */
  between(above: Lsn, upto: Lsn): LogRecord[] {
    const records: LogRecord[] = [];
    for (let at = this.firstAbove(above); at && at.lsn <= upto; at = at.next) records.push(at);
    return records;
  }

  /** Undoes the records above a point, and brings back those up to it. */
  rewind(to: Lsn): void {
    endBefore(this, this.#firstAbove(to, this.undone?.last ?? this.last), "next");
  }

  #firstAbove(point: Lsn, last: LogRecord | undefined): LogRecord | undefined {
    return this.#shortcuts().firstAbove(point, this, last, beforeInGroup);
  }

  /** Puts a record at the end. */
  append(record: LogRecord): void {
    record.before = this.last;
    record.next = undefined;
    if (this.last !== undefined) this.last.next = record;
    this.first ??= record;
    this.last = record;
  }
}

/** Limit on the MTR names that are remembered; an older name counts as new when it recurs. */
export const MAX_MTR_NAMES = 1024;

/**
 * The names of mini-transactions (MTRs). A record without a name belongs to the open one, since a
 * recorder may name the first record only.
 */
export class MiniTransactions {
  /** The one whose last record was not seen yet. */
  open: string | undefined = undefined;
  readonly #begun = new Set<string>();

  /** Did one of this name begin already? */
  has(name: string): boolean {
    return this.#begun.has(name);
  }

  take(name: string | undefined, cpl: boolean): void {
    this.open = cpl ? undefined : name ?? this.open;
    if (name === undefined) return;
    this.#begun.add(name);
    if (this.#begun.size > MAX_MTR_NAMES) {
      const [oldest] = this.#begun;
      this.#begun.delete(oldest!);
    }
  }

  /** A recovery or a backtrack took records back: a writer may start its names again. */
  restart(): void {
    this.open = undefined;
    this.#begun.clear();
  }
}

/** Limit on the links of forgotten records that are remembered, for segments that store them late. */
const MAX_OLD_LINKS = 2 ** 14;

export class Log {
  /** The first record of the volume that is kept. */
  first: LogRecord | undefined = undefined;
  last: LogRecord | undefined = undefined;
  undone: RecordList["undone"] = undefined;
  /** The highest LSN that was ever given to a record or annulled. */
  highest: Lsn = NO_LSN;
  /** The end of the last range of LSNs that a recovery or a backtrack annulled. */
  annulled: Lsn = NO_LSN;
  /** What lies at or below this LSN was written before anything was seen, or is forgotten. */
  floor: Lsn = NO_LSN;
  /** What lies at or below this LSN was written before anything was seen. */
  start: Lsn = NO_LSN;
  /** Has any record been marked as a CPL? */
  knowsCpls = false;
  /** Has a record been seen? */
  isStarted = false;
  /** How often a record was asked for that is forgotten. */
  misses = 0;
  /** Did a recovery or a backtrack go back to a forgotten record, so that the log had none left? */
  wentBackToForgotten = false;
  /** Its mini-transactions, where they are named. */
  readonly mtrs: MiniTransactions = new MiniTransactions();
  readonly #chains = new Map<PgId, GroupLog>();
  /** The groups that have records. */
  readonly chains: ReadonlyMap<PgId, GroupLog> = this.#chains;
  readonly #records = new Map<Lsn, LogRecord>();
  /** The runs that are still packed, in order. Their records are not in `#records`. */
  readonly #runs: PackedRun[] = [];
  #packedCount = 0;
  /** No record up to here is packed again. */
  #packedUpto: Lsn = NO_LSN;
  readonly #blocks = new Map<string, Lsn>();
  /** Undefined until forgotten records are taken back. */
  #blockIndex: LsnIndex<string> | undefined;
  /** Recently forgotten records, in order, whose predecessors in their groups are not the LSN below. */
  readonly #oldLinks: { readonly lsn: Lsn; readonly pg: PgId; readonly before: Lsn }[] = [];
  /** Links up to here may have been dropped. */
  #unlinkedUpto: Lsn = NO_LSN;
  /** LSN of the first record that was seen. */
  #opening: Lsn = NO_LSN;
  /** The last record that a backtrack to forgotten ones removed; links lead to the others. */
  #lastRemoved: LogRecord | undefined;
  /** Undefined until the first search, and once records are forgotten. */
  #knownShortcuts: Shortcuts | undefined;

  constructor({ records, undone = [], annulled = NO_LSN }: LogFacts = { records: [] }) {
    for (const record of records) this.append(record);
    for (const record of undone) this.append(record);
    if (undone.length > 0) this.#endAt(undone[0]!.lsn - 1n);
    this.annulled = annulled;
    if (annulled > this.highest) this.highest = annulled;
  }

  /** Number of records that are kept, undone ones included. */
  get size(): number {
    return this.#records.size + this.#packedCount;
  }

  /** How many of them are packed. */
  get packedCount(): number {
    return this.#packedCount;
  }

  /**
   * Does the trace show the log from its start? False if it is empty, or its first record has a
   * back-link.
   */
  get isWhole(): boolean {
    return this.isStarted && this.start === NO_LSN;
  }

  /** May a record of a group have been written before anything was seen? */
  mayPrecede(lsn: Lsn, pg?: PgId): boolean {
    if (!this.isStarted) return true;
    if (this.isWhole) return false;
    const chain = pg === undefined ? undefined : this.#chains.get(pg);
    // Of a group that was not written to since, nobody knows the last record.
    return chain === undefined ? lsn < this.#opening : lsn <= chain.start;
  }

  /** Was a record forgotten? */
  get hasForgotten(): boolean {
    return this.floor !== this.start;
  }

  /** A check needs a forgotten record, so it passes no condition: its verdict will say so. */
  miss(): 0 {
    this.misses++;
    return 0;
  }

  /** Is the record with this LSN forgotten? If so, that counts as a miss. */
  isForgotten(lsn: Lsn): boolean {
    if (lsn > this.floor || lsn <= this.start) return false;
    this.miss();
    return true;
  }

  chain(pg: PgId): GroupLog | undefined {
    return this.#chains.get(pg);
  }

  /** The record with an LSN, if there is one and it is kept. A forgotten one counts as a miss. */
  record(lsn: Lsn): LogRecord | undefined {
    return this.isUndone(lsn) ? undefined : this.#find(lsn);
  }

  /** Is the record with this LSN one that a backtrack may bring back? */
  isUndone(lsn: Lsn): boolean {
    return this.undone !== undefined && lsn >= this.undone.first.lsn;
  }

  /** The last record up to a point, undone or not; undefined where it is not known. */
  lastWrittenUpto(point: Lsn): LogRecord | undefined {
    const removed = point > this.floor ? lastInVolumeUpto(this.#lastRemoved, point) : undefined;
    const above = this.#firstWrittenAbove(point);
    return removed ?? (above === undefined ? this.undone?.last ?? this.last : above.vbefore);
  }

  /** The last record of each block, undone or not. */
  get blocks(): ReadonlyMap<string, Lsn> {
    return this.#blocks;
  }

  lastOfBlock(page: string): Lsn | undefined {
    const last = this.#blocks.get(page);
    if (this.undone === undefined) return last;
    return this.#backInBlock(page, last, this.undone.first.lsn - 1n) || undefined;
  }

  /**
   * Page LSN of a block as of a point: the last of its records at or below; undefined where it is
   * not known, since it was forgotten or never seen.
   */
  lastOfBlockAt(page: string, at: Lsn): Lsn | undefined {
    const lsn = this.#backInBlock(page, this.lastOfBlock(page), at);
    return lsn === NO_LSN && !this.isWhole ? undefined : lsn;
  }

  /** Follows the back-links of a block from one of its records, down to a point. */
  #backInBlock(page: string, from: Lsn | undefined, point: Lsn): Lsn | undefined {
    if (from === undefined || from <= point) return from;
    const before = ({ pprev = NO_LSN }: LogRecord) => pprev > point ? this.#find(pprev) : undefined;
    const lsn = this.#shortcuts.firstAbove(point, page, this.#find(from), before)?.pprev;
    return lsn !== undefined && lsn <= point ? lsn : undefined;
  }

  /** Puts a record at the end; an LSN that is not the highest stays with the record it has. */
  append(facts: RecordFacts, page: string | undefined = facts.page, vprev: Lsn = facts.prev): void {
    if (this.isStarted && facts.lsn <= this.highest) return;
    if (!this.isStarted) this.#begin(facts.lsn, vprev);
    const before = page === undefined ? facts.pprev : this.#blocks.get(page) ?? NO_LSN;
    const first = this.last === undefined || this.last.cpl ? facts.lsn : this.last.first;
    const record = new LogRecord(facts, page, before, first);
    if (page !== undefined) this.#endBlockAt(page, record.lsn);
    this.#link(record);
    this.highest = record.lsn;
    if (record.cpl) this.knowsCpls = true;
  }

  #begin(first: Lsn, before: Lsn): void {
    this.start = this.floor = before < first ? before : justBelow(first);
    this.#opening = first;
    this.isStarted = true;
  }

  /** Packs the records that are followed by more than `recent` others, to save memory. */
  pack(recent: number): void {
    if (this.floor > this.#packedUpto) this.#packedUpto = this.floor;
    const records = this.above(this.#packedUpto).slice(0, -recent);
    const [first, last] = [records[0]?.lsn ?? NO_LSN, records.at(-1)?.lsn ?? NO_LSN];
    const { inner, ends } = Object.groupBy(
      records,
      ({ before, next }) =>
        before && next && before.lsn >= first && next.lsn <= last ? "inner" : "ends",
    );
    if (inner === undefined) return;
    for (const { lsn } of inner) this.#records.delete(lsn);
    this.#packedCount += inner.length;
    this.#packedUpto = last;
    const run = new PackedRun(inner, ends!, (back) => {
      this.#runs.splice(this.#runs.indexOf(run), 1);
      this.#packedCount -= back.length;
      for (const record of back) this.#records.set(record.lsn, record);
    });
    this.#runs.push(run);
  }

  get #shortcuts(): Shortcuts {
    return this.#knownShortcuts ??= new Shortcuts((lsn) => this.#find(lsn));
  }

  #find(lsn: Lsn): LogRecord | undefined {
    const record = this.#records.get(lsn);
    if (record !== undefined || this.isForgotten(lsn)) return record;
    return lsn < this.#packedUpto ? this.#unpack(lsn) : undefined;
  }

  #unpack(lsn: Lsn): LogRecord | undefined {
    const run = this.#runs[countWhile(this.#runs, ({ to }) => to < lsn)];
    return run !== undefined && run.from <= lsn ? run.unpack().get(lsn) : undefined;
  }

  /** Forgets the first record that is kept. */
  forgetFirst(): void {
    const record = this.first;
    if (record === undefined) return;
    const chain = this.#chainOf(record);
    const { lsn, pg } = record;
    if (chain.floor + 1n !== lsn) this.#oldLinks.push({ lsn, pg, before: chain.floor });
    chain.firstForgotten ??= lsn;
    // Otherwise a cursor that stays behind would keep every later record alive.
    if (chain.lastForgotten) chain.lastForgotten.next = chain.lastForgotten.vnext = undefined;
    chain.lastForgotten = record;
    chain.first = record.next;
    record.before = undefined;
    this.floor = record.lsn;
    this.first = record.vnext;
    if (this.first !== undefined) this.first.vbefore = undefined;
    this.#records.delete(record.lsn);
    this.#knownShortcuts = undefined;
  }

  /** The group of a record that is not kept has no other one between this LSN and the record. */
  beforeForgotten(lsn: Lsn): Lsn {
    const link = this.#oldLinks[countWhile(this.#oldLinks, (each) => each.lsn < lsn)];
    return link?.lsn === lsn ? link.before : lsn - 1n;
  }

  /** Stands in for the forgotten record of a group that follows a point. A dropped link is a miss. */
  forgottenAfter(pg: PgId, prev: Lsn): LogRecord | undefined {
    const { start, floor, firstForgotten } = this.#chains.get(pg)!;
    if (firstForgotten === undefined || prev >= floor) return undefined;
    const lsn = prev <= start ? firstForgotten : this.#linkedAfter(pg, prev);
    return lsn ? new LogRecord({ lsn, pg, prev, cpl: true, wasDurable: true }) : undefined;
  }

  #linkedAfter(pg: PgId, point: Lsn): Lsn | 0 {
    if (point < this.#unlinkedUpto) return this.miss();
    const links = this.#oldLinks;
    let at = countWhile(links, ({ lsn }) => lsn <= point);
    while (at < links.length && links[at]!.pg !== pg) at++;
    return at < links.length && links[at]!.before <= point ? links[at]!.lsn : point + 1n;
  }

  /** Drops the links of all but the most recently forgotten records. */
  dropOldLinks(): void {
    if (this.#oldLinks.length < 2 * MAX_OLD_LINKS) return;
    const dropped = this.#oldLinks.splice(0, this.#oldLinks.length - MAX_OLD_LINKS);
    this.#unlinkedUpto = dropped.at(-1)!.lsn;
  }

  /** Removes the records above `from`, and those that are undone; no LSN up to `upto` is reused. */
  annul(from: Lsn, upto: Lsn): void {
    this.dropUndone();
    this.#removeAbove(from);
    this.wentBackToForgotten ||= this.hasForgotten && this.floor >= from;
    if (this.floor > from) this.#annulForgotten(from);
    this.#noteAnnulled(upto);
  }

  /**
   * Ends the log at an earlier point, or at a later one again, without a visit to the records in
   * between. Call {@link dropUndone} before the next record is appended.
   */
  rewind(to: Lsn, highest: Lsn): void {
    if (to < this.floor) {
      const last = this.#lastRemoved ?? this.undone?.last ?? this.last;
      this.annul(to, highest);
      this.#lastRemoved = last;
    } else this.#endAt(to);
    this.#noteAnnulled(highest);
  }

  /** Removes the undone records for good. */
  dropUndone(): void {
    const { undone } = this;
    this.#lastRemoved = undefined;
    if (undone === undefined) return;
    this.#endAt(undone.last.lsn);
    this.#removeAbove(undone.first.lsn - 1n);
  }

  #endAt(point: Lsn): void {
    endBefore(this, this.#firstWrittenAbove(point), "vnext");
    for (const chain of this.#chains.values()) chain.rewind(point);
  }

  #firstWrittenAbove(point: Lsn): LogRecord | undefined {
    return this.#shortcuts.firstAbove(point, this, this.undone?.last ?? this.last, beforeInVolume);
  }

  #removeAbove(point: Lsn): void {
    for (let { last } = this; last !== undefined && last.lsn > point; last = this.last) {
      if (last.page !== undefined) this.#endBlockAt(last.page, last.pprev);
      this.#unlinkLast(last);
    }
  }

  #noteAnnulled(upto: Lsn): void {
    this.mtrs.restart();
    if (upto > this.highest) this.highest = upto;
    this.annulled = this.highest;
  }

  /** After a cut below all kept records, the last remaining record is unknown. */
  #annulForgotten(from: Lsn): void {
    for (const [pg, { floor }] of this.#chains) if (floor > from) this.#chains.delete(pg);
    this.#blockIndex ??= new LsnIndex(() => this.#blocks);
    for (const page of this.#blockIndex.takeAbove(from)) {
      if ((this.#blocks.get(page) ?? NO_LSN) > from) this.#blocks.delete(page);
    }
    this.#oldLinks.length = countWhile(this.#oldLinks, ({ lsn }) => lsn <= from);
    this.floor = this.start = from;
    this.#opening = from + 1n;
  }

  /** Appends records that an earlier leader wrote, and the new one has. */
  bringBack(records: readonly LogRecord[]): void {
    for (const record of records) {
      // All that was seen so far may have been written by a deposed leader.
      if (!this.isStarted) this.#begin(record.lsn, record.prev);
      this.#link(record);
      if (record.cpl) this.knowsCpls = true;
      if (record.lsn > this.highest) this.highest = record.lsn;
      if (record.page !== undefined) this.#endBlockAt(record.page, record.lsn);
    }
  }

  /** Forgets all records, as if the trace began at this point. */
  startAt(point: Lsn, highest: Lsn): void {
    this.annul(NO_LSN, highest);
    this.#chains.clear();
    this.#blocks.clear();
    this.isStarted = true;
    this.floor = this.start = point;
    this.#opening = point + 1n;
  }

  /** The first record above a point that is kept. */
  firstAbove(point: Lsn): LogRecord | undefined {
    if (point <= this.floor) return this.first;
    const record = this.record(point);
    if (record !== undefined) return record.vnext;
    return this.#shortcuts.firstAbove(point, this, this.last, beforeInVolume);
  }

  /** The records above a point that are kept, in order. */
  above(point: Lsn): LogRecord[] {
    const records: LogRecord[] = [];
    for (let at = this.last; at !== undefined && at.lsn > point; at = at.vbefore) records.push(at);
    return records.reverse();
  }

  /** Every record that is kept, in order. */
  *records(): Generator<LogRecord> {
    for (let at = this.first; at !== undefined; at = at.vnext) yield at;
  }

  /** A block has no record behind this one. */
  #endBlockAt(page: string, last: Lsn = NO_LSN): void {
    if (last === NO_LSN) this.#blocks.delete(page);
    else this.#blocks.set(page, last);
    this.#blockIndex?.note(page, last);
  }

  #link(record: LogRecord): void {
    this.#chainOf(record).append(record);
    record.vbefore = this.last;
    record.vnext = undefined;
    if (this.last !== undefined) this.last.vnext = record;
    this.first ??= record;
    this.last = record;
    this.#records.set(record.lsn, record);
  }

  #unlinkLast(record: LogRecord): void {
    const chain = this.#chainOf(record);
    if (chain.first === record) chain.first = undefined;
    chain.last = record.before;
    if (chain.last !== undefined) chain.last.next = undefined;
    if (this.first === record) this.first = undefined;
    this.last = record.vbefore;
    if (this.last !== undefined) this.last.vnext = undefined;
    this.#records.delete(record.lsn);
  }

  #chainOf({ pg, lsn, prev }: LogRecord): GroupLog {
    const known = this.#chains.get(pg);
    if (known !== undefined) return known;
    const chain = new GroupLog(prev < lsn ? prev : justBelow(lsn), () => this.#shortcuts);
    this.#chains.set(pg, chain);
    return chain;
  }
}

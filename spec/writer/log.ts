/**
 * The log as an observer sees it: redo records linked in the order of the volume and of each
 * protection group, as far as they still matter.
 *
 * @module
 */
import { type Lsn, NO_LSN, type PgId, type RedoRecord, type TxnId } from "../../model/basics.ts";
import type { GroupConfig } from "../quorum/view.ts";
import { countWhile, LsnIndex } from "../sorted.ts";

export interface RecordFacts extends Omit<RedoRecord, "txn" | "commits"> {
  readonly txn?: TxnId | undefined;
  readonly commits?: TxnId | undefined;
  /** The record before it of the same block, if its block is known. */
  readonly pprev?: Lsn;
  /** Was it held by a write quorum at some time? */
  readonly wasDurable?: boolean;
  /** Did a write quorum acknowledge it to the writer at some time? */
  readonly acked?: boolean;
}

export interface LogFacts {
  /** Its records, in the order of their LSNs. */
  readonly records: readonly RecordFacts[];
  /** The end of the last range of LSNs that a recovery or a backtrack annulled. */
  readonly annulled?: Lsn;
}

/** One record, linked to the next of its group and of the volume. */
export class LogRecord {
  readonly lsn: Lsn;
  /** The group that owns its block. */
  readonly pg: PgId;
  /** Back-link, as it was written. */
  readonly prev: Lsn;
  /** Last record of its mini-transaction. */
  readonly cpl: boolean;
  /** The transaction whose commit record it is. */
  readonly commits: TxnId | undefined;
  /** The transaction whose change or commit record it is, if known. */
  readonly txn: TxnId | undefined;
  /** Its block, if known. */
  readonly page: string | undefined;
  /** The record before it of the same block, if its block is known. */
  readonly pprev: Lsn | undefined;
  /** The first record of its mini-transaction, as far as that was seen. */
  readonly first: Lsn;
  /** The record before it in its group; of what is forgotten, only the last one is there. */
  before: LogRecord | undefined = undefined;
  /** The record before it in the volume. */
  vbefore: LogRecord | undefined = undefined;
  /** The next record of its group. */
  next: LogRecord | undefined = undefined;
  /** The next record of the volume. */
  vnext: LogRecord | undefined = undefined;
  /** Was it held by a write quorum at some time? A loss does not undo that. */
  wasDurable: boolean;
  /** Did a write quorum acknowledge it to the writer? */
  acked: boolean;
  /** Its write quorum rests on reports of segments that began empty after it was written. */
  restsOnReports = false;
  /** It was durable by quorum rules that have changed since, while a record below it was not. */
  isEarly = false;
  /** Its group as it was when it became durable, if the writer had too few acks of it then. */
  heldBy: GroupConfig | undefined = undefined;
  /** Set once it is packed: this object has no links from then on. See {@link unpacked}. */
  run: PackedRun | undefined = undefined;

  constructor(facts: RecordFacts, page = facts.page, pprev = facts.pprev, first = facts.lsn) {
    const { lsn, pg, prev, cpl, commits, txn = commits, wasDurable, acked } = facts;
    this.lsn = lsn;
    this.first = first;
    this.page = page;
    this.pg = pg;
    this.prev = prev;
    this.cpl = cpl;
    this.commits = commits;
    this.txn = txn;
    this.pprev = pprev;
    this.wasDurable = wasDurable ?? false;
    this.acked = acked ?? false;
  }
}

/** The record as the log has it now. Call it before following a link of one kept from an earlier event. */
export function unpacked(record: LogRecord | undefined): LogRecord | undefined {
  return record?.run === undefined ? record : record.run.unpack().get(record.lsn);
}

/** The last record up to a point, searching backwards in the group. */
export function lastUpto(from: LogRecord | undefined, upto: Lsn): LogRecord | undefined {
  let at = unpacked(from);
  while (at !== undefined && at.lsn > upto) at = unpacked(at.before);
  return at;
}

/** The last record up to a point, searching backwards in the volume. */
export function lastInVolumeUpto(from: LogRecord | undefined, upto: Lsn): LogRecord | undefined {
  let at = unpacked(from);
  while (at !== undefined && at.lsn > upto) at = unpacked(at.vbefore);
  return at;
}

/** The records of one group, in order. */
export class GroupLog {
  /** What lies at or below this LSN was written before anything was seen. */
  readonly start: Lsn;
  /** The first record that is kept. */
  first: LogRecord | undefined = undefined;
  /** The last record, kept or not. */
  last: LogRecord | undefined = undefined;
  /** The last record that was forgotten. */
  lastForgotten: LogRecord | undefined = undefined;

  /** A chain whose first record has this back-link. */
  constructor(start: Lsn) {
    this.start = start;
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
    const last = this.first && lastUpto(this.last, upto);
    return last?.lsn ?? (this.floor < upto ? this.floor : upto);
  }

  /** The records above a point that are kept, in order. */
  above(point: Lsn): LogRecord[] {
    const records: LogRecord[] = [];
    const { lastForgotten } = this;
    for (let at = this.last; at !== lastForgotten && at!.lsn > point; at = at!.before) {
      records.push(at!);
    }
    return records.reverse();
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

// While a segment lags, the log keeps all that it lacks, and hardly any of it is looked at.

const LINKS = ["before", "next", "vbefore", "vnext"] as const;
type Link = typeof LINKS[number];
type Fields = Record<string, unknown>;

const blankRecord = () => new LogRecord({ lsn: NO_LSN, pg: "", prev: NO_LSN, cpl: false });

/**
 * Consecutive records, stored by column until one of them is needed. The first and the last one of
 * each group stay objects: following a link from them into the run unpacks it, for good.
 */
export class PackedRun {
  /** LSNs of the first and of the last packed record. */
  readonly from: Lsn;
  readonly to: Lsn;
  readonly #count: number;
  /** The values of each field; one, if all are equal. A number is an LSN as an offset from `from`. */
  readonly #columns = new Map<string, readonly unknown[]>();
  readonly #ends: readonly LogRecord[];
  readonly #onUnpack: (records: readonly LogRecord[]) => void;
  #records: Map<Lsn, LogRecord> | undefined;

  constructor(
    inner: readonly LogRecord[],
    ends: readonly LogRecord[],
    onUnpack: (records: readonly LogRecord[]) => void,
  ) {
    this.from = inner[0]!.lsn;
    this.to = inner.at(-1)!.lsn;
    this.#count = inner.length;
    this.#ends = ends;
    this.#onUnpack = onUnpack;
    for (const field of Object.keys(blankRecord()) as (keyof LogRecord)[]) {
      if (field === "run" || LINKS.includes(field as Link)) continue;
      const values = inner.map(({ [field]: value }) => {
        const offset = typeof value === "bigint" && Number(value - this.from);
        return Number.isSafeInteger(offset) ? offset : value;
      });
      this.#columns.set(field, values.every((value) => value === values[0]) ? [values[0]] : values);
    }
    for (const record of inner) {
      record.run = this;
      record.before =
        record.next =
        record.vbefore =
        record.vnext =
          undefined;
    }
    for (const end of ends) {
      for (const link of LINKS) if (end[link]?.run === this) this.#unpackOnRead(end, link);
    }
  }

  /** The packed records as new objects, linked into the log. */
  unpack(): ReadonlyMap<Lsn, LogRecord> {
    if (this.#records !== undefined) return this.#records;
    const inner = Array.from({ length: this.#count }, blankRecord);
    for (const [field, values] of this.#columns) {
      (inner as unknown as Fields[]).forEach((record, i) => {
        const value = values[i % values.length];
        record[field] = typeof value === "number" ? this.from + BigInt(value) : value;
      });
    }
    this.#columns.clear();
    this.#relink(inner);
    this.#onUnpack(inner);
    return this.#records = new Map(inner.map((record) => [record.lsn, record]));
  }

  #unpackOnRead(end: LogRecord, link: Link): void {
    Object.defineProperty(end, link, {
      get: () => (this.unpack(), end[link]),
      set: (value) => Object.defineProperty(end, link, { value, writable: true }),
    });
  }

  /** Links between two ends are left alone: the log may have changed them since. */
  #relink(inner: readonly LogRecord[]): void {
    const ends = new Set(this.#ends);
    const all = [...ends, ...inner].sort((one, other) => one.lsn < other.lsn ? -1 : 1);
    const link = (records: readonly LogRecord[], back: Link, forward: Link) =>
      records.reduce((one, other) => {
        if (!ends.has(one) || !ends.has(other)) [one[forward], other[back]] = [other, one];
        return other;
      });
    link(all, "vbefore", "vnext");
    for (const group of Map.groupBy(all, ({ pg }) => pg).values()) link(group, "before", "next");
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
  readonly #oldLinks: { readonly lsn: Lsn; readonly before: Lsn }[] = [];
  /** LSN of the first record that was seen. */
  #opening: Lsn = NO_LSN;

  constructor({ records, annulled = NO_LSN }: LogFacts = { records: [] }) {
    for (const record of records) this.append(record);
    this.annulled = annulled;
    if (annulled > this.highest) this.highest = annulled;
  }

  /** Number of records that are kept. */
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

  chain(pg: PgId): GroupLog | undefined {
    return this.#chains.get(pg);
  }

  /** The record with an LSN, if there is one and it is kept. */
  record(lsn: Lsn): LogRecord | undefined {
    return this.#records.get(lsn) ?? (lsn < this.#packedUpto ? this.#unpack(lsn) : undefined);
  }

  /** The last record of each block. */
  get blocks(): ReadonlyMap<string, Lsn> {
    return this.#blocks;
  }

  lastOfBlock(page: string): Lsn | undefined {
    return this.#blocks.get(page);
  }

  /**
   * Page LSN of a block as of a point: the last of its records at or below; undefined where it is
   * not known, since it was forgotten or never seen.
   */
  lastOfBlockAt(page: string, at: Lsn): Lsn | undefined {
    let lsn = this.#blocks.get(page);
    while (lsn !== undefined && lsn > at) lsn = this.record(lsn)?.pprev;
    return lsn === NO_LSN && !this.isWhole ? undefined : lsn;
  }

  /** Puts a record at the end; an LSN that is not the highest stays with the record it has. */
  append(facts: RecordFacts, page: string | undefined = facts.page, vprev: Lsn = facts.prev): void {
    if (this.isStarted && facts.lsn <= this.highest) return;
    if (!this.isStarted) {
      this.start = this.floor = vprev;
      this.#opening = facts.lsn;
    }
    this.isStarted = true;
    const before = page === undefined ? facts.pprev : this.#blocks.get(page) ?? NO_LSN;
    const first = this.last === undefined || this.last.cpl ? facts.lsn : this.last.first;
    const record = new LogRecord(facts, page, before, first);
    if (page !== undefined) this.#endBlockAt(page, record.lsn);
    this.#link(record);
    this.highest = record.lsn;
    if (record.cpl) this.knowsCpls = true;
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

  #unpack(lsn: Lsn): LogRecord | undefined {
    const run = this.#runs[countWhile(this.#runs, ({ to }) => to < lsn)];
    return run !== undefined && run.from <= lsn ? run.unpack().get(lsn) : undefined;
  }

  /** Forgets the first record that is kept. */
  forgetFirst(): void {
    const record = this.first;
    if (record === undefined) return;
    const chain = this.#chainOf(record);
    const { lsn } = record;
    if (chain.floor + 1n !== lsn) this.#oldLinks.push({ lsn, before: chain.floor });
    // Otherwise a cursor that stays behind would keep every later record alive.
    if (chain.lastForgotten) chain.lastForgotten.next = chain.lastForgotten.vnext = undefined;
    chain.lastForgotten = record;
    chain.first = record.next;
    record.before = undefined;
    this.floor = record.lsn;
    this.first = record.vnext;
    if (this.first !== undefined) this.first.vbefore = undefined;
    this.#records.delete(record.lsn);
  }

  /** The group of a record that is not kept has no other one between this LSN and the record. */
  beforeForgotten(lsn: Lsn): Lsn {
    const link = this.#oldLinks[countWhile(this.#oldLinks, (each) => each.lsn < lsn)];
    return link?.lsn === lsn ? link.before : lsn - 1n;
  }

  /** Drops the links of all but the most recently forgotten records. */
  dropOldLinks(): void {
    if (this.#oldLinks.length < 2 * MAX_OLD_LINKS) return;
    this.#oldLinks.splice(0, this.#oldLinks.length - MAX_OLD_LINKS);
  }

  /** Removes and returns the records above `from`; no LSN up to `upto` is reused. */
  annul(from: Lsn, upto: Lsn): LogRecord[] {
    const removed: LogRecord[] = [];
    for (let { last } = this; last !== undefined && last.lsn > from; last = this.last) {
      removed.push(last);
      if (last.page !== undefined) this.#endBlockAt(last.page, last.pprev);
      this.#unlinkLast(last);
    }
    if (this.floor > from) this.#annulForgotten(from);
    this.mtrs.restart();
    if (upto > this.highest) this.highest = upto;
    this.annulled = this.highest;
    return removed.reverse();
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
  }

  /** Appends the records that a backtrack had undone. */
  bringBack(records: readonly LogRecord[]): void {
    for (const record of records) {
      this.#link(record);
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
    this.floor = this.start = this.#opening = point;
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

  #chainOf({ pg, prev }: LogRecord): GroupLog {
    const known = this.#chains.get(pg);
    if (known !== undefined) return known;
    const chain = new GroupLog(prev);
    this.#chains.set(pg, chain);
    return chain;
  }
}

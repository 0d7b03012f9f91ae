/**
 * One record of the log, and runs of old ones that are packed.
 *
 * @module
 */
import { type Lsn, NO_LSN, type PgId, type RedoRecord, type TxnId } from "../../model/basics.ts";
import type { GroupConfig } from "../quorum/view.ts";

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

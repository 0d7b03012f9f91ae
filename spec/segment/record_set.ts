/**
 * Sets of records of one protection group, such as those that a segment holds. Their size follows the
 * gaps and what is in flight, not the length of the log.
 *
 * @module
 */
import { type Lsn, maxLsn, minLsn, NO_LSN } from "../../model/basics.ts";
import { countWhile } from "../sorted.ts";
import { type GroupLog, type Log, type LogRecord, unpacked } from "../writer/log.ts";

/** The records of a group above one LSN and up to another. */
interface RecordRange {
  readonly above: Lsn;
  readonly upto: Lsn;
}

/** A set of records of one group. */
export interface RecordSetFacts {
  /** Every record of the group up to here, inclusive. */
  readonly upto: Lsn;
  /** Single records above that, in any order. */
  readonly singles: readonly Lsn[];
  /** Ranges of old records above a gap, in order. */
  readonly ranges?: readonly RecordRange[];
}

export const NO_RECORDS: RecordSetFacts = { upto: NO_LSN, singles: [] };

/** A growing set of records of one group: all up to an LSN, and ranges and single ones above it. */
export class RecordSet {
  #upto: Lsn;
  readonly #singles = new Set<Lsn>();
  /** Old records above a gap: in order, and apart from each other. */
  #ranges: RecordRange[] | undefined;
  /** No single record and no range of the set lies above this. */
  #top: Lsn = NO_LSN;
  /** A backtrack only lowers `#top`: undone records stay in `#singles`, up to here, for a while. */
  #undoneTop: Lsn = NO_LSN;
  /** The last record up to which the set was found complete. */
  #at: LogRecord | undefined;
  /** True for a lost disk: records from before the trace are not in the set either. */
  readonly #bare: boolean;
  /** What backtracks cut off, for a later one that goes forward again. */
  #aside: RecordSet | undefined;

  /** A set with these records. `bare`: records from before the trace are not in it. */
  constructor({ upto, singles, ranges }: RecordSetFacts = NO_RECORDS, bare = false) {
    this.#upto = upto;
    for (const lsn of singles) this.add(lsn);
    ranges?.forEach((range) => this.#addRange(range));
    this.#bare = bare;
  }

  has(lsn: Lsn): boolean {
    return lsn <= this.#upto ||
      lsn <= this.#top && (this.#singles.has(lsn) || this.#isInRange(lsn));
  }

  /** Number of single records and ranges that take memory, undone ones included. */
  get size(): number {
    return this.#singles.size + (this.#ranges?.length ?? 0);
  }

  /** No record up to here is in it. */
  get floor(): Lsn {
    if (this.#upto !== NO_LSN) return NO_LSN;
    this.#moveUndoneAside();
    const start = this.#ranges?.[0]?.above ?? this.#top;
    return this.#singles.values().reduce((low, lsn) => lsn <= low ? lsn - 1n : low, start);
  }

  /** No record above here is in it. */
  get ceiling(): Lsn {
    return maxLsn(this.#upto, this.#top);
  }

  add(lsn: Lsn): void {
    if (lsn <= this.#upto) return;
    if (this.#undoneTop !== NO_LSN && lsn > this.#top) this.#moveUndoneAside();
    this.#singles.add(lsn);
    if (lsn > this.#top) this.#top = lsn;
  }

  /** Adds every record up to an LSN. */
  raise(upto: Lsn): void {
    if (upto > this.#upto) this.#upto = upto;
  }

  /** Adds the records of another set. */
  absorb(other: RecordSet): void {
    this.raise(other.#upto);
    for (const lsn of other.#singles) if (lsn <= other.#top) this.add(lsn);
    other.#ranges?.forEach((range) => this.#addRange(range));
  }

  /** Removes every record above an LSN, or those between two. */
  cut(above: Lsn, upto?: Lsn): void {
    const isCut = (lsn: Lsn) => lsn > above && (upto === undefined || lsn <= upto);
    if (isCut(this.#upto)) this.#upto = above;
    if (this.#at !== undefined && this.#at.lsn > above) this.#at = undefined;
    if (this.#top <= above) return;
    if (this.#aside !== undefined && upto === undefined) {
      this.#undoneTop = maxLsn(this.#undoneTop, this.#top);
    } else this.#cutSingles(above, minLsn(this.#top, upto ?? this.#top));
    this.#cutRanges(above, upto ?? this.#top);
    if (isCut(this.#top)) this.#top = above;
  }

  /** A backtrack follows: what is cut from now on can be brought back. */
  setAside(): void {
    (this.#aside ??= new RecordSet(NO_RECORDS, this.#bare)).raise(this.#upto);
  }

  /** Adds a record that a backtrack undid. */
  addAside(lsn: Lsn): void {
    this.#aside?.add(lsn);
  }

  /** Adds every undone record up to an LSN. */
  raiseAside(upto: Lsn): void {
    this.#aside?.raise(upto);
  }

  /** Restores the remembered set, up to an LSN. */
  bringBack(upto: Lsn): void {
    if (this.#aside === undefined) return;
    this.#top = maxLsn(this.#top, this.#undoneTop);
    this.#undoneTop = NO_LSN;
    this.absorb(this.#aside);
    this.cut(upto);
  }

  /** Undone records cannot come back any more. */
  forgetAside(): void {
    this.#aside = undefined;
    this.#moveUndoneAside();
  }

  /**
   * The first record of its group that is not in it, or undefined if none is missing. One that
   * lacks records which the log has forgotten lacks the last of those.
   */
  firstMissing(chain: GroupLog): LogRecord | undefined {
    if (!this.isKnown(chain)) return chain.lastForgotten ?? chain.first;
    let at = this.#at && unpacked(this.#at);
    let next = at === undefined ? chain.first : at.next;
    if (next !== undefined && next.lsn < this.#upto) next = chain.record(this.#upto) ?? next;
    // Searches from both ends: a baseline covers all of a long log but its last records.
    for (let back = chain.last; next !== undefined && this.has(next.lsn); back = back?.before) {
      if (back !== undefined && back.lsn > next.lsn && back.lsn <= this.#upto) next = back;
      this.#singles.delete(next.lsn);
      if (next.lsn > this.#upto) this.#upto = next.lsn;
      at = next;
      next = next.next;
    }
    this.#at = at;
    return next;
  }

  /** Is it known where the set has its first gap? Not if that is among forgotten records. */
  isKnown(chain: GroupLog): boolean {
    if (!chain.has(this.#at)) this.#at = undefined;
    if (this.#at !== undefined) return true;
    if (!this.#bare && this.#upto < chain.start) this.#upto = chain.start;
    return this.#upto >= chain.floor;
  }

  /** The LSN up to which it has every record of its group; undefined if not known. */
  end(chain: GroupLog | undefined): Lsn | undefined {
    if (chain === undefined) return this.#upto;
    if (!this.isKnown(chain)) return undefined;
    this.firstMissing(chain);
    return this.#upto;
  }

  /** The points behind which it lacks a forgotten record of its group, lowest first. */
  *oldGaps(log: Log, chain: GroupLog): Generator<Lsn> {
    if (this.isKnown(chain)) return;
    this.tidy(log);
    const first = maxLsn(this.#upto, chain.start);
    if (first < chain.floor && !this.has(first + 1n)) yield first;
    for (const { upto } of this.#ranges ?? []) if (upto > first && upto < chain.floor) yield upto;
  }

  /**
   * Drops what the LSN covers, and joins the records that the log does not keep into ranges.
   */
  tidy(log: Log): void {
    this.#dropCovered();
    if (this.#at !== undefined && this.#at.lsn <= log.floor) this.#at = undefined;
    for (const lsn of this.#singles) {
      if (log.isStarted && lsn > log.floor) continue;
      this.#singles.delete(lsn);
      this.#addRange({ above: log.beforeForgotten(lsn), upto: lsn });
    }
    // A segment that was filled again has no gap any more.
    const [lowest] = log.isStarted && this.#ranges || [];
    if (lowest !== undefined && lowest.above <= this.#upto) this.raise(lowest.upto);
  }

  facts(chain: GroupLog | undefined): RecordSetFacts {
    if (chain !== undefined) this.firstMissing(chain);
    this.#dropCovered();
    const singles = [...this.#singles].sort((a, b) => a < b ? -1 : 1);
    return { upto: this.#upto, singles, ...this.#ranges && { ranges: [...this.#ranges] } };
  }

  /** The empty set of a segment that lost its disk. */
  static bare(): RecordSet {
    return new RecordSet({ upto: NO_LSN, singles: [] }, true);
  }

  #moveUndoneAside(): void {
    if (this.#undoneTop === NO_LSN) return;
    this.#cutSingles(this.#top, this.#undoneTop);
    this.#undoneTop = NO_LSN;
  }

  #cutSingles(above: Lsn, upto: Lsn): void {
    // Behind a gap that is never filled, the singles are many more than the LSNs to cut.
    const span = Number(upto - above);
    const candidates = span < this.#singles.size
      ? Array.from({ length: span }, (_, i) => upto - BigInt(i))
      : this.#singles;
    for (const lsn of candidates) {
      if (lsn > above && lsn <= upto && this.#singles.delete(lsn)) this.#aside?.add(lsn);
    }
  }

  #dropCovered(): void {
    this.#moveUndoneAside();
    for (const lsn of this.#singles) if (lsn <= this.#upto) this.#singles.delete(lsn);
    this.#ranges?.splice(0, countWhile(this.#ranges, ({ upto }) => upto <= this.#upto));
    if (this.#ranges?.length === 0) this.#ranges = undefined;
  }

  #isInRange(lsn: Lsn): boolean {
    const range = this.#ranges?.[countWhile(this.#ranges, ({ upto }) => upto < lsn)];
    return range !== undefined && range.above < lsn;
  }

  /** Adds a range, as one with those that it touches. */
  #addRange({ above, upto }: RecordRange): void {
    const ranges = this.#ranges ??= [];
    const first = countWhile(ranges, (range) => range.upto < above);
    const end = countWhile(ranges, (range) => range.above <= upto);
    const joined = first === end
      ? { above, upto }
      : { above: minLsn(above, ranges[first]!.above), upto: maxLsn(upto, ranges[end - 1]!.upto) };
    ranges.splice(first, end - first, joined);
    if (upto <= this.#top) return;
    this.#moveUndoneAside();
    this.#top = upto;
  }

  #cutRanges(above: Lsn, upto: Lsn): void {
    if (this.#ranges === undefined || upto <= above) return;
    const first = countWhile(this.#ranges, (range) => range.upto <= above);
    const end = countWhile(this.#ranges, (range) => range.above < upto);
    for (const range of this.#ranges.splice(first, end - first)) {
      if (range.above < above) this.#addRange({ above: range.above, upto: above });
      if (range.upto > upto) this.#addRange({ above: upto, upto: range.upto });
      if (this.#aside === undefined) continue;
      this.#aside.#addRange({ above: maxLsn(above, range.above), upto: minLsn(upto, range.upto) });
    }
  }
}

/**
 * Open read views, and the pages that segments answered with.
 *
 * @module
 */
import { type Lsn, NO_LSN, type PageId, type TxnId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";

/** The read views that are open: of each instance, the point of each by its name. */
export type ReadViewFacts = Readonly<Record<string, Readonly<Record<string, Lsn>>>>;

/** A read view and its point. */
interface NamedPoint {
  readonly view: string;
  readonly at: Lsn;
}

/** The read views of all instances. */
export class ReadViews {
  readonly #points: Map<string, Map<string, Lsn>>;
  /** Cache: the read view with the lowest point, by instance. */
  readonly #lowest = new Map<string, NamedPoint>();

  constructor(facts: ReadViewFacts = {}) {
    this.#points = new Map(
      Object.entries(facts).map(([instance, views]) => [instance, new Map(Object.entries(views))]),
    );
  }

  /** A read view was opened or closed. */
  take({ instance, view, at, closed }: Omit<EventOf<"read-view">, "kind">): void {
    const views = this.#points.get(instance) ?? new Map<string, Lsn>();
    const lowest = this.#lowest.get(instance);
    if (lowest?.view === view) this.#lowest.delete(instance);
    else if (lowest !== undefined && !closed && at < lowest.at) {
      this.#lowest.set(instance, { view, at });
    }
    if (closed) views.delete(view);
    else views.set(view, at);
    if (views.size === 0) this.#points.delete(instance);
    else this.#points.set(instance, views);
  }

  /** The point of a read view that is open. */
  pointOf(instance: string, view: string): Lsn | undefined {
    return this.#points.get(instance)?.get(view);
  }

  /** An instance is gone, and its read views with it. */
  lose(instance: string): void {
    this.#points.delete(instance);
    this.#lowest.delete(instance);
  }

  clear(): void {
    this.#points.clear();
    this.#lowest.clear();
  }

  /** The read view of an instance with the lowest point. */
  lowestOf(instance: string): NamedPoint | undefined {
    let lowest = this.#lowest.get(instance);
    if (lowest !== undefined) return lowest;
    for (const [view, at] of this.#points.get(instance) ?? []) {
      if (lowest === undefined || at < lowest.at) lowest = { view, at };
    }
    if (lowest !== undefined) this.#lowest.set(instance, lowest);
    return lowest;
  }

  /** The instances with an open read view. */
  get instances(): string[] {
    return [...this.#points.keys()];
  }

  facts(): ReadViewFacts {
    return Object.fromEntries(
      [...this.#points].map(([instance, views]) => [instance, Object.fromEntries(views)]),
    );
  }
}

/** A page as a segment answered with it: the same records must give the same value. */
export interface AnsweredPage {
  /** The last record of the page up to the read point. */
  readonly lsn: Lsn;
  /** What it held, or a digest of it. */
  readonly value: string;
}

/** What a reader of a page needs to know of its last record. */
export interface SeenChange {
  readonly lsn: Lsn;
  readonly txn?: TxnId | undefined;
  readonly commits?: TxnId | undefined;
  readonly pprev?: Lsn | undefined;
}

/** A record that is not in the log, and that a deposed writer may still show. */
export interface OffLogChange {
  readonly lsn: Lsn;
  readonly txn?: TxnId | undefined;
  readonly page?: PageId | undefined;
  /** The one of its page that left the log before it. */
  readonly before?: OffLogChange | undefined;
}

/** Limit on such records that are remembered. */
const MAX_OFF_LOG = 2 ** 16;

/** A page that a deposed writer changes all the time must not make each read of it slow. */
const MAX_CHANGES_OF_PAGE = 64;

/** The last changes of a page up to this one, the latest first. */
export function* changesUpto(last: OffLogChange | undefined): Generator<OffLogChange> {
  for (let left = MAX_CHANGES_OF_PAGE, at = last; at && left > 0; left--, at = at.before) yield at;
}

/** The last records that left the log, or never got into it. */
export class OffLog {
  readonly byLsn: Map<Lsn, OffLogChange> = new Map();
  readonly lastOfPage: Map<PageId | undefined, OffLogChange> = new Map();

  add({ lsn, txn, page }: OffLogChange): void {
    if (this.byLsn.size === MAX_OFF_LOG) {
      for (const map of [this.byLsn, this.lastOfPage]) map.clear();
    }
    const change = { lsn, txn, before: page === undefined ? undefined : this.lastOfPage.get(page) };
    this.byLsn.set(lsn, change);
    this.lastOfPage.set(page, change);
  }
}

/** A record that a client has seen. */
export interface SeenRecord {
  /** The record, or the commit record of its transaction. */
  readonly lsn: Lsn;
  /** The page in which it was seen. */
  readonly page: PageId;
  /** The transaction that has seen it, if known. */
  readonly txn: TxnId | undefined;
  /** True if a later record was seen, and a backtrack has led to this one since. */
  readonly isCut?: true | undefined;
  /** The next lower one: it counts again if this commit turns out to have promised nothing. */
  readonly before?: SeenRecord | undefined;
}

/** The seen records with one more, the highest first; only `room` of them are kept. */
export function withSeen(
  last: SeenRecord | undefined,
  seen: SeenRecord,
  room: number,
): SeenRecord | undefined {
  if (room === 0) return undefined;
  if (last?.lsn === seen.lsn) return last;
  const [{ lsn, page, txn, isCut }, lower] = last && last.lsn > seen.lsn
    ? [last, seen]
    : [seen, last];
  return { lsn, page, txn, isCut, before: lower && withSeen(last!.before, lower, room - 1) };
}

/** Who has seen a record relies on all below it, so on all that a backtrack to a point keeps. */
export function seenUpto(last: SeenRecord, point: Lsn): SeenRecord | undefined {
  if (last.lsn <= point) return last;
  return point === NO_LSN ? undefined : { lsn: point, page: last.page, txn: last.txn, isCut: true };
}

/** The seen records without the one that has this LSN. */
export function withoutSeen(
  last: SeenRecord | undefined,
  lsn: Lsn | undefined,
): SeenRecord | undefined {
  if (last === undefined || lsn === undefined || last.lsn < lsn) return last;
  return last.lsn === lsn ? last.before : { ...last, before: withoutSeen(last.before, lsn) };
}

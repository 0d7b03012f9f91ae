/**
 * What an observer knows of a replica: its VDL, the commits that it shows, and the pages in its cache.
 *
 * @module
 */
import { type Lsn, NO_LSN } from "../../model/basics.ts";
import { Names } from "../../traces/mod.ts";
import { LsnIndex } from "../sorted.ts";
import type { Log, LogRecord } from "../writer/log.ts";

export interface ReplicaFacts {
  /** The VDL that it was told last, as far as that was seen. */
  readonly vdl?: Lsn;
  /** The highest record that it applied to its cache. */
  readonly applied: Lsn;
  /** It shows every commit with an SCN up to here. */
  readonly noted: Lsn;
  /** SCNs of single commits that it shows besides. */
  readonly singles: readonly Lsn[];
  /** The pages in its cache: each has all its records up to an LSN. */
  readonly pages: Readonly<Record<string, Lsn>>;
  /** False if its cache may hold unknown pages, as when it was open before the trace began. */
  readonly isKnown: boolean;
}

export const NO_REPLICA: ReplicaFacts = {
  applied: NO_LSN,
  noted: NO_LSN,
  singles: [],
  pages: {},
  isKnown: false,
};

export class Replica {
  vdl: Lsn | undefined;
  applied: Lsn;
  noted: Lsn;
  isKnown: boolean;
  readonly #singles: Set<Lsn>;
  readonly #pages: Map<string, Lsn>;
  readonly #pageIndex = new LsnIndex(() => this.#pages);
  /** Pages that came amid a mini-transaction: nobody reads them before they have its records, too. */
  readonly #fresh = new Set<string>();

  constructor({ vdl, applied, noted, singles, pages, isKnown }: ReplicaFacts = NO_REPLICA) {
    this.vdl = vdl;
    this.applied = applied;
    this.noted = noted;
    this.isKnown = isKnown;
    this.#singles = new Set(singles);
    this.#pages = new Map(Object.entries(pages));
  }

  /** A page in its cache has all its records up to here; undefined where it is not known to have it. */
  level(page: string): Lsn | undefined {
    return this.#pages.get(page);
  }

  /** A page is in its cache with all its records up to here. */
  keep(page: string, upto: Lsn): void {
    this.#pages.set(page, upto);
    this.#pageIndex.note(page, upto);
  }

  /** A page came from storage with all its records up to here. */
  arrive(page: string, upto: Lsn, log: Log): void {
    this.keep(page, upto);
    if (this.firstLacking(log) !== undefined) this.#fresh.add(page);
  }

  /** A page is not in its cache any more. */
  drop(page: string): void {
    this.#pages.delete(page);
    this.#fresh.delete(page);
  }

  /** It was told VDL. The first time after it opened the volume, with the commits up to there. */
  learn(vdl: Lsn): void {
    if (this.vdl === undefined && vdl > this.noted) this.noted = vdl;
    this.vdl = vdl;
  }

  /** It applied a record. */
  apply(lsn: Lsn, log: Log): void {
    // A forgotten record may have changed any of its pages.
    if (log.isForgotten(lsn)) this.#forgetPages();
    const page = log.record(lsn)?.page;
    if (page !== undefined) {
      this.keep(page, lsn);
      this.#fresh.delete(page);
    }
    if (lsn > this.applied) this.applied = lsn;
  }

  /** It shows a commit. Commits without a gap below them are folded into `noted`. */
  note(scn: Lsn, log: Log): void {
    // What it was told when it opened the volume was not seen.
    if (this.vdl === undefined && this.noted === NO_LSN) this.noted = scn;
    if (scn > this.noted) this.#singles.add(scn);
    for (let next = this.nextCommit(log); next !== undefined; next = this.nextCommit(log)) {
      if (!this.#singles.delete(next.lsn)) return;
      this.noted = next.lsn;
    }
    // What lies between was forgotten, or never seen.
    for (const other of this.#singles) if (other > this.noted) this.noted = other;
    this.#singles.clear();
  }

  /** The first commit that it does not show, though it shows a later one. */
  firstHidden(log: Log): LogRecord | undefined {
    return this.#singles.size === 0 ? undefined : this.nextCommit(log);
  }

  /** The highest SCN of the commits that it shows. */
  get highestNoted(): Lsn {
    return [...this.#singles].reduce((one, other) => one > other ? one : other, this.noted);
  }

  /** The first commit of the log that it does not show. */
  nextCommit(log: Log): LogRecord | undefined {
    let at = log.firstAbove(this.noted);
    while (at !== undefined && at.commits === undefined) at = at.vnext;
    return at;
  }

  /**
   * The first record of the mini-transaction that it applied last that is still to be applied to a
   * page in its cache.
   */
  firstLacking(log: Log): LogRecord | undefined {
    const last = log.record(this.applied);
    if (last === undefined || last.cpl) return undefined;
    for (let at = last.vnext; at !== undefined; at = at.vnext) {
      if (this.#lacks(at)) return at;
      if (at.cpl) return undefined;
    }
    return undefined;
  }

  #lacks({ lsn, page }: LogRecord): boolean {
    if (page === undefined || this.#fresh.has(page)) return false;
    const level = this.#pages.get(page);
    return level !== undefined && level < lsn;
  }

  /** History was cut here: what lies above it is in doubt. */
  cut(from: Lsn): void {
    for (const page of this.#pageIndex.takeAbove(from)) {
      if ((this.#pages.get(page) ?? NO_LSN) <= from) continue;
      this.#pages.delete(page);
      this.isKnown = false;
    }
    for (const scn of this.#singles) if (scn > from) this.#singles.delete(scn);
    if (this.vdl !== undefined && this.vdl > from) this.vdl = from;
    if (this.applied > from) this.applied = from;
    if (this.noted > from) this.noted = from;
  }

  /**
   * After a backtrack its cached pages are unknown, and so is its VDL until the next announcement.
   */
  rewind(to: Lsn): void {
    this.cut(to);
    this.#forgetPages();
    this.vdl = undefined;
  }

  /** What its cache holds is unknown from here on. */
  #forgetPages(): void {
    this.#pages.clear();
    this.#fresh.clear();
    this.isKnown = false;
  }

  facts(): ReplicaFacts {
    const { vdl, applied, noted, isKnown } = this;
    const singles = [...this.#singles].sort((one, other) => one < other ? -1 : 1);
    return {
      ...vdl !== undefined && { vdl },
      applied,
      noted,
      singles,
      pages: Object.fromEntries(this.#pages),
      isKnown,
    };
  }
}

export class Replicas {
  readonly #replicas: Map<string, Replica>;
  /** Replicas that went down: their caches are unknown when they return. */
  readonly #gone = new Names();

  constructor(facts: Readonly<Record<string, ReplicaFacts>> = {}) {
    this.#replicas = new Map(
      Object.entries(facts).map(([id, replica]) => [id, new Replica(replica)]),
    );
  }

  /** A replica, if anything was seen of it. */
  find(id: string): Replica | undefined {
    return this.#replicas.get(id);
  }

  /** A replica, of which something is seen now. */
  get(id: string): Replica {
    const replica = this.#replicas.get(id) ?? new Replica();
    this.#replicas.set(id, replica);
    return replica;
  }

  /**
   * A replica opened the volume.
   *
   * @param tellsKept Does the trace record which pages outlive a crash?
   */
  open(id: string, tellsKept: boolean): void {
    const isKnown = tellsKept || !this.#gone.has(id) && !this.#replicas.has(id);
    this.#replicas.set(id, new Replica({ ...NO_REPLICA, isKnown }));
  }

  /** An instance is gone, or is no replica any more. */
  lose(id: string): void {
    this.#replicas.delete(id);
    this.#gone.add(id);
  }

  cut(from: Lsn): void {
    for (const replica of this.#replicas.values()) replica.cut(from);
  }

  rewind(to: Lsn): void {
    for (const replica of this.#replicas.values()) replica.rewind(to);
  }

  /** How far the slowest of them is with the log; undefined where none follows it. */
  get slowest(): Lsn | undefined {
    let least: Lsn | undefined;
    for (const { vdl } of this.#replicas.values()) {
      if (vdl !== undefined && (least === undefined || vdl < least)) least = vdl;
    }
    return least;
  }

  facts(): Record<string, ReplicaFacts> {
    return Object.fromEntries([...this.#replicas].map(([id, replica]) => [id, replica.facts()]));
  }
}

/**
 * Transactions and their changes: what is to be undone if they do not commit.
 *
 * @module
 */
import { type Lsn, maxLsn, NO_LSN, type PageId, type TxnId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { LsnIndex } from "../sorted.ts";
import { RecentNames } from "./view.ts";

/** A transaction with changes in the log, as far as its end is not sure yet. */
export interface TransactionFacts {
  /** Its changes, and of those that were taken back the record that did it. */
  readonly changes: readonly TransactionChange[];
  /** LSN of its commit record. */
  readonly commit?: Lsn;
  /** The end of its rollback. */
  readonly over?: Lsn;
  /** True if a recovery found it under way: the next writer is to undo it. */
  readonly needsRollback?: true;
}

/** One change of a transaction. */
export interface TransactionChange {
  /** Its record. */
  readonly lsn: Lsn;
  /** The page that it changes, if known. */
  readonly page?: PageId;
  /** The record that takes it back. */
  readonly undone?: Lsn;
}

/** A record that takes a change back. */
export interface Undo {
  readonly lsn: Lsn;
  readonly txn: TxnId;
  /** The record of the change. */
  readonly undoes: Lsn;
  readonly page?: PageId | undefined;
}

/** One transaction that has changed something. */
export class Transaction {
  /** Its changes, in the order of the log. */
  readonly #changes: Map<Lsn, Omit<TransactionChange, "lsn">>;
  /** The changes of each page, as soon as one is taken back; the last ones only while they are left. */
  #byPage: Map<PageId | undefined, Lsn[]> | undefined;
  commit: Lsn | undefined;
  over: Lsn | undefined;
  /** Did a recovery find it under way? */
  needsRollback: boolean;

  constructor({ changes, commit, over, needsRollback }: TransactionFacts) {
    this.#changes = new Map(changes.map(({ lsn, ...change }) => [lsn, change]));
    this.commit = commit;
    this.over = over;
    this.needsRollback = needsRollback ?? false;
  }

  /** Is nothing left of it in the log? */
  get isEmpty(): boolean {
    return this.#changes.size === 0;
  }

  /** The highest LSN that is known of it. */
  get highest(): Lsn {
    let highest = maxLsn(this.commit ?? NO_LSN, this.over ?? NO_LSN);
    for (const [lsn, { undone = NO_LSN }] of this.#changes) highest = maxLsn(highest, lsn, undone);
    return highest;
  }

  change(lsn: Lsn): Omit<TransactionChange, "lsn"> | undefined {
    return this.#changes.get(lsn);
  }

  add(lsn: Lsn, page: PageId | undefined): void {
    this.#changes.set(lsn, page === undefined ? {} : { page });
    if (this.#byPage === undefined) return;
    const changes = this.#byPage.get(page);
    if (changes === undefined) this.#byPage.set(page, [lsn]);
    else changes.push(lsn);
  }

  /** A record takes one of its changes back. */
  undo(lsn: Lsn, by: Lsn): void {
    const change = this.#changes.get(lsn);
    if (change !== undefined) this.#changes.set(lsn, { ...change, undone: by });
  }

  /** The last of its changes of a page that nothing takes back. */
  lastLeft(page: PageId | undefined): Lsn | undefined {
    this.#byPage ??= Map.groupBy(this.#changes.keys(), (lsn) => this.#changes.get(lsn)!.page);
    const changes = this.#byPage.get(page) ?? [];
    const isUndone = (lsn: Lsn) => this.#changes.get(lsn)?.undone !== undefined;
    while (changes.length > 0 && isUndone(changes.at(-1)!)) changes.pop();
    return changes.at(-1);
  }

  /**
   * The first of its changes that nothing takes back. Where pages are recorded, each change names one:
   * other records may be of its beginning or its end.
   */
  firstLeft(tellsPages: boolean): Lsn | undefined {
    for (const [lsn, { page, undone }] of this.#changes) {
      if (undone === undefined && !(tellsPages && page === undefined)) return lsn;
    }
    return undefined;
  }

  /** The first of its changes, taken back or not. */
  first(tellsPages: boolean): Lsn | undefined {
    for (const [lsn, { page }] of this.#changes) if (!tellsPages || page !== undefined) return lsn;
    return undefined;
  }

  /** A recovery or a backtrack took back what lies above a point. */
  cut(above: Lsn): void {
    this.#byPage = undefined;
    for (const [lsn, { undone, ...change }] of this.#changes) {
      if (lsn > above) this.#changes.delete(lsn);
      else if (undone !== undefined && undone > above) this.#changes.set(lsn, change);
    }
    if (this.commit !== undefined && this.commit > above) this.commit = undefined;
    if (this.over !== undefined && this.over > above) this.over = undefined;
  }

  facts(): TransactionFacts {
    const { commit, over, needsRollback } = this;
    return {
      changes: [...this.#changes].map(([lsn, change]) => ({ lsn, ...change })),
      ...commit !== undefined && { commit },
      ...over !== undefined && { over },
      ...needsRollback && { needsRollback: true as const },
    };
  }
}

export class Transactions {
  readonly #known: Map<TxnId, Transaction>;
  /** Those that the last recovery or backtrack left to be rolled back. */
  #unfinished: TxnId[];
  /** From the first cut on: all by their LSNs, and those whose end the next cut must look for. */
  #sinceCut: { readonly index: LsnIndex<TxnId>; readonly changed: Set<TxnId> } | undefined;
  /** Does any compensation record name the record that it undoes? Traces only. */
  tellsUndo: boolean;
  /** Does any of their records say which page it changes? */
  tellsPages: boolean;
  /** The last undo of a change from before the trace, by transaction and page. */
  readonly earlyUndos = new Map<string, Pick<Undo, "lsn" | "undoes">>();
  /** Those whose commit records are forgotten. */
  readonly oldCommits: RecentNames = new RecentNames();

  constructor(facts: Readonly<Record<TxnId, TransactionFacts>> = {}) {
    const known = Object.entries(facts);
    this.#known = new Map(known.map(([txn, facts]) => [txn, new Transaction(facts)]));
    this.#unfinished = Object.keys(facts);
    this.tellsUndo = known.some(([, { changes }]) =>
      changes.some(({ undone }) => undone !== undefined)
    );
    this.tellsPages = known.some(([, { changes }]) =>
      changes.some(({ page }) => page !== undefined)
    );
  }

  /** A transaction that has changed something. */
  get(txn: TxnId): Transaction | undefined {
    return this.#known.get(txn);
  }

  /** The transaction that made a change, if its end is not forgotten. `likely` saves the search. */
  ownerOf(lsn: Lsn, likely?: TxnId): TxnId | undefined {
    if (likely !== undefined && this.#known.get(likely)?.change(lsn)) return likely;
    return this.#known.entries().find(([, one]) => one.change(lsn))?.[0];
  }

  /** The first that a recovery found under way and that was not rolled back since. */
  firstToRollBack(): [TxnId, Transaction] | undefined {
    for (const [txn, one] of this.#known) {
      if (one.needsRollback && one.first(this.tellsPages) !== undefined) return [txn, one];
    }
    return undefined;
  }

  /** A record of a transaction was written, in a trace that begins above `start`. */
  written(
    txn: TxnId,
    { lsn, page, undoes, commit }: Omit<EventOf<"write">, "kind" | "pg" | "prev">,
    start: Lsn = NO_LSN,
  ): void {
    const known = this.#known.get(txn);
    if (known !== undefined || undoes === undefined && !commit) this.#noteChange(txn, lsn);
    if (page !== undefined) this.tellsPages = true;
    if (undoes !== undefined) {
      this.tellsUndo = true;
      known?.undo(undoes, lsn);
      if (undoes <= start) this.earlyUndos.set(`${txn} ${page}`, { lsn, undoes });
    } else if (commit) {
      if (known !== undefined) known.commit = lsn;
    } else if (known !== undefined && known.over === undefined) known.add(lsn, page);
    else {
      const change = { lsn, ...page !== undefined && { page } };
      this.#known.set(txn, new Transaction({ changes: [change] }));
    }
  }

  /** A transaction was rolled back; `upto` is the last record of it. */
  rolledBack(txn: TxnId, upto: Lsn): void {
    const known = this.#known.get(txn);
    if (known === undefined) return;
    this.#noteChange(txn, upto);
    known.over = upto;
    known.needsRollback = false;
  }

  /** Takes back what lies above a point. What a recovery leaves without an end is to be undone. */
  cut(above: Lsn, left?: "toRollBack"): void {
    const { index, changed } = this.#sinceCut ??= {
      index: new LsnIndex(() => this.#known.entries().map(([txn, one]) => [txn, one.highest])),
      changed: new Set(this.#known.keys()),
    };
    const affected = new Set([...index.takeAbove(above), ...changed, ...this.#unfinished]);
    changed.clear();
    this.#unfinished = [];
    for (const txn of affected) {
      const one = this.#known.get(txn);
      one?.cut(above);
      if (one === undefined || one.isEmpty) {
        this.#known.delete(txn);
        continue;
      }
      index.note(txn, one.highest);
      const isEnded = one.commit !== undefined || one.over !== undefined;
      const isUnfinished = !isEnded && one.firstLeft(this.tellsPages) !== undefined;
      if (isUnfinished) this.#unfinished.push(txn);
      if (left === "toRollBack") one.needsRollback = isUnfinished;
    }
  }

  clear(): void {
    this.#known.clear();
    this.#sinceCut = undefined;
  }

  /** The writer is gone: the next recovery finds what is left to do. */
  abandon(): void {
    for (const txn of this.#unfinished) {
      const one = this.#known.get(txn);
      if (one !== undefined) one.needsRollback = false;
    }
  }

  /** Forgets those that end at or below a point; where no rollback is recorded, those that begin there. */
  forget(upto: Lsn, areRollbacksVisible: boolean): void {
    for (const [txn, one] of this.#known) {
      const end = areRollbacksVisible ? one.commit ?? one.over : one.first(false);
      if (end === undefined || end > upto) continue;
      this.#known.delete(txn);
      this.#sinceCut?.changed.delete(txn);
    }
  }

  facts(): Readonly<Record<TxnId, TransactionFacts>> {
    return Object.fromEntries([...this.#known].map(([txn, one]) => [txn, one.facts()]));
  }

  #noteChange(txn: TxnId, lsn: Lsn): void {
    this.#sinceCut?.index.note(txn, lsn);
    this.#sinceCut?.changed.add(txn);
  }
}

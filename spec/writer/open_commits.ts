/**
 * Commits without an answer. They pile up while a segment lags or answers are lost, and an index keeps
 * each fault from visiting them all.
 *
 * @module
 */
import { type Lsn, NO_LSN, type TxnId } from "../../model/basics.ts";
import { countWhile } from "../sorted.ts";

/** A commit that was neither acknowledged nor refused yet. */
export interface OpenCommit {
  /** LSN of its commit record, if known. */
  readonly scn?: Lsn;
  /** Did a client ask for it? False where only its commit record was seen. */
  readonly requested: boolean;
  /** The client that asked for it, if the request names one. */
  readonly client?: string;
  /** True if nobody is left to answer or to hear: the writer that was asked is gone, or the client. */
  readonly abandoned?: true;
}

interface IndexedScn {
  readonly txn: TxnId;
  readonly scn: Lsn;
}

/** Finds open commits by their client while it waits, and by their SCN once nobody does. */
export class OpenCommitIndex {
  readonly #open: ReadonlyMap<TxnId, OpenCommit>;
  /** Each commit as it was when it was indexed. */
  readonly #indexed = new Map<TxnId, OpenCommit>();
  readonly #byClient = new Map<string | undefined, Set<TxnId>>();
  readonly #withoutScn = new Set<TxnId>();
  /** In the order of their SCNs. */
  readonly #byScn: IndexedScn[] = [];

  /** An index of these commits. Whoever changes one of them calls {@link update}. */
  constructor(open: ReadonlyMap<TxnId, OpenCommit>) {
    this.#open = open;
    for (const txn of open.keys()) this.update(txn);
  }

  update(txn: TxnId): void {
    const [old, commit] = [this.#indexed.get(txn), this.#open.get(txn)];
    if (old !== undefined) this.#remove(txn, old);
    if (commit !== undefined) this.#add(txn, commit);
  }

  /** Those for which a client waits. */
  awaited(): TxnId[] {
    return this.#byClient.values().flatMap((txns) => txns).toArray();
  }

  /** Those for which this client waits; undefined stands for requests that name none. */
  awaitedBy(client: string | undefined): TxnId[] {
    return [...this.#byClient.get(client) ?? []];
  }

  /** Those for which nobody waits, and that have a record above a point. */
  unawaitedAbove(point: Lsn): TxnId[] {
    return this.#byScn.slice(this.#countUpto(point)).map(({ txn }) => txn);
  }

  /** Removes and returns those for which nobody waits, and that have no record above a point. */
  takeUnawaitedUpto(point: Lsn): TxnId[] {
    const withScn = this.#byScn.splice(0, this.#countUpto(point)).map(({ txn }) => txn);
    const taken = [...this.#withoutScn, ...withScn];
    this.#withoutScn.clear();
    for (const txn of taken) this.#indexed.delete(txn);
    return taken;
  }

  #add(txn: TxnId, commit: OpenCommit): void {
    const { scn = NO_LSN, client } = commit;
    this.#indexed.set(txn, commit);
    if (isAwaited(commit)) {
      this.#byClient.set(client, (this.#byClient.get(client) ?? new Set<TxnId>()).add(txn));
    } else if (scn === NO_LSN) this.#withoutScn.add(txn);
    else this.#byScn.splice(this.#countUpto(scn), 0, { txn, scn });
  }

  #remove(txn: TxnId, commit: OpenCommit): void {
    const { scn = NO_LSN, client } = commit;
    this.#indexed.delete(txn);
    if (isAwaited(commit)) {
      const txns = this.#byClient.get(client)!;
      txns.delete(txn);
      if (txns.size === 0) this.#byClient.delete(client);
    } else if (scn === NO_LSN) this.#withoutScn.delete(txn);
    else {
      let at = this.#countUpto(scn) - 1;
      while (this.#byScn[at]!.txn !== txn) at--;
      this.#byScn.splice(at, 1);
    }
  }

  #countUpto(point: Lsn): number {
    return countWhile(this.#byScn, ({ scn }) => scn <= point);
  }
}

function isAwaited({ requested, abandoned }: OpenCommit): boolean {
  return requested && !abandoned;
}

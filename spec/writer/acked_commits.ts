/**
 * The most recently acknowledged commits. Where the log does not show their records, or has forgotten
 * them, they tell whether a range that is annulled has a commit in it.
 *
 * @module
 */
import {
  type Lsn,
  maxLsn,
  minLsn,
  NO_LSN,
  type SegmentId,
  type TxnId,
} from "../../model/basics.ts";
import { countWhile } from "../sorted.ts";

/** A commit whose client was told that it is durable. */
export interface AckedCommit {
  readonly txn: TxnId;
  /** LSN of its commit record. */
  readonly scn: Lsn;
  /** The segments that were told to annul it since. */
  annulledOn?: Set<SegmentId>;
}

/** Between one and two times so many commits are remembered. */
export const MIN_REMEMBERED = 4096;

export class AckedCommits {
  /** In the order of their SCNs. */
  readonly #recent: AckedCommit[] = [];
  /** The lowest and the highest SCN that was dropped. */
  #dropped: { readonly low: Lsn; readonly high: Lsn } | undefined;
  /** Those above this point are undone by a backtrack; another one may bring them back. */
  #undoneAbove: Lsn | undefined;

  add(commit: AckedCommit): void {
    if (commit.scn > this.#undoneAbove!) this.dropUndone();
    const recent = this.#recent;
    if (recent.length === 0 || recent.at(-1)!.scn < commit.scn) recent.push(commit);
    else recent.splice(this.#countUpto(commit.scn), 0, commit);
    if (recent.length < 2 * MIN_REMEMBERED) return;
    const old = recent.splice(0, MIN_REMEMBERED);
    const [first, last] = [old[0]!.scn, old.at(-1)!.scn];
    const { low = first, high = last } = this.#dropped ?? {};
    this.#dropped = { low: minLsn(low, first), high: maxLsn(high, last) };
  }

  /** Those that are remembered above one LSN and up to another. */
  between(above: Lsn, upto: Lsn): AckedCommit[] {
    return this.#recent.slice(
      this.#countUpto(above),
      this.#countUpto(minLsn(upto, this.#undoneAbove ?? upto)),
    );
  }

  /** The last one up to a point; of those that were dropped, only a bound on the SCN is known. */
  lastUpto(upto: Lsn): AckedCommit | undefined {
    const scn = this.lastDroppedBetween(NO_LSN, upto);
    return this.#recent[this.#countUpto(upto) - 1] ??
      (scn ? { txn: "an old commit", scn } : undefined);
  }

  /** The SCN of a transaction, if it is remembered and was not taken back. */
  scnOf(txn: TxnId): Lsn | undefined {
    const scn = this.#recent.findLast((commit) => commit.txn === txn)?.scn;
    return scn! > this.#undoneAbove! ? undefined : scn;
  }

  /** The highest LSN above one and up to another that a dropped commit may have had, if any. */
  lastDroppedBetween(above: Lsn, upto: Lsn): Lsn | undefined {
    if (this.#dropped === undefined) return undefined;
    const last = minLsn(minLsn(upto, this.#undoneAbove ?? upto), this.#dropped.high);
    return last > above && last >= this.#dropped.low ? last : undefined;
  }

  /** A backtrack led to a point, back or forward again. */
  rewind(to: Lsn): void {
    this.#undoneAbove = to;
  }

  /** No backtrack can bring back those that are undone. */
  dropUndone(): void {
    if (this.#undoneAbove !== undefined) this.cut(this.#undoneAbove);
  }

  /** A recovery took back what lies above a point. */
  cut(point: Lsn): void {
    const above = minLsn(point, this.#undoneAbove ?? point);
    this.#undoneAbove = undefined;
    this.#recent.length = this.#countUpto(above);
    this.#dropped &&= { low: this.#dropped.low, high: minLsn(this.#dropped.high, above) };
  }

  #countUpto(lsn: Lsn): number {
    return countWhile(this.#recent, ({ scn }) => scn <= lsn);
  }
}

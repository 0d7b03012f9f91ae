/**
 * Facts about the commit records of transactions whose clients were told that they failed.
 *
 * @module
 */
import type { EventOf } from "../../../traces/mod.ts";
import { Part } from "../part.ts";
import type { Moment } from "../time.ts";
import { type Branch, NO_LIMIT, type Position } from "../tree.ts";
import type { Known } from "../truth.ts";
import type { Line } from "../volumes.ts";
import { Promises } from "./promises.ts";
import { Transactions } from "./transactions.ts";

/** The commit record of a failed transaction. */
export interface Failure {
  readonly txn: string;
  readonly position: Position;
  /** The moment of the failure or of the commit record, whichever is later. */
  readonly at: Moment;
}

/** The failed commits of a volume. */
export class Failures extends Part {
  static readonly kinds = ["commit-failed", "write"] as const;
  /** For each branch, the failures that had the lowest LSN on the branch when they were added. */
  private readonly lowest = new Map<Branch, Failure[]>();
  private hasFailures = false;

  apply(event: EventOf<"commit-failed" | "write">, { at, written }: Line): void {
    const { txn } = event;
    this.hasFailures ||= event.kind === "commit-failed";
    if (!this.hasFailures || txn === undefined || event.kind === "write" && !event.commit) return;
    if (this.part(Transactions).get(txn)?.answer?.event.kind !== "commit-failed") return;
    const position = written?.record ?? this.positionOf(txn);
    if (position === undefined) return;
    const failures = this.lowest.getOrInsert(position.branch, []);
    const lowest = failures.at(-1)?.position.lsn ?? NO_LIMIT;
    if (position.lsn < lowest) failures.push({ txn, position, at });
  }

  private positionOf(txn: string): Position | undefined {
    const transactions = this.part(Transactions);
    if (!this.gap("write")) return transactions.commitRecordOf(txn);
    const { scn, writer } = transactions.get(txn)?.lastRequest ?? {};
    // An SCN identifies a record only if every recovery is recorded.
    return scn === undefined || this.gap("recovery") ? undefined : writer!.at(scn);
  }

  /** The commit record of a transaction, as a `write` line or its request names it. */
  recordOf(txn: string): Known<Position | undefined> {
    return this.positionOf(txn) ?? this.gap("write");
  }

  /** Whether any failed transaction has a commit record. */
  get exist(): boolean {
    return this.lowest.size > 0;
  }

  /**
   * The first commit record of a failed transaction among a position and its ancestors. Branches
   * below earlier promises are skipped, because they were searched when those promises were made.
   */
  firstUpTo(position: Position): Failure | undefined {
    const { clock } = this.context;
    const promises = this.part(Promises);
    const acked = promises.acked.preceding?.position.lsn ?? 0n;
    const announced = promises.announced.preceding?.position.lsn ?? 0n;
    let first: Failure | undefined;
    for (let at: Position | undefined = position; at !== undefined; at = at.branch.fork) {
      const lowest = this.lowest.get(at.branch)?.findLast((one) => !clock.isFuture(one.at));
      if (lowest !== undefined && lowest.position.lsn <= at.lsn) first = lowest;
      if (at.lsn <= acked || at.lsn <= announced) break;
    }
    return first;
  }
}

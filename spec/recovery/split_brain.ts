/**
 * Two commits that are acknowledged on two branches of a log. That needs no terms: whichever writer is
 * the later leader, one of them is lost.
 *
 * @module
 */
import type { Lsn, TxnId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import type { CommitRecord } from "../writer/view.ts";

/** Limit on the commits of other branches that are remembered. */
const MAX_FORKED_COMMITS = 1024;

/** The commits whose records cannot be in one log with an acknowledged one. LSNs are as written. */
export class ForkedCommits {
  /** The acknowledged commit with the highest SCN. */
  #acked: CommitRecord | undefined;
  /** The last record, if its links pass by an acknowledged commit. */
  #tip:
    | { readonly lsn: Lsn; readonly by: string | undefined; readonly lacks: CommitRecord }
    | undefined;
  readonly #lacking = new Map<TxnId, CommitRecord>();

  /** The acknowledged commit that the log of this transaction lacks, if any. */
  lackedBy(txn: TxnId): CommitRecord | undefined {
    return this.#lacking.get(txn);
  }

  acknowledge(commit: CommitRecord): void {
    if (commit.scn > (this.#acked?.scn ?? -1n)) this.#acked = commit;
  }

  write({ lsn, prev, by, txn, commit }: EventOf<"write">): void {
    const goesOn = this.#tip?.lsn === prev && this.#tip.by === by;
    const lacks = prev < (this.#acked?.scn ?? prev)
      ? this.#acked
      : goesOn
      ? this.#tip!.lacks
      : undefined;
    this.#tip = lacks && { lsn, by, lacks };
    if (!commit || txn === undefined) return;
    if (lacks === undefined) this.#lacking.delete(txn);
    else if (this.#lacking.size < MAX_FORKED_COMMITS) this.#lacking.set(txn, lacks);
  }
}

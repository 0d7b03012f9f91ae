/**
 * A deposed writer shows its clients a commit that the present one lacks. That is a loss once the commit
 * cannot come back: a recovery has annulled it, or a commit on the other branch is acknowledged.
 *
 * @module
 */
import { type Lsn, NO_LSN, type TxnId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { type EventChecks, type Finding, violation } from "../invariant.ts";
import type { View } from "../view.ts";
import type { CommitRecord } from "../writer/view.ts";

/** The checks of R7 on such reads, and on the answers that follow them. */
export const DIRTY_READS: EventChecks = {
  read(view, event) {
    const seen = commitOffLog(view, event);
    if (seen === undefined) return 0;
    const { config, recoveries, terms } = view;
    const annulled = config.lal !== undefined || terms?.annulMore
      ? recoveries.annulling(seen.scn)
      : undefined;
    if (annulled === undefined) return checkNoRival(view, seen, view.commits.lastAcked);
    return violation()`
      A client reads what ${seen.txn} committed with LSN ${seen.scn}, which is annulled
      given: the recovery of volume epoch ${annulled.vepoch} annulled LSN ${seen.scn}
      so: no later reader finds it
      so: what a client has seen is gone`;
  },
  "commit-acked": (view, { txn, scn = view.commits.scnOf(txn) ?? NO_LSN, async }) =>
    view.seenOffLog === undefined || async ? 0 : checkNoRival(view, view.seenOffLog, { txn, scn }),
};

function checkNoRival({ terms }: View, seen: CommitRecord, acked?: CommitRecord): Finding {
  if (acked === undefined || !terms?.absent(seen.scn) || terms.isAbsent(acked.scn)) return 0;
  const fork = terms.forkOf(seen.scn);
  return acked.scn <= fork ? 0 : violation()`
    A client has read the commit of ${seen.txn}, and ${acked.txn} is acknowledged in a log without it
    given: the commit record of ${seen.txn} is LSN ${seen.scn}, that of ${acked.txn} LSN ${acked.scn}
    given: their logs agree up to LSN ${fork} only
    so: no log has both, and ${acked.txn} is to stay
    so: what a client has seen is gone`;
}

/** Until one of these is shown, a later leader may still bring the commit back. */
export function noteDirtyRead(view: View, event: EventOf<"read">): void {
  const seen = commitOffLog(view, event);
  if (seen === undefined) return;
  view.seenOffLog = seen;
  view.whySeenMayBeLost ??=
    `a client has read the commit of ${seen.txn}, which the leader then lacked`;
}

/** The commit of another transaction that a read shows, and that is not in the log. */
function commitOffLog(view: View, read: EventOf<"read">): CommitRecord | undefined {
  const { lsn = NO_LSN, at } = read;
  const txn = ownerOffLog(view, lsn);
  if (txn === undefined || txn === read.txn || view.commits.isAsync(txn)) return undefined;
  const past = view.commits.pastScnOf(txn);
  return past !== undefined && past.scn <= at ? { txn, scn: past.scn } : undefined;
}

/** The transaction of such a record. Of those that are annulled, only commit records are remembered. */
function ownerOffLog(view: View, lsn: Lsn): TxnId | undefined {
  if (view.terms?.areUsed) return view.terms.absent(lsn)?.record.txn;
  const isAnnulled = view.hasRecovered && view.recoveries.annulling(lsn) !== undefined;
  return isAnnulled ? view.commits.takenBackAt(lsn) : undefined;
}

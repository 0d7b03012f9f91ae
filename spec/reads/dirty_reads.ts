/**
 * A deposed writer shows its clients a commit that the present one lacks. That is a loss once the commit
 * cannot come back: a recovery has annulled it, or a commit on the other branch is acknowledged.
 *
 * @module
 */
import { type Lsn, NO_LSN } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { type EventChecks, type Finding, violation } from "../invariant.ts";
import { recordOfOldReader } from "../recovery/record_names.ts";
import { LSN_BITS, plainLsn } from "../recovery/terms.ts";
import type { View } from "../view.ts";
import type { CommitRecord } from "../writer/view.ts";
import { changesUpto } from "./view.ts";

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
    given: the commit record of ${seen.txn} is LSN ${seen.scn}, in the log of a deposed leader
    given: that of ${acked.txn} is LSN ${acked.scn}, in the present log
    given: the two logs agree up to LSN ${fork} only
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

/** The commit of another transaction that a read shows, as of a point that is not in the log. */
export function commitOffLog(view: View, read: EventOf<"read">): CommitRecord | undefined {
  const isOffLog = (lsn: Lsn) => view.terms?.isAbsent(lsn) || view.recoveries.annulling(lsn);
  if (!view.hasRecovered || !isOffLog(read.at)) return undefined;
  // The present leader, too, may read as of a position at which only another log has a record.
  const isOld = !view.terms?.areUsed || recordOfOldReader(view, read, plainLsn(read.at));
  if (read.lsn === undefined && !isOld) return undefined;
  const { txn = "" } = changeSeenBy(view, read) ?? {};
  if (txn === read.txn || view.commits.isAsync(txn)) return undefined;
  const { scn = NO_LSN } = view.commits.pastScnOf(txn) ?? {};
  return scn <= read.at && isOffLog(scn) ? { txn, scn } : undefined;
}

/** The last change of another transaction that a read shows. */
function changeSeenBy({ log, offLog }: View, { page, at, lsn, txn }: EventOf<"read">) {
  if (lsn !== undefined && !offLog?.byLsn.has(lsn)) return log.record(lsn);
  const last = lsn === undefined ? offLog?.lastOfPage.get(page) : offLog!.byLsn.get(lsn);
  const change = changesUpto(last).find((change) => change.lsn <= at && change.txn !== txn);
  // Another term may be that of another branch.
  return change && (change.lsn === lsn || change.lsn >> LSN_BITS === at >> LSN_BITS)
    ? change
    : undefined;
}

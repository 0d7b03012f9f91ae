/**
 * What a view learns when a client asks for a commit, or is told that it is done.
 *
 * @module
 */
import type { EventOf } from "../../traces/mod.ts";
import { invalidRangeAt } from "../history.ts";
import { withoutSeen } from "../reads/view.ts";
import { sideOf, type View } from "../view.ts";
import { noteUnprovedAck } from "./unproved_acks.ts";

export function applyRequest(view: View, { txn, scn, by }: EventOf<"commit-requested">): void {
  const { commits } = view;
  // A request that names its SCN may be recorded long after its record was written.
  const follows = scn === undefined && !view.isVisible("write") ? commits.lastAcked : undefined;
  commits.requested(txn, scn, by, follows);
  // A node that sends a request is up, even if the trace showed no restart.
  if (by !== undefined) view.faults.crashed.delete(by);
}

export function applyCommit(view: View, event: EventOf<"commit-acked">): void {
  const { commits } = view;
  const { txn, scn = commits.scnOf(txn), async, by } = event;
  if (by !== undefined) view.answeredBy[sideOf(view, by)] = true;
  if (async) {
    // An asynchronous commit promises nothing, neither to its client nor to its readers.
    view.lastSeen = withoutSeen(view.lastSeen, scn);
    if (view.seenOffLog?.txn === txn) view.seenOffLog = undefined;
    commits.ackedAsync(txn);
  } else {
    const old = scn === undefined ? commits.forgottenScnOf(txn) : undefined;
    if ((scn ?? old) === undefined && !commits.isAcked(txn)) commits.ackedWithoutScn ??= txn;
    if (scn !== undefined) noteUnprovedAck(view, { txn, scn });
    commits.acked(txn, old === undefined || invalidRangeAt(view, old) ? scn : old);
  }
  if (view.mayHaveBranched) view.branches.end(txn);
}

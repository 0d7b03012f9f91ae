/**
 * What a view learns when a client begins a transaction, asks for its commit, or is told that it is done.
 *
 * @module
 */
import type { TxnId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { invalidRangeAt } from "../history.ts";
import { withoutSeen } from "../reads/view.ts";
import type { View } from "../view.ts";
import { noteUnprovedAck } from "./unproved_acks.ts";

/** Limit on the transactions of which it is remembered what they follow, or who answered them. */
const MAX_REMEMBERED = 2 ** 14;

/** A transaction has no commit record yet. */
function noteStart(view: View, txn: TxnId): void {
  const { follows, lastAcked } = view.commits;
  if (follows.size === MAX_REMEMBERED) follows.clear();
  follows.set(txn, lastAcked);
}

export function applyBegin(view: View, { txn, by }: EventOf<"begin">): void {
  noteStart(view, txn);
  if (by !== undefined) view.commits.clients.add(by);
  if (view.isVisible("backtrack")) view.branches.begin(txn);
}

export function applyRequest(view: View, { txn, scn, by }: EventOf<"commit-requested">): void {
  // A request that is sent again, or that names its SCN, may come long after its record.
  if (scn === undefined && !view.isVisible("write") && !view.commits.isRequested(txn)) {
    noteStart(view, txn);
  }
  view.commits.requested(txn, scn, by);
  // A node that sends a request is up, even if the trace showed no restart.
  if (by !== undefined) view.faults.crashed.delete(by);
}

export function applyCommit(view: View, event: EventOf<"commit-acked">): void {
  const { commits } = view;
  const { txn, scn = commits.scnOf(txn), async, by } = event;
  if (view.answeredBy.size === MAX_REMEMBERED) view.answeredBy.clear();
  if (by !== undefined) view.answeredBy.set(txn, by);
  if (commits.follows.size > 0) commits.follows.delete(txn);
  commits.areNamedAlike ||= view.writes > 0 && scn !== undefined &&
    view.log.record(scn)?.commits === txn;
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

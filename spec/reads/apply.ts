/**
 * What a `read` changes in a view: what clients have seen, and what replicas have cached.
 *
 * @module
 */
import { type Lsn, maxLsn, NO_LSN, type PageId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import type { View } from "../view.ts";
import { OffLog, type OffLogChange, type SeenChange, withSeen } from "./view.ts";

export function applyRead(view: View, event: EventOf<"read">): void {
  cacheReplicaRead(view, event);
  noteSeen(view, event);
  const { page, at, seg, value } = event;
  if (seg !== undefined) view.segments.get(seg)?.confirm(at);
  if (seg === undefined || value === undefined) return;
  const lsn = view.log.lastOfBlockAt(page, at);
  if (lsn !== undefined) view.answeredPages.set(page, { lsn, value });
}

/**
 * A client has seen the last record of a page. What a transaction changed is shown to others once it
 * commits: its commit record, too, must stay then.
 */
function noteSeen(
  view: View,
  { page, at, seg, txn, lsn: told }: EventOf<"read">,
): void {
  // Where no record names its page, any up to the read point may have changed this one.
  if (told === undefined && view.log.blocks.size === 0) {
    view.perhapsSeen = maxLsn(view.perhapsSeen, at);
  }
  let lsn = told ?? view.log.lastOfBlockAt(page, at);
  if (lsn === undefined) return;
  // A transaction that reads its own change also sees the earlier changes of that page.
  const last = changeOf(view, page, lsn);
  if (txn !== undefined && last?.txn === txn) lsn = last.pprev ?? NO_LSN;
  // Without the record, the change may be the reader's own, uncommitted and only in its cache.
  const isSettled = view.isVisible("write")
    ? lsn <= view.log.start && view.areHoldersVisible()
    : seg !== undefined || txn === undefined;
  const record = changeOf(view, page, lsn) ?? (isSettled ? { lsn } : undefined);
  if (record === undefined && view.log.isForgotten(lsn)) view.incompleteKinds.add("read");
  if (record === undefined && lsn > view.perhapsSeen) view.perhapsSeen = lsn;
  if (record === undefined || txn !== undefined && record.txn === txn) return;
  if (record.txn !== undefined && view.commits.isAsync(record.txn)) return;
  const seen = record.txn === undefined || record.commits !== undefined
    ? record.lsn
    : view.commits.scnOf(record.txn) ?? view.commits.forgottenScnOf(record.txn);
  if (seen === undefined || seen > at || seen === NO_LSN) return;
  // Only a commit that has no answer yet can turn out to be asynchronous.
  const room = Math.min(view.commits.open.size + 2, MAX_SEEN);
  view.lastSeen = withSeen(view.lastSeen, { lsn: seen, page, txn }, room);
}

function changeOf({ log, oldPages }: View, page: PageId, lsn: Lsn): SeenChange | undefined {
  const old = oldPages.get(page);
  return old?.lsn === lsn && lsn <= log.floor ? old : log.record(lsn);
}

/** A recovery takes back what lies above a point. */
export function noteCutOfSeen(view: View, above: Lsn): void {
  if (view.perhapsSeen <= above) return;
  view.whySeenMayBeLost ??=
    "a record that a client may have read is gone, and no `write` tells whether it was a " +
    "committed change of that page";
}

/** These records leave the log, or never get into it. */
export function noteOffLog(view: View, records: Iterable<OffLogChange>): void {
  if (view.config.declares("read") === false) return;
  for (const record of records) (view.offLog ??= new OffLog()).add(record);
}

/** Limit on the seen records that are remembered. */
const MAX_SEEN = 16;

/** A page from storage is complete up to the read point, and then in the cache of the replica. */
function cacheReplicaRead(view: View, { instance, page, at, seg }: EventOf<"read">): void {
  const replica = instance === undefined ? undefined : view.replicas.find(instance);
  const level = replica?.level(page);
  if (level !== undefined && level >= at) return;
  // Read from the cache; where evictions cannot be seen, the page may have been fetched again.
  if (seg === undefined && level !== undefined && view.isVisible("cache")) return;
  // A page that was in the cache unseen has got all records that were applied.
  const wasCached = seg === undefined && replica?.isKnown === false;
  replica?.arrive(page, wasCached ? maxLsn(at, replica.applied) : at, view.log);
}

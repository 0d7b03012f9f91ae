/**
 * Old records are forgotten, so that memory follows what is in flight and not the length of the trace.
 * A verdict that needed one of them says so.
 *
 * @module
 */
import { type Lsn, NO_LSN, type PgId, type TxnId } from "../model/basics.ts";
import type { EventKind, EventOf } from "../traces/mod.ts";
import type { Invariant } from "./invariant.ts";
import type { RecordSet } from "./segment/record_set.ts";
import { RECENT_RECORDS, type View } from "./view.ts";
import type { GroupLog } from "./writer/log.ts";

const FORGOTTEN =
  `records that the judge has forgotten: it keeps the last ${RECENT_RECORDS} and those in flight`;

/** The assumption of a verdict that needed a forgotten record. */
export const OLD_RECORDS = `lines are right about ${FORGOTTEN}`;

/** Why there is no verdict, where each check needed one. */
export const ONLY_OLD_RECORDS = `what would put it to the test is about ${FORGOTTEN}`;

/** Why nothing about records is judged after an election. */
export const ELECTED_TOO_FAR_BACK = `a leader is elected that lacks ${FORGOTTEN}`;

/** Does the view lack a part of what the invariant is judged by, because something was forgotten? */
export function restsOnForgotten({ on, needs }: Invariant, view: View): boolean {
  const isIncomplete = (kind: EventKind) =>
    view.incompleteKinds.has(kind) ||
    (kind === "write" || kind === "recovery") && view.log.wentBackToForgotten ||
    kind === "commit-failed" && view.commits.hasDroppedScns;
  return [...on, ...needs.flat()].some(isIncomplete);
}

/**
 * Forgets the records that every segment holds and every announced point has passed. It runs rarely
 * enough for the amortized cost of a write to be constant.
 */
export function forgetOldRecords(view: View): void {
  const { log, limits: { recent, most } } = view;
  // Where no event shows what is durable, no record has to wait for that.
  const canTell = view.config.size > 0 && view.areHoldersVisible();
  let point = canTell ? view.durablePoint() ?? log.floor : log.highest;
  if (view.isVisible("vcl") && view.points.vcl < point) point = view.points.vcl;
  if (view.isVisible("vdl") && view.points.vdl < point) point = view.points.vdl;
  const followsUndo = view.followsUndo || view.isVisible("rolled-back");
  const ends = new Map<PgId, Lsn | undefined>();
  for (const [pg, chain] of log.chains) ends.set(pg, slowestFollower(view, pg, chain));
  for (let first = log.first; first !== undefined; first = log.first) {
    if (first.lsn > point || log.size <= recent) break;
    const end = ends.get(first.pg);
    if (end !== undefined && first.lsn > end && log.size <= most) break;
    if (first.commits !== undefined && followsUndo) view.transactions.oldCommits.add(first.commits);
    if (first.page !== undefined && view.isVisible("read")) {
      const { lsn, txn, commits, pprev } = first;
      view.oldPages.set(first.page, { lsn, txn, commits, pprev });
    }
    view.durability.forget(first);
    log.forgetFirst();
  }
  view.commits.forget(log.floor);
  view.transactions.forget(log.floor, view.isVisible("rolled-back"));
  tidyRecordSets(view);
  log.dropOldLinks();
  view.writesUntilForgetting = Math.max(recent, log.size);
}

/** Is the commit record of a transaction forgotten, and surely still in the volume? */
export function hasOldCommit({ transactions, log }: View, txn: TxnId): boolean {
  return transactions.oldCommits.has(txn) && !log.wentBackToForgotten;
}

/** Until a group is described, records are forgotten whoever has them: its members are taken to. */
export function grantForgotten(view: View, { members }: EventOf<"group">): void {
  if (!view.hasForgotten) return;
  view.incompleteKinds.add("group");
  for (const { segment } of members) view.held(segment).raise(view.log.floor);
}

/** Counts a record that is stored or acknowledged before any write: without writes, these set the pace. */
export function countUnwritten(view: View): void {
  if (++view.unwritten % view.limits.run === 0) tidyRecordSets(view);
}

function tidyRecordSets({ segments, acks, reportedScls, log }: View): void {
  for (const segment of segments.values()) segment.tidy(log);
  acks.tidy(log);
  for (const records of reportedScls.recordSets()) records.tidy(log);
}

/** Packs the old records that cannot be forgotten yet. */
export function packOldRecords(view: View): void {
  const { log, limits: { recent, run } } = view;
  if (log.size <= run + 2 * recent) return;
  // Moves the cursors of the segments on: one that caught up later would unpack all that it passes.
  for (const [pg, chain] of log.chains) slowestFollower(view, pg, chain);
  log.pack(run);
}

/** How far the slowest segment, replica, client or PGCL of a group is; undefined if none is seen. */
function slowestFollower(view: View, pg: PgId, chain: GroupLog): Lsn | undefined {
  let least: Lsn | undefined;
  const bound = (lsn: Lsn) => {
    if (least === undefined || lsn < least) least = lsn;
  };
  const follow = (records: RecordSet) => {
    if (records.isKnown(chain)) bound(records.end(chain)!);
  };
  for (const { segment } of view.config.group(pg)?.members ?? []) {
    if (view.areHoldersVisible()) follow(view.held(segment));
    if (view.isVisible("coalesce")) follow(view.segment(segment).applied);
  }
  const { slowest } = view.replicas;
  if (slowest !== undefined && view.isVisible("apply")) bound(slowest);
  if (view.isVisible("pgcl") && view.points.pgcl(pg) < chain.end) bound(view.points.pgcl(pg));
  // Where nothing else shows what is durable, one leader may lack any later record and the next have it.
  if (view.terms?.areUsed && least === undefined && !view.isVisible("vdl")) {
    bound(view.commits.lastAcked?.scn ?? NO_LSN);
  }
  return least;
}

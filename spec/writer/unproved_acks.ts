/**
 * Acknowledged commits whose records are not in the log, so that a trace can prove them neither right
 * nor wrong, though something in it speaks against them.
 *
 * @module
 */
import { type Lsn, NO_LSN, type PgId, type SegmentId, type TxnId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { isBehindStart, knownScl } from "../quorum/durability.ts";
import type { View } from "../view.ts";
import type { CommitRecord } from "./view.ts";

/** Has an SCL of a segment covered an LSN? A lost disk does not undo that. */
export function hasReported(view: View, segment: SegmentId, lsn: Lsn): boolean {
  return knownScl(view, segment) >= lsn || view.segment(segment).lostRecords !== undefined &&
      view.reportedScls.highestReported(segment)! >= lsn;
}

/** A segment may also have a record behind a hole, or from before its first report. */
export function mayHaveHeld(view: View, segment: SegmentId, lsn: Lsn): boolean {
  const reported = view.reportedScls.highestReported(segment);
  return hasReported(view, segment, lsn) || isSilent(view, segment, lsn) ||
    ((reported ?? NO_LSN) < lsn
      ? view.everHeld(segment, lsn)
      : isAckOfEarlierStore(view, segment, lsn));
}

/** Where stores are shown, acks count for nothing: but what they report may be stored before the trace. */
function isAckOfEarlierStore(view: View, segment: SegmentId, lsn: Lsn): boolean {
  return view.segment(segment).announced === undefined && !hasStoredLessOnly(view, segment, lsn);
}

function hasStoredLessOnly(view: View, segment: SegmentId, lsn: Lsn): boolean {
  const { ceiling } = view.held(segment);
  return ceiling !== NO_LSN && ceiling < lsn;
}

/** Has a segment reported no SCL, nor stored earlier records only? */
function isSilent(view: View, segment: SegmentId, lsn: Lsn): boolean {
  return view.reportedScls.highestReported(segment) === undefined &&
    !hasStoredLessOnly(view, segment, lsn);
}

/** The other transaction whose record an answer names, if the log has none of its own. */
export function ownerOfScn(
  { commits, log }: View,
  { txn, scn }: EventOf<"commit-acked">,
): TxnId | undefined {
  const own = commits.scnOf(txn);
  if (scn === undefined || own !== undefined && log.record(own)?.commits === txn) return undefined;
  const record = log.record(scn);
  // Where no commit record is marked, a change may be the last that its transaction had to wait for.
  const owner = commits.areNamedAlike ? record?.txn : record?.commits;
  return owner === txn || commits.forgottenScnOf(txn) !== undefined ? undefined : owner;
}

/** A client is told that a commit is durable: can the trace show that it was? */
export function noteUnprovedAck(view: View, { txn, scn }: CommitRecord): void {
  const { commits, config } = view;
  if (view.terms?.isAbsent(scn)) {
    commits.whyDoubted ??= `${txn} is acknowledged with a record that the present leader lacks`;
  }
  if (view.isVisible("write")) {
    if (view.log.isStarted && scn > view.log.highest) {
      commits.whyDoubted ??= `${txn} is acknowledged while no \`write\` shows its commit record`;
    }
    noteAckOfEarlierRecord(view, { txn, scn });
    const record = view.behindStart.size > 0 ? view.log.record(scn) : undefined;
    return record && noteAckAboveGap(view, { txn, scn }, record.pg);
  }
  if (view.hasRecovered && view.recoveries.annulling(scn) !== undefined) {
    commits.whyDoubted ??=
      `${txn} is acknowledged with an SCN that a recovery annulled: if a new ` +
      "leader may reuse LSNs, write `terms` in the `trace` line; if not, write a `lal` line";
  }
  if (config.size !== 1 || !view.areHoldersVisible()) return;
  const group = config.groups[0]!;
  const isShown = (segment: SegmentId) =>
    hasReported(view, segment, scn) || !view.isVisible("scl") && view.everHeld(segment, scn);
  if (group.isWriteQuorum(isShown)) return;
  const mayHaveHad = (segment: SegmentId) => mayHaveHeld(view, segment, scn);
  if (!group.isWriteQuorum(mayHaveHad)) return;
  const silent = group.segments.filter((segment) => !isShown(segment) && mayHaveHad(segment))
    .find((segment) => isSilent(view, segment, scn) || !view.everHeld(segment, scn));
  commits.whyDoubted ??= silent === undefined
    ? `${txn} is acknowledged while a segment has its SCN above its SCL, and no \`write\` tells ` +
      "which records lie between"
    : `${txn} is acknowledged before a write quorum has reported its SCN, and ${silent} has ` +
      "reported no SCL yet: begin the trace with the `scl` of each segment";
}

/** A commit needs the records that a group had before the trace, too. */
export function noteAckAboveGap(view: View, { txn, scn }: CommitRecord, pg: PgId): void {
  const [group, chain] = [view.config.group(pg), view.log.chain(pg)!];
  const isBehind = (seg: SegmentId) => isBehindStart(view, seg) && !view.segment(seg).beganEmpty;
  if (!group?.segments.some(isBehind)) return;
  const last = chain.endUpto(scn) ?? chain.start;
  const hasAll = (seg: SegmentId) =>
    !isBehind(seg) && (last <= chain.start || view.everHeld(seg, last));
  if (group.isWriteQuorum(hasAll)) return;
  view.commits.whyDoubted ??= `${txn} is acknowledged while too many segments of group ${pg} ` +
    "report an SCL below the first `write`";
}

/** What was written before the trace begins is taken to be durable, unless SCLs say otherwise. */
function noteAckOfEarlierRecord(view: View, { txn, scn }: CommitRecord): void {
  if (view.log.isStarted && scn > view.log.start || view.config.size !== 1) return;
  const mayHaveHad = (seg: SegmentId) => hasReported(view, seg, scn) || isSilent(view, seg, scn);
  if (view.config.groups[0]!.isWriteQuorum(mayHaveHad)) return;
  view.commits.whyDoubted ??=
    `${txn} is acknowledged with an SCN from before the first \`write\`, ` +
    "and too many segments report a lower SCL";
}

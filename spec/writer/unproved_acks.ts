/**
 * Acknowledged commits whose records are not in the log, so that a trace can prove them neither right
 * nor wrong, though something in it speaks against them.
 *
 * @module
 */
import type { Lsn, SegmentId } from "../../model/basics.ts";
import { knownScl } from "../quorum/durability.ts";
import type { View } from "../view.ts";
import type { CommitRecord } from "./view.ts";

/** Has an SCL of a segment covered an LSN? A lost disk does not undo that. */
export function hasReported(view: View, segment: SegmentId, lsn: Lsn): boolean {
  return knownScl(view, segment) >= lsn || view.segment(segment).lostRecords !== undefined &&
      view.reportedScls.highestReported(segment)! >= lsn;
}

/** A segment may also have a record behind a hole, or from before its first report. */
export function mayHaveHeld(view: View, segment: SegmentId, lsn: Lsn): boolean {
  return hasReported(view, segment, lsn) || isSilent(view, segment) ||
    view.reportedScls.highestReported(segment)! < lsn && view.everHeld(segment, lsn);
}

function isSilent({ reportedScls }: View, segment: SegmentId): boolean {
  return reportedScls.highestReported(segment) === undefined;
}

/** A client is told that a commit is durable: can the trace show that it was? */
export function noteUnprovedAck(view: View, { txn, scn }: CommitRecord): void {
  const { commits, config } = view;
  if (view.terms?.isAbsent(scn)) {
    commits.whyDoubted ??= `${txn} is acknowledged with a record that the present leader lacks`;
  }
  if (view.isVisible("write")) return noteAckOfEarlierRecord(view, { txn, scn });
  if (view.hasRecovered && view.recoveries.annulling(scn) !== undefined) {
    commits.whyDoubted ??=
      `${txn} is acknowledged with an SCN that a recovery annulled: if a new ` +
      "leader may reuse LSNs, write `terms` in the `trace` line; if not, write a `lal` line";
  }
  if (config.size !== 1 || !view.isVisible("scl")) return;
  const group = config.groups[0]!;
  if (group.isWriteQuorum((segment) => hasReported(view, segment, scn))) return;
  const mayHaveHad = (segment: SegmentId) => mayHaveHeld(view, segment, scn);
  if (!group.isWriteQuorum(mayHaveHad)) return;
  const silent = group.segments.find((segment) => isSilent(view, segment));
  commits.whyDoubted ??= silent === undefined
    ? `${txn} is acknowledged while a segment has its SCN above its SCL, and no \`write\` tells ` +
      "which records lie between"
    : `${txn} is acknowledged before a write quorum has reported its SCN, and ${silent} has ` +
      "reported nothing yet: begin the trace with the `scl` of each segment";
}

/** What was written before the trace begins is taken to be durable, unless SCLs say otherwise. */
function noteAckOfEarlierRecord(view: View, { txn, scn }: CommitRecord): void {
  if (view.log.isStarted && scn > view.log.start || view.config.size !== 1) return;
  const mayHaveHad = (seg: SegmentId) => hasReported(view, seg, scn) || isSilent(view, seg);
  if (view.config.groups[0]!.isWriteQuorum(mayHaveHad)) return;
  view.commits.whyDoubted ??=
    `${txn} is acknowledged with an SCN from before the first \`write\`, ` +
    "and too many segments report a lower SCL";
}

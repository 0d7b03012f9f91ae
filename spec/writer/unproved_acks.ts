/**
 * Acknowledged commits that a trace without `write` lines can neither prove right nor wrong, though
 * something in it speaks against them.
 *
 * @module
 */
import type { Lsn, SegmentId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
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

/** A client is told that a commit is durable, and no `write` shows its record. */
export function noteAckWithoutRecord(view: View, { txn, scn }: CommitRecord): void {
  const { commits, config } = view;
  if (view.hasRecovered && view.recoveries.annulling(scn) !== undefined) {
    commits.whyDoubted ??=
      `${txn} is acknowledged with an SCN that a recovery annulled: if a new ` +
      "leader may reuse LSNs, write `terms` in the `trace` line; if not, write a `lal` line";
  }
  if (config.size !== 1 || !view.isVisible("scl")) return;
  const group = config.groups[0]!;
  if (group.isWriteQuorum((segment) => hasReported(view, segment, scn))) return;
  const holders = new Set(group.segments.filter((segment) => mayHaveHeld(view, segment, scn)));
  const silent = new Set(group.segments.filter((segment) => isSilent(view, segment)));
  if (group.isWriteQuorum((segment) => holders.has(segment) && !silent.has(segment))) {
    commits.whyDoubted ??=
      `${txn} is acknowledged while a segment has its SCN above its SCL, and ` +
      "no `write` tells which records lie between";
  } else (commits.unreported ??= new Map()).set(silent.size, { txn, scn, holders, silent });
}

/** An SCL does not fall: the first one that a segment reports bounds what it had before. */
export function noteFirstScl(view: View, { seg, lsn }: EventOf<"scl">): void {
  const { commits, config } = view;
  const { mayReportLess, beganEmpty } = view.segment(seg);
  for (const { txn, scn, holders, silent } of commits.unreported!.values()) {
    if (!silent.delete(seg) || lsn >= scn || mayReportLess || beganEmpty) continue;
    holders.delete(seg);
    if (config.groupOf(seg)?.isWriteQuorum((segment) => holders.has(segment)) !== false) continue;
    commits.whyDoubted ??=
      `${txn} is acknowledged before a write quorum has reported its SCN, and ` +
      `the first SCL of ${seg} after that is lower`;
  }
}

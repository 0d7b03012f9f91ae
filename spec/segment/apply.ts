/**
 * What a view learns when a segment receives, stores, acknowledges or reports a record.
 *
 * @module
 */
import { type Lsn, maxLsn, minLsn, NO_LSN, type SegmentId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { noteLoweredScl } from "../quorum/losses.ts";
import { MAX_INDEX, termIn } from "../recovery/record_names.ts";
import { countUnwritten } from "../forgetting.ts";
import type { View } from "../view.ts";
import { noteAckAboveGap } from "../writer/unproved_acks.ts";
import type { LoweredScl } from "./view.ts";

/** A record is in the memory of a segment. Only a `store` or an SCL takes it out of that queue. */
export function applyReceive(view: View, { seg, lsn }: EventOf<"receive">): void {
  const copy = view.segment(seg);
  if (view.config.declares("store") !== false) return copy.receive(lsn);
  if (!showsSclsOnly(view)) return;
  copy.receive(lsn);
  const { prev, pg } = view.log.record(lsn) ?? {};
  if (prev === undefined || prev <= view.log.chain(pg!)!.start) return;
  if (!copy.holds(prev) && !copy.incoming.has(prev)) takeBehindHole(view, seg, lsn);
}

/** A segment announces its SCL. Without `write` lines, one that stands still shows a hole. */
export function applyScl(view: View, event: EventOf<"scl">): void {
  const { seg, lsn } = event;
  const copy = view.segment(seg);
  view.terms?.replace(event);
  if (view.writes === 0) noteTermInScl(view, lsn);
  if (copy.incoming.size > 0 && showsSclsOnly(view)) {
    const isStuck = lsn === copy.scl && !view.isVisible("write");
    for (const received of copy.incoming) {
      if (received <= lsn) copy.incoming.delete(received);
      else if (isStuck) takeBehindHole(view, seg, received);
    }
  }
  const isLower = lsn < copy.scl;
  // It may stand still where no line has put it: at 0, or at the cut of a recovery.
  const { end = view.highestLsn } = view.chainOf(seg) ?? {};
  copy.hasRepeatedScl ||= lsn === copy.scl && (lsn === NO_LSN ? view.highestLsn : end) > lsn;
  copy.announce(lsn, confirmedBy(view, seg, lsn));
  view.reportedScls.report(seg, lsn);
  noteBehindStart(view, seg, lsn);
  if (isLower) noteLoweredScl(view);
}

/** How far a segment was shown to be complete before an SCL. Until it starts again, that may lag behind its stores. */
function confirmedBy(view: View, seg: SegmentId, scl: Lsn): Lsn {
  const copy = view.segment(seg);
  const isInDoubt = copy.mayReportLess ||
    !view.isVisible("store") && scl < (view.reportedScls.highestReported(seg) ?? scl);
  return isInDoubt ? maxLsn(copy.scl, view.held(seg).end(view.chainOf(seg)) ?? NO_LSN) : copy.scl;
}

function noteBehindStart(view: View, seg: SegmentId, scl: Lsn): void {
  const isEarly = view.writes > 0 && scl < view.log.start;
  if (isEarly && scl < (view.chainOf(seg)?.start ?? NO_LSN)) {
    view.behindStart.add(seg);
    // It was behind at the last answer, too.
    const { lastAcked } = view.commits;
    if (lastAcked) noteAckAboveGap(view, lastAcked, view.config.groupOf(seg)!.pg);
  } else if (view.behindStart.size > 0) view.behindStart.delete(seg);
}

/** Two LSNs such as `2/5` and `3/1` are of two terms, unless the lower half has run over. */
function noteTermInScl(view: View, lsn: Lsn): void {
  if (lsn <= MAX_INDEX) return;
  const { highest } = view.reportedScls;
  const lower = minLsn(lsn, highest);
  if (lower <= MAX_INDEX || termIn(lsn) === termIn(highest)) return;
  view.hasReportsOfTwoTerms ||= (lower & MAX_INDEX) < MAX_INDEX / 2n;
}

/** Are SCLs all that a trace tells of what is on the disks? */
export function showsSclsOnly({ config }: View): boolean {
  return config.declares("scl") === true && !config.declares("store") && !config.declares("ack");
}

/** No SCL can show that a record behind a hole is stored: it counts, and proves nothing. */
function takeBehindHole(view: View, seg: SegmentId, lsn: Lsn): void {
  view.segment(seg).receiveBehindHole(lsn);
  view.held(seg).add(lsn);
  view.durability.mayRestOnReports = true;
  if (view.writes === 0) countUnwritten(view);
}

/** A record is on the disk of a segment, from the writer or from a peer. */
export function applyStore(view: View, event: EventOf<"store" | "gossip">): void {
  const { kind, seg, lsn } = event;
  view.terms?.replace(event);
  const copy = view.segment(seg);
  const isFromNowhere = copy.beganEmpty && kind === "store" && view.isVisible("receive") &&
    !copy.incoming.has(lsn);
  copy.store(lsn, !isFromNowhere);
  view.reportedScls.add(seg, lsn);
  if (copy.lowered !== undefined && continuesScl(view, lsn, copy.lowered)) copy.confirm(lsn);
  // It may have filled its gap.
  if (view.behindStart.size > 0 && lsn <= view.log.start) view.behindStart.delete(seg);
  if (view.writes === 0) countUnwritten(view);
}

/** Is a record the next after an SCL that fell? Without its `write`, any may be that it had before. */
function continuesScl({ log }: View, lsn: Lsn, { from, to }: LoweredScl): boolean {
  const record = log.record(lsn);
  return record === undefined ? lsn <= from : record.prev <= to;
}

/** The writer has heard that a segment has a record, and every one up to an SCL. */
export function applyAck(view: View, event: EventOf<"ack">): void {
  const { seg, lsn, scl } = event;
  view.terms?.replace(event);
  const acked = view.acks.of(seg);
  acked.raise(scl);
  acked.add(lsn);
  view.reportedScls.report(seg, scl, lsn);
  noteBehindStart(view, seg, scl);
  view.segments.get(seg)?.acknowledge(scl);
  if (seg === (view.lastWriteBy ?? view.instances.writer)) view.hasOwnAck = true;
  if (view.hasForgotten) view.trustReportedScl(seg, scl);
  if (view.writes > 0) return;
  countUnwritten(view);
  if (event.vepoch === undefined) return;
  view.hasReportsOfTwoTerms ||= event.vepoch !== (view.firstAckEpoch ??= event.vepoch);
}

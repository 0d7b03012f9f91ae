/**
 * What a view learns when a segment stores or acknowledges a record.
 *
 * @module
 */
import type { EventOf } from "../../traces/mod.ts";
import { countUnwritten, type View } from "../view.ts";

/** A record is on the disk of a segment, from the writer or from a peer. */
export function applyStore(view: View, { kind, seg, lsn }: EventOf<"store" | "gossip">): void {
  view.terms?.replace(seg, lsn);
  const copy = view.segment(seg);
  const isFromNowhere = copy.beganEmpty && kind === "store" && view.isVisible("receive") &&
    !copy.incoming.has(lsn);
  copy.store(lsn, !isFromNowhere);
  view.reportedScls.add(seg, lsn);
  if (view.writes === 0) countUnwritten(view);
}

/** The writer has heard that a segment has a record, and every one up to an SCL. */
export function applyAck(view: View, { seg, lsn, scl }: EventOf<"ack">): void {
  view.terms?.replace(seg, lsn);
  const acked = view.acks.of(seg);
  acked.raise(scl);
  acked.add(lsn);
  view.reportedScls.report(seg, scl, lsn);
  view.segments.get(seg)?.acknowledge(scl);
  if (view.hasForgotten) view.trustReportedScl(seg, scl);
  if (view.writes === 0) countUnwritten(view);
}

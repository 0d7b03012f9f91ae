/**
 * Whether the segments that answer a read hold every durable record. A recovery depends on that.
 *
 * @module
 */
import {
  type Group,
  isAnnulled,
  type Lsn,
  meets,
  type PgId,
  type QuorumRule,
  type SegmentId,
} from "../../model/basics.ts";
import type { View } from "../view.ts";
import type { LogRecord } from "../writer/log.ts";
import {
  areMemberEpochsVisible,
  firstGapOf,
  knownScl,
  pgclByScls,
  wasDurableIn,
} from "./durability.ts";
import type { GroupConfig } from "./view.ts";

/**
 * For each durable record of a group that a read of the next membership may miss, the members of
 * that one that may be without it; all of them where it cannot be seen who has what.
 */
export function* segmentsWithoutRecord(
  view: View,
  group: GroupConfig,
  { members, read }: Group,
): Generator<readonly SegmentId[]> {
  const copies = members.map(({ segment }) => segment);
  const chain = view.log.chain(group.pg);
  const without = (lsn: Lsn) => copies.filter((copy) => !view.holds(copy, lsn));
  if (view.log.wentBackToForgotten) {
    view.log.miss();
    if (chain === undefined) return;
  }
  if (!view.areHoldersVisible()) {
    yield copies;
  } else if (chain === undefined && !view.isVisible("scl") && !view.isVisible("ack")) {
    // Stores alone do not tell in which order records were written: ask for the last of each segment.
    for (const lsn of group.segments.map((segment) => view.held(segment).ceiling)) {
      if (group.isWriteQuorum((seg) => view.holds(seg, lsn))) yield without(lsn);
    }
  } else if (chain === undefined) {
    const point = pgclByScls(view, group);
    yield copies.filter((copy) => knownScl(view, copy) < point);
  } else {
    for (const { lsn } of view.oldRecordsLacked(group.pg, copies)) yield without(lsn);
    let at = firstGapOf(view, chain, copies, (lacking) => meets(read, lacking, members));
    for (; at !== undefined; at = at.next) {
      if (view.durability.isDurable(at)) yield without(at.lsn);
    }
  }
}

/** The read rule of each current membership. */
export function readRules({ read }: Pick<Group, "read">): readonly QuorumRule[] {
  return "or" in read ? read.or : [read];
}

/** A durable record that a read may miss, and who has it. */
export interface UnreadableRecord {
  readonly record: LogRecord;
  /** The members that hold it. */
  readonly holders: readonly SegmentId[];
}

/**
 * The first durable record of a group that a read by this rule may miss; undefined if every read
 * finds all of them. Two kinds of records are skipped: those that reached an old quorum before a
 * record below them did, since VCL cannot have passed them; and those that a recovery of an epoch
 * below `before` annulled on some segment.
 */
export function firstUnreadable(
  view: View,
  pg: PgId,
  { members }: Pick<Group, "members">,
  rule: QuorumRule,
  before = Infinity,
): UnreadableRecord | undefined {
  const chain = view.log.chain(pg);
  const names = members.map(({ segment }) => segment);
  const missed = (record: LogRecord) => {
    const lacking = names.filter((copy) =>
      !view.holds(copy, record.lsn) && !hasRightlyDropped(view, copy, record.lsn)
    );
    if (!meets(rule, lacking, members) || isAnnulledOnSome(view, names, record, before)) {
      return undefined;
    }
    return { record, holders: names.filter((copy) => !lacking.includes(copy)) };
  };
  const old = view.oldRecordsLacked(pg, names).map(missed).find(Boolean);
  if (old !== undefined) return old;
  let first = chain && firstGapOf(view, chain, names, (lacking) => meets(rule, lacking, members));
  while (first !== undefined && missed(first) === undefined) first = first.next;
  if (first === undefined) return undefined;
  if (isCountedOn(view, first)) return missed(first);
  if (!first.acked && firstMembershipWithRecord(view, first, 0) === undefined) return undefined;
  let nth = 0;
  for (let at = chain?.first; at !== undefined; at = at.next) {
    const by = firstMembershipWithRecord(view, at, nth);
    if (by === undefined && !at.acked && !isCountedOn(view, at)) return undefined;
    nth = by ?? nth;
    if (at === first) break;
  }
  return missed(first);
}

/**
 * Did a segment have a record until it was told to annul it, with reason? A durable record goes if
 * a lower one of the volume, or the end of its mini-transaction, is not durable.
 */
function hasRightlyDropped(view: View, segment: SegmentId, lsn: Lsn): boolean {
  const copy = view.segment(segment);
  return copy.everHeld(lsn) && !copy.merelyReports(lsn) &&
    lsn > (view.durableCpl() ?? view.durability.volumePoint());
}

/** Has an announced point passed a record, so that somebody relies on it? */
function isCountedOn({ points, recoveries }: View, { lsn, pg }: LogRecord): boolean {
  const { vcl, vdl } = points;
  return [points.pgcl(pg), vcl, vdl, recoveries.vdl].some((point) => lsn <= point);
}

/** Was it annulled on some segment by a recovery that may not have finished? */
function isAnnulledOnSome(
  view: View,
  names: readonly SegmentId[],
  { lsn }: LogRecord,
  before: number,
): boolean {
  return names.some((copy) => {
    const { vepoch = before, ranges = [] } = view.segment(copy).knownAnnulments ?? {};
    return vepoch < before && isAnnulled(ranges, lsn);
  });
}

/**
 * The number of the first membership, from the n-th on, in which a record was durable; undefined if
 * there is none. Where no event tells epochs, the current rules decide, or those that were in force
 * when the record became durable.
 */
function firstMembershipWithRecord(
  view: View,
  record: LogRecord,
  from: number,
): number | undefined {
  const { pg, lsn } = record;
  const past = view.config.past(pg);
  if (areMemberEpochsVisible(view, pg)) {
    const nth = past.findIndex((stood, at) => at >= from && wasDurableIn(view, record, stood));
    if (nth >= 0) return nth;
  } else if (!record.isEarly && view.durability.isDurable(record)) return from;
  const isNow = view.config.group(pg)!.isWriteQuorum((copy) => view.everHeld(copy, lsn));
  return isNow ? past.length : undefined;
}

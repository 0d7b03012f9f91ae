/**
 * What takes away the last copies of a record that somebody relies on: a lost disk, a truncation, a
 * change of members, or a writer that goes on without the record.
 *
 * @module
 */
import { type Lsn, meets, type SegmentId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import {
  checkAll,
  type EventChecks,
  type Finding,
  formatSet,
  introduceR,
  listNames,
  type Violation,
  violation,
} from "../invariant.ts";
import type { View } from "../view.ts";
import { type GroupLog, LogRecord } from "../writer/log.ts";

/** What somebody relies on: every record up to a point is to stay. */
export interface Reliance {
  /** The point; undefined while nobody relies on anything. */
  upto(view: View): Lsn | undefined;
  /** Why, such as `t1 was acknowledged with SCN 4`. */
  fact(view: View): string;
  /** Whom a loss deceives, such as `the client of t1 was told that its commit is durable`. */
  promise(view: View): string;
}

/** The events that can take the last copies of a record away. */
type LossEvent = EventOf<"disk-loss" | "discard" | "truncate" | "group" | "write">;

/** A record that an event takes away. */
interface LostRecord {
  readonly record: LogRecord;
  /** What takes it away. */
  readonly what: string;
  /** Who is without it then, and why nobody finds it. */
  readonly why: string;
  /** The field of the event to blame. */
  readonly field: string;
}

/**
 * For each event that can take copies away: does what somebody relies on stay where a read quorum
 * finds it? No check is counted, for one was when somebody began to rely on it.
 */
export function checkNothingIsLost(reliance: Reliance): EventChecks {
  const kinds = ["disk-loss", "discard", "truncate", "group", "write"] as const;
  return checkAll(kinds, (view, event): Finding => {
    const upto = reliance.upto(view);
    const lost = upto === undefined ? undefined : findLost(view, event, upto);
    return lost === undefined ? 0 : describeLoss(view, lost, reliance);
  });
}

function describeLoss(
  view: View,
  { record, what, why, field }: LostRecord,
  reliance: Reliance,
): Violation {
  const { pg, lsn } = record;
  const fact = reliance.fact(view);
  const holders = view.config.group(pg)?.segments.filter((segment) => mayHold(view, segment, lsn));
  return violation(field)`
    ${what} LSN ${lsn}, and ${fact}
    given: ${introduceR(record)}
    given: ${fact}, so R was to stay
    given: the members of ${pg} that held R until now: ${listNames(holders ?? [])}
    so: ${why}
    so: a recovery need not find R, and what lies above it goes with it
    so: ${reliance.promise(view)}`;
}

function findLost(view: View, event: LossEvent, upto: Lsn): LostRecord | undefined {
  switch (event.kind) {
    case "disk-loss":
      return lostWithDisk(view, event.node, upto, "node");
    case "discard":
      return lostWithDisk(view, event.seg, upto, "seg");
    case "truncate":
      return lostByTruncation(view, event, upto);
    case "group":
      return lostByChange(view, event, upto);
    case "write":
      return writtenOver(view, event, upto);
  }
}

/** The loss of a disk takes what no other member has. As many as a quorum can do without, it can. */
function lostWithDisk(
  view: View,
  node: SegmentId,
  upto: Lsn,
  field: string,
): LostRecord | undefined {
  const group = view.config.groupOf(node);
  const chain = group && view.log.chain(group.pg);
  if (chain === undefined || !view.areHoldersVisible()) return undefined;
  const record = firstOnNone(view, chain, group!.segments.filter((seg) => seg !== node), upto);
  if (record === undefined || !mayHold(view, node, record.lsn)) return undefined;
  const why = `no other member of ${group!.pg} has R, and no read quorum finds it any more`;
  return { record, what: `The disk of ${node} was the last with`, why, field };
}

/**
 * Who is told that a record is annulled says so to a recovery. Together with those that never had the
 * record that may be a read quorum. A segment that came back empty knows that it has to be filled,
 * which helps as long as another has the record.
 */
function lostByTruncation(
  view: View,
  { seg, from, to }: EventOf<"truncate">,
  relied: Lsn,
): LostRecord | undefined {
  if (relied <= from || !view.areHoldersVisible()) return undefined;
  const group = view.config.groupOf(seg);
  const chain = group && view.log.chain(group.pg);
  const upto = relied < to ? relied : to;
  let record = chain && firstAbove(view, chain, from, relied);
  while (record !== undefined && !view.holds(seg, record.lsn)) record = record.next;
  if (record === undefined || record.lsn > upto) return undefined;
  const { lsn } = record;
  const { segments } = group!;
  const lacking = segments.filter((segment) => segment === seg || !mayHold(view, segment, lsn));
  const without = lacking.length === segments.length ? lacking : lacking.filter((segment) => {
    const copy = view.segment(segment);
    return segment === seg || !copy.beganEmpty || copy.wasToldToAnnul(lsn);
  });
  if (!meets(group!.read, without, group!.members)) return undefined;
  const why = `${formatSet(without)} meet the read rule of ${group!.pg}, and none of them has R`;
  return { record, what: `${seg} is told to annul`, why, field: "from" };
}

/** Those that are members no more are not asked. */
function lostByChange(
  view: View,
  { pg, members }: EventOf<"group">,
  upto: Lsn,
): LostRecord | undefined {
  const before = view.config.group(pg);
  const chain = view.log.chain(pg);
  // What a newcomer got from its peers is not seen where only acknowledgements are.
  if (before === undefined || !(view.isVisible("store") || view.isVisible("scl"))) return undefined;
  const now = members.map(({ segment }) => segment);
  const gone = before.segments.filter((segment) => !now.includes(segment));
  if (gone.length === 0 || chain === undefined) return undefined;
  const record = firstOnNone(view, chain, now, upto);
  if (record === undefined || !gone.some((segment) => view.holds(segment, record.lsn))) {
    return undefined;
  }
  const why = `none of ${listNames(now)} has R, and no read quorum of them finds it`;
  return { record, what: `Group ${pg} is left without`, why, field: "members" };
}

/** A writer that links a record to an earlier one than the last goes on without those between. */
function writtenOver(
  view: View,
  { lsn, pg, prev }: EventOf<"write">,
  upto: Lsn,
): LostRecord | undefined {
  const chain = view.log.chain(pg);
  if (chain === undefined || prev === chain.end) return undefined;
  const fork = view.terms?.areUsed ? view.terms.forkOf(prev) : prev;
  const record = fork < upto ? firstAbove(view, chain, fork, upto) : undefined;
  if (record === undefined || record.lsn > upto) return undefined;
  const why = `LSN ${lsn} links back to LSN ${prev}: who follows the links does not find R`;
  return { record, what: "The writer goes on without", why, field: "prev" };
}

/**
 * The first record of a group above a point. One record stands for all that are forgotten: that at
 * `upto`, on which somebody relies, or else the last of them.
 */
function firstAbove({ log }: View, chain: GroupLog, point: Lsn, upto: Lsn): LogRecord | undefined {
  const { lastForgotten, floor, first, start } = chain;
  if (point > floor) {
    const record = log.record(point);
    return record !== undefined && record.pg === first?.pg ? record.next : chain.above(point)[0];
  }
  if (point === floor || lastForgotten === undefined) return first;
  // Of several groups it is not remembered which one had the LSN.
  if (upto >= floor || upto <= start || log.chains.size > 1) return lastForgotten;
  return new LogRecord({ lsn: upto, pg: lastForgotten.pg, prev: point, cpl: true });
}

/**
 * The first record of a group, up to a point, that none of these segments has. The search begins
 * where the longest unbroken chain among them ends, so that it costs what is out of order.
 */
function firstOnNone(
  view: View,
  chain: GroupLog,
  segments: readonly SegmentId[],
  upto: Lsn,
): LogRecord | undefined {
  let at = firstAbove(view, chain, chain.start, upto);
  for (const segment of segments) {
    const missing = view.held(segment).firstMissing(chain);
    if (missing === undefined) return undefined;
    if (missing !== chain.lastForgotten && missing.lsn > at!.lsn) at = missing;
  }
  for (; at !== undefined && at.lsn <= upto; at = at.next) {
    const { lsn } = at;
    if (!segments.some((segment) => mayHold(view, segment, lsn))) return at;
  }
  return undefined;
}

/**
 * Where no store can be seen, a recovery may have written back what it kept, to any member. An election
 * writes nothing back; and once a write quorum has reported a record by SCLs, these tell who has it.
 */
function mayHold(view: View, segment: SegmentId, lsn: Lsn): boolean {
  if (view.holds(segment, lsn)) return true;
  if (lsn > view.recoveries.vdl || view.isVisible("store") || view.terms?.areUsed) return false;
  const [copy, group] = [view.segment(segment), view.config.groupOf(segment)];
  const isReported = view.isVisible("scl") && group !== undefined &&
    group.isWriteQuorum((member) => view.everHeld(member, lsn));
  return !isReported && !copy.beganEmptyAfter(view.recoveries.end) && !copy.wasToldToAnnul(lsn);
}

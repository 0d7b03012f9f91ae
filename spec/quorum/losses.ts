/**
 * What takes away the last copies of a record that somebody relies on: a lost disk, a truncation, a
 * change of members, or a writer that goes on without the record.
 *
 * @module
 */
import {
  type Lsn,
  maxLsn,
  meets,
  type Member,
  minLsn,
  NO_LSN,
  type PgId,
  type SegmentId,
} from "../../model/basics.ts";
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
import { areLeadersTold } from "../recovery/elections.ts";
import { oldCommitsIn } from "../recovery/old_commits.ts";
import { plainLsn } from "../recovery/terms.ts";
import type { RecordSet } from "../segment/record_set.ts";
import type { View } from "../view.ts";
import { type GroupLog, LogRecord } from "../writer/log.ts";
import { floorOfHeld, isBehindStart, mayHold, unseenRecord } from "./durability.ts";
import { type GroupConfig, readSegments } from "./view.ts";

/** A promise that every record up to a point survives. */
export interface Reliance {
  /** The point; undefined while nobody relies on anything. */
  upto(view: View): Lsn | undefined;
  /** Why, such as `t1 was acknowledged with SCN 4`. */
  fact(view: View): string;
  /** The promise in words, such as `the client of t1 was told that its commit is durable`. */
  promise(view: View): string;
}

/** The events that can take the last copies of a record away. */
type LossEvent = EventOf<"disk-loss" | "discard" | "truncate" | "scl" | "group" | "write" | "end">;

/** A record that an event takes away. */
interface LostRecord {
  readonly record: LogRecord;
  /** What takes it away. */
  readonly what: string;
  /** Which segments lack it then, and why no read finds it. */
  readonly why: string;
  /** The field of the event to blame. */
  readonly field?: string;
}

/**
 * For each event that can remove copies: does a read quorum still find every promised record? It
 * counts no check, since one was counted when the promise was made.
 */
export function checkNothingIsLost(reliance: Reliance): EventChecks {
  const kinds = ["disk-loss", "discard", "truncate", "scl", "group", "write", "end"] as const;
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
    case "scl":
      return lostByLowerScl(view, event, upto);
    case "group":
      return lostByChange(view, event, upto);
    case "write":
      return writtenOver(view, event, upto);
    case "end":
      return view.config.groups.map((group) => lostByRestarts(view, group, upto)).find(Boolean);
  }
}

/** A lost disk loses the records that no other member has. */
function lostWithDisk(
  view: View,
  node: SegmentId,
  upto: Lsn,
  field: string,
): LostRecord | undefined {
  const group = view.config.groupOf(node);
  if (group === undefined || !view.areHoldersVisible()) return undefined;
  const others = group.segments.filter((seg) => seg !== node);
  const record = firstOnNone(view, group.pg, others, { above: floorOfHeld(view, node), upto });
  if (record === undefined) return undefined;
  const isFromBefore = record.lsn <= (view.log.chain(group.pg) ?? view.log).start &&
    !view.segment(node).beganEmpty;
  if (!isFromBefore && !mayHold(view, node, record.lsn)) return undefined;
  const why = `no other member of ${group.pg} has R, and no read quorum finds it any more`;
  return { record, what: `The disk of ${node} was the last with`, why, field };
}

/** An SCL that falls without a restart shows a truncation that no line tells of. */
function lostByLowerScl(
  view: View,
  { seg, lsn }: EventOf<"scl">,
  upto: Lsn,
): LostRecord | undefined {
  const { scl, mayReportLess } = view.segment(seg);
  const top = minLsn(scl, upto);
  if (lsn >= top || mayReportLess || mayHaveDiverged(view, seg, lsn)) return undefined;
  const [group, chain] = [view.config.groupOf(seg), view.chainOf(seg)];
  const record = chain ? firstAbove(view, chain, lsn, upto) : unseenRecord(view, upto);
  if (group === undefined || record === undefined || record.lsn > top) return undefined;
  const lacking = group.segments.filter((other) => {
    const { hasTakenBack, scl } = view.segment(other);
    return other === seg || !mayHold(view, other, record.lsn) || hasTakenBack && scl < record.lsn;
  });
  const without = reportingMissing(view, group, lacking, seg, record.lsn);
  if (!meets(group.read, without, group.members)) return undefined;
  const why = `${formatSet(without)} meet the read rule of ${group.pg}, and none of them has R`;
  return { record, what: `${seg} takes back its SCL, and with it`, why, field: "lsn" };
}

/** A segment that starts again may report less for a while. Once nothing is in flight, that is all it has. */
function lostByRestarts(view: View, group: GroupConfig, upto: Lsn): LostRecord | undefined {
  const chain = view.log.chain(group.pg);
  const scls = group.segments.map((seg) => view.segment(seg).lowered?.to ?? view.segment(seg).scl);
  const record = chain
    ? firstAbove(view, chain, maxLsn(...scls), upto)
    : view.config.size === 1 && new LogRecord({ lsn: upto, pg: group.pg, prev: NO_LSN, cpl: true });
  if (!record || record.lsn > upto) return undefined;
  const { lsn } = record;
  const had = group.members.filter(({ segment }) => mayHold(view, segment, lsn));
  const isGone = ({ segment, az }: Member) =>
    view.segment(segment).hasUnsaid(lsn) && !view.faults.isDown(segment, az);
  // Without a restart, an SCL that falls is found at its own line, or is merely an old report.
  const hasRestarted = ({ segment }: Member) => view.segment(segment).lowered!.isByRestart;
  if (!had.every(isGone) || !had.some(hasRestarted)) return undefined;
  const why = "nothing is in flight any more, and the last SCL of each of them is below R";
  return { record, what: `The members of ${group.pg} have come back without`, why };
}

/**
 * May what a segment takes back above an LSN be of another leader's log? Without `write` lines it may,
 * unless the quorum of the last commit needs it.
 */
export function mayHaveDiverged(view: View, seg: SegmentId, lsn: Lsn): boolean {
  if (!view.terms?.areUsed || view.isVisible("truncate") || view.isVisible("write")) return false;
  const { scn = NO_LSN } = view.commits.lastAcked ?? {};
  const hasReported = (other: SegmentId) =>
    other !== seg && (view.reportedScls.highestReported(other) ?? scn) >= scn;
  return lsn >= scn || view.config.groupOf(seg)?.isWriteQuorum(hasReported) !== false;
}

/** A segment that truncated a record reports it as missing to a recovery. */
function lostByTruncation(
  view: View,
  { seg, from, to }: EventOf<"truncate">,
  relied: Lsn,
): LostRecord | undefined {
  if (relied <= from) return undefined;
  const group = view.config.groupOf(seg);
  if (group === undefined) return undefined;
  const lost = (record: LogRecord, annulledOn?: ReadonlySet<SegmentId>) => {
    const holds = (member: SegmentId) =>
      !annulledOn?.has(member) && mayHold(view, member, record.lsn);
    if (!holds(seg)) return undefined;
    const lacking = group.segments.filter((member) => member === seg || !holds(member));
    const without = reportingMissing(view, group, lacking, seg, record.lsn);
    if (!meets(group.read, without, group.members)) return undefined;
    const why = `${formatSet(without)} meet the read rule of ${group.pg}, and none of them has R`;
    return { record, what: `${seg} is told to annul`, why, field: "from" };
  };
  const chain = view.log.chain(group.pg);
  const upto = minLsn(relied, to);
  let record = chain ? firstAbove(view, chain, from, relied) : unseenRecord(view, relied);
  for (; record !== undefined && record.lsn <= upto; record = record.next) {
    const found = lost(record);
    if (found !== undefined) return found;
  }
  // With terms, a range that a segment was told long ago may name other records by now.
  const old = chain && !view.terms?.areUsed ? view.log.forgottenAfter(group.pg, from) : undefined;
  const found = old && old.lsn <= upto
    ? lost(old, new Set(group.segments.filter((it) => view.segment(it).knowsAnnulled(old.lsn))))
    : undefined;
  if (found !== undefined || view.config.size > 1) return found;
  return oldCommitsIn(view, { from, to: upto }).values().map(({ txn, scn, annulledOn }) =>
    lost(new LogRecord({ lsn: scn, pg: group.pg, prev: from, cpl: true, commits: txn }), annulledOn)
  ).find(Boolean);
}

/**
 * The segments that report a record as missing once `seg` has truncated it. A segment that came back
 * empty knows that it must be refilled, which helps as long as another has the record.
 */
function reportingMissing(
  view: View,
  { segments }: GroupConfig,
  lacking: readonly SegmentId[],
  seg: SegmentId,
  lsn: Lsn,
) {
  return lacking.length === segments.length ? lacking : lacking.filter((segment) => {
    const copy = view.segment(segment);
    return segment === seg || !copy.beganEmpty || copy.knowsAnnulled(lsn);
  });
}

/** A recovery asks neither former members nor those that the read rule leaves out. */
function lostByChange(
  view: View,
  event: EventOf<"group">,
  upto: Lsn,
): LostRecord | undefined {
  const { pg, members } = event;
  const before = view.config.group(pg);
  if (before === undefined || !view.isHydrationVisible()) return undefined;
  const now = readSegments(event);
  const isMember = (seg: SegmentId) => members.some(({ segment }) => segment === seg);
  const asked = readSegments(before);
  const gone = before.segments.filter((seg) =>
    !isMember(seg) || asked.includes(seg) && !now.includes(seg)
  );
  const record = firstOnNone(view, pg, now, { above: NO_LSN, upto });
  if (record === undefined || !gone.some((segment) => view.holds(segment, record.lsn))) {
    return undefined;
  }
  const why = `none of ${listNames(now)} has R, and no read quorum of them finds it`;
  return gone.every(isMember)
    ? { record, what: `The read quorums of group ${pg} are left without`, why, field: "read" }
    : { record, what: `Group ${pg} is left without`, why, field: "members" };
}

/** A writer that links a record to an earlier one than the last goes on without those between. */
function writtenOver(
  view: View,
  { lsn, pg, prev }: EventOf<"write">,
  upto: Lsn,
): LostRecord | undefined {
  const chain = view.log.chain(pg);
  if (prev === chain?.end) return undefined;
  const fork = view.terms?.areUsed ? view.terms.forkOf(prev) : prev;
  if (fork >= upto) return undefined;
  const record = chain ? firstAbove(view, chain, fork, upto) : heldBeforeFirstWrite(view, pg, upto);
  if (record === undefined || record.lsn > upto) return undefined;
  const why = `LSN ${lsn} links back to LSN ${prev}: who follows the links does not find R`;
  return { record, what: "The writer goes on without", why, field: "prev" };
}

/** A record from before the trace that a segment of the only group has reported. */
function heldBeforeFirstWrite(view: View, pg: PgId, lsn: Lsn): LogRecord | undefined {
  const isHeld = view.config.size === 1 &&
    view.config.group(pg)?.segments.some((segment) => view.holds(segment, lsn));
  return isHeld ? new LogRecord({ lsn, pg, prev: NO_LSN, cpl: true }) : undefined;
}

/**
 * The first record of a group above a point. One record stands for all that are forgotten or from
 * before the trace: that at `upto`, on which somebody relies, or else the last of them.
 */
function firstAbove(view: View, chain: GroupLog, point: Lsn, upto: Lsn): LogRecord | undefined {
  const { log, config } = view;
  const { lastForgotten, floor, first, start } = chain;
  if (upto <= start) {
    // Any of several groups may have had the LSN, even one that is not written to since.
    if (config.size !== 1) return undefined;
    return new LogRecord({ lsn: upto, pg: config.groups[0]!.pg, prev: point, cpl: true });
  }
  if (point > floor) {
    const record = log.record(point);
    return record !== undefined && record.pg === first?.pg ? record.next : chain.firstAbove(point);
  }
  if (point === floor || lastForgotten === undefined) return first;
  // Of several groups it is not remembered which one had the LSN.
  if (upto >= floor || log.chains.size > 1 && log.isForgotten(upto)) return lastForgotten;
  return new LogRecord({ lsn: upto, pg: lastForgotten.pg, prev: point, cpl: true });
}

/**
 * The first record of a group, between two points, that none of these segments has. The search starts at
 * the end of their longest unbroken chain, so it visits only records that are out of order.
 */
function firstOnNone(
  view: View,
  pg: PgId,
  segments: readonly SegmentId[],
  { above, upto }: { readonly above: Lsn; readonly upto: Lsn },
): LogRecord | undefined {
  const chain = view.log.chain(pg);
  const isHeld = (lsn: Lsn) => segments.some((segment) => mayHold(view, segment, lsn));
  if (upto <= (chain ?? view.log).start && view.config.size === 1) {
    // A disk has what was written before the trace began, unless it is new or reports less.
    const isGone = segments.every((segment) =>
      view.segment(segment).beganEmpty
        ? !mayHold(view, segment, upto)
        : !view.isVisible("store") && view.reportedScls.highestReported(segment)! < upto
    );
    return isGone ? new LogRecord({ lsn: upto, pg, prev: NO_LSN, cpl: true }) : undefined;
  }
  // The first record of the trace links to one that none of them has, by their own word.
  const isBehind = (segment: SegmentId) =>
    view.segment(segment).beganEmpty
      ? !mayHold(view, segment, chain!.start)
      : isBehindStart(view, segment);
  if (chain && view.behindStart.size > 0 && !view.isVisible("store") && segments.every(isBehind)) {
    return new LogRecord({ lsn: chain.start, pg, prev: NO_LSN, cpl: true });
  }
  if (chain === undefined) {
    const isLeft = isHeld(upto) || mayBeFromBefore(view, pg, segments, upto);
    return isLeft ? undefined : unseenRecord(view, upto);
  }
  if (!segments.some((segment) => view.held(segment).isKnown(chain))) {
    const old = view.oldRecordsLacked(pg, segments, upto)
      .find(({ lsn }) => lsn > above && !isHeld(lsn));
    if (old !== undefined) return old;
  }
  let at = firstAbove(view, chain, above, upto);
  if (at === undefined) return undefined;
  for (const segment of segments) {
    const missing = view.held(segment).firstMissing(chain);
    if (missing === undefined) return undefined;
    if (missing !== chain.lastForgotten && missing.lsn > at.lsn) at = missing;
  }
  for (; at !== undefined && at.lsn <= upto; at = at.next) {
    if (!isHeld(at.lsn)) return at;
  }
  return undefined;
}

/** Where no write quorum is shown to have had a record, the rest may have it from before the trace. */
function mayBeFromBefore(view: View, pg: PgId, segments: readonly SegmentId[], lsn: Lsn): boolean {
  const mayHaveIt = (seg: SegmentId) =>
    (view.reportedScls.highestReported(seg) ?? lsn) >= lsn && !view.segment(seg).beganEmpty;
  return segments.some(mayHaveIt) &&
    !view.config.group(pg)!.isWriteQuorum((seg) => view.everHeld(seg, lsn));
}

/** The members without a record, if they are a read quorum and one of them was told to annul it. */
export function truncatedReadQuorum(view: View, lsn: Lsn): readonly SegmentId[] | undefined {
  const record = view.isVisible("truncate")
    ? view.log.record(lsn) ?? unseenRecord(view, lsn)
    : undefined;
  const group = record && view.config.group(record.pg);
  const lacks = (seg: SegmentId) => !mayHold(view, seg, lsn) && !view.segment(seg).beganEmpty;
  if (!group?.isReadQuorum(lacks)) return undefined;
  const without = group.segments.filter(lacks);
  return without.some((seg) => view.segment(seg).knowsAnnulled(lsn)) ? without : undefined;
}

/** Why the records up to a point may be lost at the end of a trace, though no line is to blame. */
export function whyPerhapsLost(view: View, upto: Lsn | undefined): string | undefined {
  const { config, log } = view;
  if (upto === undefined) return undefined;
  const unseen = whyRecordsUnknown(view) ?? view.whyTakenBack;
  if (unseen !== undefined) return unseen;
  for (const group of config.groups) {
    const { pg } = group;
    const segments = readSegments(group);
    const chain = log.chain(pg);
    if (lacksEarlierRecords(view, group, upto)) {
      return `each member of group ${pg} began empty or is behind, and none is shown to have got what ` +
        "was written before the first record that the judge knows";
    }
    const lsn = chain?.endUpto(upto) ?? unseenRecord(view, upto)?.lsn;
    if (lsn === undefined) continue;
    const isInDoubt = view.areHoldersVisible()
      ? [lsn, ...firstUnproved(view, group, lsn)].some((old) =>
        !segments.some((segment) => surelyHolds(view, segment, old))
      )
      : segments.every((segment) => view.segment(segment).merelyReports(lsn));
    if (isInDoubt) {
      return `no read quorum of group ${pg} is shown to have all that clients rely on: members that came ` +
        "back empty or fell behind may have got it in a way that the trace does not show";
    }
    if (config.unseen.length > 0 && isOnUnseenOnly(view, group, lsn)) {
      return `a read quorum of group ${pg} lacks what clients rely on, unless ${
        listNames(config.unseen)
      } has it, of which nothing is shown`;
    }
    if (!group.fullSegments.some((full) => hasBlocks(view, full, lsn)) && hasTails(group)) {
      return `each full segment of group ${pg} came back empty, and none is shown to have its blocks ` +
        "again: tail segments keep only the log";
    }
    const leader = view.terms?.leader === "replaced" ? view.instances.writer : undefined;
    if (leader !== undefined && !canReach(view, group, leader, lsn)) {
      return `${leader} has taken over, and is not shown to have all that clients rely on`;
    }
    const rival = electableWithout(view, lsn, view.durability.volumePoint());
    if (rival) {
      return `${rival} lacks what clients rely on, and has a later term by which it may be elected`;
    }
  }
  return undefined;
}

/**
 * Of each member, the first record up to a point that it lacks or, if it began empty, is not shown to
 * have got again; without `write` lines, the last one that it may lack.
 */
function firstUnproved(view: View, { pg, segments }: GroupConfig, upto: Lsn): Lsn[] {
  const { log } = view;
  const chain = log.chain(pg);
  const firstLacked = (records: RecordSet, last: Lsn) => {
    if (chain === undefined) return last;
    const [gap] = records.oldGaps(log, chain);
    const first = gap === undefined
      ? chain.between(chain.floor, last).find(({ lsn }) => !records.has(lsn))
      : log.forgottenAfter(pg, gap);
    return first && first.lsn <= last ? first.lsn : [];
  };
  return segments.flatMap((segment) => {
    const { refilled, emptySince } = view.segment(segment);
    return [
      refilled === undefined ? [] : firstLacked(refilled, minLsn(upto, emptySince)),
      firstLacked(view.held(segment), upto),
    ].flat();
  });
}

/** Is each disk gone that had the records of a group from before the trace, with no copy shown? */
function lacksEarlierRecords(view: View, group: GroupConfig, upto: Lsn): boolean {
  const chain = view.log.chain(group.pg);
  const isUntold = !view.isVisible("write") && view.config.size > 1;
  const last = isUntold ? upto : minLsn(upto, (chain ?? view.log).start);
  return last > NO_LSN && readSegments(group).every((segment) => {
    const { refilled } = view.segment(segment);
    if (refilled === undefined) return isBehindStart(view, segment);
    // Of a group that was not written to since, the last record is not known.
    return (chain ? !refilled.has(last) : refilled.ceiling === NO_LSN);
  });
}

/** Would a read quorum miss a record, if the segments that are not shown lacked it? */
function isOnUnseenOnly(view: View, group: GroupConfig, lsn: Lsn): boolean {
  const lacks = (seg: SegmentId) =>
    view.config.unseen.includes(seg) || !mayHold(view, seg, lsn) && !view.segment(seg).beganEmpty;
  return group.isReadQuorum(lacks);
}

/** Where a new leader may give an LSN again, only `write` lines tell which record a report means. */
export function whyRecordsUnknown(view: View): string | undefined {
  if (view.isVisible("write")) return undefined;
  const { terms, recoveries } = view;
  const mayBeReused = terms?.areUsed
    ? recoveries.vepoch > 0 || terms.hasLeaderChanged || !areLeadersTold(view)
    : view.hasReportsOfTwoTerms && !view.isVisible("recovery") && view.config.lal === undefined;
  return mayBeReused
    ? "a new leader may have written over a commit, and the trace does not show `write`"
    : undefined;
}

/** A segment stores a record that the leader lacks: does it take the place of a commit? */
export function noteOlderTermStored(view: View, { seg, lsn }: EventOf<"store" | "gossip">): void {
  const { scn = NO_LSN } = view.commits.lastAcked ?? {};
  if (view.terms?.absent(lsn) && plainLsn(lsn) <= plainLsn(scn) && view.holds(seg, scn)) {
    view.whyTakenBack ??= `${seg} has stored a record of a deposed leader in the place of a commit`;
  }
}

/** A segment reports a lower SCL than before: is any left that is shown to have what was promised? */
export function noteLoweredScl(view: View): void {
  if (!view.isVisible("write")) {
    view.whyTakenBack ??= whyPerhapsLost(view, view.commits.lastAcked?.scn);
  }
}

/** A leader takes over, and neither `recovery` nor `write` shows its log: may it lack the last commit? */
export function noteUnseenElection(view: View, leader?: string): void {
  const { config, commits: { lastAcked } } = view;
  if (lastAcked === undefined || config.lal !== undefined || view.isVisible("recovery")) return;
  const record = unseenRecord(view, lastAcked.scn);
  const group = record && config.group(record.pg);
  const lacks = (seg: SegmentId) => !mayHold(view, seg, lastAcked.scn);
  if (group?.isReadQuorum(lacks) || group?.has(leader ?? "") && lacks(leader!)) {
    view.whyTakenBack ??= `a new leader may have lacked the commit of ${lastAcked.txn}, and the ` +
      "trace does not show `write`";
  }
}

/** Does a writer have a record as a segment, or else can it get it from one that is up? */
function canReach(view: View, group: GroupConfig, writer: string, lsn: Lsn): boolean {
  if (group.has(writer)) return mayHold(view, writer, lsn);
  return group.members.some(({ segment, az }) =>
    mayHold(view, segment, lsn) && !view.faults.isDown(segment, az)
  );
}

function hasTails({ segments, fullSegments }: GroupConfig): boolean {
  return fullSegments.length < segments.length;
}

/**
 * Does a full segment have all that was written, up to an LSN, before it last began empty? Later
 * records it can take from the log of any member. Source: S18 §4.2.
 */
function hasBlocks(view: View, full: SegmentId, upto: Lsn): boolean {
  const chain = view.chainOf(full);
  const point = minLsn(upto, view.segment(full).emptySince);
  const lsn = chain?.endUpto(point) ?? point;
  return surelyHolds(view, full, lsn) && (view.held(full).end(chain) ?? NO_LSN) >= lsn;
}

/**
 * A member that lacks a record and may be elected all the same, because its log ends in a later term
 * than the `durable` point: Figure 8 of the Raft paper.
 */
export function electableWithout(
  { config, terms }: View,
  lsn: Lsn,
  durable: Lsn,
): SegmentId | undefined {
  if (!terms?.areUsed) return undefined;
  return config.groups.flatMap(({ segments }) => segments).find((segment) => {
    const end = terms.divergedAt(segment);
    return end !== undefined && end > durable && terms.forkOf(end) < lsn;
  });
}

/** Excludes reports of a segment that began empty, and an SCL that it has since lowered. */
function surelyHolds(view: View, segment: SegmentId, lsn: Lsn): boolean {
  const copy = view.segment(segment);
  const announcesLess = copy.scl !== NO_LSN && copy.scl < lsn && copy.holds(lsn) && !copy.lowered;
  const reportsLess = copy.hasUnsaid(lsn) || (copy.sclAckedSinceRestart ?? lsn) < lsn ||
    announcesLess && !view.isVisible("store");
  return view.holds(segment, lsn) && !copy.merelyReports(lsn) && !copy.isBehindHole(lsn) &&
    !(reportsLess && copy.collected < lsn);
}

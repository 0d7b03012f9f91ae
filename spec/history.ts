/**
 * How recoveries and backtracks change the history of a volume, and which events come too late to
 * change anything: those of a writer that was replaced, points that a replica repeats, and those
 * about LSNs that a recovery annulled or a backtrack undid. Their senders may not know yet, so such
 * events are no violation.
 *
 * @module
 */
import { type Lsn, maxLsn, minLsn, NO_LSN, type SegmentId } from "../model/basics.ts";
import type { EventOf, TraceEvent } from "../traces/mod.ts";
import type { BacktrackOutcome, LsnRange, UndoneRecords } from "./backtrack/view.ts";
import { floorOfHeld } from "./quorum/durability.ts";
import { seenUpto } from "./reads/view.ts";
import { LSN_BITS, plainLsn, type PointEvent, type Terms } from "./recovery/terms.ts";
import type { AnnulledRange, Takeover } from "./recovery/view.ts";
import type { RecordSet } from "./segment/record_set.ts";
import type { View } from "./view.ts";
import type { LogRecord } from "./writer/log.ts";

/** Does an event come too late to change anything? */
export function isLateEvent(view: View, event: TraceEvent): boolean {
  switch (event.kind) {
    case "write":
      return view.terms?.election === undefined &&
        (isFromFormerWriter(view, event) || view.terms?.isAbsent(event.lsn) === true);
    case "ack":
      return isLateAck(view, event) ||
        isFromOldMembership(view, event) ||
        invalidRangeOf(view, event) !== undefined;
    case "pgcl":
    case "vcl":
    case "vdl":
    case "rolled-back":
      return isFromFormerWriter(view, event) && !isCommitIndex(view, event) ||
        event.by !== undefined && view.cluster.replicas.has(event.by) ||
        event.kind !== "rolled-back" && lagsBehind(view, event) ||
        invalidRangeOf(view, event) !== undefined;
    case "receive":
    case "store":
    case "gossip":
    case "baseline":
    case "coalesce":
    case "stage":
    case "scl":
      return invalidRangeOf(view, event) !== undefined;
    case "read":
      return isLateRead(view, event) || undoneRangeAt(view, event.at) !== undefined;
    case "commit-acked":
      return event.scn !== undefined && undoneRangeAt(view, event.scn) !== undefined;
    case "recovery":
      return event.vepoch < view.recoveries.vepoch || event.vepoch === view.terms?.inferredEpoch;
  }
  return false;
}

/** In a log with terms, a deposed leader may still learn that records of the next one's log are durable. */
function isCommitIndex({ terms }: View, { kind }: TraceEvent): boolean {
  return terms?.areUsed === true && (kind === "vcl" || kind === "vdl");
}

/** In a log with terms, a follower or a new leader may not know yet how far the log is durable. */
function lagsBehind(view: View, event: PointEvent): boolean {
  if (!view.terms?.areUsed) return false;
  const highest = event.kind === "pgcl" ? view.points.pgcl(event.pg) : view.points[event.kind];
  return event.lsn < highest && !view.terms.announced.falls(event);
}

/**
 * Was the event recorded by a writer that has been replaced? Its records still extend the log until
 * a recovery or a new record shows where the new leader's log ends.
 */
export function isFromFormerWriter(view: View, event: TraceEvent): boolean {
  if (event.kind === "write" && event.vepoch !== undefined) {
    return event.vepoch < Math.max(view.recoveries.vepoch, view.terms?.vepoch ?? 0);
  }
  if (event.by === undefined) return false;
  if (!view.instances.isFormer(event.by)) {
    return view.takeover !== undefined && isLeftBehind(view, view.takeover, event);
  }
  const { terms } = view;
  const leadsLog = terms?.leader === "replaced" ||
    terms?.areUsed && terms.epochOf(event.by) === terms.vepoch;
  return event.kind !== "write" || !leadsLog ||
    plainLsn(event.prev) !== plainLsn(view.log.chain(event.pg)?.end ?? event.prev);
}

/**
 * Does a node stay among the LSNs from before another node's recovery? That other node may be a mere
 * recorder, so one that goes on above them, or gives an LSN again, is the present writer.
 */
function isLeftBehind(view: View, { writers, given }: Takeover, event: TraceEvent): boolean {
  const { recoveries, terms, instances } = view;
  if (terms?.areUsed || writers.has(event.by!) || event.by === instances.writer) return false;
  const lsn = lsnOf(event)!;
  if (event.kind === "write") {
    return recoveries.annulling(lsn) !== undefined && (lsn <= given.from || lsn > given.to);
  }
  if (event.kind === "rolled-back" || lsn > recoveries.end) return false;
  // An ack with an epoch is told apart by that; one that its segment recorded names no writer.
  const { vepoch, seg } = event as Partial<EventOf<"ack">>;
  return vepoch === undefined && event.by !== seg;
}

/** Must run before the recovery cuts the log. One that may be an election tells nothing here. */
export function noteTakeover(view: View, { by }: EventOf<"recovery">): void {
  const { terms, log, recoveries } = view;
  const isOwn = by === view.lastWriteBy && view.takeover === undefined;
  view.takeover = by === undefined || isOwn || terms?.annulMore === false
    ? undefined
    : { writers: new Set([by]), given: { from: recoveries.end, to: log.last?.lsn ?? NO_LSN } };
}

/** Was the page read by a replaced writer, which may not know it yet? */
export function isLateRead(view: View, event: EventOf<"read">): boolean {
  const { recoveries } = view;
  const { instance = event.by, vepoch = recoveries.vepoch } = event;
  return vepoch < recoveries.vepoch || instance !== undefined && isFormerWriter(view, instance);
}

/** Was the instance replaced as the writer, and has it not opened the volume as a replica since? */
export function isFormerWriter({ instances, cluster }: View, instance: string): boolean {
  return instances.isFormer(instance) && !cluster.replicas.has(instance);
}

/** Was the ack sent to a writer that was replaced since? */
export function isLateAck(view: View, event: EventOf<"ack">): boolean {
  const { vepoch } = event;
  return vepoch !== undefined && vepoch < view.recoveries.vepoch || isFromFormerWriter(view, event);
}

type Holding = { readonly seg?: SegmentId; readonly lsn?: Lsn };

/** A late line may show that a segment has a record which the leader lacks. False if that was known. */
export function noteAbsentHeld(view: View, terms: Terms, event: TraceEvent & Holding): boolean {
  if (event.kind === "ack") {
    // An ack that was overtaken must not move the end of what the segment has.
    if (terms.absent(event.lsn)?.holders.has(event.seg)) return false;
    if (isDroppedSince(view, event)) return true;
  }
  return terms.hold(event.seg!, event.lsn!);
}

/** Has a segment truncated or replaced a record since it sent this ack of it? */
function isDroppedSince(view: View, { seg, lsn }: EventOf<"ack">): boolean {
  const { vepoch = 0 } = view.segment(seg).knownAnnulments ?? {};
  const absent = view.terms?.absentRangeAt(lsn);
  if (absent === undefined) return vepoch >= (view.recoveries.annulling(lsn)?.vepoch ?? Infinity);
  return lsn >> LSN_BITS < vepoch || (view.chainEnd(seg) ?? NO_LSN) > absent.from;
}

/** Was the ack sent in a membership epoch that the writer has left? */
export function isFromOldMembership(view: View, { mepoch, seg, lsn, by }: EventOf<"ack">): boolean {
  if (mepoch === undefined) return false;
  const pg = view.log.record(lsn)?.pg ?? view.config.groupOf(seg)?.pg;
  const writer = by ?? view.instances.writer ?? "writer";
  return pg !== undefined && view.points.epoch(`membership of ${pg} on ${writer}`) > mepoch;
}

/** The annulled range in which the LSN of an event lies, or the SCL of an ack. */
export function annulledRangeOf(view: View, event: TraceEvent): AnnulledRange | undefined {
  const { recoveries } = view;
  const lsn = lsnOf(event);
  const annulled = lsn === undefined ? undefined : recoveries.annulling(lsn);
  return annulled ?? (event.kind === "ack" ? recoveries.annulling(event.scl) : undefined);
}

/** The range that backtracks made unreachable and in which an LSN lies. */
export function undoneRangeAt(view: View, lsn: Lsn): LsnRange | undefined {
  return view.mayHaveBranched ? view.branches.unreachableAt(lsn) : undefined;
}

/**
 * The LSNs around that of an event, or the SCL of an ack, that are annulled, unreachable or absent from
 * the log of the present leader.
 */
export function invalidRangeOf(view: View, event: TraceEvent): LsnRange | undefined {
  const annulled = view.hasRecovered ? annulledRangeOf(view, event) : undefined;
  if (annulled !== undefined || !view.mayHaveBranched && view.terms === undefined) return annulled;
  const lsn = lsnOf(event);
  const range = lsn === undefined
    ? undefined
    : view.terms?.absentRangeAt(lsn) ?? undoneRangeAt(view, lsn);
  return range ?? (event.kind === "ack" ? undoneRangeAt(view, event.scl) : undefined);
}

/** The annulled or unreachable range in which an LSN lies. */
export function invalidRangeAt(view: View, lsn: Lsn): LsnRange | undefined {
  return view.terms?.absentRangeAt(lsn) ?? view.recoveries.annulling(lsn) ??
    undoneRangeAt(view, lsn);
}

/** The highest LSN up to a point that is neither annulled nor unreachable. */
export function lastValidLsn(view: View, upto: Lsn): Lsn {
  const range = invalidRangeAt(view, upto);
  return range === undefined ? upto : lastValidLsn(view, range.from);
}

function lsnOf(event: TraceEvent): Lsn | undefined {
  if ("lsn" in event) return event.lsn;
  return "upto" in event ? event.upto : undefined;
}

// Recoveries: what they annul, and what a new writer does not know.

/** Annuls the LSNs above `from` up to `to`; the log goes on from `vdl`, with a new writer. */
export function cutHistory(
  view: View,
  { from, to, vdl }: Pick<EventOf<"recovery">, "from" | "to" | "vdl">,
): void {
  view.durability.rememberDurable({ above: from });
  view.log.annul(from, to);
  view.durability.cut(from);
  cutSegments(view, from);
  for (const segment of everySegment(view)) {
    view.segment(segment).unstage(from, view.chainOf(segment)?.end);
  }
  view.points.restart(vdl);
  view.replicas.cut(from);
  view.commits.recent.cut(from);
  cutExposed(view, from);
  view.commits.abandon();
}

/** Nobody relies any more on what lies above a point. */
function cutExposed(view: View, above: Lsn): void {
  view.commits.cut(above);
  view.perhapsSeen = minLsn(view.perhapsSeen, above);
  if (view.lastSeen !== undefined && view.lastSeen.lsn > above) view.lastSeen = undefined;
}

/** Every segment that is a member of a group, was one, or was named by an event. */
export function everySegment({ config, segments, acks }: View): Set<SegmentId> {
  const all = new Set(config.segments);
  for (const segment of segments.keys()) all.add(segment);
  for (const segment of acks.segments) all.add(segment);
  return all;
}

/** A segment learns what a recovery annuls. The recovery may still fail and leave it to the next. */
export function truncateSegment(view: View, { seg, vepoch, from, to }: EventOf<"truncate">): void {
  // A former member of the only group may become one again.
  const [only] = view.config.size === 1 ? view.log.chains.values() : [];
  const chain = view.chainOf(seg) ?? only;
  const annulled = chain?.between(from, to) ?? [];
  // Each recovery may tell all earlier ranges again. The log has no record there any more.
  const isOld = chain !== undefined && annulled.length === 0 && from >= chain.floor;
  if (view.log.isForgotten(from + 1n) && !view.recoveries.annulling(from + 1n)) {
    view.incompleteKinds.add("store");
  }
  view.durability.rememberDurable(isOld ? {} : { above: from });
  if (!isOld) view.durability.lookAgain(from);
  const segment = view.segment(seg);
  segment.learn(vepoch, { from, to });
  if (view.terms !== undefined) {
    view.terms.tellTruncations = true;
    view.terms.follow(seg, plainLsn(from));
    // A leader truncates no record of its own term or a later one.
    const isOlder = ({ lsn }: LogRecord) => lsn >> LSN_BITS < vepoch && view.holds(seg, lsn);
    if (view.terms.areUsed && vepoch < view.recoveries.vepoch && !annulled.some(isOlder)) {
      // Its last SCL may have been taken for one, though.
      segment.mayReportLess ||= segment.scl > from;
      return;
    }
  }
  const dropped = annulled.map(({ lsn }) => lsn).filter((lsn) => segment.held.has(lsn));
  segment.truncate(
    { from, to },
    dropped,
    chain?.endUpto(from) ?? endWithoutLog(view, from) ?? NO_LSN,
  );
  view.reportedScls.truncate(seg, { from, to });
  // An SCL above the range covered the records within it, too: now there is a gap.
  const held = view.held(seg);
  if (chain === undefined || isOld || !held.has(from + 1n) || to < chain.floor) return;
  const kept = chain.between(to, chain.end).filter(({ lsn }) => held.has(lsn));
  held.cut(from);
  for (const { lsn } of kept) held.add(lsn);
}

/** A segment lost its disk, or was discarded. */
export function loseDisk(view: View, segment: SegmentId): void {
  view.durability.rememberDurable();
  view.durability.lookAgain(floorOfHeld(view, segment));
  view.terms?.follow(segment);
  view.reportedScls.loseDisk(segment);
  view.segment(segment).loseDisk();
  view.points.loseEpochs(segment);
  beginEmpty(view, segment);
}

/** Limit on the emptied segments that are kept though no remembered membership has them. */
const MAX_STRAY_SEGMENTS = 16;

/** A former member is given up. That may happen long after the view has retired it. */
export function discardSegment(view: View, segment: SegmentId): void {
  loseDisk(view, segment);
  const isStray = (name: SegmentId) =>
    !view.config.wasSegment(name) && view.segment(name).beganEmpty;
  if (!isStray(segment)) return;
  const strays = [...view.segments.keys()].filter(isStray);
  for (const old of strays.slice(0, -MAX_STRAY_SEGMENTS)) view.retire(old);
}

/** From now on a segment has only what it is sent, or gets from its peers. */
export function beginEmpty(view: View, segment: SegmentId, held?: RecordSet): void {
  view.segment(segment).beginEmpty(view.highestLsn, held);
  view.durability.mayRestOnReports = true;
}

/** The writer that recovers the volume has received no ack yet. */
export function forgetWriterAcks(view: View): void {
  const segments = everySegment(view);
  view.reportedScls.rememberAcks(segments);
  view.acks.forget(segments);
}

/**
 * The highest VDL (Volume Durable LSN) that a client or replica may have relied on: announced, or
 * implied by an acknowledged commit or by what a client has seen. The VDL of a recovery counts once a
 * writer opened the volume.
 */
export function highestExposedVdl({ recoveries, points, commits, lastSeen }: View): Lsn {
  const vdl = recoveries.isOpen ? points.vdl : NO_LSN;
  return maxLsn(vdl, commits.lastAcked?.scn ?? NO_LSN, lastSeen?.lsn ?? NO_LSN, recoveries.exposed);
}

// Backtracks: the volume goes back to an earlier LSN, and forward again as long as nothing is written.

/** The volume was rewound to an earlier LSN, or forward again. */
export function applyBacktrack(view: View, { actual }: EventOf<"backtrack">): void {
  const highest = highestKnownLsn(view);
  // Where no `write` is shown, a higher LSN than all that were undone shows that a branch began.
  if (highest > view.branches.undone?.to! && view.branches.discard()) discardUndone(view);
  view.durability.rememberDurable({ above: actual });
  const { direction, undone } = rewindTo(view, actual, highest);
  view.branches.leadTo({ direction, to: actual, highest }, undone);
  rewindExposed(view, actual);
  if (view.branches.undone === undefined) discardUndone(view);
  view.durability.cut(actual);
  view.recoveries.rewind(actual);
  view.points.rewind(actual);
  view.replicas.rewind(actual);
  view.readViews.clear();
  view.commits.abandon();
  if (direction === "back") view.transactions.cut(actual, "toRollBack");
  else view.transactions.clear();
  view.backups.annul(actual);
  view.backups.forget(highest);
}

/** What a backtrack keeps, or brings back, is relied on as it was before. */
function rewindExposed(view: View, to: Lsn): void {
  const { commits, lastSeen, undoneSeen } = view;
  const seen = view.undoneSeen = lastSeen === undefined || undoneSeen?.lsn! > lastSeen.lsn
    ? undoneSeen
    : lastSeen;
  cutExposed(view, to);
  commits.recent.rewind(to);
  commits.follows.clear();
  commits.lastAcked = commits.recent.lastUpto(to) ?? commits.lastAcked;
  view.lastSeen = seen && seenUpto(seen, to);
}

/** No record can come back any more: none is undone, another was written, or a recovery came. */
export function discardUndone(view: View): void {
  const first = view.log.undone?.first;
  view.log.dropUndone();
  view.commits.recent.dropUndone();
  view.undoneSeen = undefined;
  if (first !== undefined) view.durability.cut(first.lsn - 1n);
  for (const segment of everySegment(view)) view.segment(segment).forgetAside();
  for (const records of reportedRecords(view)) records.forgetAside();
}

/** The highest LSN that is known to have been allocated. */
function highestKnownLsn(view: View): Lsn {
  const { log, points, branches, commits } = view;
  const told = log.isStarted ? [] : [
    ...[commits.lastAcked?.scn ?? NO_LSN, view.highestLsn],
    ...everySegment(view).values().map((segment) => view.held(segment).ceiling),
  ];
  return maxLsn(log.highest, points.vdl, points.vcl, branches.undone?.to ?? NO_LSN, ...told);
}

interface BacktrackResult extends Pick<BacktrackOutcome, "direction"> {
  /** Records that a later backtrack can bring back. */
  readonly undone: UndoneRecords;
}

function rewindTo(view: View, actual: Lsn, top: Lsn): BacktrackResult {
  const { branches } = view;
  const { undone } = branches;
  if (undone !== undefined && actual > undone.from) {
    const isKnown = undone.isWhole && actual <= undone.to;
    return isKnown ? rewindForward(view, actual, undone) : rewindToUnknown(view, actual, top);
  }
  const isLeft = branches.discardedAt(actual) !== undefined;
  return isLeft ? rewindToUnknown(view, actual, top) : rewindBack(view, actual, top);
}

function rewindBack(view: View, actual: Lsn, top: Lsn): BacktrackResult {
  const { branches, log } = view;
  const { to = top, isWhole = true } = branches.undone ?? {};
  const undone = { from: actual, to, isWhole: isWhole && log.floor <= actual };
  log.rewind(actual, top);
  for (const segment of everySegment(view)) view.segment(segment).setAside();
  for (const records of reportedRecords(view)) records.setAside();
  cutSegments(view, actual);
  return { direction: "back", undone };
}

function rewindForward(view: View, actual: Lsn, undone: UndoneRecords): BacktrackResult {
  view.log.rewind(actual, undone.to);
  bringBackSegments(view, actual);
  return { direction: "forward", undone: { ...undone, from: actual } };
}

/** Rewinds to a state that was never seen, or that is forgotten. */
function rewindToUnknown(view: View, actual: Lsn, top: Lsn): BacktrackResult {
  view.branches.forget();
  if (view.log.isStarted) view.log.startAt(actual, top);
  view.durability.cutCursors(NO_LSN);
  bringBackSegments(view, actual);
  // As at the start of a trace, what lies below is on each segment that was there all the time.
  for (const segment of view.config.segments) {
    if (view.segment(segment).beganEmpty && !view.holds(segment, actual)) continue;
    view.held(segment).raise(actual);
    view.reportedScls.report(segment, actual);
  }
  cutSegments(view, actual);
  return { direction: "away", undone: { from: actual, to: top, isWhole: false } };
}

function bringBackSegments(view: View, upto: Lsn): void {
  for (const segment of everySegment(view)) {
    view.segment(segment).bringBack(upto, view.chainOf(segment)?.end ?? endWithoutLog(view, upto));
  }
  for (const records of reportedRecords(view)) records.bringBack(upto);
}

function cutSegments(view: View, above: Lsn): void {
  const end = endWithoutLog(view, above);
  for (const segment of everySegment(view)) {
    view.segment(segment).cut(above, view.chainOf(segment)?.end ?? end);
    view.acks.of(segment).cut(above);
  }
  view.reportedScls.cut(above);
}

/** Where no record is shown, a point is the LSN of a record of the only group. */
function endWithoutLog({ config, log }: View, point: Lsn): Lsn | undefined {
  return config.size === 1 && !log.isStarted ? point : undefined;
}

/** The records that segments reported to hold, to the writer or to anyone. */
function reportedRecords(view: View): RecordSet[] {
  return [
    ...[...everySegment(view)].map((segment) => view.acks.of(segment)),
    ...view.reportedScls.recordSets(),
  ];
}

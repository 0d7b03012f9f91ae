/**
 * Elections in a log with terms: whether a trace has terms, which line shows a new leader, and what
 * that does to the log.
 *
 * @module
 */
import {
  type Annulment,
  type Lsn,
  maxLsn,
  minLsn,
  NO_LSN,
  type SegmentId,
} from "../../model/basics.ts";
import type { EventOf, TraceEvent } from "../../traces/mod.ts";
import { everySegment, highestExposedVdl, isFromFormerWriter } from "../history.ts";
import type { View } from "../view.ts";
import { LogRecord } from "../writer/log.ts";
import { guessLeader, noteFollower, testGuessByRecord, testGuessByRequest } from "./guesses.ts";
import { abandonReadings, chooseRecord } from "./readings.ts";
import {
  areDisksShown,
  heldAt,
  isInLog,
  likeliestRecord,
  MAX_INDEX,
  nameRecords,
  presentTerm,
  termIn,
} from "./record_names.ts";
import { type AbsentRecord, plainLsn, termBits, Terms } from "./terms.ts";

// Whether the log has terms.

/** Infers from an event, before it is judged, whether the log has terms. */
export function noteTerms(view: View, event: TraceEvent): void {
  const { kind } = event;
  if (kind === "write") {
    if (event.vepoch !== undefined && !view.terms?.areUsed) noteEpoch(view, event.vepoch);
    // A store with a LAL reuses no LSN.
    if (view.terms !== undefined || view.config.lal === undefined) noteLeader(view, event);
  } else if (kind === "recovery") noteRecovery(view, event);
  else if (view.terms === undefined) return;
  else if (kind === "crash") noteCrash(view, view.terms, event.node);
  else if (kind === "scl") {
    (view.terms.areUsed ? noteFallenScl : noteScl)(view, view.terms, event);
  } else if (view.terms.areUsed && "seg" in event && "vepoch" in event) {
    noteRequestEpoch(view, view.terms, event);
  }
}

/** Where no line tells of leaders, the epoch of a request to a segment shows a new one. */
function noteRequestEpoch(view: View, terms: Terms, event: TraceEvent): void {
  testGuessByRequest(view, terms, event);
  const { vepoch = 0 } = event as Partial<EventOf<"store">>;
  const isNew = terms.vepoch > 0 && vepoch > terms.vepoch;
  if (isNew && !areLeadersTold(view) && !terms.guesses.ofLeader) terms.replaceLeader();
}

/** So does the crash of the leader, which may be any node where no `write` names it. */
function noteCrash(view: View, terms: Terms, node: string): void {
  if (!terms.areUsed || areLeadersTold(view)) return;
  if (node === terms.leaderName || view.lastWriteBy === undefined) terms.replaceLeader();
  terms.crash(node);
}

/** So does an SCL that falls. */
function noteFallenScl(view: View, terms: Terms, { seg, lsn }: EventOf<"scl">): void {
  const { scl, mayReportLess } = view.segment(seg);
  if (lsn >= plainLsn(scl) || mayReportLess || view.isVisible("truncate")) return;
  if (areLeadersTold(view) || lsn < plainLsn(highestExposedVdl(view))) return;
  terms.replaceLeader();
}

/** Without `write` events, an SCL among the annulled LSNs may show that they are reused. */
function noteScl(view: View, terms: Terms, { lsn }: EventOf<"scl">): void {
  const { recoveries } = view;
  if (terms.annulMore || view.isVisible("write") || !recoveries.annulling(lsn)) return;
  presumeTerms(view, terms);
  terms.begin(recoveries.vepoch, recoveries.vdl);
}

/**
 * Infers from a recovery whether the log has terms. A store with a LAL reuses no LSN; where LSNs
 * hold their term, a recovery annuls whole terms. Otherwise the question is open once an LSN is
 * reused, or a recovery looks like an election.
 */
function noteRecovery(view: View, event: EventOf<"recovery">): void {
  const annulsWholeTerms = endsWithTerm(view, event);
  if (view.terms?.areUsed) view.terms.areInLsns ||= annulsWholeTerms;
  else if (view.config.lal !== undefined) return;
  else if (annulsWholeTerms) view.terms = new Terms("declared", true);
  else {
    const terms = view.terms ??= new Terms("undeclared");
    terms.annulMore ||= event.to > maxLsn(view.highestLsn, view.recoveries.end);
    if (isElection(view, terms, event)) presumeTerms(view, terms);
  }
  if (event.vepoch >= view.recoveries.vepoch) {
    const next = termIn(event.to + 1n);
    view.terms!.firstTerm = annulsWholeTerms && next < event.vepoch ? next : undefined;
  }
  // The leader may have written before its election is recorded.
  const last = plainLsn(view.log.last?.lsn ?? NO_LSN);
  const hasWritten = annulsWholeTerms && last > event.to && termIn(last) === BigInt(event.vepoch);
  if (hasWritten && event.vepoch > view.recoveries.vepoch) view.terms!.inferredEpoch = event.vepoch;
  // A recovery that keeps less than was promised overrules what the records suggested.
  if (event.from < plainLsn(view.recoveries.exposed)) view.terms!.inferredEpoch = undefined;
}

/** Does a recovery do what only the election of a leader may? */
function isElection(
  { log, recoveries }: View,
  terms: Terms,
  { from, to, responders, vepoch }: EventOf<"recovery">,
): boolean {
  const revived = terms.absent(from);
  if (terms.annulMore) {
    return !terms.tellTruncations && responders.some((segment) => revived?.holders.has(segment));
  }
  const annulsNone = to === from && to < log.highest;
  const keepsLess = from < recoveries.vdl && vepoch > recoveries.vepoch;
  return (revived ?? recoveries.annulling(from)) !== undefined || annulsNone || keepsLess;
}

/** Is this the first record of a leader whose recovery was not recorded? */
function noteLeader(view: View, event: EventOf<"write">): void {
  const terms = termsShownBy(view, event);
  if (terms === undefined || view.named?.event === event) return;
  terms.areInLsns ||= hasOtherTermInLsn(view, event);
  // An LSN that holds its term is given once.
  if (terms.leader === "elected" && terms.absentAt(event.lsn).length > 0) terms.areInLsns = false;
  testGuessByRecord(view, terms, event);
  const own = ownEpochOf(view, terms, event);
  if (own === undefined) noteUntoldEpoch(view, terms, event);
  else noteOwnEpoch(view, terms, event, own);
  const { commit, txn = "" } = event;
  if (commit && view.commits.isAcked(txn) && repeatsEarlierTerm(view, terms, event)) {
    terms.proposedAgain.add(txn);
  }
}

/** Has a record of an earlier term the LSN and the transaction of this one? */
export function repeatsEarlierTerm(
  { log }: View,
  terms: Terms,
  { lsn, txn }: EventOf<"write">,
): boolean {
  const term = termBits(terms.election?.vepoch ?? terms.vepoch);
  return [
    log.record(terms.nameOf(lsn)),
    ...terms.absentAt(lsn).map((name) => terms.absent(name)!.record),
  ]
    .some((record) => record !== undefined && record.txn === txn && record.lsn < term);
}

/** The terms of the log, if it is known to have some, or this record shows that it has. */
function termsShownBy(view: View, event: EventOf<"write">): Terms | undefined {
  const { recoveries, log } = view;
  if (!view.terms?.areUsed && hasOtherTermInLsn(view, event) && recoveries.vepoch === 0) {
    view.terms = new Terms("declared", true);
  }
  if (!log.isStarted && !view.isVisible("recovery") && isFromFormerWriter(view, event)) {
    // Its successor came before there was a log to take over.
    (view.terms ??= new Terms("undeclared")).replaceLeader();
  }
  const { terms } = view;
  if (terms === undefined || terms.areUsed) return terms;
  if (!isGivenAgain(view, event)) return undefined;
  presumeTerms(view, terms);
  if (recoveries.vepoch > 0) terms.begin(recoveries.vepoch, recoveries.vdl);
  return terms;
}

/** Where no line tells the term of a record, its link and its writer show whether a new one begins. */
function noteUntoldEpoch(view: View, terms: Terms, event: EventOf<"write">): void {
  const { by, prev } = event;
  const { end = prev } = view.log.chain(event.pg) ?? {};
  const extendsLog = by !== undefined && terms.nameOf(prev) === end;
  // Where one record has that LSN, an old leader cannot go on from it unless it leads again.
  const isInOneLog = extendsLog && terms.absentAt(prev).length === 0;
  if (isInOneLog && !areLeadersTold(view) && !terms.areInLsns) terms.lead(by);
  terms.election = electionBefore(view, terms, event);
  if (isUntoldRival(view, terms, event, end)) abandonReadings(view);
  if (terms.election !== undefined && !terms.areInLsns) guessLeader(terms, terms.election);
  if (!extendsLog || terms.formerEpochOf(by, isFromFormerWriter(view, event)) !== undefined) return;
  // The node that told of the election may be a voter, or the leader.
  terms.guesses.ofLeader ||= terms.leader === "elected" && !terms.areInLsns &&
    terms.wasLedByAnother(by, terms.vepoch);
  terms.lead(by);
}

/**
 * The term of a record: its `vepoch` or, where no election is recorded, the volume epoch with which its
 * writer opened the volume, or that it has entered as a segment. One that names the epoch of another
 * leader has not told its own.
 */
function ownEpochOf(view: View, terms: Terms, event: EventOf<"write">): number | undefined {
  const { by, vepoch } = event;
  if (terms.areInLsns) return undefined;
  if (vepoch !== undefined || by === undefined || view.isVisible("recovery")) return vepoch;
  const opened = view.instances.vepoch > 0 ? terms.epochOf(by) ?? 0 : 0;
  const entered = view.config.wasSegment(by) ? view.points.epoch(`volume on ${by}`) : 0;
  // A writer that has entered no epoch, while another has led in a later one, is the first leader.
  // One that is no segment may also be the leader of an epoch that has no record yet.
  const isFirst = opened + entered === 0 && terms.vepoch > 1 && view.isVisible("volume-epoch") &&
    (view.config.wasSegment(by) || terms.vepoch === view.highestEpoch) &&
    terms.wasLedByAnother(by, terms.vepoch);
  if (isFirst) return 1;
  return Math.max(opened, terms.wasLedByAnother(by, entered) ? 0 : entered) || undefined;
}

/** A record of a later term shows an election; one of an earlier term a leader that is deposed. */
function noteOwnEpoch(view: View, terms: Terms, event: EventOf<"write">, vepoch: number): void {
  const { by = "", prev } = event;
  terms.election = undefined;
  if (vepoch < terms.vepoch) return terms.leadLate(by, vepoch, prev, ownRecordAt(view, by, prev));
  // Terms that are presumed from here on: where those before began is not known any more.
  if (terms.use === "presumed" && terms.vepoch === 0 && vepoch < view.highestEpoch) {
    abandonReadings(view);
  }
  if (vepoch > terms.vepoch && view.log.isStarted) {
    terms.election = electionOf(view, event, vepoch, predecessorOf(view, terms, event));
    return;
  }
  if (vepoch > terms.vepoch) terms.begin(vepoch, prev);
  terms.lead(by);
}

/**
 * Do two writers take turns, though no line tells which has the later term? The earlier one may write
 * on for a while, unaware, or may have been elected again.
 */
function isUntoldRival(view: View, terms: Terms, event: EventOf<"write">, end: Lsn): boolean {
  const { by, prev } = event;
  const other = view.lastWriteBy ?? terms.leaderName;
  if (by === undefined || other === undefined || by === other || terms.areInLsns) return false;
  // The report by which it seemed to follow may have been of its own record.
  if (terms.hasSteppedDown(by) && terms.absentAt(prev).length > 0) return true;
  if (view.instances.vepoch > 0) return false;
  const hasLed = terms.epochOf(by) !== undefined;
  const isNumbered = view.isVisible("recovery") || view.isVisible("volume-epoch");
  if (hasLed && !isNumbered && ![view.instances.writer, terms.leaderName].includes(by)) return true;
  return terms.nameOf(prev) !== end && terms.election === undefined &&
    !terms.isAbsent(nameRecords(view, event).lsn);
}

/** An election that nobody recorded, of the writer of a record. */
function electionOf(
  { log }: View,
  { by }: EventOf<"write">,
  vepoch: number,
  from: Lsn,
): EventOf<"recovery"> {
  const points = { vcl: from, vdl: from, from, to: log.highest };
  return { kind: "recovery", vepoch, responders: [], ...points, ...by && { by } };
}

/**
 * Is the LSN a term and an index, such as `3/2`, of another term than the last record, and not its
 * successor? The index either continues from the record before it, or restarts.
 */
function hasOtherTermInLsn({ log, config }: View, { lsn, prev }: EventOf<"write">): boolean {
  if (lsn <= MAX_INDEX || log.last === undefined) return false;
  const last = plainLsn(log.last.lsn);
  if (last <= MAX_INDEX || prev === last) return false;
  const index = lsn & MAX_INDEX;
  return config.lal === undefined && config.size === 1 && termIn(lsn) !== termIn(last) &&
    (index <= 1n || index === (prev & MAX_INDEX) + 1n);
}

/** The unrecorded election of a leader that continues from an earlier record than the last. */
function electionBefore(
  view: View,
  terms: Terms,
  event: EventOf<"write">,
): EventOf<"recovery"> | undefined {
  const { log, recoveries } = view;
  const { lsn, prev } = event;
  const here = terms.nameOf(prev);
  // The first record of one of several groups follows no record of the others.
  const end = log.chain(event.pg)?.end ?? (view.config.size > 1 ? here : undefined);
  if (!log.isStarted) return undefined;
  const isTold = areLeadersTold(view);
  const isNew = terms.areInLsns
    ? termIn(lsn) > presentTerm(view)
    : terms.leader === "replaced" || !isTold && here !== end && isInLog(view, here) ||
      !isTold && event.by !== view.lastWriteBy && terms.absentAt(prev).length > 0;
  if (!isNew || isFromFormerWriter(view, event)) return undefined;
  const from = predecessorOf(view, terms, event);
  if (from === (view.config.size > 1 ? log.last?.lsn : end) && !terms.areInLsns) return undefined;
  // Where no line tells of epochs, the first leader had epoch 1 at least.
  const told = view.isVisible("volume-epoch") ? view.highestEpoch : 2;
  const vepoch = Math.max(recoveries.vepoch + 1, terms.areInLsns ? Number(termIn(lsn)) : told);
  return electionOf(view, event, vepoch, from);
}

/** The record from which a new leader goes on: its own with that LSN, or else that of any member. */
function predecessorOf(view: View, terms: Terms, event: EventOf<"write">): Lsn {
  const { log, config } = view;
  const { pg, by, vprev: prev = event.prev } = event;
  // The link within one of several groups does not tell of the others: they are taken to be kept.
  const isGroupKept = terms.nameOf(prev) === (log.chain(pg)?.end ?? prev);
  if (config.size > 1 && event.vprev === undefined && isGroupKept) {
    return log.last?.lsn ?? log.floor;
  }
  const own = ownRecordAt(view, by, prev);
  const latest = likeliestRecord(view, terms, prev);
  const isUpToDate = areDisksShown(view);
  if (own !== undefined && isUpToDate) return own;
  const possible = isUpToDate
    ? heldAt(view, prev, view.config.group(pg)?.segments ?? [])
    : [latest, ...terms.absentAt(prev)];
  return chooseRecord(view, `write ${terms.vepoch} ${terms.takeovers}`, own ?? latest, possible);
}

/** The record with an LSN that a writer holds as a segment. */
function ownRecordAt(view: View, writer: string | undefined, lsn: Lsn): Lsn | undefined {
  const isSegment = writer !== undefined && view.config.wasSegment(writer);
  if (!isSegment) return undefined;
  const held = heldAt(view, lsn, [writer]);
  // One that has gone over to another log has dropped its record of the present one.
  return held.find((name) => name === view.terms!.divergedAt(writer)) ?? held[0];
}

const KINDS_TELLING_OF_LEADERS = ["recovery", "volume-epoch", "open", "promote"] as const;

/** Does the trace show a kind of event that tells of a new leader? */
export function areLeadersTold(view: View): boolean {
  return KINDS_TELLING_OF_LEADERS.some((kind) => view.isVisible(kind));
}

/**
 * Does what is annulled end with a term, or reach into the new one: `2/FFFFFFFF`, `3/0`? Not where
 * the bound is merely a round number far above the log.
 */
function endsWithTerm({ log }: View, { from, to, vepoch }: EventOf<"recovery">): boolean {
  const index = to & MAX_INDEX;
  const isLast = /^f{2,}$/.test(index.toString(16));
  const next = termIn(to) + (isLast ? 1n : 0n);
  const hasTerms = !log.isStarted || termIn(log.highest) > 0n;
  if (to <= MAX_INDEX || next > MAX_INDEX) return false;
  if (index === 0n || index === MAX_INDEX) return hasTerms || next === BigInt(vepoch);
  return hasTerms && next === BigInt(vepoch) && termIn(from) < next;
}

/** Does the first record of a new leader take the place of one that was written before? */
function isGivenAgain(view: View, event: EventOf<"write">): boolean {
  const { recoveries, log, terms } = view;
  if (terms!.leader === "replaced" && recoveries.vepoch === 0) {
    return event.lsn <= log.highest || view.config.size === 1 && event.prev < log.highest;
  }
  if ((log.last?.lsn ?? log.floor) > recoveries.vdl) return false;
  const isAnnulled = recoveries.annulling(event.lsn) !== undefined;
  // An old leader that writes beyond what was annulled takes the LSNs of the new one.
  return isFromFormerWriter(view, event) ? !isAnnulled && !terms!.annulMore : isAnnulled;
}

/** The highest LSN that was announced, acknowledged or read; what a recovery merely kept is not. */
export function highestPromised({ terms, recoveries, points, commits, lastSeen }: View): Lsn {
  const announced = recoveries.vepoch === 0 || terms?.isVdlAnnounced ? points.vdl : NO_LSN;
  return [terms?.promised, commits.lastAcked?.scn, lastSeen?.lsn]
    .reduce((highest: Lsn, lsn = NO_LSN) => maxLsn(highest, lsn), announced);
}

function presumeTerms(view: View, terms: Terms): void {
  const { recoveries, points } = view;
  // The end of a leader's log is not a promise of durability.
  const promised = highestPromised(view);
  points.vdl = minLsn(points.vdl, promised);
  recoveries.exposed = minLsn(recoveries.exposed, promised);
  terms.use = "presumed";
  terms.isInDoubt = true;
  recoveries.annulNothing();
}

// Elections.

/** What a log with terms remembers of an event, as it was `recorded` and as its records are `named`. */
export function followTerms(
  view: View,
  terms: Terms,
  recorded: TraceEvent,
  named: TraceEvent,
): void {
  terms.announced.take(named);
  if (named.kind === "volume-epoch" && named.seg !== undefined) {
    const epochs = new Set(terms.lastEpochsOf.get(named.seg)).add(named.vepoch);
    terms.lastEpochsOf.set(named.seg, [...epochs].slice(-2));
  }
  if ("seg" in named && ("lsn" in named || "upto" in named)) terms.heardOf.add(named.seg!);
  if (terms.guesses.ofLeader) {
    const name = "seg" in named && "lsn" in named ? named.lsn : view.commits.lastAcked?.scn;
    if (name !== undefined && view.log.record(name)) noteFollower(terms, name);
  }
  // A backtrack gives commits up on purpose, and the link within a group passes by those of others.
  if (view.mayHaveBranched || view.config.size > 1) return;
  if (recorded.kind === "write") terms.forked.write(recorded);
  const { lastAcked } = view.commits;
  if (recorded.kind === "commit-acked" && lastAcked !== undefined) {
    terms.forked.acknowledge({ txn: lastAcked.txn, scn: plainLsn(lastAcked.scn) });
  }
}

/** Another writer takes over: its first record may go on from another one than the last. */
export function replaceLeader(
  view: View,
  { instance, vepoch }: { readonly instance: string; readonly vepoch?: number },
): void {
  if (view.config.lal === undefined && view.log.isStarted) view.terms ??= new Terms("undeclared");
  if (view.terms === undefined) return;
  view.terms.replaceLeader();
  view.terms.hasLeaderChanged ||= vepoch !== 1;
  if (vepoch !== undefined) view.terms.lead(instance, vepoch);
}

/** A new volume epoch in any line implies a new leader, with or without a `recovery`. */
export function noteEpoch(view: View, vepoch: number): void {
  const isNew = vepoch > view.highestEpoch;
  if (isNew) view.highestEpoch = vepoch;
  if (
    isNew && view.config.lal === undefined && view.log.isStarted && vepoch > view.instances.vepoch
  ) {
    view.terms ??= new Terms("undeclared");
  }
  if (view.terms === undefined || vepoch <= view.recoveries.vepoch) return;
  view.terms.replaceLeader();
  view.terms.hasLeaderChanged ||= vepoch > 1;
}

/** An election is recorded after the first records of its leader, or after a later election. */
export function noteLateElection({ terms }: View, { vepoch, from, by }: EventOf<"recovery">): void {
  if (!terms?.areUsed) return;
  if (vepoch === terms.inferredEpoch) terms.inferredEpoch = undefined;
  else if (by !== undefined && !terms.areInLsns) terms.leadLate(by, vepoch, from);
}

/** The LSNs that are not in the log any more after a recovery: above the first, up to the second. */
export function takenBack(view: View, event: EventOf<"recovery">): Annulment {
  const { terms } = view;
  const { from, to } = event;
  if (!terms?.areUsed) return { from, to };
  // Without `write` lines, an answer may be all that tells of a record.
  const last = maxLsn(view.highestLsn, view.commits.lastAcked?.scn ?? NO_LSN);
  return { from: terms.forkOf(from), to: last };
}

/**
 * What a recovery cuts off. An election annuls nothing: the log is cut where the leader's diverges,
 * and no further record becomes durable.
 */
export function cutOf(view: View, event: EventOf<"recovery">): EventOf<"recovery"> {
  const { terms } = view;
  if (terms === undefined) return event;
  // The first record of a leader may be recorded when the next has opened the volume already.
  const isReplaced = terms.election !== undefined && event.vepoch < view.instances.vepoch;
  terms.leader = isReplaced ? "replaced" : "elected";
  terms.promised = highestPromised(view);
  terms.isVdlAnnounced = false;
  terms.tellTruncations ||= !terms.areInLsns && view.isVisible("truncate");
  const { from } = takenBack(view, event);
  let before = from;
  // A segment that is no member now may become one again.
  const segments = [...everySegment(view)].map((seg) => ({ seg, fork: terms.forkOn(seg) }));
  for (const record of view.log.above(from)) {
    const { lsn, pg } = record;
    const holders = new Set<SegmentId>();
    for (const { seg, fork = lsn } of segments) {
      const isOfGroup = (view.config.groupOf(seg)?.pg ?? pg) === pg;
      if (isOfGroup && lsn <= fork && view.holds(seg, lsn)) holders.add(seg);
    }
    terms.setAside({ record, before, holders });
    before = record.lsn;
  }
  if (!terms.areUsed) return event;
  // Forgotten records cannot be set aside, so later lines about them would be matched to others.
  if (view.log.hasForgotten && from < view.log.floor) abandonReadings(view);
  const exposed = highestExposedVdl(view);
  return { ...event, from, to: from, vdl: exposed < from ? exposed : from };
}

/** Switches to the log of the new leader, which restores the absent records that it has. */
export function beginTerm(view: View, { vepoch, from, by, responders }: EventOf<"recovery">): void {
  const { terms, log, commits } = view;
  if (!terms?.areUsed) return;
  const back = terms.begin(vepoch, from);
  terms.inferredEpoch = responders.length === 0 ? vepoch : undefined;
  if (by !== undefined) terms.lead(by);
  log.bringBack(back.map(({ record }) => record));
  for (const { record: { lsn, commits: txn }, holders } of back) {
    for (const segment of holders) {
      view.segment(segment).held.add(lsn);
      view.reportedScls.add(segment, lsn);
    }
    if (txn !== undefined) commits.written(txn, lsn);
  }
  for (const segment of new Set(back.flatMap(({ holders }) => [...holders]))) {
    const copy = view.segment(segment);
    if (copy.scl !== NO_LSN) copy.scl = view.chainEnd(segment) ?? copy.scl;
  }
  view.recoveries.isOpen = true;
}

/** A record that a writer adds to a log which the present leader does not have. */
export function absentRecord(event: EventOf<"write">): AbsentRecord {
  const { lsn, pg, prev, vprev = prev, page, cpl = false, commit, txn } = event;
  const facts = { lsn, pg, prev, cpl, txn, commits: commit ? txn : undefined };
  // L7 does not judge a deposed writer, whose links could otherwise form a circle.
  const before = vprev < lsn && plainLsn(vprev) < plainLsn(lsn) ? vprev : NO_LSN;
  return { record: new LogRecord(facts, page), before, holders: new Set() };
}

/**
 * Which records are durable: held by a write quorum at some time, acknowledged to the writer by one,
 * or at risk if an AZ and one more segment are lost. Answers are remembered, so the cost is that of
 * the new records.
 *
 * @module
 */
import { type Lsn, maxLsn, minLsn, NO_LSN, type PgId, type SegmentId } from "../../model/basics.ts";
import type { SegmentView } from "../segment/view.ts";
import type { ViewParts } from "../view_parts.ts";
import { type GroupLog, lastInVolumeUpto, lastUpto, LogRecord, unpacked } from "../writer/log.ts";
import { GroupConfig, type PastMembership } from "./view.ts";

/** A record that a loss would take away for good. */
export interface RecordAtRisk {
  readonly record: LogRecord;
  /** The segments that are lost; none where no segment holds the record any more. */
  readonly loss: readonly SegmentId[];
  /** The segments that hold the record: all of them are lost. */
  readonly holders: readonly SegmentId[];
  /** Other segments that hold it, and that count in no read quorum. */
  readonly unread: readonly SegmentId[];
  /** The segments that held it and lost it: they are part of the loss. */
  readonly gone: readonly SegmentId[];
}

/** How far the log of a view is durable. */
export class Durability {
  readonly #view: ViewParts;
  readonly #durable = new Map<PgId, LogRecord>();
  readonly #acked = new Map<PgId, LogRecord>();
  #volume: LogRecord | undefined;
  #safe: LogRecord | undefined;
  #unknownFrom: Lsn | undefined;
  /** Up to here it is remembered which records are durable. */
  #remembered: LogRecord | undefined;
  /** Up to here that was asked, though some records were not durable. */
  #asked: Lsn = NO_LSN;
  #cpl: Lsn | undefined;
  /** Every record up to here is durable without relying on reports of segments that began empty. */
  #proved: LogRecord | undefined;
  /** Did a segment begin empty while the volume was in use, or receive a record behind a hole? */
  mayRestOnReports = false;
  /** The first record that counted as durable only with segments that received it behind a hole. */
  #firstBehindHole: Lsn | undefined;
  /** The first forgotten record that nothing but such reports showed to be durable. */
  #firstUnprovedOld: Lsn | undefined;
  /** How far the volume was durable when the recovery of each volume epoch cut it. Traces only. */
  readonly pointAtRecovery = new Map<number, Lsn>();

  constructor(view: ViewParts) {
    this.#view = view;
  }

  /** Was the record ever held by a write quorum of its group? */
  isDurable(record: LogRecord): boolean {
    if (record.wasDurable) return true;
    const group = this.#view.config.group(record.pg);
    record.wasDurable = this.#isRecovered(record) ||
      group?.isWriteQuorum((segment) => this.#view.everHeld(segment, record.lsn)) ||
      wasDurableInPast(this.#view, record);
    record.restsOnReports = record.wasDurable && this.mayRestOnReports && !this.#isProved(record) &&
      group!.segments.some((segment) =>
        this.#view.everHeld(segment, record.lsn) && !this.#view.provablyHeld(segment, record.lsn)
      );
    if (record.restsOnReports) this.#noteHoles(record, group!);
    return record.wasDurable;
  }

  #noteHoles({ lsn }: LogRecord, { segments }: GroupConfig): void {
    if (!segments.some((segment) => this.#view.segment(segment).isBehindHole(lsn))) return;
    this.#firstBehindHole = minLsn(lsn, this.#firstBehindHole ?? lsn);
  }

  /** Why the records up to a point, which `was` acknowledged or announced, may not have been durable. */
  whyUnproved(upto: Lsn, was: string): string | undefined {
    const isOnReports = this.firstOnReports(upto) !== undefined || this.#firstUnprovedOld! <= upto;
    if (this.#firstBehindHole !== undefined && this.#firstBehindHole <= upto) {
      return `what was ${was} had reached a segment behind a hole, where no SCL shows whether it ` +
        "was stored: record `store` or `ack`";
    }
    return isOnReports
      ? `what was ${was} is reported by segments that came back empty, and nothing shows how they got it`
      : undefined;
  }

  /** The log is about to forget a record. */
  forget(record: LogRecord): void {
    if (record.restsOnReports && !this.#isProved(record)) this.#firstUnprovedOld ??= record.lsn;
  }

  /** Must run before the recovery of a volume epoch cuts the log. An election annuls nothing. */
  noteRecovery(vepoch: number): void {
    if (!this.#view.isVisible("write") || this.#view.terms?.areUsed) return;
    this.pointAtRecovery.set(vepoch, this.volumePoint());
  }

  /**
   * The first record, up to a point, whose write quorum rests on reports of segments that began
   * empty after it was written. Such a report proves nothing: the segment may have been refilled
   * unseen, or its SCL may cover only newer records.
   */
  firstOnReports(upto: Lsn): LogRecord | undefined {
    if (!this.mayRestOnReports) return undefined;
    const unseen = unseenRecord(this.#view, upto);
    if (unseen && this.isDurable(unseen) && unseen.restsOnReports) return unseen;
    let next = nextInVolume(this.#view, this.#proved);
    while (isAtMost(next, upto) && this.isDurable(next)) {
      if (next.restsOnReports && !this.#isProved(next)) return next;
      next.restsOnReports = false;
      this.#proved = next;
      next = next.vnext;
    }
    return undefined;
  }

  /**
   * Did a write quorum acknowledge the record to the writer? Former members may acknowledge what
   * they held before a membership change. A recovery knows of all records up to its VDL.
   */
  isAcked(record: LogRecord): boolean {
    if (record.acked || record.lsn <= this.#view.recoveredVdl) return true;
    const hasAcked = (segment: SegmentId) => this.#view.acks.of(segment).has(record.lsn);
    for (const group of [...groupsKnownToWriter(this.#view, record.pg), record.heldBy]) {
      if (group?.isWriteQuorum(hasAcked)) return record.acked = true;
    }
    return false;
  }

  /** The first record of a group that no write quorum has ever held. */
  firstNotDurable(chain: GroupLog, upto?: Lsn): LogRecord | undefined {
    return advanceWhile(this.#durable, chain, (record) => this.isDurable(record), upto);
  }

  /** Every record of a group up to here was held by a write quorum. */
  groupPoint(chain: GroupLog): Lsn {
    this.firstNotDurable(chain);
    const at = chain.last && this.#durable.get(chain.last.pg);
    return at === undefined || at.lsn < chain.floor ? chain.floor : minLsn(at.lsn, chain.end);
  }

  /** The first record of a group that no write quorum has acknowledged to the writer. */
  firstUnacked(chain: GroupLog, upto?: Lsn): LogRecord | undefined {
    return advanceWhile(this.#acked, chain, (record) => this.isAcked(record), upto);
  }

  /** The first record of the volume that no write quorum has ever held. */
  firstNotDurableOfVolume(upto?: Lsn): LogRecord | undefined {
    let at = this.#volume;
    let next = nextInVolume(this.#view, at);
    while (isAtMost(next, upto) && this.isDurable(next)) {
      if (next.cpl) this.#cpl = next.lsn;
      at = next;
      next = next.vnext;
    }
    this.#volume = at;
    return isAtMost(next, upto) ? next : undefined;
  }

  /** Every record of the volume up to here was held by a write quorum. */
  volumePoint(): Lsn {
    this.firstNotDurableOfVolume();
    return notUndone(this.#view, this.#volume)?.lsn ?? this.#view.log.floor;
  }

  /** The highest CPL up to which every record was held by a write quorum. */
  cplPoint(): Lsn {
    this.firstNotDurableOfVolume();
    return this.#cpl ?? this.#view.log.floor;
  }

  /** The first record up to `upto` that one of the losses of its group would take away for good. */
  firstAtRisk(upto: Lsn): RecordAtRisk | undefined {
    let at = this.#safe;
    if (at === undefined) {
      const forgotten = this.#firstForgottenAtRisk(upto);
      if (forgotten !== undefined) return forgotten;
      if (this.#view.log.size > SHORT_LOG) at = this.#lastSurelySafe();
    }
    let next = nextInVolume(this.#view, at);
    while (next !== undefined && next.lsn <= upto) {
      const atRisk = this.atRisk(next);
      if (atRisk !== undefined) return atRisk;
      at = next;
      next = next.vnext;
    }
    this.#safe = at;
    return undefined;
  }

  /**
   * Is the risk of every record up to here known? Not if its group was never described. Call
   * `firstAtRisk` first.
   */
  isKnownUpto(lsn: Lsn): boolean {
    return this.#unknownFrom === undefined || lsn < this.#unknownFrom;
  }

  /** Invalidates the cached risks above a point, because groups or segments have changed. */
  lookAgain(above: Lsn = NO_LSN): void {
    this.#safe = this.#safe && above > this.#view.log.floor
      ? lastInVolumeUpto(this.#safe, above)
      : undefined;
    if (this.#safe === undefined || this.isKnownUpto(above)) this.#unknownFrom = undefined;
  }

  /**
   * Remembers which records are durable, before quorum rules change, a segment loses its disk, or
   * the records `above` a point are taken back.
   */
  rememberDurable({ rulesChange = false, above = this.#asked } = {}): void {
    const { log } = this.#view;
    // Behind a record that never gets durable, those that this cannot change are asked only once.
    const asked = rulesChange ? NO_LSN : minLsn(above, this.#asked);
    const behind = new Set<PgId>();
    let isEachKnown = true;
    for (let at = nextInVolume(this.#view, this.#remembered); at !== undefined;) {
      if (!this.isDurable(at)) behind.add(at.pg);
      else if (rulesChange && behind.has(at.pg)) at.isEarly = true;
      isEachKnown &&= at.wasDurable && this.#rememberHolders(at);
      if (isEachKnown) this.#remembered = at;
      at = isEachKnown || at.lsn >= asked ? at.vnext : log.firstAbove(asked);
    }
    this.#asked = maxLsn(this.#asked, log.last?.lsn ?? NO_LSN);
  }

  /** Remembers by which members a record is durable, until the writer knows. */
  #rememberHolders(record: LogRecord): boolean {
    if (areMemberEpochsVisible(this.#view, record.pg)) return true;
    // Each membership would stay in memory with its records, for acks that never come.
    if (this.#view.config.declares("ack") === false) return true;
    if (record.heldBy !== undefined || this.isAcked(record)) return true;
    record.heldBy = this.#view.config.group(record.pg);
    return record.heldBy !== undefined;
  }

  /** Records above a point were taken back. What is known of those up to there stays so. */
  cut(above: Lsn): void {
    const { log, recoveredVdl } = this.#view;
    // Cursors stay among undone records, which may come back; but not what a recovery vouched for.
    if (log.undone === undefined || above < recoveredVdl) this.cutCursors(above);
    let cpl = log.knowsCpls ? notUndone(this.#view, this.#volume) : undefined;
    while (cpl !== undefined && !cpl.cpl) cpl = cpl.vbefore;
    this.#cpl = cpl?.lsn;
    if ((this.#firstBehindHole ?? above) > above) this.#firstBehindHole = undefined;
    if ((this.#firstUnprovedOld ?? above) > above) this.#firstUnprovedOld = undefined;
  }

  /** Forgets how far each search has come above a point. */
  cutCursors(above: Lsn): void {
    for (const cursors of [this.#durable, this.#acked]) {
      for (const [pg, cursor] of cursors) {
        const at = lastUpto(cursor, above);
        if (at === undefined) cursors.delete(pg);
        else cursors.set(pg, at);
      }
    }
    this.#volume = lastInVolumeUpto(this.#volume, above);
    this.#safe = lastInVolumeUpto(this.#safe, above);
    this.#proved = lastInVolumeUpto(this.#proved, above);
    this.#remembered = lastInVolumeUpto(this.#remembered, above);
    this.#asked = minLsn(this.#asked, above);
    if (this.#unknownFrom !== undefined && this.#unknownFrom > above) this.#unknownFrom = undefined;
  }

  /** Forgotten records were on all segments: one is at risk only if a segment lacks it now. */
  #firstForgottenAtRisk(upto: Lsn): RecordAtRisk | undefined {
    const view = this.#view;
    for (const [pg, chain] of view.log.chains) {
      const group = chain.lastForgotten && view.config.group(pg);
      const complete = group?.readable.filter((segment) => view.held(segment).isKnown(chain));
      if (group?.lossOfAll(complete!) === undefined) continue;
      // A gap may be excused up to what a recovery kept, or a lost disk had, and not behind that.
      const lost = group.segments.flatMap((seg) => view.segment(seg).lostRecords?.ceiling ?? []);
      const later = [view.recoveredVdl, ...lost]
        .flatMap((prev) => view.log.forgottenAfter(pg, prev) ?? []).filter(({ lsn }) =>
          lsn <= upto
        );
      const lacked = [...view.oldRecordsLacked(pg, group.segments, upto)];
      for (const record of [...lacked, ...later]) {
        const atRisk = this.atRisk(record);
        if (atRisk !== undefined) return atRisk;
      }
      // Those that were asked about need not stand for all.
      if (lacked.length > 0) view.log.miss();
    }
    return undefined;
  }

  /** The record up to which enough segments are complete that no loss takes them all. */
  #lastSurelySafe(): LogRecord | undefined {
    const { log, config } = this.#view;
    let first: LogRecord | undefined;
    for (const [pg, chain] of log.chains) {
      const group = config.group(pg);
      const mayBeLost = (lacking: readonly SegmentId[]) =>
        group!.lossOfAll(group!.readable.filter((segment) => !lacking.includes(segment))) !==
          undefined;
      const gap = group ? firstGapOf(this.#view, chain, group.segments, mayBeLost) : chain.first;
      if (isAtMost(gap, first?.lsn)) first = gap;
    }
    return first === undefined ? log.last : first.vbefore;
  }

  /** Did a recovery keep the record? Where no store can be seen, it counts as durable then. */
  #isRecovered({ lsn }: LogRecord): boolean {
    return lsn <= this.#view.recoveredVdl && !this.#view.isVisible("store");
  }

  /** The loss of its group that would take a record away for good, if there is one. */
  atRisk(
    record: LogRecord,
    holds = (segment: SegmentId) => this.#view.holds(segment, record.lsn),
  ): RecordAtRisk | undefined {
    const group = this.#view.config.group(record.pg);
    if (
      this.#isRecovered(record) &&
      (group?.segments.some((seg) => mayHold(this.#view, seg, record.lsn)) ?? true)
    ) return undefined;
    if (group === undefined) {
      if (this.isKnownUpto(record.lsn)) this.#unknownFrom = record.lsn;
      return undefined;
    }
    const holders = group.readable.filter(holds);
    if (group.lossOfAll(holders) === undefined) return undefined;
    const gone = group.readable.filter((segment) => {
      if (holders.includes(segment) || !this.#view.everHeld(segment, record.lsn)) return false;
      const copy = this.#view.segment(segment);
      return copy.beganEmpty || !copy.knowsAnnulled(record.lsn);
    });
    // A disk that is lost and not repaired yet is the "+1" of AZ+1, or in the AZ: S17 §2.1.
    const loss = group.lossOfAll([...holders, ...gone]) ?? (holders.length === 0 ? [] : undefined);
    const unread = group.segments.filter((segment) => holds(segment) && !holders.includes(segment));
    return loss && { record, loss, holders, unread, gone };
  }

  #isProved(record: LogRecord): boolean {
    const group = this.#view.config.group(record.pg);
    return this.#isRecovered(record) || group !== undefined &&
        group.isWriteQuorum((segment) => this.#view.provablyHeld(segment, record.lsn));
  }
}

/** Up to this many records, a linear scan is faster than comparing the gaps of all segments. */
const SHORT_LOG = 4;

/**
 * The first record that is kept of a group up to which too many of these segments have a gap. Each
 * record below it is on enough of them, so a search can begin there, however long the log is.
 */
export function firstGapOf(
  view: ViewParts,
  chain: GroupLog,
  segments: readonly SegmentId[],
  areTooMany: (lacking: readonly SegmentId[]) => boolean,
): LogRecord | undefined {
  if (view.log.size <= SHORT_LOG || areTooMany([])) return chain.first;
  const gaps = [];
  for (const segment of segments) {
    const record = view.held(segment).firstMissing(chain);
    if (record !== undefined) gaps.push({ segment, record });
  }
  gaps.sort((one, other) => one.record.lsn < other.record.lsn ? -1 : 1);
  const lacking: SegmentId[] = [];
  for (const { segment, record } of gaps) {
    lacking.push(segment);
    if (areTooMany(lacking)) return record.lsn > chain.floor ? record : chain.first;
  }
  return undefined;
}

/** Moves the cursor of a group forward while records pass the test, and returns the first that fails. */
function advanceWhile(
  cursors: Map<PgId, LogRecord>,
  chain: GroupLog,
  passes: (record: LogRecord) => boolean,
  upto: Lsn | undefined,
): LogRecord | undefined {
  const first = chain.first ?? chain.last;
  if (first === undefined) return undefined;
  const cursor = cursors.get(first.pg);
  if (cursor !== undefined && chain.undone !== undefined && cursor.lsn > chain.end) {
    return undefined;
  }
  const from = chain.has(cursor) && cursor.lsn >= chain.floor ? unpacked(cursor) : undefined;
  let at = from;
  let next = at === undefined ? chain.first : at.next;
  while (isAtMost(next, upto) && passes(next)) {
    at = next;
    next = next.next;
  }
  if (at !== undefined && at !== from) cursors.set(at.pg, at);
  return isAtMost(next, upto) ? next : undefined;
}

/** The record behind a cursor, which may have been forgotten since. */
function nextInVolume({ log }: ViewParts, cursor: LogRecord | undefined): LogRecord | undefined {
  if (cursor === undefined || cursor.lsn <= log.floor) return log.first;
  return log.isUndone(cursor.lsn) ? undefined : unpacked(cursor)!.vnext;
}

/** A cursor, or the last record of the log if a backtrack has undone that of the cursor. */
function notUndone({ log }: ViewParts, cursor: LogRecord | undefined): LogRecord | undefined {
  return cursor !== undefined && log.isUndone(cursor.lsn) ? log.last : cursor;
}

function isAtMost(record: LogRecord | undefined, upto: Lsn | undefined): record is LogRecord {
  return record !== undefined && (upto === undefined || record.lsn <= upto);
}

// Groups whose members change: each membership epoch counts what segments held while they were in it.

function memberEpochName(pg: PgId, who: string): string {
  return `membership of ${pg} on ${who}`;
}

/** Was the record durable by the quorum rules of an earlier membership epoch? */
function wasDurableInPast(view: ViewParts, { pg, lsn }: LogRecord): boolean {
  const past = view.config.past(pg);
  return past.length > 0 && areMemberEpochsVisible(view, pg) &&
    past.some((stood) => wasDurableIn(view, { pg, lsn }, stood));
}

export function wasDurableIn(
  view: ViewParts,
  { pg, lsn }: Pick<LogRecord, "pg" | "lsn">,
  { mepoch, group }: PastMembership,
): boolean {
  return GroupConfig.of(pg, group).isWriteQuorum(
    (segment) =>
      view.points.epoch(memberEpochName(pg, segment)) > mepoch
        ? heldInEpoch(view.segment(segment), mepoch, lsn)
        : view.everHeld(segment, lsn),
  );
}

function heldInEpoch(copy: SegmentView, epoch: number, lsn: Lsn): boolean {
  return copy.epochHistory.has(epoch, lsn, () => copy.holds(lsn));
}

/** The group as the writer knows it; every membership of it if no event shows the writer's epoch. */
function groupsKnownToWriter(view: ViewParts, pg: PgId): GroupConfig[] {
  const { config, points } = view;
  const group = config.group(pg);
  if (group === undefined) return [];
  if (!areMemberEpochsVisible(view, pg)) return [group];
  const mepoch = points.epoch(memberEpochName(pg, view.instances.writer ?? "writer"));
  if (mepoch > 0) return [config.at(pg, mepoch)];
  return [group, ...config.past(pg).map((stood) => GroupConfig.of(pg, stood.group))];
}

/** Can it be seen which segments have entered which membership epoch? */
export function areMemberEpochsVisible({ config, points }: ViewParts, pg: PgId): boolean {
  return config.past(pg).length > 0 &&
    config.group(pg)!.members.some(({ segment }) => points.epoch(memberEpochName(pg, segment)) > 0);
}

/** The highest LSN that the SCLs of a write quorum have reached: PGCL as the prose of S18 §2.3 has it. */
export function pgclByScls(view: ViewParts, group: GroupConfig): Lsn {
  let highest = NO_LSN;
  for (const { segment } of group.members) {
    const scl = knownScl(view, segment);
    if (scl > highest && group.isWriteQuorum((copy) => knownScl(view, copy) >= scl)) highest = scl;
  }
  return highest;
}

/** The SCL that a segment announced or, where no store can be seen, sent with an ack. */
export function knownScl(view: ViewParts, segment: SegmentId): Lsn {
  const { scl, hasTakenBack, lowered } = view.segment(segment);
  if (view.isVisible("store")) return scl;
  if (hasTakenBack && lowered !== undefined) return lowered.to;
  const reported = view.reportedScls.scl(segment);
  return reported > scl ? reported : scl;
}

/**
 * Can the segment hold the record? If the trace shows no holders: yes, unless it was told to annul
 * it. If it shows no stores, a recovery may have written the record back to any member. That does
 * not apply after an election, nor once the SCLs of a write quorum have covered the record.
 */
export function mayHold(view: ViewParts, segment: SegmentId, lsn: Lsn): boolean {
  if (view.holds(segment, lsn)) return true;
  if (!view.areHoldersVisible() || view.config.unseen.includes(segment)) {
    return !view.segment(segment).knowsAnnulled(lsn);
  }
  if (lsn > view.recoveries.vdl || view.isVisible("store") || view.terms?.areUsed) return false;
  const [copy, group] = [view.segment(segment), view.config.groupOf(segment)];
  const isReported = view.isVisible("scl") && group !== undefined &&
    group.isWriteQuorum((member) => view.everHeld(member, lsn));
  return !isReported && !copy.beganEmptyAfter(view.recoveries.end) && !copy.knowsAnnulled(lsn);
}

/**
 * A stand-in for a record whose `write` is not recorded; with several groups, its group is unknown.
 */
export function unseenRecord(view: ViewParts, lsn: Lsn): LogRecord | undefined {
  if (view.isVisible("write") || view.config.size !== 1) return undefined;
  return new LogRecord({ lsn, pg: view.config.groups[0]!.pg, prev: NO_LSN, cpl: true });
}

/** Does a segment say that it lacks records from before the trace? Else it is taken to have them. */
export function isBehindStart(view: ViewParts, segment: SegmentId): boolean {
  const pg = view.behindStart.has(segment) ? view.config.groupOf(segment)?.pg : undefined;
  const start = pg === undefined ? undefined : view.log.chain(pg)?.start;
  return start !== undefined && view.reportedScls.highestReported(segment)! < start;
}

/** A segment surely holds no record up to here, so its loss does not concern them. */
export function floorOfHeld(view: ViewParts, segment: SegmentId): Lsn {
  return view.isVisible("store") ? view.held(segment).floor : NO_LSN;
}

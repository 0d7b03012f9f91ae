/**
 * The lines of a segment's steps. Most are found by comparing the segment before and after, so that
 * they stay true of a mutant.
 *
 * @module
 */
import {
  type Annulment,
  CLONER,
  type FinishedRecovery,
  FIRST_EPOCH,
  holds,
  isAnnulled,
  isBlockReply,
  isHidden,
  keptRecords,
  type Lsn,
  type MessageOf,
  pageLsn,
  type ProtocolStep,
  type RedoRecord,
  runsWithout,
  type SegmentContext,
  visibleRuns,
  withoutAnnulled,
} from "../../../model/basics.ts";
import type { TraceEvent } from "../../../traces/mod.ts";
import type { RecordedVolume, Step } from "./step.ts";

type SegmentStep = Step<SegmentContext>;

export function segmentLines(step: SegmentStep, volume: RecordedVolume): TraceEvent[] {
  const { actor: seg, event, old, now } = step;
  if (event.type === "destroy" || event.type === "mount") return [];
  if (event.from === CLONER) {
    return now.scl === old.scl
      ? []
      : [{ kind: "inherit", seg, upto: now.scl, collected: now.collected }];
  }
  if (event.type === "discard") return [{ kind: "discard", seg }];
  const lines: TraceEvent[] = [];
  if (now.membership !== old.membership) {
    lines.push({ kind: "membership-epoch", pg: volume.groupOf(seg), mepoch: now.membership, seg });
  }
  if (now.epoch !== old.epoch) lines.push({ kind: "volume-epoch", vepoch: now.epoch, seg });
  if (event.type === "inherit") return [...lines, ...inheritLines(step, volume)];
  lines.push(...logLines(step, volume), ...sclLines(step, volume), ...blockLines(step));
  return lines;
}

/** The line of a segment that serves a page. It depends only on the request and the answer. */
export function readLines(
  { actor: seg, event, sent: [reply] }: ProtocolStep,
  volume: RecordedVolume,
): TraceEvent[] {
  if (event.type !== "serve" || reply === undefined || !isBlockReply(reply)) return [];
  const { page, at, epoch: vepoch, membership: mepoch = FIRST_EPOCH } = event;
  const instance = volume.instanceOf(event.from!);
  const version = reply.spans
    ? volume.disks!.versionOf(seg, page, reply.spans)
    : { page, lsn: pageLsn(reply.block) };
  return [{ kind: "read", ...version, at, seg, instance, vepoch, mepoch }];
}

/** The lines for what a segment of a clone has got: a complete log, and any records behind a gap. */
function inheritLines({ actor: seg, old, now }: SegmentStep, volume: RecordedVolume): TraceEvent[] {
  if (now === old) return [];
  const { scl, collected } = now;
  const cold = volume.disks?.lsnsIn(seg, now.coldLog.filter(({ last }) => last > scl)) ?? [];
  const behindGap = [...cold, ...onDisk(now).map(({ lsn }) => lsn)].filter((lsn) => lsn > scl);
  return [
    { kind: "inherit", seg, upto: scl, collected },
    ...behindGap.map((lsn) => ({ kind: "store", seg, lsn }) as const),
  ];
}

/** The lines for the records that a segment takes or drops. */
function logLines(step: SegmentStep, volume: RecordedVolume): TraceEvent[] {
  const { actor: seg, event, old, now } = step;
  if (event.type === "truncate") return [...truncationLines(step), ...revealLines(step, volume)];
  if (event.type === "hydrate") {
    // A chunk before the last changes nothing that a segment serves.
    if (now.collected === old.collected) return [];
    return [{ kind: "baseline", seg, upto: now.collected, ...peerOf(event) }];
  }
  if (event.type === "hide") return hiddenLines(step, volume);
  if (event.type === "gossipRun") {
    const visible = newColdLsns(step, volume)
      .map((lsn) => ({ kind: "gossip", seg, lsn, ...peerOf(event) }) as const);
    return [...visible, ...hiddenLines(step, volume)];
  }
  const isSame = now.updateQueue === old.updateQueue && now.hotLog === old.hotLog;
  const stored = isSame ? [] : newLsns(onDisk(old), onDisk(now));
  if (event.type === "gossip") {
    return stored.map((lsn) => ({ kind: "gossip", seg, lsn, ...peerOf(event) }));
  }
  // A record from the incoming queue is stored in a step without a request.
  const epochs = event.type === "receive" || event.type === "store" || event.type === "writeBack"
    ? { vepoch: event.epoch, mepoch: event.membership ?? FIRST_EPOCH }
    : { vepoch: old.sender ?? old.epoch, mepoch: now.membership };
  return [
    ...newLsns(old.incoming, now.incoming).map((lsn) =>
      ({ kind: "receive", seg, lsn, ...epochs }) as const
    ),
    ...stored.map((lsn) => ({ kind: "store", seg, lsn, ...epochs }) as const),
  ];
}

/** The sender of records or of a baseline, and the sender's membership epoch. */
function peerOf({ from, membership }: MessageOf<"hydrate" | "gossip" | "gossipRun">) {
  return { from: from!, mepoch: membership ?? FIRST_EPOCH };
}

const onDisk = ({ hotLog, updateQueue }: SegmentContext) => [...hotLog, ...updateQueue];

/** The LSNs of the records that are in `now` but not in `old`. */
function newLsns(old: readonly RedoRecord[], now: readonly RedoRecord[]): Lsn[] {
  const known = new Set(old.map(({ lsn }) => lsn));
  return now.map(({ lsn }) => lsn).filter((lsn) => !known.has(lsn));
}

/** The records that have become visible in the cold log, and that the segment did not hold. */
function newColdLsns({ actor, old, now }: SegmentStep, { disks }: RecordedVolume): Lsn[] {
  const runs = runsWithout(
    visibleRuns(now.coldLog, now.annulled),
    visibleRuns(old.coldLog, old.annulled),
  );
  return disks?.lsnsIn(actor, runs).filter((lsn) => !holds(old, lsn)) ?? [];
}

/** The lines for the hidden records that a segment gets from a peer, singly or as a run. */
function hiddenLines(step: SegmentStep, { disks }: RecordedVolume): TraceEvent[] {
  const { actor: seg, event, old, now } = step;
  const runs = runsWithout(now.coldLog, old.coldLog)
    .filter(({ last }) => isHidden(now.annulled, last));
  return [...newLsns(old.hidden, now.hidden), ...disks?.lsnsIn(seg, runs) ?? []]
    .map((lsn) => ({ kind: "gossip", seg, from: event.from!, lsn, hidden: true }));
}

/** The `truncate` lines for the annulled ranges that a segment has just learned. */
function truncationLines({ actor: seg, old, now }: SegmentStep): TraceEvent[] {
  const nameOf = ({ from, to, hidden }: Annulment) => `${from} ${to} ${hidden}`;
  const known = new Set(old.annulled.map(nameOf));
  const hasErased = newLsns(keptRecords(now), keptRecords(old))
    .some((lsn) => isHidden(now.annulled, lsn));
  const ofNewEpoch = now.truncationEpoch !== old.truncationEpoch && now.annulled.at(-1);
  return now.annulled
    .filter((range) => range === ofNewEpoch || !known.has(nameOf(range)))
    .map(({ from, to, hidden }) => hidden && !hasErased ? { from, to, hidden } : { from, to })
    .map((range) => ({ kind: "truncate", seg, vepoch: now.truncationEpoch, ...range }));
}

/** The `store` lines for the hidden records that return to the log. */
function revealLines(step: SegmentStep, volume: RecordedVolume): TraceEvent[] {
  const { actor: seg, old, now } = step;
  const epochs = { vepoch: now.epoch, mepoch: now.membership };
  return [...newColdLsns(step, volume), ...newLsns(onDisk(old), onDisk(now))]
    .map((lsn) => ({ kind: "store", seg, lsn, ...epochs }));
}

/** The `scl` line, if the SCL changes, or if a truncation leaves another SCL than it should. */
function sclLines({ actor: seg, event, old, now }: SegmentStep, volume: RecordedVolume) {
  // A truncation that is rejected as outdated says nothing about the SCL.
  const isTruncation = event.type === "truncate" && now !== old;
  if (now.scl === old.scl && !isTruncation) return [];
  const recovery = volume.lastRecovery();
  const lsn = survivingScl(now, recovery);
  // A `truncate` line does not imply an SCL on the branch that a forward backtrack brings back.
  const isRevealed = isTruncation && isAnnulled(old.annulled, lsn);
  const isExpected = !isRevealed && lsn === survivingScl(old, recovery) &&
    (!isTruncation || now.scl === withoutAnnulled(old, { ranges: now.annulled }).scl);
  return isExpected ? [] : [{ kind: "scl", seg, lsn } as const];
}

/** The SCL of a segment without the records that a recovery annulled unknown to the segment. */
export function survivingScl(copy: SegmentContext, recovery: FinishedRecovery | undefined): Lsn {
  const { scl, truncationEpoch } = copy;
  if (recovery === undefined || truncationEpoch >= recovery.epoch) return scl;
  if (!isAnnulled(recovery.ranges, scl)) return scl;
  // The records that the recovery has brought back are still hidden here.
  const coldLog = visibleRuns(copy.coldLog, copy.annulled);
  return withoutAnnulled({ ...copy, coldLog }, recovery).scl!;
}

/** The lines for the blocks of a segment, and for the log that the blocks replace. */
function blockLines({ actor: seg, event, old, now }: SegmentStep): TraceEvent[] {
  if (event.type === "hydrate" || event.type === "truncate") return [];
  if (event.type === "damage") return [{ kind: "damage", seg, page: event.page }];
  if (event.type === "scrub" || event.type === "repair") {
    const { page } = event;
    if (now.suspected.includes(page)) return [{ kind: "scrub", seg, page, result: "bad" }];
    return event.type === "repair" && !now.damaged.includes(page)
      ? [{ kind: "scrub", seg, page, result: "repaired", from: event.from! }]
      : [{ kind: "scrub", seg, page, result: "ok" }];
  }
  const lines = now.applied.slice(old.applied.length)
    .map((lsn): TraceEvent => ({ kind: "coalesce", seg, lsn }));
  if (now.staged !== old.staged) lines.push({ kind: "stage", seg, upto: now.staged });
  if (now.collected !== old.collected) lines.push({ kind: "collect", seg, upto: now.collected });
  return lines;
}

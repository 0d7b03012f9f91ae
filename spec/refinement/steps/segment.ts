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
  isAnnulled,
  isBlockReply,
  type Lsn,
  type Message,
  NO_LSN,
  pageLsn,
  type ProtocolStep,
  type RedoRecord,
  type Run,
  type SegmentContext,
  visibleRuns,
  withoutAnnulled,
} from "../../../model/basics.ts";
import type { TraceEvent } from "../../../traces/mod.ts";
import { diskChange, logOf } from "./disk.ts";
import type { RecordedVolume, Step } from "./step.ts";

type SegmentStep = Step<SegmentContext>;

export function segmentLines(step: SegmentStep, volume: RecordedVolume): TraceEvent[] {
  const { actor: seg, event, old, now } = step;
  if (event.type === "destroy" || event.type === "mount") return [];
  if (event.from === CLONER && event.type !== "fork") {
    return now.scl === old.scl
      ? []
      : [{ kind: "inherit", seg, upto: now.scl, collected: now.collected }];
  }
  // A segment may refuse to be discarded.
  const isDiscarded = event.type === "discard" && now.scl === NO_LSN && logOf(now).length === 0;
  if (isDiscarded) return [{ kind: "discard", seg }];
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
  const beyond = logOf(now).filter(({ last }) => last > scl);
  const behindGap = lsnsIn(beyond, seg, volume).filter((lsn) => lsn > scl);
  return [
    { kind: "inherit", seg, upto: scl, collected },
    ...behindGap.map((lsn) => ({ kind: "store", seg, lsn }) as const),
  ];
}

/** The lines for the records that a segment takes or drops. */
function logLines(step: SegmentStep, volume: RecordedVolume): TraceEvent[] {
  const { actor: seg, event, old, now } = step;
  const learned = learnedRanges(step);
  const { stored, storedHidden, hidden, lost } = diskChange(old, now, learned);
  const dropped = [...learned, ...rangesOf(hidden, { hidden: true }), ...rangesOf(lost)];
  const epochs = epochsOf(step);
  const peer = { from: event.from ?? seg, mepoch: stampOf(event) };
  const isGossip = event.type === "gossip" || event.type === "gossipRun";
  // A chunk before the last changes nothing that a segment serves.
  const isBaseline = event.type === "hydrate" && now.collected !== old.collected;
  return [
    ...dropped.map(({ from, to, hidden }): TraceEvent => (
      { kind: "truncate", seg, vepoch: now.truncationEpoch, from, to, ...hidden && { hidden } }
    )),
    ...isBaseline ? [{ kind: "baseline", seg, upto: now.collected, ...peer } as const] : [],
    ...newLsns(old.incoming, now.incoming)
      .map((lsn): TraceEvent => ({ kind: "receive", seg, lsn, ...epochs })),
    ...lsnsIn(stored, seg, volume).map((lsn): TraceEvent =>
      isGossip ? { kind: "gossip", seg, lsn, ...peer } : { kind: "store", seg, lsn, ...epochs }
    ),
    ...lsnsIn(storedHidden, seg, volume)
      .map((lsn): TraceEvent => ({ kind: "gossip", seg, from: peer.from, lsn, hidden: true })),
  ];
}

/** The annulled ranges that a segment has just learned. */
function learnedRanges({ old, now }: SegmentStep): Annulment[] {
  const ofNewEpoch = now.truncationEpoch !== old.truncationEpoch && now.annulled.at(-1);
  if (!ofNewEpoch && now.annulled === old.annulled) return [];
  const nameOf = ({ from, to, hidden }: Annulment) => `${from} ${to} ${hidden}`;
  const known = new Set(old.annulled.map(nameOf));
  return now.annulled.filter((range) => range === ofNewEpoch || !known.has(nameOf(range)));
}

/** The ranges that drop exactly some runs, from the end of the log backwards. */
function rangesOf(runs: readonly Run[], flags?: { hidden: true }): Annulment[] {
  return runs.map(({ first, last }) => ({ from: first - 1n, to: last, ...flags }))
    .sort((a, b) => Number(b.to - a.to));
}

/** The epochs in which a step receives or stores records. */
function epochsOf({ event, old, now }: SegmentStep) {
  if (event.type === "receive" || event.type === "store" || event.type === "writeBack") {
    return { vepoch: event.epoch, mepoch: stampOf(event) };
  }
  // A record from the incoming queue is stored in a step without a request.
  const vepoch = event.type === "truncate" ? now.epoch : old.sender ?? old.epoch;
  return { vepoch, mepoch: now.membership };
}

const stampOf = (event: Message): number =>
  ("membership" in event ? event.membership : undefined) ?? FIRST_EPOCH;

/** The records in some runs. Only the disk knows the records inside a longer run. */
function lsnsIn(runs: readonly Run[], seg: string, { disks }: RecordedVolume): Lsn[] {
  return runs.flatMap((run) =>
    run.first === run.last ? [run.last] : disks?.lsnsIn(seg, [run]) ?? []
  );
}

/** The LSNs of the records that are in `now` but not in `old`. */
function newLsns(old: readonly RedoRecord[], now: readonly RedoRecord[]): Lsn[] {
  const known = new Set(old.map(({ lsn }) => lsn));
  return now.map(({ lsn }) => lsn).filter((lsn) => !known.has(lsn));
}

/** The `scl` line, if the SCL changes, or if a truncation leaves another SCL than it should. */
function sclLines({ actor: seg, event, old, now }: SegmentStep, volume: RecordedVolume) {
  // A truncation that is rejected as outdated says nothing about the SCL.
  const isTruncation = event.type === "truncate" && now !== old;
  if (now.scl === old.scl && !isTruncation) return [];
  const recovery = volume.lastRecovery();
  const lsn = survivingScl(now, recovery);
  // A `truncate` line implies no higher SCL, and none on a branch that a backtrack brings back.
  const isNew = isTruncation && (lsn > old.scl || isAnnulled(old.annulled, lsn));
  const isExpected = !isNew && lsn === survivingScl(old, recovery) &&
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

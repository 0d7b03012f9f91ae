/**
 * Violations that something unrecorded may set right: a record behind a hole, the copy of a leader, a
 * segment that is not shown, a term that was guessed. They are doubts, and say what to record.
 *
 * @module
 */
import { type Lsn, NO_LSN, type SegmentId, type TxnId } from "../model/basics.ts";
import type { TraceEvent } from "../traces/mod.ts";
import { invalidRangeAt } from "./history.ts";
import type { Invariant } from "./invariant.ts";
import { unseenRecord } from "./quorum/durability.ts";
import { commitOffLog } from "./reads/dirty_reads.ts";
import { highestPromised } from "./recovery/elections.ts";
import { mayLeadEarlierEpoch } from "./recovery/guesses.ts";
import { areDisksShown, nameRecords } from "./recovery/record_names.ts";
import { LSN_BITS, plainLsn } from "./recovery/terms.ts";
import { showsSclsOnly } from "./segment/apply.ts";
import type { View } from "./view.ts";
import { ownerOfScn } from "./writer/unproved_acks.ts";

/** The advice where the term of a record is not told. */
export const WRITE_VEPOCH = "then write the term of each record as its `vepoch`";

/** The excuse where only SCLs are shown. */
export const HOLES =
  "segments store records out of order, which no SCL shows: then record `store` or `ack`";

/** The excuse where a record of an earlier term is written again. */
export const PROPOSED_AGAIN =
  "leaders propose old values again, as in Paxos: then record only the `store` lines of these";

const DEPOSED_SENDER =
  "a segment was sent a record by a deposed leader: then record `store` with its `vepoch`";
const OWN_COPY = "a leader counts its own copy: then record a `store` or an `ack` of its own";
const BOTH_SIDES = "the store and its client each record the answer: then keep it in one log";
const OTHER_NAMES = "records and answers name transactions differently: then give each one name";
const OTHER_TERMS = `writers have other terms than it seems: ${WRITE_VEPOCH}`;

/** The invariants that compare what a segment says with what it was taken to hold. */
const OF_ONE_SEGMENT = ["L2", "L8", "L9", "R1", "P3"];

/** Those that count the segments that hold a record. */
const OF_QUORUMS = ["C1", "C2", "D1", "L3", "L4", "L5", "M3", "Q1", "Q3", "R7", "V1"];

/** The events that take records from a segment. */
const KINDS_OF_LOSSES: readonly string[] = ["disk-loss", "discard", "truncate", "scl"];

/** What segments record about themselves, and quorums are counted by. */
const KINDS_OF_OWN: readonly string[] = ["store", "truncate", "volume-epoch"];

/** The events by which a store shows that it may leave holes. */
const KINDS_OF_AURORA = ["gossip", "recovery", "pgcl", "vcl"] as const;

/** The events that say that records are on a write quorum. */
const KINDS_OF_DURABLE: readonly string[] = ["commit-acked", "pgcl", "vcl", "vdl", "replica-vdl"];

/** Why a violation may be none, by the lines so far; undefined as long as it stands. */
export type Doubt = () => string | undefined;

/** What speaks against a violation by this event, now or once later lines are known. */
export function doubtAbout(invariant: Invariant, view: View, event: TraceEvent): Doubt {
  const known = doubtForGood(invariant, view, event);
  if (known !== undefined) return () => known;
  const doubts = [
    doubtOfAsync,
    doubtOfNames,
    doubtOfLateAck,
    doubtOfOwnCopy,
    doubtOfPaxos,
    doubtOfTerms,
  ]
    .flatMap((doubtOf) => doubtOf(invariant.code, view, event) ?? []);
  return () => doubts.values().map((doubt) => doubt()).find(Boolean);
}

/** A doubt that no later line can settle. */
function doubtForGood(invariant: Invariant, view: View, event: TraceEvent): string | undefined {
  const { code } = invariant;
  const { terms, config: { unseen } } = view;
  if (unseen.length > 0 && mayRestOnUnseen(invariant, view, event)) {
    const whom = unseen.length > 1 ? "them" : "it";
    return `${unseen.join(" or ")} did what is missing: the trace shows nothing of ${whom}`;
  }
  if (code === "C3" && mayRepeatAnswer(view, event)) return BOTH_SIDES;
  // A store that streams its log leaves no holes: its SCLs are repeated by whoever polls them.
  const isLikeAurora = view.config.lal !== undefined ||
    KINDS_OF_AURORA.some((kind) => view.isVisible(kind));
  if (isLikeAurora && mayRestOnHoles(code, view, event)) return HOLES;
  const isOfSegment = OF_ONE_SEGMENT.includes(code) ? "seg" in event : event.kind === "scl";
  if (isOfSegment && terms?.guesses.ofSegments.size) return DEPOSED_SENDER;
  return OF_QUORUMS.includes(code) && mayRestOnMismatch(view, event) ? DEPOSED_SENDER : undefined;
}

/** The answer to a commit that was read may yet say that it promised nothing. */
function doubtOfAsync(code: string, view: View, event: TraceEvent): Doubt | undefined {
  if (code !== "R7" || event.kind !== "read") return undefined;
  const { txn = "" } = commitOffLog(view, nameRecords(view, event)) ?? {};
  return () =>
    view.commits.isAsync(txn) ? `${txn} waited for no copy, as a later line says` : undefined;
}

/** Until an answer names the transaction of its record, the two may be named in different ways. */
function doubtOfNames(code: string, view: View, event: TraceEvent): Doubt | undefined {
  if (code !== "D1" || event.kind !== "commit-acked") return undefined;
  if (ownerOfScn(view, nameRecords(view, event)) === undefined) return undefined;
  return () => view.commits.areNamedAlike ? undefined : OTHER_NAMES;
}

/** A writer that is a member may yet show that it acknowledges records to itself. */
function doubtOfOwnCopy(code: string, view: View, event: TraceEvent): Doubt | undefined {
  if (!OF_QUORUMS.includes(code) || event.kind === "read") return undefined;
  if (!mayRestOnOwnCopy(view, event)) return undefined;
  return () => view.hasOwnAck ? undefined : OWN_COPY;
}

/** A leader that writes a commit a second time, or leaves commits behind, may be proposing them again. */
function doubtOfPaxos(code: string, view: View, recorded: TraceEvent): Doubt | undefined {
  const { commits, log, terms } = view;
  const event = nameRecords(view, recorded);
  if (!terms?.areUsed || event.kind !== "write" && event.kind !== "recovery") return undefined;
  const isAgain = ({ txn = "" }: { txn?: TxnId }) => terms.proposedAgain.has(txn);
  if (event.kind === "write" && event.txn !== undefined && code !== "D1" && code !== "R7") {
    return () => isAgain(event) ? PROPOSED_AGAIN : undefined;
  }
  const fork = terms.forkOf(event.kind === "write" ? event.prev : event.from);
  const left = commits.recent.between(fork, commits.lastAcked?.scn ?? NO_LSN);
  const isStillToCome = (scn: Lsn) => plainLsn(scn) > plainLsn(log.last?.lsn ?? NO_LSN);
  return () =>
    left.some(isAgain) && left.every((commit) => isAgain(commit) || isStillToCome(commit.scn))
      ? PROPOSED_AGAIN
      : undefined;
}

/** What speaks against the terms that were guessed. */
function doubtOfTerms(code: string, view: View, event: TraceEvent): Doubt {
  const { terms } = view;
  const followsGuess = terms?.guesses.ofLeader && code !== "C3";
  const term = event.kind === "write" && mayLeadEarlierEpoch(view, event)
    ? terms!.election!.vepoch
    : 0;
  return () => {
    // A record tells by itself what it leaves behind, whatever the epochs of requests are.
    const isGuessWeak = terms?.guesses.isContested || view.reading?.isAbandoned ||
      terms?.guesses.hasUnmatchedEpoch && event.kind !== "write" ||
      (terms?.guesses.followedTerm ?? 0) < term;
    return followsGuess && isGuessWeak ? OTHER_TERMS : undefined;
  };
}

/** Is a commit acknowledged again by another node, and may one of the two be its client? */
function mayRepeatAnswer(view: View, event: TraceEvent): boolean {
  const { answeredBy, config, instances, lastWriteBy } = view;
  const before = event.kind === "commit-acked" ? answeredBy.get(event.txn) : undefined;
  if (before === undefined || event.by === undefined || event.by === before) return false;
  const isOfStore = (node: string) =>
    node === lastWriteBy || node === instances.writer || instances.isFormer(node) ||
    config.wasSegment(node);
  return !isOfStore(before) || !isOfStore(event.by);
}

/** A member that acknowledges later what seemed lost with a disk may have had it all the time. */
function doubtOfLateAck(_code: string, view: View, event: TraceEvent): Doubt | undefined {
  if (event.kind !== "disk-loss" || areDisksShown(view)) return undefined;
  const upto = highestPromised(view);
  const hasRecord = (seg: SegmentId) => view.everHeld(seg, upto);
  const hasScl = (seg: SegmentId) => (view.reportedScls.highestReported(seg) ?? NO_LSN) >= upto;
  const others = view.config.groupOf(event.node)?.segments.filter((seg) => seg !== event.node) ??
    [];
  const lacking = others.filter((seg) => !hasRecord(seg));
  const behind = others.filter((seg) => !hasScl(seg));
  return () => {
    const late = [...lacking.filter(hasRecord), ...behind.filter(hasScl)]
      .find((seg) => !view.segment(seg).beganEmpty);
    // What it acknowledges after an election may be another record.
    if (late === undefined || invalidRangeAt(view, upto) !== undefined) return undefined;
    return `${late} had stored what it acknowledged later: then record \`store\``;
  };
}

/** Would the quorum be met with segments that only seem to have the records of another leader? */
function mayRestOnMismatch(view: View, event: TraceEvent): boolean {
  const { terms } = view;
  if (!terms?.guesses.ofSegments.size) return false;
  // A leader passes the mistake on: those that differ from it may be the ones that agree.
  const hasLed = terms.guesses.ofSegments.values().some((seg) => terms.epochOf(seg) !== undefined);
  const diverged = [...hasLed ? view.config.segments : terms.guesses.ofSegments]
    .filter((seg) => terms.divergedAt(seg) && !view.faults.partitioned.has(seg));
  if (diverged.length === 0 || event.kind !== "group" && !KINDS_OF_DURABLE.includes(event.kind)) {
    return false;
  }
  // What a segment reported before the term began was no record of it. Another node may mean another.
  const meansPresentLog = event.kind === "commit-acked" || event.by === terms.leaderName;
  const isOfTerm = meansPresentLog && (pointOf(view, event) ?? NO_LSN) >> LSN_BITS >= terms.vepoch;
  return isOfTerm
    ? mayBeOnQuorum(view, pointOf(view, event), diverged.filter((seg) => terms.heardOf.has(seg)))
    : mayBeRightWith(diverged, view, event);
}

/** The record that an event says is durable. */
function pointOf(view: View, recorded: TraceEvent): Lsn | undefined {
  const event = nameRecords(view, recorded);
  if (event.kind === "commit-acked") return event.scn ?? view.commits.scnOf(event.txn);
  return "lsn" in event ? event.lsn : undefined;
}

/** Would the quorum be met with the writer, which is a member and sends no acks to itself? */
function mayRestOnOwnCopy(view: View, event: TraceEvent): boolean {
  const writer = view.lastWriteBy ?? view.instances.writer ?? "";
  return view.config.groupOf(writer) !== undefined && !view.hasOwnAck && view.isVisible("ack") &&
    !view.isHydrationVisible() && mayBeRightWith([writer], view, event);
}

/** Does a violation depend on what the segments hold that the trace does not show? */
function mayRestOnUnseen({ code, needs }: Invariant, view: View, event: TraceEvent): boolean {
  const { unseen } = view.config;
  // A loss is found only where they cannot have the record.
  if (["D1", "R7"].includes(code) && KINDS_OF_LOSSES.includes(event.kind)) return false;
  // More copies only make it surer that a commit stays.
  if (code === "C6" || event.kind === "rolled-back") return false;
  if ("seg" in event && unseen.includes(event.seg!)) return true;
  if (code === "C1" && view.isVisible("vdl")) return false;
  // These count the segments that know of a recovery.
  if (code === "R4" || code === "R9") return true;
  const asksOfHolders = OF_QUORUMS.includes(code) ||
    needs.flat().some((kind) => KINDS_OF_OWN.includes(kind));
  return asksOfHolders && mayBeRightWith(unseen, view, event);
}

/** May an event be right if these segments have every record? */
function mayBeRightWith(segments: readonly SegmentId[], view: View, recorded: TraceEvent): boolean {
  const event = nameRecords(view, recorded);
  // A record tells by itself what it leaves behind, and so does a recovery of a commit.
  if (event.kind === "write") return false;
  if (event.kind === "recovery") return event.vdl >= highestPromised(view);
  return event.kind !== "commit-acked" || mayBeOnQuorum(view, pointOf(view, recorded), segments);
}

/** May a write quorum have had a record, if these segments had it? */
function mayBeOnQuorum(view: View, lsn: Lsn | undefined, segments: readonly SegmentId[]): boolean {
  const record = lsn === undefined ? undefined : view.log.record(lsn) ?? unseenRecord(view, lsn);
  const group = record && view.config.group(record.pg);
  return group?.isWriteQuorum((seg) => segments.includes(seg) || view.everHeld(seg, lsn!)) ?? true;
}

/**
 * Would all be right if segments had records behind holes? The only sign of holes is an SCL that is
 * reported again. A leader sends its records in order.
 */
export function mayRestOnHoles(code: string, view: View, event: TraceEvent): boolean {
  if (!showsSclsOnly(view) || view.terms?.areUsed) return false;
  if (!view.segments.values().some(({ hasRepeatedScl }) => hasRepeatedScl)) return false;
  if (code === "M3") return true;
  if (!KINDS_OF_DURABLE.includes(event.kind)) return false;
  const record = view.firstNotDurable(event.kind === "pgcl" ? event.pg : undefined);
  if (record === undefined) return !view.isVisible("write");
  return view.config.group(record.pg)?.isWriteQuorum((segment) =>
    view.everHeld(segment, record.lsn) || (view.chainEnd(segment) ?? NO_LSN) < record.prev
  ) ?? false;
}

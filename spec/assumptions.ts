/**
 * Assumptions behind a verdict: that reports are true where no `store` is recorded, that records
 * from before the trace are durable, that no flag was left out. A violation that rests on a shaky
 * one is no violation, but a doubt.
 *
 * @module
 */
import type { SegmentId } from "../model/basics.ts";
import type { EventOf, TraceEvent } from "../traces/mod.ts";
import { highestExposedVdl } from "./history.ts";
import type { Invariant } from "./invariant.ts";
import { unseenRecord } from "./quorum/durability.ts";
import { highestPromised } from "./recovery/elections.ts";
import { hasLsn, nameRecords } from "./recovery/record_names.ts";
import { showsSclsOnly } from "./segment/apply.ts";
import type { View } from "./view.ts";

/** What a verdict on the invariant takes for granted in one view, each in a sentence. */
function* assumptionsIn(view: View, { code, needs, on }: Invariant): Generator<string> {
  const seesVdl = view.isVisible("vdl");
  // An announced VDL may be all that an invariant needs to know about the segments.
  const looksAtCopies = needs.some((kinds) =>
    kinds.includes("store") && !(kinds.includes("vdl") && seesVdl)
  );
  if (looksAtCopies && !view.isVisible("store") && view.areHoldersVisible()) {
    yield "copies hold what they report with an SCL or an acknowledgement: no `store` is shown";
  }
  if (!seesVdl && needs.some((kinds) => kinds.includes("vdl") && kinds.includes("write"))) {
    yield "VDL is the last CPL that the copies have proved durable: no `vdl` is shown";
  }
  if (looksAtCopies && view.log.isStarted && !view.log.isWhole) {
    yield "what was written before the trace begins is on every copy";
  }
  const { assumesLatest, violated, others } = view.reading ?? {};
  const holdsWithStaleLeader = violated?.has(code) &&
    others!.some(({ reading }) => !reading!.violated.has(code));
  if (assumesLatest && on.some(hasLsn) || holdsWithStaleLeader) {
    yield "a new leader has the latest record of its voters: a `recovery` has no `by`";
  }
  if (looksAtCopies && view.terms?.hasMatchedByOrder) {
    yield "of several records with one LSN, a copy reports that of the latest leader: its epoch is not shown";
  }
  if (code === "D1" && view.config.groups.some(({ isDegraded }) => isDegraded)) {
    yield "no further AZ is lost: a group has given up one";
  }
  if (code === "D1" && view.config.groups.some(({ areAzsKnown }) => !areAzsKnown)) {
    yield "copies are lost one at a time: their AZs are not known";
  }
}

/** The assumptions of a verdict on the invariant, over all views of a trace. */
export function assumptionsOf(
  invariant: Invariant,
  views: readonly View[],
): string[] {
  return [...new Set(views.flatMap((view) => [...assumptionsIn(view, invariant)]))];
}

/**
 * A hint at the flag or event that would excuse this violation, in case the recorder left it out.
 */
export function missingWord(
  { code, assumesNewLsns }: Invariant,
  view: View,
  event: TraceEvent,
): string | undefined {
  if (code === "C4" || code === "C6") {
    return "its client was cut off or timed out: then write `commit-unknown`";
  }
  if (event.kind === "write" && mayBeOfOldLeader(code, view, event)) {
    return `the record is one of an old leader that writes on: ${WRITE_VEPOCH}`;
  }
  if (mayRestOnHoles(code, view, event)) return HOLES;
  const mayLackTerms = !view.terms?.areUsed && view.config.lal === undefined;
  if (event.kind === "commit-acked" && ["C1", "C2", "D1"].includes(code)) {
    const { txn, scn = view.commits.scnOf(txn) } = nameRecords(view, event);
    // Without the records, an annulled LSN may have been given again unseen.
    const mayBeReused = scn !== undefined && !view.isVisible("write") &&
      view.recoveries.annulling(scn);
    if (mayLackTerms && mayBeReused) return WRITE_TERMS;
    if (scn === undefined || view.isDurable(scn) || view.commits.pastScnOf(txn)) return undefined;
    // A writer whose VDL has passed the commit did wait for it.
    if (scn <= view.points.vdl) return undefined;
    return "this commit waits for no copy by design: then write `async`";
  }
  const isOfLeader = assumesNewLsns || code === "L7" ||
    code === "L11" && view.terms !== undefined ||
    code === "R7" && event.kind === "recovery" && event.vdl < highestExposedVdl(view) &&
      event.vdl >= highestPromised(view) ||
    code === "R2" && event.kind === "recovery" &&
      (event.from > event.vdl || view.terms?.absent(event.from));
  return isOfLeader && mayLackTerms ? WRITE_TERMS : undefined;
}

/** Was the writer of a record only taken for a new leader or, for lack of a name, for the present one? */
function mayBeOfOldLeader(
  code: string,
  { terms }: View,
  { by, vepoch }: EventOf<"write">,
): boolean {
  if (!terms?.areUsed || terms.areInLsns || vepoch !== undefined) return false;
  if (terms.election !== undefined) return terms.hasGuessedTerm;
  return by === undefined && terms.vepoch > 0 && (code === "L1" || code === "L7");
}

const WRITE_TERMS = "leaders are elected: then write `terms` in the first line";
const WRITE_VEPOCH = "then write the term of each record as its `vepoch`";
const HOLES =
  "segments store records out of order, which no SCL shows: then record `store` or `ack`";

/** Why a violation may be none, by the lines so far; undefined as long as it stands. */
export type Doubt = () => string | undefined;

/** What speaks against a violation by this event, now or once later lines are known. */
export function doubtAbout(invariant: Invariant, view: View, event: TraceEvent): Doubt {
  const { code } = invariant;
  const { terms, config: { unseen } } = view;
  if (unseen.length > 0 && mayRestOnUnseen(invariant, view, event)) {
    return () => `it is set right by ${unseen.join(" or ")}, of which nothing is shown`;
  }
  // A store that streams its log leaves no holes: its SCLs are repeated by whoever polls them.
  const isLikeAurora = view.config.lal !== undefined ||
    KINDS_OF_AURORA.some((kind) => view.isVisible(kind));
  if (isLikeAurora && mayRestOnHoles(code, view, event)) return () => HOLES;
  const isOfSegment = OF_ONE_SEGMENT.includes(code) ? "seg" in event : event.kind === "scl";
  if (isOfSegment && terms?.hasMatchedByOrder) return () => DEPOSED_SENDER;
  const needsOwnCopy = OF_QUORUMS.includes(code) && mayRestOnOwnCopy(view, event);
  const followsGuess = terms?.hasGuessedTerm && code !== "C3";
  return () => {
    if (needsOwnCopy && !view.hasOwnAck) return OWN_COPY;
    // A record tells by itself what it leaves behind, whatever the epochs of requests are.
    const isGuessWeak = terms?.isGuessContested || view.reading?.isAbandoned ||
      terms?.hasUnmatchedEpoch && event.kind !== "write";
    return followsGuess && isGuessWeak ? OTHER_TERMS : undefined;
  };
}

const DEPOSED_SENDER =
  "a segment was sent a record by a deposed leader: then record `store` with its `vepoch`";
const OWN_COPY = "a leader counts its own copy: then record a `store` or an `ack` of its own";
const OTHER_TERMS = `writers have other terms than it seems: ${WRITE_VEPOCH}`;

/** The invariants that compare what a segment says with what it was taken to hold. */
const OF_ONE_SEGMENT = ["L2", "L8", "L9", "R1", "P3"];

/** Those that count the segments that hold a record. */
const OF_QUORUMS = ["C1", "C2", "D1", "L3", "L4", "L5", "M3", "Q1", "Q3", "R7", "V1"];

/** Would the quorum be met with the writer, which is a member and sends no acks to itself? */
function mayRestOnOwnCopy(view: View, event: TraceEvent): boolean {
  const writer = view.lastWriteBy ?? view.instances.writer ?? "";
  return view.config.groupOf(writer) !== undefined && !view.hasOwnAck && view.isVisible("ack") &&
    !view.isHydrationVisible() && mayBeRightWith([writer], view, event);
}

const KINDS_OF_LOSSES: readonly string[] = ["disk-loss", "discard", "truncate", "scl"];

/** What segments record about themselves, and quorums are counted by. */
const KINDS_OF_OWN: readonly string[] = ["store", "truncate", "volume-epoch"];

/** Does a violation depend on what the segments hold that the trace does not show? */
function mayRestOnUnseen({ code, needs }: Invariant, view: View, event: TraceEvent): boolean {
  const { unseen } = view.config;
  // A loss is found only where they cannot have the record.
  if (["D1", "R7"].includes(code) && KINDS_OF_LOSSES.includes(event.kind)) return false;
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
  const lsn = event.kind === "commit-acked"
    ? event.scn ?? view.commits.scnOf(event.txn)
    : undefined;
  const record = lsn === undefined ? undefined : view.log.record(lsn) ?? unseenRecord(view, lsn);
  const group = record && view.config.group(record.pg);
  return group?.isWriteQuorum((seg) => segments.includes(seg) || view.everHeld(seg, lsn!)) ?? true;
}

const KINDS_OF_AURORA = ["gossip", "recovery", "pgcl", "vcl"] as const;

/** The events that say that records are on a write quorum. */
const KINDS_OF_DURABLE: readonly string[] = ["commit-acked", "pgcl", "vcl", "vdl", "replica-vdl"];

/**
 * Would all be right if segments had records behind holes? The only sign of holes is an SCL that is
 * reported again. A leader sends its records in order.
 */
function mayRestOnHoles(code: string, view: View, event: TraceEvent): boolean {
  if (!showsSclsOnly(view) || view.terms?.areUsed) return false;
  if (!view.segments.values().some(({ hasRepeatedScl }) => hasRepeatedScl)) return false;
  if (code === "M3") return true;
  if (!KINDS_OF_DURABLE.includes(event.kind)) return false;
  const record = view.firstNotDurable(event.kind === "pgcl" ? event.pg : undefined);
  if (record === undefined) return !view.isVisible("write");
  return view.config.group(record.pg)?.isWriteQuorum((segment) =>
    view.everHeld(segment, record.lsn) || !view.holds(segment, record.prev)
  ) ?? false;
}

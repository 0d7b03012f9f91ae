/**
 * What is guessed in a log with terms where lines do not tell them, and what speaks against it. A
 * verdict names the guess that it leans on; a violation is in doubt once the guess is.
 *
 * @module
 */
import { type Lsn, NO_LSN, type SegmentId } from "../../model/basics.ts";
import type { EventOf, TraceEvent } from "../../traces/mod.ts";
import type { View } from "../view.ts";
import { isInLog, isWritten } from "./record_names.ts";
import { LSN_BITS, plainLsn, type Terms } from "./terms.ts";

/** A writer is taken for a new leader that goes on from a record, though no line tells its term. */
export function guessLeader(terms: Terms, { by, from }: EventOf<"recovery">): void {
  const { guesses } = terms;
  // A writer of which no request told an epoch may have had any.
  guesses.epochBefore = guesses.highestEpoch > guesses.epochBefore
    ? guesses.highestEpoch
    : Infinity;
  guesses.ofLeader = true;
  guesses.isContested ||= by !== undefined && terms.isAbsent(from);
}

/**
 * May the writer that is taken for a new leader be that of an earlier epoch, which no line has shown
 * yet? Only if nobody follows it: see `noteFollower`.
 */
export function mayLeadEarlierEpoch(view: View, { by }: EventOf<"write">): boolean {
  const { terms } = view;
  if (!terms?.election || !terms.guesses.ofLeader || by === view.lastWriteBy) return false;
  return Math.max(view.highestEpoch, terms.guesses.highestEpoch) > 1 && view.areHoldersVisible();
}

/** A segment or a client takes a record of the present leader. */
export function noteFollower({ guesses }: Terms, name: Lsn): void {
  guesses.followedTerm = Math.max(guesses.followedTerm, Number(name >> LSN_BITS));
}

/** Does another writer go on from a record that was set aside, or is it the one that was promoted? */
export function testGuessByRecord(view: View, terms: Terms, { by, prev }: EventOf<"write">): void {
  const { guesses } = terms;
  if (!guesses.ofLeader || by !== undefined && by === view.lastWriteBy) return;
  const followsAbsent = terms.absentAt(prev).length > 0;
  if (by === undefined) {
    guesses.isContested ||= followsAbsent && !isInLog(view, terms.nameOf(prev));
    return;
  }
  const wasDeposed = (terms.epochOf(by) ?? terms.vepoch) < terms.vepoch;
  // One that has entered the epoch of that leader does not write on unaware.
  const knows = by === view.instances.writer ||
    view.points.epoch(`volume on ${by}`) >= terms.vepoch;
  guesses.isContested ||= followsAbsent || wasDeposed && knows;
}

/** Does the epoch of a request to a segment fit the terms that were guessed? */
export function testGuessByRequest(view: View, terms: Terms, event: TraceEvent): void {
  const { vepoch = 0, lsn = NO_LSN } = event as Partial<EventOf<"store">>;
  const { guesses } = terms;
  guesses.highestEpoch = Math.max(guesses.highestEpoch, vepoch);
  if (!guesses.ofLeader) return;
  const name = terms.nameIn(vepoch, lsn);
  const hasRivals = terms.absentAt(lsn).length > 0;
  if (event.kind === "store") {
    guesses.hasUnmatchedEpoch ||= continuesOtherLog(view, event.seg, name);
  }
  // By the guess, the leader of that epoch sends a record that only another one wrote.
  guesses.hasUnmatchedEpoch ||= (hasRivals || terms.isAbsent(name)) && !isWritten(view, name);
  if (view.isVisible("volume-epoch") || view.isVisible("recovery")) return;
  // Only the epoch of the writer before the guess, and later ones, are surely told apart.
  const fits = vepoch < terms.vepoch
    ? vepoch === guesses.epochBefore
    : vepoch > guesses.epochBefore;
  guesses.hasUnmatchedEpoch ||= hasRivals && !fits;
}

/** Does a segment add a record of the present log to one that the leader is taken to lack? */
function continuesOtherLog(view: View, seg: SegmentId, name: Lsn): boolean {
  const [prev, end] = [view.log.record(name)?.prev, view.terms!.divergedAt(seg)];
  return prev !== undefined && end !== undefined && plainLsn(end) === plainLsn(prev);
}

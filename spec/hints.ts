/**
 * Hints at what a recorder may have left out or written twice, so that a line only seems to violate an
 * invariant. Unlike a doubt, a hint leaves the verdict as it is: it is the `Unless` of a report.
 *
 * @module
 */
import { NO_LSN } from "../model/basics.ts";
import type { EventOf, TraceEvent } from "../traces/mod.ts";
import { HOLES, mayRestOnHoles, PROPOSED_AGAIN, WRITE_VEPOCH } from "./doubts.ts";
import { highestExposedVdl } from "./history.ts";
import type { Invariant } from "./invariant.ts";
import { highestPromised, repeatsEarlierTerm } from "./recovery/elections.ts";
import { nameRecords } from "./recovery/record_names.ts";
import { plainLsn } from "./recovery/terms.ts";
import type { View } from "./view.ts";
import { ownerOfScn } from "./writer/unproved_acks.ts";

const WRITE_TERMS = "leaders are elected: then write `terms` in the first line";

/** What would excuse this violation, and what to record then. */
export function hintAt(
  { code, assumesNewLsns }: Invariant,
  view: View,
  event: TraceEvent,
): string | undefined {
  if (code === "C4" || code === "C6") {
    return "its client was cut off or timed out: then write `commit-unknown`";
  }
  const ofRepeat = hintAtRepeat(view, event);
  if (ofRepeat !== undefined) return ofRepeat;
  if (event.kind === "write" && mayBeOfOldLeader(code, view, event)) {
    return `the record is one of an old leader that writes on: ${WRITE_VEPOCH}`;
  }
  if (mayRestOnHoles(code, view, event)) return HOLES;
  if (mayBeginInFailover(code, view, event)) {
    return "the trace begins while a deposed writer still writes: then begin it earlier, or later";
  }
  if (event.kind === "commit-acked" && ["C1", "C2", "D1"].includes(code)) {
    return hintAtAnswer(view, nameRecords(view, event));
  }
  const isOfLeader = assumesNewLsns || code === "L7" ||
    code === "L11" && view.terms !== undefined ||
    code === "R7" && event.kind === "recovery" && event.vdl < highestExposedVdl(view) &&
      event.vdl >= highestPromised(view) ||
    code === "R2" && event.kind === "recovery" &&
      (event.from > event.vdl || view.terms?.absent(event.from));
  return isOfLeader && mayLackTerms(view) ? WRITE_TERMS : undefined;
}

function mayLackTerms({ config, terms }: View): boolean {
  return !terms?.areUsed && config.lal === undefined;
}

/** Why a record or a name may come a second time. */
function hintAtRepeat(view: View, event: TraceEvent): string | undefined {
  const { terms } = view;
  const isOfTxn = event.kind === "write" && event.txn !== undefined;
  if (isOfTxn && terms?.areUsed && repeatsEarlierTerm(view, terms, event)) return PROPOSED_AGAIN;
  if (mayRepeat(view, event)) return "logs overlap, as after a rotation: then give each line once";
  return mayReuseName(view, event)
    ? "another transaction had this name: then give each its own"
    : undefined;
}

/** Why a commit that is not durable may have been acknowledged rightly. */
function hintAtAnswer(view: View, event: EventOf<"commit-acked">): string | undefined {
  const { commits } = view;
  const { txn, scn = commits.scnOf(txn) } = event;
  if (scn === undefined) return undefined;
  if (ownerOfScn(view, event) !== undefined) {
    return "several transactions share one record: then leave out its `txn`";
  }
  // Without the records, an annulled LSN may have been given again unseen.
  const mayBeReused = !view.isVisible("write") && view.recoveries.annulling(scn);
  if (mayBeReused && mayLackTerms(view)) return WRITE_TERMS;
  if (scn < (commits.follows.get(txn)?.scn ?? NO_LSN)) {
    return "it was first asked for before the trace, or changed nothing: then write `async`";
  }
  // A writer whose VDL has passed the commit did wait for it.
  if (view.isDurable(scn) || commits.pastScnOf(txn) || scn <= view.points.vdl) return undefined;
  return "this commit waits for no copy by design: then write `async`";
}

/** Does the record of another writer not fit a log of which the beginning is not shown? */
function mayBeginInFailover(code: string, view: View, event: TraceEvent): boolean {
  return event.kind === "write" && (code === "L1" || code === "L7") && view.mayStartInMiddle &&
    view.recoveries.vepoch === 0 && event.by !== view.lastWriteBy;
}

/** Does a line say again what an earlier one has said? */
function mayRepeat(view: View, event: TraceEvent): boolean {
  if (event.kind === "commit-acked") {
    const { txn, scn } = nameRecords(view, event);
    return scn !== undefined && view.commits.recent.scnOf(txn) === scn;
  }
  if (event.kind !== "write") return false;
  const record = view.log.record(view.terms?.areUsed ? view.terms.nameOf(event.lsn) : event.lsn);
  return record !== undefined && plainLsn(record.prev) === event.prev && record.txn === event.txn;
}

/** Does a transaction that was acknowledged commit again? */
function mayReuseName({ commits }: View, event: TraceEvent): boolean {
  if (event.kind === "write") return event.commit === true && commits.isAcked(event.txn ?? "");
  return event.kind === "commit-acked" && commits.isAcked(event.txn) && commits.open.has(event.txn);
}

/** Was the writer of a record only taken for a new leader or, for lack of a name, for the present one? */
function mayBeOfOldLeader(
  code: string,
  { terms }: View,
  { by, vepoch }: EventOf<"write">,
): boolean {
  if (!terms?.areUsed || terms.areInLsns || vepoch !== undefined) return false;
  if (terms.election !== undefined) return terms.guesses.ofLeader;
  return by === undefined && terms.vepoch > 0 && (code === "L1" || code === "L7");
}

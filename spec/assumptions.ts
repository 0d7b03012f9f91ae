/**
 * Assumptions behind a verdict: that reports are true where no `store` is recorded, that records
 * from before the trace are durable, that no flag was left out.
 *
 * @module
 */
import type { EventOf, TraceEvent } from "../traces/mod.ts";
import { HOLES, mayRestOnHoles, PROPOSED_AGAIN, WRITE_VEPOCH } from "./doubts.ts";
import { highestExposedVdl } from "./history.ts";
import { type Invariant, listNames } from "./invariant.ts";
import { highestPromised, repeatsEarlierTerm } from "./recovery/elections.ts";
import { hasLsn, nameRecords } from "./recovery/record_names.ts";
import { plainLsn } from "./recovery/terms.ts";
import type { View } from "./view.ts";
import { ownerOfScn } from "./writer/unproved_acks.ts";

/** What is taken for granted where a report fits several records. */
export const MATCHED_BY_ORDER =
  "of several records with one LSN, a copy reports that of the latest leader: its epoch is not shown";

/** The same where a record tells no term. */
export const GUESSED_TERM =
  "a writer that goes on from an earlier record is a new leader: its `write` tells no `vepoch`";

/** The same where nothing tells which group has a commit. */
export const GROUPS_UNSEEN =
  "commits of a volume of several groups wait for their quorums: no `write` is shown";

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
  if (looksAtCopies && view.terms?.guesses.ofSegments.size) {
    yield MATCHED_BY_ORDER;
  }
  if (view.terms?.guesses.ofLeader && needs.flat().includes("write")) yield GUESSED_TERM;
  const isOfGroups = view.config.size > 1 && view.commits.ackedCount > 0 &&
    !view.isVisible("write");
  if (looksAtCopies && on.includes("commit-acked") && isOfGroups) yield GROUPS_UNSEEN;
  if (on.includes("disk-loss") && view.config.unseen.length > 0) {
    yield `each record is on ${listNames(view.config.unseen)}, of which nothing is shown`;
  }
  if (code === "D1" && view.config.groups.some(({ isDegraded }) => isDegraded)) {
    yield "no further AZ is lost: a group has given up one";
  }
  if (code === "D1" && view.config.groups.some(({ segments }) => segments.length === 1)) {
    yield "the only member of a group keeps its disk";
  } else if (code === "D1" && view.config.groups.some(({ areAzsKnown }) => !areAzsKnown)) {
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
  const { terms } = view;
  if (
    event.kind === "write" && event.txn && terms?.areUsed && repeatsEarlierTerm(view, terms, event)
  ) {
    return PROPOSED_AGAIN;
  }
  if (mayRepeat(view, event)) return "logs overlap, as after a rotation: then give each line once";
  if (
    code === "D1" && event.kind === "commit-acked" && ownerOfScn(view, nameRecords(view, event))
  ) {
    return "several transactions share one record: then leave out its `txn`";
  }
  if (mayReuseName(view, event)) return "another transaction had this name: then give each its own";
  if (event.kind === "write" && mayBeOfOldLeader(code, view, event)) {
    return `the record is one of an old leader that writes on: ${WRITE_VEPOCH}`;
  }
  if (mayRestOnHoles(code, view, event)) return HOLES;
  if (mayBeginInFailover(code, view, event)) {
    return "the trace begins while a deposed writer still writes: then begin it earlier, or later";
  }
  const mayLackTerms = !view.terms?.areUsed && view.config.lal === undefined;
  if (event.kind === "commit-acked" && ["C1", "C2", "D1"].includes(code)) {
    const { txn, scn = view.commits.scnOf(txn) } = nameRecords(view, event);
    // Without the records, an annulled LSN may have been given again unseen.
    const mayBeReused = scn !== undefined && !view.isVisible("write") &&
      view.recoveries.annulling(scn);
    if (mayLackTerms && mayBeReused) return WRITE_TERMS;
    if (scn! < view.commits.follows.get(txn)?.scn!) {
      return "it was first asked for before the trace, or changed nothing: then write `async`";
    }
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

const WRITE_TERMS = "leaders are elected: then write `terms` in the first line";

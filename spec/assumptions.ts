/**
 * Assumptions behind a verdict: that reports are true where no `store` is recorded, that records
 * from before the trace are durable, that no flag was left out.
 *
 * @module
 */
import type { TraceEvent } from "../traces/mod.ts";
import { highestExposedVdl } from "./history.ts";
import type { Invariant } from "./invariant.ts";
import { hasLsn, highestPromised, nameRecords } from "./recovery/elections.ts";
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
  if ((code === "C2" || code === "D1") && view.commits.unreported !== undefined) {
    yield "copies that had not reported yet had the first commits: the trace may begin in the middle";
  }
  if (code === "D1" && view.terms?.areUsed && !view.isVisible("write")) {
    yield "a new leader writes over no commit: no `write` is shown";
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
    code === "R7" && event.kind === "recovery" && event.vdl < highestExposedVdl(view) &&
      event.vdl >= highestPromised(view) ||
    code === "R2" && event.kind === "recovery" &&
      (event.from > event.vdl || view.terms?.absent(event.from));
  return isOfLeader && mayLackTerms ? WRITE_TERMS : undefined;
}

const WRITE_TERMS = "leaders are elected: then write `terms` in the first line";

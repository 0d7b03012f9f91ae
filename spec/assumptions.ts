/**
 * Assumptions behind a verdict: that reports are true where no `store` is recorded, that records
 * from before the trace are durable, that no flag was left out.
 *
 * @module
 */
import { type Lsn, NO_LSN } from "../model/basics.ts";
import type { TraceEvent } from "../traces/mod.ts";
import type { Invariant } from "./invariant.ts";
import { nameRecords } from "./recovery/elections.ts";
import type { View } from "./view.ts";

/** What a verdict on the invariant takes for granted in one view, each in a sentence. */
function* assumptionsIn(view: View, { code, needs }: Invariant): Generator<string> {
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
  if (
    looksAtCopies && view.terms?.areUsed && !view.terms.areInLsns && !view.isVisible("recovery")
  ) {
    yield "a leader without `by` goes on from the latest record of an LSN: no `recovery` is shown";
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
  if (event.kind === "commit-acked" && ["C1", "C2", "D1"].includes(code)) {
    const { txn, scn = view.commits.scnOf(txn) } = nameRecords(view, event);
    if (scn === undefined || view.isDurable(scn) || view.commits.pastScnOf(txn)) return undefined;
    // A writer whose VDL has passed the commit did wait for it.
    if (scn <= view.points.vdl) return undefined;
    return "this commit waits for no copy by design: then write `async`";
  }
  const isOfLeader = assumesNewLsns || code === "L7" ||
    code === "R7" && event.kind === "recovery" && dropsOnlyRecoveredTail(view, event.vdl) ||
    code === "R2" && event.kind === "recovery" &&
      (event.from > event.vdl || view.terms?.absent(event.from));
  if (!isOfLeader || view.terms?.areUsed || view.config.lal !== undefined) return undefined;
  return "leaders are elected: then write `terms` in the first line";
}

/** Does a recovery drop only what the one before it kept, and nobody announced, acknowledged or read? */
function dropsOnlyRecoveredTail(
  { recoveries, terms, commits, lastSeen, points }: View,
  vdl: Lsn,
): boolean {
  const announced = terms?.isVdlAnnounced ? points.vdl : NO_LSN;
  const promised = [announced, recoveries.exposed, commits.lastAcked?.scn, lastSeen?.lsn];
  return vdl < recoveries.vdl && promised.every((lsn = NO_LSN) => lsn <= vdl);
}

/**
 * Assumptions behind a verdict: that reports are true where no `store` is recorded, that records
 * from before the trace are durable.
 *
 * @module
 */
import { type Invariant, listNames } from "./invariant.ts";
import { hasLsn } from "./recovery/record_names.ts";
import type { View } from "./view.ts";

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

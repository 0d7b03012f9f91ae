/**
 * Truncations and recoveries that reach into LSNs whose records the log does not keep: they were never
 * shown, or are forgotten.
 *
 * @module
 */
import { type Annulment, minLsn, type SegmentId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { mayHold } from "../quorum/durability.ts";
import type { View } from "../view.ts";
import type { AckedCommit } from "../writer/acked_commits.ts";

/** The acknowledged commits in a range that are remembered, though their records are not. */
export function oldCommitsIn({ commits, log }: View, { from, to }: Annulment): AckedCommit[] {
  return commits.recent.between(from, log.isStarted ? minLsn(to, log.floor) : to);
}

/** Notes that a segment annuls old commits, or that a read quorum may have: nobody can tell. */
export function noteTruncation(view: View, event: EventOf<"truncate">): void {
  const { seg, from, to } = event;
  const old = oldCommitsIn(view, event);
  for (const commit of old) (commit.annulledOn ??= new Set()).add(seg);
  // Of several groups, it is not known which one has the record of such a commit.
  const lsn = (view.config.size > 1 ? old.at(-1)?.scn : undefined) ?? lastDroppedIn(view, event);
  if (lsn === undefined) return;
  const lacks = (member: SegmentId) =>
    !mayHold(view, member, lsn) ||
    view.segment(member).knownAnnulments?.ranges.some((it) => it.from < to && it.to > from) ===
      true;
  if (view.config.groupOf(seg)?.isReadQuorum(lacks)) view.commits.perhapsAnnulled ??= event;
}

/** Notes a recovery that may annul commits which are not remembered. */
export function noteRecovery(view: View, range: Annulment): void {
  if (lastDroppedIn(view, range) !== undefined) view.commits.perhapsAnnulled ??= range;
}

/** A range that a recovery has annulled was judged then, however often it is sent again. */
function lastDroppedIn({ commits, log, recoveries }: View, { from, to }: Annulment) {
  const lsn = commits.recent.lastDroppedBetween(from, log.isStarted ? minLsn(to, log.floor) : to);
  const annulled = lsn === undefined ? undefined : recoveries.annulling(lsn);
  return annulled !== undefined && annulled.from <= from ? undefined : lsn;
}

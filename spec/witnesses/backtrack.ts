/**
 * Witnesses of backtracks.
 *
 * @module
 */
import { FIRST_EPOCH } from "../../model/basics.ts";
import { and, contains, given, not, type Position } from "../monitor/mod.ts";
import type { WitnessDefinition } from "./witness.ts";

/** Do two positions lie on different branches? */
const isOffTheLog = (tip: Position, position: Position) =>
  and(not(contains(tip, position)), not(contains(position, tip)));

export const backtrackWitnesses: readonly WitnessDefinition[] = [
  {
    id: "commit-undone-by-a-backtrack",
    summary: "A volume goes back behind a commit record.",
    scopes: ["backtrack-recovery", "backtrack-far", "backtrack-collected", "cold-backtrack"],
    on: "recovery",
    seen: ({ log, promises }, { vdl }) =>
      and(
        promises.hasStartedRewinding,
        given(log.tip(), (tip) => given(log.lastCommit(tip), (last) => !!last && last.lsn > vdl!)),
      ),
  },
  {
    id: "backtrack-finished-by-a-later-recovery",
    summary: "A backtrack is interrupted, and a recovery in a later epoch finishes it.",
    scopes: ["backtrack-recovery"],
    on: "recovery",
    seen: ({ promises }, { vepoch = FIRST_EPOCH }) =>
      and(vepoch > FIRST_EPOCH + 1, promises.hasStartedRewinding),
  },
  {
    id: "forward-backtrack-undoes-a-later-record",
    summary: "A volume goes forward to an undone commit, and leaves a record written since.",
    scopes: ["backtrack-forward"],
    on: "recovery",
    seen: ({ log, line }) => given(log.tip(), (tip) => isOffTheLog(tip, line.position!)),
  },
  {
    id: "branch-begins-where-a-backtrack-led",
    summary: "The next writer continues the log after a backtrack.",
    scopes: ["backtrack-recovery", "backtrack-far"],
    on: "write",
    seen: ({ backtracks }) => given(backtracks.last(), Boolean),
  },
];

/**
 * Witnesses of backtracks.
 *
 * @module
 */
import { FIRST_EPOCH } from "../../model/basics.ts";
import { and, given } from "../monitor/mod.ts";
import type { WitnessDefinition } from "./witness.ts";

export const backtrackWitnesses: readonly WitnessDefinition[] = [
  {
    id: "commit-undone-by-a-backtrack",
    summary: "A volume goes back behind a commit record.",
    scopes: ["backtrack-recovery", "backtrack-far", "backtrack-collected"],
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
    id: "branch-begins-where-a-backtrack-led",
    summary: "The next writer continues the log after a backtrack.",
    scopes: ["backtrack-recovery", "backtrack-far"],
    on: "write",
    seen: ({ backtracks }) => given(backtracks.last(), Boolean),
  },
];

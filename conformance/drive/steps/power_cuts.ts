/**
 * Power cuts, which lose what a node has not synced.
 *
 * @module
 */
import { INSTANT_RESTART } from "./node_faults.ts";
import type { Draft, Episode } from "./draft.ts";
import type { Subject } from "./subject.ts";
import { commitStep, proposeOperation } from "./walk.ts";
import { ALL } from "../schedule/node_sets.ts";
import { OUTAGES_IN_TURN, verbsOfFaults } from "./faults.ts";
import { HEAL_ALL, type Step } from "../schedule/step.ts";
import { cutPower } from "../faults/of_nodes.ts";

export const CUT_ALL: Step = { do: cutPower.name, on: ALL };

/** Adds some steps and a power cut, sometimes with one commit between them. */
function cutAfter(draft: Draft, ...steps: readonly (Step | undefined)[]): void {
  if (!draft.add(...steps)) return;
  if (draft.chance(0.2)) draft.add(commitStep(1));
  draft.add(CUT_ALL, HEAL_ALL, commitStep(2));
}

const CUTS_AFTER_OPERATIONS: Episode = {
  name: "power-cuts-after-operations",
  summary:
    "All nodes lose power as soon as a repair has succeeded, and then each of the run's operations.",
  weight: 2,
  draw(draft) {
    draft.withoutClients(() => {
      cutAfter(draft, draft.propose("fault") ?? CUT_ALL, HEAL_ALL, commitStep(1));
      for (const verb of draft.drawVerbs("operation")) {
        cutAfter(draft, proposeOperation(draft, verb));
      }
    });
  },
};

export const POWER_CUTS: Subject = {
  name: "power-cuts",
  summary: "power cuts",
  mechanism: "ordered commit",
  about: [cutPower.name],
  verbs: verbsOfFaults(["power-cuts"]),
  episodes: [CUTS_AFTER_OPERATIONS, OUTAGES_IN_TURN, INSTANT_RESTART],
};

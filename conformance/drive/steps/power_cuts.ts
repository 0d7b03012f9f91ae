/**
 * Power cuts, which lose what a node has not synced.
 *
 * @module
 */
import { INSTANT_RESTART } from "./node_faults.ts";
import type { Episode, Subject } from "./subject.ts";
import { HEAL_ALL } from "./walk.ts";
import { ALL } from "../schedule/node_sets.ts";
import { OUTAGES_IN_TURN, verbsOfFaults } from "./faults.ts";
import type { Step } from "../schedule/step.ts";
import { cutPower } from "../faults/of_nodes.ts";

export const CUT_ALL: Step = { do: cutPower.name, on: ALL };

const CUT_AFTER_AN_OPERATION: Episode = {
  name: "power-cut-after-an-operation",
  summary: "All nodes lose power as soon as an operation, a repair or a commit has succeeded.",
  draw(draft) {
    draft.withoutClients(() => {
      if (draft.chance(0.3)) draft.add(draft.propose("fault"), HEAL_ALL);
      else draft.add(draft.propose("operation"));
      if (draft.chance(0.3)) draft.add({ do: "commit", count: 1 });
      draft.add(CUT_ALL, HEAL_ALL);
    });
  },
};

export const POWER_CUTS: Subject = {
  name: "power-cuts",
  summary: "power cuts",
  mechanism: "ordered commit",
  about: [cutPower.name],
  verbs: verbsOfFaults(["power-cuts"]),
  episodes: [CUT_AFTER_AN_OPERATION, OUTAGES_IN_TURN, INSTANT_RESTART],
};

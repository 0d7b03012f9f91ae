/**
 * Crashes, clean closes, wiped disks and pauses, and the end of every fault.
 *
 * @module
 */
import { drawFaulty, OUTAGES_IN_TURN, proposeFault, ROLL_CALL, verbsOfFaults } from "./faults.ts";
import type { Episode } from "./draft.ts";
import { type Subject, verb } from "./subject.ts";
import { ALL, allBut, faultyNodes } from "../schedule/node_sets.ts";

const heal = verb({
  name: "heal",
  takes: ["on"],
  example: "heal all",
  meaning: "the faults of a set end",
  isOperation: true,
  move: {
    kind: "repair",
    weight: 3,
    draw(draft) {
      const { length } = faultyNodes(draft.health);
      if (length === 0) return undefined;
      if (length === 1 || draft.chance(0.2)) return { on: ALL };
      return { on: draft.chance(0.6) ? allBut(drawFaulty(draft)) : drawFaulty(draft) };
    },
  },
  inWords: (_, nodes) => `End the faults of ${nodes}, and start what is down.`,
  take: async ({ on }, { nodes }) => await nodes.heal(await nodes.selectToHeal(on)),
});

export const INSTANT_RESTART: Episode = {
  name: "instant-restart",
  summary: "Nodes are killed and started again at once, before the others notice.",
  draw(draft) {
    draft.add(proposeFault(draft, "death"));
  },
};

export const NODE_FAULTS: Subject = {
  name: "node-faults",
  summary: "crashes, clean closes, wiped disks and pauses",
  mechanism: "quorum writes",
  about: ["crash", "close", "wipe", "pause"],
  verbs: [...verbsOfFaults(["node-faults"], { crash: { kind: "fault", weight: 3 } }), heal],
  episodes: [OUTAGES_IN_TURN, INSTANT_RESTART, ROLL_CALL],
};

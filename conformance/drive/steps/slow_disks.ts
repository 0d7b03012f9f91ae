/**
 * Slow syncs, during which a node may acknowledge what it has not synced yet.
 *
 * @module
 */
import { HEAL_ALL } from "../schedule/step.ts";
import {
  allBut,
  type NodeSet,
  type NumberedSet,
  type RoleSet,
  WRITER,
} from "../schedule/node_sets.ts";
import { CUT_ALL } from "./power_cuts.ts";
import { drawToleratedSet, verbsOfFaults } from "./faults.ts";
import { commitStep } from "./walk.ts";
import type { Draft, Episode } from "./draft.ts";
import type { Subject } from "./subject.ts";
import { slowSync } from "../faults/of_nodes.ts";

/** The sets that keep fast disks. The writer is slow in a run's first episode, and fast in its second. */
class FastSets {
  readonly waiting: (NodeSet | undefined)[];

  constructor(draft: Draft) {
    const hasWriter = draft.isPossible({ do: slowSync.name, on: allBut(WRITER) });
    this.waiting = [
      draft.layout.setsOf(draft.store.tolerates.down)[1],
      hasWriter ? WRITER : undefined,
    ];
  }
}

const SLOW_SYNCS_THEN_POWER_CUT: Episode = {
  name: "slow-syncs-then-power-cut",
  summary: "Most nodes have slow syncs, lose power, and must have every commit without the rest.",
  draw(draft) {
    const fast = draft.stateOf(FastSets).waiting.shift() ?? drawToleratedSet(draft);
    const slow = allBut(fast as NumberedSet | RoleSet);
    if (!draft.add({ do: slowSync.name, on: slow })) return;
    // The wait outlasts a request from before the fault, and ends before the first slow sync does.
    draft.add({ do: "wait", count: 150 }, CUT_ALL, { do: "heal", on: slow }, { do: "takeover" });
    draft.add(HEAL_ALL, commitStep(1));
  },
};

export const SLOW_DISKS: Subject = {
  name: "slow-disks",
  summary: "slow syncs",
  mechanism: "quorum writes",
  about: [slowSync.name],
  verbs: verbsOfFaults(["slow-disks"]),
  episodes: [SLOW_SYNCS_THEN_POWER_CUT],
};

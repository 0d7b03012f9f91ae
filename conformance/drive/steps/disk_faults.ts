/**
 * Full disks, failed syncs, damaged files, and disks that return with older contents.
 *
 * @module
 */
import { HEAL_ALL, type StepArguments } from "../schedule/step.ts";
import { commitStep, walk } from "./walk.ts";
import type { Draft, Episode } from "./draft.ts";
import type { Subject } from "./subject.ts";
import { drawFaulty, proposeFault, verbsOfFaults } from "./faults.ts";
import { CUT_ALL } from "./power_cuts.ts";
import { ALL } from "../schedule/node_sets.ts";

/** Has a node of a draft a full or failing disk? */
const hasDiskFault = ({ health }: Draft) =>
  health.faulty.values().some(({ effect }) => effect === "disk");

function drawRevertible(draft: Draft): StepArguments {
  const { length } = draft.layout.setsOf(draft.store.tolerates.reverted ?? "none");
  return { on: { kind: "revertible", number: draft.upTo(length) } };
}

const FAILED_WRITES: Episode = {
  name: "failed-writes-then-power-cut",
  summary:
    "Writes fail for a while. A restart, more commits and a power cut then show what they left.",
  weight: 2,
  draw(draft) {
    if (!draft.add(proposeFault(draft, "disk"))) return;
    // On a full disk, dozens of small commits still fit into the last block of a log.
    draft.add(commitStep(draft.between(1, 100)));
    if (draft.chance(0.5)) {
      draft.add(proposeFault(draft, "death", "none") ?? { do: "crash", on: ALL });
    }
    draft.add(HEAL_ALL, commitStep(draft.between(1, 10)), CUT_ALL);
  },
};

const OLDER_DISKS: Episode = {
  name: "older-disks",
  summary: "Some disks are saved, and later return to those contents.",
  draw(draft) {
    const nodes = drawRevertible(draft);
    if (!draft.add({ do: "snapshot-disk", ...nodes })) return;
    draft.pause();
    walk(draft, draft.upTo(3) - 1);
    draft.add({ do: "revert-disk", ...nodes });
    walk(draft, draft.upTo(3) - 1);
  },
};

export const DISK_FAULTS: Subject = {
  name: "disk-faults",
  summary:
    "full disks and failed syncs, and where they are turned on, damaged files and older disks",
  mechanism: "ordered commit",
  about: ["fill-disk", "fail-sync", "damage", "revert-disk"],
  verbs: verbsOfFaults(["disk-faults", "damaged-files", "older-disks"], {
    relaunch: {
      kind: "fault",
      draw: (draft) => hasDiskFault(draft) ? { on: drawFaulty(draft) } : undefined,
    },
    "snapshot-disk": { kind: "fault", weight: 0 },
    "revert-disk": { kind: "fault", weight: 0 },
  }),
  episodes: [FAILED_WRITES, OLDER_DISKS],
};

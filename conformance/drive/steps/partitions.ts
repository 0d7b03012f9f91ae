/**
 * Partitions of the network between the nodes. Clients still reach every node.
 *
 * @module
 */
import { HEAL_ALL } from "../schedule/step.ts";
import {
  CHANGES_OF_WRITER,
  drawFollowers,
  OUTAGES_IN_TURN,
  ROLL_CALL,
  verbsOfFaults,
} from "./faults.ts";
import { nodesIn, WRITER } from "../schedule/node_sets.ts";
import type { Subject } from "./subject.ts";
import type { Episode } from "./draft.ts";

const SPLITS: Episode = {
  name: "splits",
  summary:
    "The writer is cut off together with some followers, and both sides have time to act. Then with others.",
  weight: 2,
  draw(draft) {
    for (let left = 1 + draft.upTo(2); left > 0; left--) {
      const on = nodesIn({ kind: "writer" }, ...drawFollowers(draft));
      // With three nodes, the other side is one node, and such a split is only an isolation.
      if (draft.layout.all.length <= 3 || !draft.add({ do: "partition", on })) return;
      draft.linger(150, 300);
      draft.add(HEAL_ALL);
      draft.linger(20, 80);
    }
  },
};

export const PARTITIONS: Subject = {
  name: "partitions",
  summary: "complete, partial and one-way partitions",
  mechanism: "quorum writes",
  about: ["isolate", "partition", "bridge", "block-in", "block-out"],
  verbs: verbsOfFaults(["partitions"], {
    partition: { kind: "fault", weight: 2 },
    "cut-from-storage": { kind: "fault", draw: () => ({ on: WRITER }) },
  }),
  episodes: [OUTAGES_IN_TURN, CHANGES_OF_WRITER, SPLITS, ROLL_CALL],
};

/**
 * Partitions of the network between the nodes. Clients still reach every node.
 *
 * @module
 */
import { OUTAGES_IN_TURN, ROLL_CALL, verbsOfFaults } from "./faults.ts";
import { WRITER } from "../schedule/node_sets.ts";
import type { Subject } from "./subject.ts";

export const PARTITIONS: Subject = {
  name: "partitions",
  summary: "complete, partial and one-way partitions",
  mechanism: "quorum writes",
  about: ["isolate", "partition", "bridge", "block-in", "block-out"],
  verbs: verbsOfFaults(["partitions"], {
    partition: { kind: "fault", weight: 2 },
    "cut-from-storage": { kind: "fault", draw: () => ({ on: WRITER }) },
  }),
  episodes: [OUTAGES_IN_TURN, ROLL_CALL],
};

/**
 * Scopes with cold logs, as the real cluster has them, and with faults: one for each mechanism.
 * `fork_system.ts` has the scope of a clone, and `backup_system.ts` those of a backup.
 *
 * @module
 */
import type { Scopes } from "../bounded_system.ts";
import { type Bounds, ONCE, tiny } from "../bounds.ts";
import { threeCopies } from "../../protocol/layout.ts";

const cold: Bounds = { ...tiny, hasColdLog: true, lal: 2n };

export const coldLogScopes: Scopes<Bounds> = {
  "cold-write": {
    summary: "Records cool and travel as runs, while segments crash and a disk is destroyed.",
    bounds: {
      ...cold,
      workload: ["T1", "T2", "T3"].map((commits) => [{ pg: "p1", commits }]),
      faults: { azs: 0, copies: 1 },
      destroyed: [["c1"]],
    },
  },
  "cold-commit": {
    summary: "A commit waits for the end of its MTR in another group, and the writer dies.",
    bounds: {
      ...cold,
      volume: { groups: { p1: threeCopies, p2: threeCopies } },
      workload: [[{ pg: "p1", commits: "T1" }, { pg: "p2" }], [{ pg: "p1", commits: "T2" }]],
      lal: 3n,
      silent: ["c2"],
      recovery: { ...ONCE, absent: ["b1"] },
    },
  },
  "cold-failover": {
    summary: "A disk is destroyed, the writer is cut off, and a reader recovers from cold logs.",
    bounds: {
      ...cold,
      destroyed: [["c1"]],
      leftOut: ["cluster.points"],
      recovery: { attempts: 1, writer: "alive", workload: [[{ pg: "p1", commits: "T3" }]] },
      cluster: {
        instances: { w1: { az: "A", tier: 0, size: 1 }, r1: { az: "B", tier: 0, size: 1 } },
        writer: "w1",
        readersLost: 0,
        retiers: [],
      },
    },
  },
  "cold-backtrack": {
    summary: "A backtrack hides a cold log, and may crash; another quorum goes forward again.",
    bounds: {
      ...cold,
      background: "merged",
      recovery: {
        ...ONCE,
        attempts: 2,
        backtrackTo: 0n,
        forwardTo: [1n],
        missedBy: [["c1"], ["b1"]],
      },
    },
  },
};

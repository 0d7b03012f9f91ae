/**
 * Scopes in which an instance takes the place of the writer.
 *
 * @module
 */
import type { Scopes } from "../bounded_system.ts";
import { type Bounds, type ClusterBounds, ONCE, ONE_COMMIT, tiny } from "../bounds.ts";

/** Cluster bounds in which only the writer is lost, and tiers do not change. */
const quiet = { writer: "w1", readersLost: 0, retiers: [] };

/** A writer and two readers. The smaller reader is first in the failover order. */
const three: ClusterBounds["instances"] = {
  w1: { az: "A", tier: 1, size: 2 },
  r1: { az: "B", tier: 0, size: 1 },
  r2: { az: "C", tier: 1, size: 2 },
};

export const clusterScopes: Scopes<Bounds> = {
  failover: {
    summary: "The writer is cut off and not dead; a reader takes over, and endpoints follow.",
    bounds: {
      ...tiny,
      workload: ONE_COMMIT,
      lal: 2n,
      recovery: { attempts: 1, writer: "alive", workload: [] },
      cluster: { instances: three, ...quiet },
    },
  },
  "failover-in-place": {
    summary: "The only instance is lost, and is made anew.",
    bounds: {
      ...tiny,
      workload: [],
      lal: 2n,
      recovery: ONCE,
      cluster: { instances: { w1: { az: "A", tier: 1, size: 2 } }, ...quiet },
    },
  },
  "failover-narrow": {
    summary: "The only replica takes over, with a cached page that is current or not.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1", page: "x", commits: "T1" }]],
      lal: 2n,
      silent: ["c1"],
      replicas: { count: 1, pages: ["x"], views: 0, crash: false },
      recovery: ONCE,
      cluster: {
        instances: { w1: { az: "A", tier: 0, size: 2 }, r1: { az: "B", tier: 0, size: 2 } },
        ...quiet,
        retiers: [{ instance: "r1", tier: 1 }],
        managesCaches: true,
      },
    },
  },
  "failover-follow": {
    summary: "A replica that is not promoted follows the new writer, and keeps its cache.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1", page: "x", commits: "T1" }]],
      lal: 1n,
      silent: ["c1"],
      leftOut: [
        "cluster.points",
        "w1.attaches",
        "writer.hears",
        "r1.notes",
        "r1.drops",
        "r1.closes",
      ],
      replicas: { count: 1, pages: ["x"], views: 1, crash: false },
      recovery: { ...ONCE, workload: [[{ pg: "p1", page: "y", commits: "T2" }]] },
      cluster: { instances: { ...three, r2: { az: "C", tier: 0, size: 2 } }, ...quiet },
    },
  },
  "failover-choice": {
    summary: "The failover target is chosen by tier, then size; readers are lost, tiers change.",
    bounds: {
      ...tiny,
      workload: [],
      recovery: ONCE,
      cluster: {
        instances: { ...three, r3: { az: "A", tier: 1, size: 2 } },
        ...quiet,
        readersLost: 2,
        retiers: [{ instance: "r2", tier: 0 }],
      },
    },
  },
  "failover-endpoints": {
    summary: "Custom and instance endpoints, when instances change roles, are lost and come back.",
    bounds: {
      ...tiny,
      workload: [],
      recovery: ONCE,
      cluster: {
        instances: { ...three, r1: { az: "B", tier: 0, size: 2 } },
        ...quiet,
        readersLost: 1,
        custom: {
          one: { type: "reader", members: ["r1"] },
          rest: { type: "reader", excluded: ["r2"] },
          any: { type: "any", members: ["w1", "r2"] },
        },
      },
    },
  },
  "failover-cut-off": {
    summary: "The writer lives but reaches one segment only, and so does the first to take over.",
    bounds: {
      ...tiny,
      workload: [],
      leftOut: ["cluster.points"],
      recovery: { attempts: 2, writer: "alive", workload: [], missedBy: [["b1", "c1"]] },
      cluster: { instances: three, ...quiet, cutOffBut: ["a1"] },
    },
  },
  "failover-twice": {
    summary: "The one that takes over crashes at any moment, and the next in line does.",
    bounds: {
      ...tiny,
      workload: [],
      recovery: { attempts: 2, writer: "dead", workload: [] },
      cluster: {
        instances: {
          w1: { az: "A", tier: 0, size: 2 },
          r1: { az: "B", tier: 1, size: 2 },
          r2: { az: "C", tier: 1, size: 1 },
        },
        ...quiet,
      },
    },
  },
};

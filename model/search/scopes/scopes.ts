/**
 * The storage scopes: systems small enough to explore exhaustively. Each scope is small in most
 * dimensions, so that the dimension under test can be large.
 *
 * @module
 */
import type { Scopes } from "../bounded_system.ts";
import { type Bounds, type MembershipBounds, ONCE, ONE_COMMIT, tiny } from "../bounds.ts";
import { clusterScopes } from "./cluster_scopes.ts";
import { coldLogScopes } from "./cold_log_scopes.ts";
import { lossScopes } from "./loss_scopes.ts";
import { narrowScopes } from "./narrow_scopes.ts";
import { threeOfFive } from "../../protocol/quorum.ts";
import { sixCopies, sixWithTails, threeCopies } from "../../protocol/layout.ts";

// Recovery scopes. Each scope targets one situation that a crash can leave behind.

const recoveryScopes: Scopes<Bounds> = {
  "recovery-outage": {
    summary: "A copy is down again and again, or for ever, while a volume is recovered.",
    bounds: {
      ...tiny,
      workload: ONE_COMMIT,
      lal: 2n,
      faults: { azs: 0, copies: 1 },
      recovery: ONCE,
    },
  },
  "recovery-apart": {
    summary: "A record of the old writer waits in an incoming queue while the volume is recovered.",
    bounds: {
      ...tiny,
      workload: ONE_COMMIT,
      lal: 1n,
      steps: "apart",
      recovery: { ...ONCE, writer: "alive" },
    },
  },
  "recovery-of-the-next": {
    summary: "The writer after a recovery crashes, too: what it sent is still on its way.",
    bounds: {
      ...tiny,
      workload: [],
      lal: 1n,
      recovery: { attempts: 2, writer: "dead", workload: [[{ pg: "p1", commits: "T2" }]] },
    },
  },
  undo: {
    summary:
      "A crash comes before or after a commit: the next writer undoes the change only if it did not commit.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1", txn: "T1" }], [{ pg: "p1", commits: "T1" }]],
      lal: 1n,
      recovery: ONCE,
    },
  },
  "undo-alone": {
    summary: "One uncommitted change, and its undo after a recovery.",
    bounds: { ...tiny, workload: [[{ pg: "p1", txn: "T1" }]], lal: 1n, recovery: ONCE },
  },
  "undo-beside-work": {
    summary: "The next writer undoes what its predecessor left while clients commit.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1", txn: "T1" }]],
      lal: 1n,
      recovery: { attempts: 1, writer: "dead", workload: [[{ pg: "p1", commits: "T2" }]] },
    },
  },
};

// Scopes with a recovery after segments have garbage-collected part of the log.

const collectedScopes: Scopes<Bounds> = {
  "recovery-background": {
    summary: "Copies coalesce, stage and collect at any moment of a recovery.",
    bounds: { ...tiny, workload: ONE_COMMIT, lal: 1n, background: "paired", recovery: ONCE },
  },
  "recovery-collected": {
    summary:
      "The next writer continues a garbage-collected log, and repeats a commit that was lost.",
    bounds: {
      ...tiny,
      workload: ONE_COMMIT,
      lal: 1n,
      background: "paired",
      recovery: {
        attempts: 1,
        writer: "dead",
        workload: [[{ pg: "p1", commits: "T1" }], [{ pg: "p1", commits: "T2" }]],
        absent: ["c1"],
      },
    },
  },
  "recovery-collected-twice": {
    summary: "The records written between two recoveries are garbage-collected before the second.",
    bounds: {
      ...tiny,
      workload: [],
      lal: 1n,
      background: "paired",
      recovery: {
        attempts: 2,
        writer: "dead",
        workload: [[{ pg: "p1", commits: "T2" }]],
        absent: ["c1"],
      },
    },
  },
  "undo-collected": {
    summary: "A change without its commit is collected before the next writer takes it back.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1", txn: "T1" }]],
      lal: 1n,
      background: "paired",
      recovery: { attempts: 1, writer: "dead", workload: [], absent: ["c1"] },
    },
  },
};

// Scopes in which replicas follow the writer.

const replicaScopes: Scopes<Bounds> = {
  replica: {
    summary:
      "A replica follows the writer: an MTR over two pages in its cache, read views, crashes.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1", page: "x" }, { pg: "p1", page: "y", commits: "T1" }]],
      replicas: { count: 1, pages: ["x", "y"], views: 1, crash: true },
    },
  },
  "replica-lag": {
    summary: "A replica lags, is down or comes back, and no commit waits for it.",
    bounds: { ...tiny, replicas: { count: 1, pages: [], views: 0, crash: true } },
  },
  "replica-collect": {
    summary: "Copies collect what no replica reads any more; one comes back after a crash.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1", page: "x", commits: "T1" }]],
      background: true,
      replicas: { count: 1, pages: ["x"], views: 1, crash: true },
    },
  },
  "replica-sixteen": {
    summary: "Replicas open the volume one after the other, until there is no room.",
    bounds: { ...tiny, workload: [], replicas: { count: 16, pages: [], views: 0, crash: false } },
  },
};

// The scopes in which pages are read, and blocks damaged.

const readScopes: Scopes<Bounds> = {
  reads: {
    summary:
      "Two pages change together while they are cached, dropped, asked for and read in one view.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1", page: "x" }, { pg: "p1", page: "y", commits: "T1" }]],
      faults: { azs: 0, copies: 1 },
      reads: { pages: { x: "p1", y: "p1" } },
    },
  },
  "reads-twice": {
    summary: "A page changes twice, and another never: a read is as of one of three points.",
    bounds: {
      ...tiny,
      workload: [
        [{ pg: "p1", page: "x", commits: "T1" }],
        [{
          pg: "p1",
          page: "x",
          commits: "T2",
        }],
      ],
      reads: { pages: { x: "p1", z: "p1" } },
    },
  },
  "reads-two-groups": {
    summary: "The pages of an MTR lie in two groups: no copy of one has the LSNs of the other.",
    bounds: {
      ...tiny,
      volume: { groups: { p1: threeCopies, p2: threeCopies } },
      workload: [[{ pg: "p1", page: "x" }, { pg: "p2", page: "y", commits: "T1" }]],
      reads: { pages: { x: "p1", y: "p2" } },
    },
  },
  "reads-background": {
    summary: "A page is read while copies coalesce and collect what it is made of.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1", page: "x", commits: "T1" }]],
      background: true,
      reads: { pages: { x: "p1" } },
    },
  },
  "reads-absent": {
    summary: "A copy of each group is away while the volume is recovered: what it has is annulled.",
    bounds: {
      ...tiny,
      volume: { groups: { p1: threeCopies, p2: threeCopies } },
      workload: [[{ pg: "p1", page: "x", commits: "T1" }]],
      lal: 1n,
      reads: { pages: { x: "p1", y: "p2" } },
      recovery: {
        attempts: 1,
        writer: "dead",
        workload: [[{ pg: "p2", page: "y", commits: "T2" }]],
        absent: ["c1", "c2"],
      },
    },
  },
  scrub: {
    summary: "A block is damaged on disk, found by a scrub, and repaired from a peer.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1", page: "x", commits: "T1" }]],
      background: true,
      damage: 2,
      reads: { pages: { x: "p1" } },
    },
  },
};

// The base bounds of the scopes in which the members of a group change.

const MERGED: MembershipBounds = {
  replacements: [],
  transitions: 2,
  steps: "merged",
  reversals: true,
  discards: false,
};

const TWO_SUSPECTS = [{ suspect: "c1", newcomer: "c2" }, { suspect: "b1", newcomer: "b2" }];

const one: Bounds = { ...tiny, workload: ONE_COMMIT };
const replacing = { ...MERGED, replacements: [{ suspect: "c1", newcomer: "c2" }] };
const fullTail: Bounds = { ...one, volume: { groups: { p1: sixWithTails } } };
const six: Bounds = { ...one, volume: { groups: { p1: sixCopies } } };

const membershipScopes: Scopes<Bounds> = {
  replacement: {
    summary:
      "A suspected copy is replaced, or the change is reversed, while the volume is written.",
    bounds: { ...one, membership: { ...replacing, steps: "apart" } },
  },
  "replacement-narrow": {
    summary: "A copy that never responds is suspected: the others learn of it one by one.",
    bounds: {
      ...one,
      silent: ["c1"],
      membership: { ...replacing, steps: "apart", transitions: 1 },
    },
  },
  "az-given-up-idle": {
    summary: "An empty volume gives up an AZ, and takes it back.",
    bounds: { ...six, workload: [], membership: { ...MERGED, az: "C", transitions: 4 } },
  },
  "second-fault-idle": {
    summary: "Two copies of an empty volume are suspected, and each is replaced or kept.",
    bounds: {
      ...tiny,
      workload: [],
      membership: { ...MERGED, replacements: TWO_SUSPECTS, transitions: 4 },
    },
  },
  repair: {
    summary: "A replaced copy, or an unused newcomer, is discarded once it is not needed.",
    bounds: { ...one, membership: { ...replacing, discards: true } },
  },
  hydration: {
    summary: "A copy is replaced when nobody has the log any more: the newcomer takes a baseline.",
    bounds: { ...one, background: "merged", membership: { ...replacing, reversals: false } },
  },
  "hydration-above": {
    summary: "A copy is replaced while another is lost: a baseline, and the records above it.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1" }, { pg: "p1", commits: "T1" }]],
      lal: 2n,
      background: "merged",
      silent: ["b1"],
      membership: { ...replacing, reversals: false },
    },
  },
  "second-fault": {
    summary:
      "A second copy is suspected while the first is being replaced: four memberships are in effect.",
    bounds: {
      ...one,
      membership: {
        ...MERGED,
        replacements: TWO_SUSPECTS,
        transitions: 3,
        reversals: false,
      },
    },
  },
  "tail-replaced": {
    summary: "One tail segment takes the place of another: three full ones go on without it.",
    bounds: {
      ...fullTail,
      silent: ["a2", "b2"],
      membership: {
        ...MERGED,
        replacements: [{ suspect: "c2", newcomer: "c3" }],
        reversals: false,
      },
    },
  },
  "recovery-joint": {
    summary:
      "A volume is recovered while a copy is being replaced: the newcomer may lack a commit.",
    bounds: {
      ...one,
      lal: 1n,
      membership: { ...replacing, transitions: 1, reversals: false },
      recovery: { attempts: 1, writer: "dead", workload: [], absent: ["b1"] },
    },
  },
  "recovery-joint-twice": {
    summary:
      "A second recovery while a copy is being replaced: the newcomer may not know of the first.",
    bounds: {
      ...tiny,
      workload: [],
      lal: 1n,
      membership: { ...replacing, transitions: 1, reversals: false },
      recovery: { ...ONCE, attempts: 2, missedBy: [["b1", "c2"], ["c1"]] },
    },
  },
  "recovery-replacement": {
    summary: "A change of members completes or is reversed, during a recovery or after it.",
    bounds: {
      ...one,
      workload: [],
      lal: 1n,
      membership: replacing,
      recovery: {
        attempts: 1,
        writer: "dead",
        workload: [[{ pg: "p1", commits: "T2" }]],
        absent: ["b1"],
      },
    },
  },
  "az-given-up": {
    summary: "An AZ is gone for long: four copies go on with 3 of 4, and take the AZ back.",
    bounds: { ...six, membership: { ...MERGED, az: "C", transitions: 4, reversals: false } },
  },
};

// Scopes too large to search routinely. `simulate --swarm` covers other systems of this size.

const largeScopes: Scopes<Bounds> = {
  "recovery-of-five-twice": {
    summary:
      "A recovery of five copies crashes at any moment: what it annulled on some copy is lost, " +
      "or lives.",
    large: true,
    bounds: {
      ...tiny,
      volume: {
        groups: { p1: { summary: "5 copies, 3/5", copies: [1, 1, 1, 1, 1], ...threeOfFive } },
      },
      workload: ONE_COMMIT,
      lal: 1n,
      recovery: { attempts: 2, writer: "dead", workload: [] },
    },
  },
};

/** All storage scopes by name. */
export const storageScopes: Scopes<Bounds> = {
  tiny: {
    summary: "Small enough to count by hand: two commits on three copies.",
    bounds: tiny,
  },
  "long-mtr": {
    summary: "An MTR longer than LAL is never begun, because it could never be ended.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1", commits: "T1" }, { pg: "p1" }, { pg: "p1" }]],
      lal: 2n,
    },
  },
  mtr: {
    summary: "Atomic groups of records under back-pressure, a commit record in the middle of one.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1", commits: "T1" }, { pg: "p1" }], [{ pg: "p1", commits: "T2" }]],
      lal: 2n,
    },
  },
  "full-tail": {
    summary: "Three full and three tail segments: the quorum rules that tell them apart.",
    bounds: { ...tiny, volume: { groups: { p1: sixWithTails } }, workload: ONE_COMMIT },
  },
  outage: {
    summary: "A write quorum of two, and one of three copies may be down, again and again.",
    bounds: { ...tiny, faults: { azs: 0, copies: 1 } },
  },
  background: {
    summary: "What a node does with a record later: coalesce, stage, collect.",
    bounds: { ...tiny, background: true },
  },
  "two-groups": {
    summary: "Order across protection groups: a commit waits for the other group.",
    bounds: {
      ...tiny,
      volume: { groups: { p1: sixCopies, p2: sixCopies } },
      workload: [[{ pg: "p1", commits: "T1" }], [{ pg: "p2", commits: "T2" }]],
    },
  },
  "two-of-three-each": {
    summary: "Two groups of three copies each, small enough to check liveness.",
    bounds: {
      ...tiny,
      volume: { groups: { p1: threeCopies, p2: threeCopies } },
      workload: [[{ pg: "p1", commits: "T1" }], [{ pg: "p2", commits: "T2" }]],
    },
  },
  recovery: {
    summary: "A volume is recovered while its writer is alive, and is written to again.",
    bounds: {
      ...tiny,
      workload: ONE_COMMIT,
      lal: 2n,
      recovery: { attempts: 1, writer: "alive", workload: [[{ pg: "p1", commits: "T2" }]] },
    },
  },
  "recovery-mtr": {
    summary: "A crash leaves half of an MTR, or all of it, on some copies.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1" }, { pg: "p1", commits: "T1" }]],
      lal: 2n,
      recovery: ONCE,
    },
  },
  "recovery-gaps": {
    summary:
      "Copies have different gaps when the writer dies: no one of them has all that is durable.",
    bounds: { ...tiny, lal: 2n, recovery: ONCE },
  },
  "recovery-twice": {
    summary: "A recovery crashes at any moment, and the next one starts while the writer is alive.",
    bounds: {
      ...tiny,
      workload: ONE_COMMIT,
      lal: 2n,
      recovery: { attempts: 2, writer: "alive", workload: [] },
    },
  },
  ...clusterScopes,
  ...recoveryScopes,
  ...collectedScopes,
  ...replicaScopes,
  ...readScopes,
  ...membershipScopes,
  ...narrowScopes,
  ...lossScopes,
  ...coldLogScopes,
  pipeline: {
    summary: "Every step of a storage node on its own, with crashes between them.",
    bounds: { ...tiny, steps: "apart", background: true, faults: { azs: 0, copies: 1 } },
  },
  "one-commit": {
    summary: "One commit on six copies in three AZs, of which an AZ and one more may be down.",
    bounds: {
      ...tiny,
      volume: { groups: { p1: sixCopies } },
      workload: ONE_COMMIT,
      faults: { azs: 1, copies: 1 },
    },
  },
  small: {
    summary:
      "Six copies in three AZs; an AZ and one more copy may be down at once, again and again.",
    bounds: { ...tiny, volume: { groups: { p1: sixCopies } }, faults: { azs: 1, copies: 1 } },
  },
  ...largeScopes,
};

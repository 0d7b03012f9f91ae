/**
 * Scopes that each extend one dimension: they have two of a component that other scopes have once,
 * or separate two values that are equal elsewhere. To stay small, most let only a write quorum of
 * segments respond.
 *
 * @module
 */
import type { Scopes } from "../bounded_system.ts";
import { type Bounds, ONCE, ONE_COMMIT, tiny } from "../bounds.ts";
import { threeOfFive } from "../../protocol/quorum.ts";
import { sixCopies, sixWithTails, threeCopies } from "../../protocol/layout.ts";

const oneGroup: Bounds = { ...tiny, workload: ONE_COMMIT, silent: ["c1"] };
const twoGroups: Bounds = {
  ...tiny,
  volume: { groups: { p1: threeCopies, p2: threeCopies } },
  silent: ["c1", "c2"],
};

const PAGE_COMMIT: Bounds["workload"] = [[{ pg: "p1", page: "x", commits: "T1" }]];
const TWO_PAGE_COMMITS = [...PAGE_COMMIT, [{ pg: "p1", page: "x", commits: "T2" }]];

export const narrowScopes: Scopes<Bounds> = {
  "unequal-groups": {
    summary: "Two groups have different quorums, and one of them AZs of different sizes.",
    bounds: {
      ...tiny,
      volume: {
        groups: {
          p1: threeCopies,
          p2: { summary: "5 copies in AZs of 2, 2 and 1, 3/5", copies: [2, 2, 1], ...threeOfFive },
        },
      },
      workload: [[{ pg: "p2", commits: "T1" }]],
      faults: { azs: 1, copies: 0 },
    },
  },
  "recovery-quorums": {
    summary: "A record is recovered from three copies of six, and must be written back to four.",
    bounds: {
      ...oneGroup,
      volume: { groups: { p1: sixCopies } },
      silent: ["c1", "c2"],
      lal: 1n,
      recovery: ONCE,
    },
  },
  "recovery-across-groups": {
    summary: "An MTR spans two groups: a recovery may find its end, and not its beginning.",
    bounds: {
      ...twoGroups,
      workload: [[{ pg: "p1" }, { pg: "p2", commits: "T1" }]],
      lal: 2n,
      background: "merged",
      recovery: ONCE,
    },
  },
  "recovery-mid-mtr": {
    summary: "A commit record lies inside an MTR, whose end a recovery may not find.",
    bounds: {
      ...oneGroup,
      workload: [[{ pg: "p1", commits: "T1" }, { pg: "p1" }]],
      lal: 2n,
      recovery: ONCE,
    },
  },
  "recovery-four-times": {
    summary: "Four recoveries: the last one still needs the range that the first one annulled.",
    bounds: {
      ...oneGroup,
      workload: [],
      lal: 1n,
      recovery: { ...ONCE, attempts: 4, workload: [[{ pg: "p1", commits: "T2" }]] },
    },
  },
  "recovery-overruled": {
    summary:
      "A recovery annuls a record on one segment and crashes; the next one keeps the record.",
    bounds: {
      ...tiny,
      workload: ONE_COMMIT,
      lal: 1n,
      recovery: {
        ...ONCE,
        attempts: 3,
        workload: [[{ pg: "p1", commits: "T2" }]],
        missedBy: [["b1"], ["c1"], ["b1"]],
      },
    },
  },
  "backtrack-recovery": {
    summary: "A backtrack crashes at any moment, and a recovery with another quorum finishes it.",
    bounds: {
      ...tiny,
      lal: 2n,
      recovery: {
        ...ONCE,
        attempts: 2,
        backtrackTo: 1n,
        missedBy: [["c1"], ["b1"]],
        workload: [[{ pg: "p1", commits: "T3" }]],
      },
    },
  },
  "backtrack-far": {
    summary: "A backtrack undoes more records than LAL, and the next writer continues the log.",
    bounds: {
      ...twoGroups,
      workload: ["T1", "T2", "T3"].map((commits) => [{ pg: "p1", commits }]),
      lal: 1n,
      recovery: {
        ...ONCE,
        backtrackTo: 1n,
        absent: ["c1", "c2"],
        workload: [[{ pg: "p2", commits: "T4" }]],
      },
    },
  },
  "backtrack-collected": {
    summary: "Segments coalesce and collect while a backtrack may undo a whole mini-transaction.",
    bounds: {
      ...oneGroup,
      workload: [[{ pg: "p1" }, { pg: "p1", commits: "T1" }]],
      lal: 2n,
      background: "paired",
      recovery: { ...ONCE, backtrackTo: 0n, absent: ["c1"] },
    },
  },
  "backtrack-forward": {
    summary: "A backtrack cuts a transaction in two, and a second one goes forward to its commit.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1", txn: "T1" }], [{ pg: "p1", commits: "T1" }]],
      lal: 2n,
      silent: ["c1"],
      recovery: { ...ONCE, attempts: 2, backtrackTo: 1n, forwardTo: [2n] },
    },
  },
  "backtrack-forward-missed": {
    summary: "A forward backtrack hears a segment that hides a commit, and one that never had it.",
    bounds: {
      ...tiny,
      lal: 2n,
      recovery: {
        ...ONCE,
        attempts: 2,
        backtrackTo: 0n,
        forwardTo: [1n],
        missedBy: [["c1"], ["b1"]],
      },
    },
  },
  "backtrack-branches": {
    summary:
      "A volume goes back, writes, and goes forward. Then it is asked for the branch it left.",
    bounds: {
      ...oneGroup,
      lal: 1n,
      leftOut: ["recovery.starts"],
      recovery: {
        ...ONCE,
        attempts: 3,
        backtrackTo: 0n,
        forwardTo: [1n, 3n],
        workload: [[{ pg: "p1" }]],
      },
    },
  },
  "backtrack-window": {
    summary: "The backtrack window moves up to the target of a backtrack, and past it.",
    bounds: {
      ...tiny,
      lal: 2n,
      silent: ["c1"],
      background: "paired",
      recovery: { ...ONCE, backtrackTo: 1n, windowStarts: [1n, 2n] },
    },
  },
  "recovery-queues": {
    summary: "A record is still in a queue of a copy when it crashes, or a recovery fences it.",
    bounds: {
      ...oneGroup,
      lal: 1n,
      steps: "apart",
      faults: { azs: 0, copies: 1 },
      recovery: { ...ONCE, writer: "alive" },
    },
  },
  "recovery-missed": {
    summary: "A copy misses a recovery, and the next writer reads above its annulled record.",
    bounds: {
      ...tiny,
      workload: ONE_COMMIT,
      lal: 1n,
      background: "merged",
      reads: { pages: {} },
      recovery: { ...ONCE, workload: [[{ pg: "p1", commits: "T2" }]], absent: ["c1"] },
    },
  },
  "undo-two-changes": {
    summary: "A transaction has changed one page twice: the later change is undone first.",
    bounds: {
      ...oneGroup,
      workload: [[{ pg: "p1", txn: "T1" }, { pg: "p1", txn: "T1" }]],
      lal: 2n,
      recovery: ONCE,
    },
  },
  "undo-two-transactions": {
    summary: "Two transactions are unfinished when the writer dies.",
    bounds: {
      ...oneGroup,
      workload: [[{ pg: "p1", txn: "T1" }, { pg: "p1", txn: "T2" }]],
      lal: 2n,
      recovery: ONCE,
    },
  },
  "undo-twice": {
    summary: "The writer that undoes a change crashes, too: the next one finishes the rollback.",
    bounds: {
      ...oneGroup,
      workload: [[{ pg: "p1", txn: "T1" }]],
      lal: 1n,
      recovery: { ...ONCE, attempts: 2 },
    },
  },
  "undo-reads": {
    summary: "A page is read while its change is undone: the cache gets the undo, too.",
    bounds: {
      ...oneGroup,
      workload: [[{ pg: "p1", page: "x", txn: "T1" }]],
      lal: 1n,
      reads: { pages: { x: "p1" } },
      recovery: ONCE,
    },
  },
  "scrub-recovery": {
    summary: "A block is read, damaged and repaired, before and after a recovery.",
    bounds: {
      ...oneGroup,
      workload: PAGE_COMMIT,
      lal: 1n,
      background: "merged",
      damage: 1,
      reads: { pages: { x: "p1" } },
      recovery: ONCE,
    },
  },
  "scrub-tails": {
    summary: "A damaged block is repaired from a full segment: a tail segment has none.",
    bounds: {
      ...tiny,
      volume: { groups: { p1: sixWithTails } },
      silent: ["c2"],
      workload: PAGE_COMMIT,
      background: "merged",
      damage: 1,
    },
  },
  "reads-narrow": {
    summary: "A page changes twice while it is dropped, asked for and read in a view.",
    bounds: { ...oneGroup, workload: TWO_PAGE_COMMITS, lal: 1n, reads: { pages: { x: "p1" } } },
  },
  "reads-two-pages": {
    summary: "An MTR changes two pages: at least one of them is in the cache.",
    bounds: {
      ...oneGroup,
      workload: [[{ pg: "p1", page: "x" }, { pg: "p1", page: "y", commits: "T1" }]],
      reads: { pages: { x: "p1", y: "p1" } },
    },
  },
  "reads-takeover": {
    summary:
      "Another instance takes over from a writer that still reads, and has none of its cache.",
    bounds: {
      ...oneGroup,
      workload: PAGE_COMMIT,
      lal: 1n,
      reads: { pages: { x: "p1" } },
      recovery: { ...ONCE, writer: "alive" },
    },
  },
  "reads-idle-view": {
    summary: "A read view that reads nothing holds back collection until it is closed.",
    bounds: { ...oneGroup, background: "merged", reads: { pages: {} } },
  },
  "replica-narrow": {
    summary: "A replica fetches a page while it changes, and reads it in a view.",
    bounds: {
      ...oneGroup,
      workload: PAGE_COMMIT,
      replicas: { count: 1, pages: ["x"], views: 1, crash: false },
    },
  },
  "replica-pair": {
    summary: "Two replicas lag by different amounts: copies keep what the slower one may read.",
    bounds: {
      ...oneGroup,
      background: "merged",
      replicas: { count: 2, pages: [], views: 0, crash: true },
    },
  },
  "replica-behind": {
    summary: "A replica reports a read point that the VDL of the writer has passed since.",
    bounds: {
      ...tiny,
      silent: ["c1"],
      background: "merged",
      replicas: { count: 1, pages: [], views: 0, crash: false },
    },
  },
  "replica-two-views": {
    summary: "A replica has two read views open, at different points.",
    bounds: {
      ...oneGroup,
      background: "merged",
      replicas: { count: 1, pages: [], views: 2, crash: false },
    },
  },
  "replica-two-groups": {
    summary: "A replica reads from two groups that collect their logs, each to its own point.",
    bounds: {
      ...twoGroups,
      silent: ["c2"],
      workload: [[{ pg: "p1", page: "x" }, { pg: "p2", page: "y", commits: "T1" }]],
      background: "merged",
      replicas: { count: 1, pages: ["x"], views: 0, crash: false },
    },
  },
  "replica-beside-reads": {
    summary: "The writer and a replica both read: either may have the lowest read point.",
    bounds: {
      ...oneGroup,
      workload: PAGE_COMMIT,
      background: "paired",
      reads: { pages: { x: "p1" } },
      replicas: { count: 1, pages: [], views: 1, crash: false },
    },
  },
  "replica-gap": {
    summary: "A part of the stream is lost, or overtaken by a later part or by a VDL.",
    bounds: {
      ...oneGroup,
      workload: [...PAGE_COMMIT, [{ pg: "p1", page: "y", commits: "T2" }]],
      leftOut: ["writer.hears", "r1.notes", "r1.drops", "r1.closes"],
      replicas: { count: 1, pages: ["x"], views: 1, crash: false },
    },
  },
  "reads-replacement": {
    summary: "The writer and a replica read a page while the members of its group change.",
    bounds: {
      ...tiny,
      workload: [[{ pg: "p1", page: "x" }]],
      leftOut: ["writer.allocates", "reader.opens"],
      reads: { pages: { x: "p1" } },
      replicas: { count: 1, pages: ["x"], views: 0, crash: false },
      membership: {
        replacements: [{ suspect: "c1", newcomer: "c2" }],
        transitions: 1,
        steps: "apart",
        reversals: false,
        discards: false,
      },
    },
  },
  "replacement-of-six": {
    summary: "One of only four segments that know of a recovery is replaced.",
    bounds: {
      ...tiny,
      volume: { groups: { p1: sixCopies } },
      workload: [],
      lal: 1n,
      silent: ["b2", "c2"],
      recovery: ONCE,
      membership: {
        replacements: [{ suspect: "c1", newcomer: "c3" }],
        transitions: 2,
        steps: "merged",
        reversals: false,
        discards: false,
      },
    },
  },
  "replacement-outage": {
    summary: "An AZ goes down and comes back while a copy is being replaced.",
    bounds: {
      ...tiny,
      workload: [],
      faults: { azs: 1, copies: 0 },
      membership: {
        replacements: [{ suspect: "c1", newcomer: "c2" }],
        transitions: 2,
        steps: "merged",
        reversals: false,
        discards: false,
      },
    },
  },
};

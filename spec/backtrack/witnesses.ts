/**
 * What must be seen of backtracks.
 *
 * @module
 */
import type { WitnessDefinition } from "../witness.ts";

const BACKTRACK_SCOPES = [
  ...["backtrack", "backtrack-broken-off", "backtrack-absent"],
  ...["backtrack-window", "backtrack-replica"],
];

export const backtrackWitnesses: readonly WitnessDefinition[] = [
  {
    id: "commit-undone-by-a-backtrack",
    summary: "A volume goes back behind a commit that was acknowledged.",
    scopes: BACKTRACK_SCOPES,
    on: "backtrack",
    seen: ({ log, commits }, event) =>
      [...log.records()].some(({ lsn, commits: txn }) =>
        lsn > event.actual && txn !== undefined && commits.isAcked(txn)
      ),
  },
  {
    id: "forward-again-over-a-commit",
    summary: "A volume goes forward again, and a commit that was undone is there.",
    scopes: BACKTRACK_SCOPES,
    on: "backtrack",
    seen: ({ branches }, { actual }) =>
      branches.undone !== undefined &&
      branches.settledIn(branches.undone.from + 1n, actual).length > 0,
  },
  {
    id: "forward-but-not-all-the-way",
    summary: "A volume goes forward again, and something stays undone.",
    scopes: ["backtrack", "backtrack-absent", "backtrack-window", "backtrack-replica"],
    on: "backtrack",
    seen: ({ branches: { undone } }, event) =>
      undone !== undefined && event.actual > undone.from &&
      event.actual < undone.to,
  },
  {
    id: "branch-begins-where-a-backtrack-led",
    summary: "Something is written after a backtrack, and what is undone cannot come back.",
    scopes: BACKTRACK_SCOPES,
    on: "write",
    seen: ({ branches: { undone } }) => undone !== undefined,
  },
  {
    id: "back-behind-the-root-of-a-branch",
    summary: "A volume goes back behind the point at which an earlier backtrack began a branch.",
    scopes: ["backtrack", "backtrack-absent", "backtrack-replica"],
    on: "backtrack",
    seen: ({ branches }, event) =>
      branches.facts().discarded.some(({ from }) => event.actual < from),
  },
  {
    id: "transaction-begins-on-an-empty-volume",
    summary: "A client is seen to begin a transaction before anything is written.",
    scopes: ["backtrack-kept"],
    on: "begin",
    seen: ({ log, lastBacktrack }) => !log.isStarted && lastBacktrack === undefined,
  },
  {
    id: "rewound-while-a-copy-is-away",
    summary: "A backtrack ends with a write quorum, and does not wait for a segment that is away.",
    scopes: ["backtrack-absent", "backtrack-collected"],
    on: "backtrack",
    seen: ({ faults }) => faults.frozen.size > 0,
  },
  {
    id: "written-while-a-copy-is-away",
    summary: "A write does not wait for a segment that is away, though it knows the epoch.",
    scopes: ["backtrack-absent", "backtrack-collected"],
    on: "write",
    seen: ({ lastBacktrack, faults }) => lastBacktrack === undefined && faults.frozen.size > 0,
  },
  {
    id: "missed-writes-made-up-for",
    summary: "Segment b1, which the writer does not reach, serves a record that a peer gave it.",
    scopes: ["backtrack-unwritten"],
    on: "read",
    seen: (view, { seg, lsn = 0n }) =>
      view.branches.window !== undefined && view.lastBacktrack === undefined && seg === "b1" &&
      lsn > view.segment(seg).collected,
  },
  {
    id: "missed-backtrack-made-up-for",
    summary: "Segment a1 holds the only record, and serves again once a peer says it is undone.",
    scopes: ["backtrack-untold"],
    on: "read",
    seen: ({ branches }, { seg }) => branches.undone?.to === 1n && seg === "a1",
  },
  {
    id: "blocks-taken-from-a-peer",
    summary: "A segment takes the blocks of a peer, as of a point that the window has left behind.",
    scopes: ["backtrack-unwritten"],
    on: "collect",
    seen: ({ branches }, { upto }) => upto < (branches.window?.at ?? 0n),
  },
  {
    id: "log-of-the-window-kept",
    summary: "A segment that has collected a part of its log serves a record of the window.",
    scopes: ["backtrack-window", "backtrack-kept"],
    on: "read",
    seen(view, { seg, lsn = 0n }) {
      if (view.branches.window === undefined || view.lastBacktrack !== undefined) return false;
      const collected = seg === undefined ? 0n : view.segment(seg).collected;
      return collected > 0n && lsn > collected;
    },
  },
  {
    id: "transaction-cut-off",
    summary: "A backtrack finds a transaction under way that has changed something.",
    scopes: ["backtrack"],
    on: "backtrack",
    seen: ({ branches }) => branches.facts().open.length > 0,
  },
  {
    id: "target-between-two-points",
    summary: "A backtrack is requested to an LSN at which a transaction was open.",
    scopes: ["backtrack", "backtrack-replica"],
    on: "backtrack",
    seen: (_, event) => event.target !== event.actual,
  },
  {
    id: "window-keeps-less-than-it-may",
    summary: "The backtrack window has shrunk, and the volume cannot go back to its beginning.",
    scopes: ["backtrack-window"],
    on: "rewindable",
    seen: (_, event) =>
      (event.at ?? 0n) > 0n &&
      event.latest! - event.earliest! < 2n,
  },
  {
    id: "collected-and-rewound",
    summary: "A volume is rewound after its segments have collected a part of the log.",
    scopes: ["backtrack-window"],
    on: "backtrack",
    seen: (view) => view.segment("a1").collected > 0n,
  },
  ...["storage", "cache"].map((source): WitnessDefinition => ({
    id: `replica-reads-from-${source}-after-a-backtrack`,
    summary: `A replica reads a written page from ${source} while records are undone.`,
    scopes: ["backtrack-replica"],
    on: "read",
    seen: ({ branches }, { instance, seg, lsn = 0n }) =>
      branches.undone !== undefined && instance !== undefined && lsn > 0n &&
      (seg === undefined) === (source === "cache"),
  })),
  {
    id: "uncached-page-is-not-followed",
    summary: "A replica drops the record of a page that it does not have, and asks storage for it.",
    scopes: ["backtrack-replica"],
    on: "read",
    seen: ({ branches, lastBacktrack }, { instance, seg, lsn = 0n }) =>
      branches.window !== undefined && lastBacktrack === undefined && instance !== undefined &&
      seg !== undefined && lsn > 0n,
  },
  {
    id: "forward-all-the-way",
    summary: "A volume goes forward again, and nothing stays undone.",
    scopes: ["backtrack", "backtrack-replica"],
    on: "backtrack",
    seen: ({ branches: { undone } }, { actual }) => actual === undone?.to,
  },
  {
    id: "target-inside-a-mini-transaction",
    summary: "A backtrack is requested into a mini-transaction, and ends at a CPL before it.",
    scopes: ["backtrack", "backtrack-replica"],
    on: "backtrack",
    seen: ({ log }, { target, actual }) =>
      [...log.records()].some(({ lsn, cpl }) => lsn === target && !cpl) &&
      [...log.records()].some(({ lsn, cpl }) => lsn === actual && cpl),
  },
  {
    id: "old-page-read-on-a-new-branch",
    summary: "The writer reads a page that was last changed before its branch began.",
    scopes: ["backtrack", "backtrack-replica"],
    on: "read",
    seen: (view, { instance, lsn = 0n }) =>
      instance === undefined && lsn > 0n &&
      view.branches.facts().discarded.some(({ from }) => lsn <= from),
  },
  {
    id: "read-from-collected-log",
    summary: "A segment serves a page whose last record it has collected, after a backtrack.",
    scopes: ["backtrack-window", "backtrack-collected"],
    on: "read",
    seen: (view, { seg, lsn = 0n }) =>
      view.branches.undone !== undefined && seg !== undefined && lsn > 0n &&
      lsn === view.segment(seg).collected,
  },
];

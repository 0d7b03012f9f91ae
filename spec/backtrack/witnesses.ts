/**
 * What must be seen of backtracks.
 *
 * @module
 */
import { type Lsn, NO_LSN } from "../../model/basics.ts";
import { THREE_COPIES } from "../../model/mod.ts";
import {
  and,
  type Facts,
  given,
  isFalse,
  not,
  type Position,
  some,
  type Truth,
} from "../monitor/mod.ts";
import type { WitnessDefinition } from "../witness.ts";

const BACKTRACK_SCOPES = [
  ...["backtrack", "backtrack-broken-off", "backtrack-absent"],
  ...["backtrack-window", "backtrack-replica"],
];

/** Are records undone, above `from` and up to `to`, in a way that passes a test? */
function isUndone(
  { backtracks, log }: Facts,
  test = (_from: Lsn, _to: Position): Truth => true,
): Truth {
  return given(
    log.tip(),
    ({ lsn }) => given(backtracks.furthest(), (end) => end.lsn > lsn && test(lsn, end)),
  );
}

/** Has a branch begun, at an LSN that passes a test, and left records behind for good? */
function hasBranched({ backtracks }: Facts, test: (fork: Lsn) => boolean): Truth {
  return given(backtracks.furthest(), (end) => {
    for (let fork = end.branch.fork; fork !== undefined; fork = fork.branch.fork) {
      if (fork.branch.end.lsn > fork.lsn && test(fork.lsn)) return true;
    }
    return false;
  });
}

/** Does the volume have a backtrack window that it has not used yet? */
const isNeverRewound = ({ backtracks, past }: Facts) =>
  and(given(past.rewindable(), Boolean), not(given(backtracks.last(), Boolean)));

const isOneAway = ({ faults }: Facts) => some(THREE_COPIES, (segment) => faults.isFrozen(segment));

/** Does the GC point of a segment pass a test? */
const hasCollected = (facts: Facts, segment: string | undefined, test: (upto: Lsn) => boolean) =>
  segment !== undefined &&
  given(facts.blocks(segment).collected(), (point) => test(point?.lsn ?? NO_LSN));

export const backtrackWitnesses: readonly WitnessDefinition[] = [
  {
    id: "commit-undone-by-a-backtrack",
    summary: "A volume goes back behind a commit that was acknowledged.",
    scopes: BACKTRACK_SCOPES,
    on: "backtrack",
    seen: ({ promises }, { actual }) =>
      given(promises.acked.get(), (acked) => !!acked && acked.position.lsn > actual),
  },
  {
    id: "forward-again-over-a-commit",
    summary: "A volume goes forward again, and a commit that was undone is there.",
    scopes: BACKTRACK_SCOPES,
    on: "backtrack",
    seen: (facts) =>
      isUndone(
        facts,
        (from) => isFalse(facts.log.each(from, facts.line.position!, ({ write }) => !write.commit)),
      ),
  },
  {
    id: "forward-but-not-all-the-way",
    summary: "A volume goes forward again, and something stays undone.",
    scopes: ["backtrack", "backtrack-absent", "backtrack-window", "backtrack-replica"],
    on: "backtrack",
    seen: (facts, { actual }) => isUndone(facts, (from, to) => actual > from && actual < to.lsn),
  },
  {
    id: "branch-begins-where-a-backtrack-led",
    summary: "Something is written after a backtrack, and what is undone cannot come back.",
    scopes: BACKTRACK_SCOPES,
    on: "write",
    seen: (facts) => isUndone(facts),
  },
  {
    id: "back-behind-the-root-of-a-branch",
    summary: "A volume goes back behind the point at which an earlier backtrack began a branch.",
    scopes: ["backtrack", "backtrack-absent", "backtrack-replica"],
    on: "backtrack",
    seen: (facts, { actual }) => hasBranched(facts, (fork) => actual < fork),
  },
  {
    id: "transaction-begins-on-an-empty-volume",
    summary: "A client is seen to begin a transaction before anything is written.",
    scopes: ["backtrack-kept"],
    on: "begin",
    seen: (facts) =>
      and(isNeverRewound(facts), given(facts.log.tip(), ({ lsn }) => lsn === NO_LSN)),
  },
  {
    id: "rewound-while-a-copy-is-away",
    summary: "A backtrack ends with a write quorum, and does not wait for a segment that is away.",
    scopes: ["backtrack-absent", "backtrack-collected"],
    on: "backtrack",
    seen: isOneAway,
  },
  {
    id: "written-while-a-copy-is-away",
    summary: "A write does not wait for a segment that is away, though it knows the epoch.",
    scopes: ["backtrack-absent", "backtrack-collected"],
    on: "write",
    seen: (facts) => and(isNeverRewound(facts), isOneAway(facts)),
  },
  {
    id: "missed-writes-made-up-for",
    summary: "Segment b1, which the writer does not reach, serves a record that a peer gave it.",
    scopes: ["backtrack-unwritten"],
    on: "read",
    seen: (facts, { seg, lsn = 0n }) =>
      seg === "b1" && and(isNeverRewound(facts), hasCollected(facts, seg, (upto) => lsn > upto)),
  },
  {
    id: "missed-backtrack-made-up-for",
    summary: "Segment a1 holds the only record, and serves again once a peer says it is undone.",
    scopes: ["backtrack-untold"],
    on: "read",
    seen: (facts, { seg }) => seg === "a1" && isUndone(facts, (_, to) => to.lsn === 1n),
  },
  {
    id: "blocks-taken-from-a-peer",
    summary: "A segment takes the blocks of a peer, as of a point that the window has left behind.",
    scopes: ["backtrack-unwritten"],
    on: "collect",
    seen: ({ past }, { upto }) =>
      given(past.earliestRewindable(), (from) => !!from && upto < from.lsn),
  },
  {
    id: "log-of-the-window-kept",
    summary: "A segment that has collected a part of its log serves a record of the window.",
    scopes: ["backtrack-window", "backtrack-kept"],
    on: "read",
    seen: (facts, { seg, lsn = 0n }) =>
      and(isNeverRewound(facts), hasCollected(facts, seg, (upto) => upto > 0n && lsn > upto)),
  },
  {
    id: "transaction-cut-off",
    summary: "A backtrack finds a transaction under way that has changed something.",
    scopes: ["backtrack"],
    on: "backtrack",
    seen: ({ log }) =>
      given(
        log.tip(),
        (tip) => given(log.lastCommit(tip), (commit) => tip.lsn > (commit?.lsn ?? NO_LSN)),
      ),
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
    seen: (facts) => hasCollected(facts, "a1", (upto) => upto > 0n),
  },
  ...["storage", "cache"].map((source): WitnessDefinition => ({
    id: `replica-reads-from-${source}-after-a-backtrack`,
    summary: `A replica reads a written page from ${source} while records are undone.`,
    scopes: ["backtrack-replica"],
    on: "read",
    seen: (facts, { instance, seg, lsn = 0n }) =>
      instance !== undefined && lsn > 0n && (seg === undefined) === (source === "cache") &&
      isUndone(facts),
  })),
  {
    id: "uncached-page-is-not-followed",
    summary: "A replica drops the record of a page that it does not have, and asks storage for it.",
    scopes: ["backtrack-replica"],
    on: "read",
    seen: (facts, { instance, seg, lsn = 0n }) =>
      instance !== undefined && seg !== undefined && lsn > 0n && isNeverRewound(facts),
  },
  {
    id: "forward-all-the-way",
    summary: "A volume goes forward again, and nothing stays undone.",
    scopes: ["backtrack", "backtrack-replica"],
    on: "backtrack",
    seen: (facts, { actual }) => isUndone(facts, (_, to) => actual === to.lsn),
  },
  {
    id: "target-inside-a-mini-transaction",
    summary: "A backtrack is requested into a mini-transaction, and ends at a CPL before it.",
    scopes: ["backtrack", "backtrack-replica"],
    on: "backtrack",
    seen: ({ log }, { target, actual }) =>
      and(
        given(log.record(target!), (record) => !!record && !record.write.cpl),
        given(log.record(actual), (record) => record?.write.cpl === true),
      ),
  },
  {
    id: "old-page-read-on-a-new-branch",
    summary: "The writer reads a page that was last changed before its branch began.",
    scopes: ["backtrack", "backtrack-replica"],
    on: "read",
    seen: (facts, { instance, lsn = 0n }) =>
      instance === undefined && lsn > 0n && hasBranched(facts, (fork) => lsn <= fork),
  },
  {
    id: "read-from-collected-log",
    summary: "A segment serves a page whose last record it has collected, after a backtrack.",
    scopes: ["backtrack-window", "backtrack-collected"],
    on: "read",
    seen: (facts, { seg, lsn = 0n }) =>
      lsn > 0n && and(isUndone(facts), hasCollected(facts, seg, (upto) => lsn === upto)),
  },
];

/**
 * Mutants of backtracks: where they lead, who hears of them, and what is written afterwards.
 *
 * @module
 */
import { assign } from "xstate";
import type { Lsn } from "../../model/basics.ts";
import {
  type BacktrackBounds,
  type BacktrackMachines,
  backtrackPoints,
  collectedUpto,
  type HistoryRecord,
  historyVdl,
  nearestPoint,
  recordsOfMtr,
} from "../../model/mod.ts";
import type { MutantOf, Replacement } from "../mutant.ts";

type BacktrackMutant = MutantOf<BacktrackMachines, BacktrackBounds>;

/** Chooses another point to go back to. */
const choosePoint = (
  pointFor: (records: readonly HistoryRecord[], target: Lsn) => Lsn,
): Replacement<BacktrackMutant, "backtrack.choose"> =>
  assign(({ context: { begun }, event }) => {
    if (event.type !== "ask") return {};
    const { records, target } = event;
    return { begun: begun + 1, target, actual: pointFor(records, target) };
  });

export const backtrackMutants: readonly BacktrackMutant[] = [
  {
    name: "backtrack-window-is-collected",
    number: 52,
    summary: "A segment collects its log up to VDL, whatever is kept for backtracks.",
    scope: "backtrack-window",
    caughtBy: "G1",
    rule: "copy.collectLog",
    replacement: assign(({ context, event }) =>
      event.type === "collect" ? collectedUpto(context, event.vdl) : {}
    ),
  },
  {
    name: "backtrack-loses-its-target",
    number: 84,
    summary: "A backtrack leads to the last commit before the one that is asked for.",
    scope: "backtrack",
    caughtBy: "B1",
    rule: "backtrack.choose",
    replacement: choosePoint((records, target) =>
      backtrackPoints(records).findLast((point) => point < target) ?? nearestPoint(records, target)
    ),
  },
  {
    name: "backtrack-keeps-one-commit-too-many",
    number: 85,
    summary: "A backtrack leads to the first commit after the one that is asked for.",
    scope: "backtrack",
    caughtBy: "B1",
    rule: "backtrack.choose",
    replacement: choosePoint((records, target) =>
      backtrackPoints(records).find((point) => point > target) ?? nearestPoint(records, target)
    ),
  },
  {
    name: "backtrack-into-an-mtr",
    number: 86,
    summary: "A backtrack leads to the very LSN that is asked for, amid a mini-transaction.",
    scope: "backtrack",
    caughtBy: "K2a",
    rule: "backtrack.choose",
    replacement: choosePoint((_, target) => target),
  },
  {
    name: "backtrack-beyond-the-window",
    number: 87,
    summary: "A backtrack is begun whether or not the changes since then are kept.",
    scope: "backtrack-window",
    caughtBy: "B2a",
    rule: "history.isInWindow",
    replacement: ({ context, event }) => event.type === "pause" && event.target <= context.highest,
  },
  {
    name: "session-outlives-the-backtrack",
    number: 88,
    summary: "A client keeps its session across a backtrack, and goes on with its transaction.",
    scope: "backtrack",
    caughtBy: "B3",
    rule: "client.drop",
    replacement: () => {},
  },
  {
    name: "undone-lsns-given-again",
    number: 89,
    summary: "After a backtrack LSNs go on from the point that it led to.",
    scope: "backtrack",
    caughtBy: "L1",
    rule: "history.append",
    replacement: assign(({ context, event }) => {
      if (event.type !== "write") return {};
      const { log, now } = context;
      const records = recordsOfMtr(log, historyVdl(context) + 1n, event.batch, now + 1);
      return { log: [...log, ...records], highest: records.at(-1)!.lsn, now: now + 1 };
    }),
  },
  {
    name: "undone-records-come-back-by-gossip",
    number: 90,
    summary:
      "A segment that was away fetches records from a peer, and does not ask which are undone.",
    scope: "backtrack-absent",
    caughtBy: "P1a",
    rule: "copy.takeUndone",
    replacement: () => {},
  },
  {
    name: "copy-that-missed-a-backtrack-serves",
    summary: "A segment answers reads though it missed a backtrack or lacks records.",
    scope: "backtrack-absent",
    caughtBy: "P1a",
    rule: "copy.mayServe",
    replacement: () => true,
  },
  {
    name: "replica-keeps-its-cache",
    number: 91,
    summary: "A replica keeps the pages that it had when the volume is rewound.",
    scope: "backtrack-replica",
    caughtBy: "P1a",
    rule: "cache.drop",
    replacement: () => {},
  },
  {
    name: "forward-and-still-undone",
    number: 92,
    summary:
      "A segment only adds to the records that are undone, so that a backtrack forwards brings none back.",
    scope: "backtrack",
    caughtBy: "P1a",
    rule: "copy.hide",
    replacement: assign(({ context: { undone }, event }) =>
      event.type === "tell"
        ? { undoneEpoch: event.epoch, undone: [...undone, ...event.undone] }
        : {}
    ),
  },
];

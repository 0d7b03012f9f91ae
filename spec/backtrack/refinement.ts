/**
 * A model with backtracks as an observer sees it, and the events that its steps show.
 *
 * @module
 */
import type { GlobalState, Transition } from "../../checker/mod.ts";
import { type Lsn, NO_LSN, type PgId } from "../../model/basics.ts";
import {
  type BacktrackBounds,
  backtrackIn,
  type BacktrackMachines,
  backtrackMachines,
  type BacktrackMove,
  type BacktrackSystem,
  backtrackSystem,
  clientIn,
  copyIn,
  describeBacktrackBounds,
  earliestPoint,
  type HistoryContext,
  historyIn,
  historyVdl,
  isPresent,
  openTransactions,
  reachableRecords,
  THREE_COPIES,
} from "../../model/mod.ts";
import type { EventKind, TraceEvent } from "../../traces/mod.ts";
import { NO_BACKUPS } from "../backup/view.ts";
import { NO_FAULTS } from "../faults/view.ts";
import {
  groupEvents,
  pageAnswerOf,
  type SystemKind,
  threeCopyGroups,
  withPagePredecessors,
} from "../observable_system.ts";
import { UNSEEN_SEGMENT } from "../segment/view.ts";
import { EMPTY_SOURCE, type ViewSource } from "../view_parts.ts";
import { NO_POINTS } from "../writer/view.ts";
import type { RecordFacts } from "../writer/log.ts";
import type { BranchFacts } from "./view.ts";

/** The one group of the volume. */
const ONLY_GROUP: PgId = "p0";

/** The view of a state. */
function backtrackViewSource({ bounds }: BacktrackSystem, state: GlobalState): ViewSource {
  const history = () => historyIn(state);
  const isCreated = () => !state.part("history", isNotCreated);
  return {
    ...EMPTY_SOURCE,
    config: () => ({
      groups: isCreated() ? threeCopyGroups([ONLY_GROUP]) : {},
      declared: BACKTRACK_EVENT_KINDS,
    }),
    log() {
      const { lastBacktrack, log } = history();
      const reachable = reachableRecordFacts(history());
      const [records, undone] = [reachable.slice(0, log.length), reachable.slice(log.length)];
      return { records, undone, ...lastBacktrack && { annulled: lastBacktrack.highest } };
    },
    points() {
      const { lastBacktrack } = history();
      return { ...NO_POINTS, vcl: lastBacktrack?.to ?? NO_LSN, vdl: historyVdl(history()) };
    },
    commits: () => ({ open: {}, failed: [], acked: clientIn(state).committed }),
    segment: (id) =>
      THREE_COPIES.includes(id)
        ? { ...UNSEEN_SEGMENT, collected: copyIn(state, id).collected }
        : UNSEEN_SEGMENT,
    faults: () => ({
      ...NO_FAULTS,
      frozen: THREE_COPIES.filter((segment) => !isPresent(state, segment)),
    }),
    backups: () => ({ ...NO_BACKUPS, start: history().lastBacktrack?.highest ?? NO_LSN }),
    branches: () => ({
      ...branchFacts(history()),
      begun: openTransactions(clientIn(state)).filter((txn) => !history().cutOff.includes(txn)),
      ...isCreated() && {
        keeps: BigInt(bounds.window),
        window: { earliest: BigInt(history().earliest), at: earliestPoint(history()) },
      },
    }),
  };
}

function isNotCreated(state: { matches(value: string): boolean }): boolean {
  return state.matches("absent");
}

function branchFacts(history: HistoryContext): BranchFacts {
  const { undone, discarded, lastBacktrack, log, cutOff } = history;
  const open = log.filter(({ txn }) => !log.some((one) => one.commit && one.txn === txn));
  return {
    ...lastBacktrack &&
      {
        lastBacktrack: {
          direction: lastBacktrack.way,
          to: lastBacktrack.to,
          highest: lastBacktrack.highest,
        },
      },
    ...undone && { undone: { from: undone.from, to: undone.to, isWhole: true } },
    discarded,
    settled: commitLsns(reachableRecords(history)),
    open: [...new Set(open.map(({ txn }) => txn))],
    begun: [],
    cutOff,
  };
}

function commitLsns(records: HistoryContext["log"]): Lsn[] {
  return records.filter(({ commit }) => commit).map(({ lsn }) => lsn);
}

/** The records of the branch, and behind them those that can be brought back. */
function reachableRecordFacts(history: HistoryContext): RecordFacts[] {
  return withPagePredecessors(reachableRecords(history)).map(
    ({ lsn, prev, page, pprev, cpl, txn, commit }) => ({
      ...{ lsn, pg: ONLY_GROUP, prev, cpl, page, pprev },
      ...commit && { commits: txn },
    }),
  );
}

/** The kinds of events that its transitions can show. */
export const BACKTRACK_EVENT_KINDS: readonly EventKind[] = [
  "group",
  "backtrack-window",
  "begin",
  "write",
  "vdl",
  "commit-acked",
  "collect",
  "backtrack",
  "rewindable",
  "read",
  "freeze",
  "thaw",
  "end",
];

/** The events of a step, in the order in which they become true. */
function backtrackEvents({ bounds }: BacktrackSystem, step: Transition): TraceEvent[] {
  const { before, after } = step;
  const { label } = step.move as BacktrackMove;
  switch (label.action) {
    case "create":
      return [
        ...groupEvents(threeCopyGroups([ONLY_GROUP])),
        { kind: "backtrack-window", keeps: BigInt(bounds.window) },
        rewindWindowEvent(historyIn(after)),
      ];
    case "begin":
      return openTransactions(clientIn(after)).map((txn) => ({ kind: "begin", txn }));
    case "write":
      return writeEvents(before, after);
    case "shrink":
      return [rewindWindowEvent(historyIn(after))];
    case "reopen": {
      const { target, actual } = backtrackIn(before);
      return [{ kind: "backtrack", target, actual }, rewindWindowEvent(historyIn(after))];
    }
    case "serve": {
      const { page, segment, replica } = label;
      const at = historyVdl(historyIn(before));
      const { lsn } = pageAnswerOf(step);
      return [{ kind: "read", page, at, seg: segment, ...replica && { instance: "r1" }, lsn }];
    }
    case "look": {
      const { page, lsn } = pageAnswerOf(step);
      return [{ kind: "read", page, at: historyVdl(historyIn(before)), instance: "r1", lsn }];
    }
    // A segment that learns from a peer takes its blocks, too, in place of the log below them.
    case "learn":
    case "collect": {
      const [seg, upto] = [label.segment, copyIn(after, label.segment).collected];
      return upto > copyIn(before, seg).collected ? [{ kind: "collect", seg, upto }] : [];
    }
    case "leave":
      return [{ kind: "freeze", node: label.segment }];
    case "return":
      return [{ kind: "thaw", node: label.segment }];
    // The inner steps of a backtrack show no event.
    case "ask":
    case "fence":
    case "tell":
    case "cutOff":
    case "breakOff":
    case "startAgain":
      return [];
  }
}

function rewindWindowEvent(history: HistoryContext): TraceEvent {
  const { earliest, now } = history;
  const at = earliestPoint(history);
  return { kind: "rewindable", earliest: BigInt(earliest), latest: BigInt(now), at };
}

function writeEvents(before: GlobalState, after: GlobalState): TraceEvent[] {
  const [old, history] = [historyIn(before), historyIn(after)];
  const fresh = history.log.slice(old.log.length);
  return [
    ...fresh.map(({ lsn, prev, page, cpl, txn, commit, time }): TraceEvent => ({
      ...{ kind: "write", lsn, pg: ONLY_GROUP, prev, page, txn },
      ...cpl && { cpl },
      ...commit && { commit, time: BigInt(time) },
    })),
    { kind: "vdl", lsn: historyVdl(history) },
    ...fresh.filter(({ commit }) => commit)
      .map(({ txn, lsn: scn }) => ({ kind: "commit-acked", txn, scn }) as const),
    rewindWindowEvent(history),
  ];
}

/** How the scopes with backtracks are made into systems. */
export const backtrackKind: SystemKind<BacktrackBounds, BacktrackMachines> = {
  kind: "backtracks",
  machinesFor: backtrackMachines,
  system(name, bounds, machines) {
    const system = backtrackSystem(name, bounds, machines);
    return {
      ...system,
      size: describeBacktrackBounds(system.bounds),
      eventKinds: BACKTRACK_EVENT_KINDS,
      eventsOf: (step) => backtrackEvents(system, step),
      viewSource: (state) => backtrackViewSource(system, state),
    };
  },
};

/**
 * A model with backtracks as an observer sees it: the events of its steps, and summaries of its
 * states.
 *
 * @module
 */
import {
  type GlobalState,
  type LocalState,
  memoizeByName,
  type Transition,
} from "../../checker/mod.ts";
import { type Lsn, NO_LSN, type PgId, type TxnId } from "../../model/basics.ts";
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
import type { Summary } from "../monitor/state_facts.ts";
import {
  groupEvents,
  pageAnswerOf,
  type SystemKind,
  threeCopyGroups,
} from "../observable_system.ts";

/** The one group of the volume. */
const ONLY_GROUP: PgId = "p0";

/** The summary of a state. */
function backtrackSummary({ bounds }: BacktrackSystem, state: GlobalState): Summary {
  return {
    history: () => state.part("history", historyWith(state.part("client", openTransaction))),
    past: () =>
      state.part("history", isNotCreated) ? [] : [
        { kind: "backtrack-window", keeps: BigInt(bounds.window) },
        rewindWindowEvent(historyIn(state)),
      ],
    blocks(seg) {
      const upto = THREE_COPIES.includes(seg) ? copyIn(state, seg).collected : NO_LSN;
      return upto > NO_LSN ? [{ kind: "collect", seg, upto }] : [];
    },
    faults: () =>
      THREE_COPIES.filter((node) => !isPresent(state, node)).map((node) => ({
        kind: "freeze",
        node,
      })),
  };
}

const openTransaction = ({ context }: LocalState) =>
  openTransactions(context as ReturnType<typeof clientIn>)[0] ?? "";

function isNotCreated(state: { matches(value: string): boolean }): boolean {
  return state.matches("absent");
}

/** The events that lead to a history while a transaction is open, or none is (`""`). */
const historyWith = memoizeByName((open) => (state: LocalState): TraceEvent[] => {
  if (isNotCreated(state)) return [];
  const history = state.context as HistoryContext;
  const begun = new Set<TxnId>([""]);
  const begin = (txn: TxnId): TraceEvent[] =>
    begun.has(txn) ? [] : (begun.add(txn), [{ kind: "begin", txn }]);
  return [
    ...groupEvents(threeCopyGroups([ONLY_GROUP])),
    ...history.cutOff.flatMap(begin),
    ...treeEvents(history).flatMap((event) =>
      event.kind === "write" && event.txn ? [...begin(event.txn), event] : [event]
    ),
    ...begin(open),
  ];
});

/** The writes and backtracks of a history. One record stands for each range that is discarded. */
function treeEvents(history: HistoryContext): TraceEvent[] {
  const { discarded, lastBacktrack } = history;
  const records = [...reachableRecords(history)];
  const writesUpTo = (last: Lsn) =>
    writeEvents(records.splice(0, records.filter(({ lsn }) => lsn <= last).length));
  const events = discarded.flatMap(({ from, to }): TraceEvent[] => [
    ...writesUpTo(from),
    { kind: "write", lsn: to, pg: ONLY_GROUP, prev: from, page: "discarded", cpl: true },
    { kind: "backtrack", actual: from },
  ]);
  if (lastBacktrack && lastBacktrack.highest !== discarded.at(-1)?.to) {
    events.push(...writesUpTo(lastBacktrack.highest), {
      kind: "backtrack",
      actual: lastBacktrack.to,
    });
  }
  return [...events, ...writeEvents(records)];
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
      return [
        ...writeEvents(historyIn(after).log.slice(historyIn(before).log.length)),
        rewindWindowEvent(historyIn(after)),
      ];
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

/** Whole mini-transactions, which are durable and acknowledged at once. */
function writeEvents(fresh: HistoryContext["log"]): TraceEvent[] {
  if (fresh.length === 0) return [];
  return [
    ...fresh.map(({ lsn, prev, page, cpl, txn, commit, time }): TraceEvent => ({
      ...{ kind: "write", lsn, pg: ONLY_GROUP, prev, page, txn },
      ...cpl && { cpl },
      ...commit && { commit, time: BigInt(time) },
    })),
    { kind: "vdl", lsn: fresh.at(-1)!.lsn },
    ...fresh.filter(({ commit }) => commit)
      .map(({ txn, lsn: scn }) => ({ kind: "commit-acked", txn, scn }) as const),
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
      summary: (state) => backtrackSummary(system, state),
    };
  },
};

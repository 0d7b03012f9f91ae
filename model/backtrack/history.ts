/**
 * The history of a volume that can be rewound: a tree of branches. What a backtrack undoes can be
 * brought back until something is written; the first record then begins a branch, above all LSNs
 * that were ever given. Source: User Guide (Backtracking an Aurora DB cluster); that history is a tree
 * is derived.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { ignoring } from "../bounded_system.ts";
import {
  type Annulment,
  type Epoch,
  type Lsn,
  NO_LSN,
  type PageId,
  type SegmentId,
  type TxnId,
} from "../terms.ts";

/** The segments of the volume: a write needs two of them. */
export const THREE_COPIES: readonly SegmentId[] = ["a1", "b1", "c1"];

/** Do these segments make a write quorum? */
export function isWriteQuorum(segments: readonly SegmentId[]): boolean {
  return new Set(segments).size >= 2;
}

/** A time: how many mini-transactions had been written by then. */
export type MtrCount = number;

export interface HistoryRecord {
  readonly lsn: Lsn;
  /** The record before it on its branch. */
  readonly prev: Lsn;
  /** The page that it changes. */
  readonly page: PageId;
  /** Is it the last of its mini-transaction? */
  readonly cpl: boolean;
  /** Its transaction. */
  readonly txn: TxnId;
  readonly commit: boolean;
  /** When its mini-transaction was written. */
  readonly time: MtrCount;
}

/** One mini-transaction of a transaction. */
export interface MtrPlan {
  readonly txn: TxnId;
  /** The pages that its records change. */
  readonly pages: readonly PageId[];
  /** Does it end with the commit record? */
  readonly commits: boolean;
}

/** A transaction that commits: for each of its mini-transactions, the pages that it changes. */
export type TransactionPlan = readonly (readonly PageId[])[];

/** The points to which a volume may go: every commit, and the start of the log. */
export function backtrackPoints(records: readonly HistoryRecord[]): Lsn[] {
  return [NO_LSN, ...records.filter(({ commit }) => commit).map(({ lsn }) => lsn)];
}

/** Ranges with one more, which replaces those that it covers. */
export function withRange(ranges: readonly Annulment[], range: Annulment): readonly Annulment[] {
  return [...ranges.filter(({ to }) => to <= range.from), range];
}

/** Records that are undone and can be brought back. */
export interface UndoneBranch extends Annulment {
  readonly records: readonly HistoryRecord[];
}

export interface HistoryContext {
  /** The records of the current branch, in order. */
  readonly log: readonly HistoryRecord[];
  /** The records that a backtrack forward can restore; absent if there are none. */
  readonly undone?: UndoneBranch | undefined;
  /** Undone ranges that cannot be restored, because a later write began a new branch. */
  readonly discarded: readonly Annulment[];
  /** The highest LSN that was ever given. */
  readonly highest: Lsn;
  /** The time: how many mini-transactions were ever written. */
  readonly now: MtrCount;
  /** Changes since this time are kept. */
  readonly earliest: MtrCount;
  /** Direction and end of the last backtrack, and the highest LSN at that time. */
  readonly lastBacktrack?: {
    readonly way: "back" | "forward";
    readonly to: Lsn;
    readonly highest: Lsn;
  };
  /** The transactions that a backtrack cut off. */
  readonly cutOff: readonly string[];
}

type HistoryEvent =
  | { readonly type: "create" | "shrink" | "tellFloor" }
  | { readonly type: "write"; readonly batch: MtrPlan }
  | { readonly type: "pause"; readonly target: Lsn }
  | { readonly type: "goTo"; readonly epoch: Epoch; readonly actual: Lsn }
  | { readonly type: "rewind"; readonly epoch: Epoch; readonly actual: Lsn }
  | { readonly type: "read"; readonly epoch: Epoch; readonly page: PageId }
  | { readonly type: "abort"; readonly txns: readonly TxnId[] };

/** VDL: the last record, for whole mini-transactions become durable here. */
export function historyVdl({ log }: Pick<HistoryContext, "log">): Lsn {
  return log.at(-1)?.lsn ?? NO_LSN;
}

/** The records between which the volume may move, back or forward, in order. */
export function reachableRecords({ log, undone }: HistoryContext): readonly HistoryRecord[] {
  return [...log, ...undone?.records ?? []];
}

/** The earliest point to which the volume may go: the last one before the kept changes. */
export function earliestPoint({ log, earliest }: HistoryContext): Lsn {
  return backtrackPoints(log.filter(({ time }) => time <= earliest)).at(-1)!;
}

/** The LSNs that no reader may see once the volume is as of a point. */
export function undoneAt({ discarded, highest }: HistoryContext, point: Lsn): readonly Annulment[] {
  return point < highest ? withRange(discarded, { from: point, to: highest }) : discarded;
}

/** The records of a mini-transaction behind a log, the first one with this LSN. */
export function recordsOfMtr(
  log: HistoryContext["log"],
  first: Lsn,
  { txn, pages, commits }: MtrPlan,
  time: MtrCount,
) {
  return pages.map((page, nth): HistoryRecord => ({
    lsn: first + BigInt(nth),
    prev: nth === 0 ? historyVdl({ log }) : first + BigInt(nth - 1),
    page,
    cpl: nth === pages.length - 1,
    txn,
    commit: commits && nth === pages.length - 1,
    time,
  }));
}

/** The machine of a history that keeps the changes of the last `window` mini-transactions. */
export const history = (window: MtrCount) =>
  setup({
    types: { context: {} as HistoryContext, events: {} as HistoryEvent },
    guards: {
      isInWindow: ({ context, event }) =>
        event.type === "pause" && event.target >= earliestPoint(context) &&
        event.target <= (reachableRecords(context).at(-1)?.lsn ?? NO_LSN),
      mayShrink: ({ context: { earliest, now } }) => earliest < now,
    },
    actions: {
      // The first record of a branch discards what could be brought back before.
      branch: assign(({ context: { undone, discarded } }) =>
        undone === undefined ? {} : {
          undone: undefined,
          discarded: withRange(discarded, { from: undone.from, to: undone.to }),
        }
      ),
      append: assign(({ context: { log, highest, now }, event }) => {
        if (event.type !== "write") return {};
        const records = recordsOfMtr(log, highest + 1n, event.batch, now + 1);
        return { log: [...log, ...records], highest: records.at(-1)!.lsn, now: now + 1 };
      }),
      moveWindow: assign(({ context: { earliest, now } }) => ({
        earliest: Math.max(earliest, now - window),
      })),
      shrinkWindow: assign(({ context: { earliest } }) => ({ earliest: earliest + 1 })),
      moveTo: assign(({ context, event }) => {
        if (event.type !== "goTo") return {};
        const { actual: to } = event;
        const { highest } = context;
        const all = reachableRecords(context);
        const records = all.filter(({ lsn }) => lsn > to);
        return {
          log: all.filter(({ lsn }) => lsn <= to),
          undone: to < highest ? { from: to, to: highest, records } : undefined,
        };
      }),
      noteBacktrack: assign(({ context, event }) => {
        if (event.type !== "goTo") return {};
        const { actual: to } = event;
        const way = to > historyVdl(context) ? "forward" as const : "back" as const;
        return { lastBacktrack: { way, to, highest: context.highest } };
      }),
      noteCutOff: assign(({ context: { cutOff }, event }) =>
        event.type === "abort" ? { cutOff: [...cutOff, ...event.txns] } : {}
      ),
      sendRecords: emit(({ context: { log, now } }) => ({
        type: "store",
        records: log.filter(({ time }) => time === now),
      })),
      requestPage: emit(({ context: { log }, event }) => ({ ...event, type: "serve", log })),
      attachReplicas: emit(({ context: { log }, event }) => ({ ...event, type: "attach", log })),
      sendFloor: emit(({ context }) => ({
        type: "collect",
        floor: earliestPoint(context),
        vdl: historyVdl(context),
      })),
      sendTarget: emit(({ context, event }) => ({
        ...event,
        type: "ask",
        records: reachableRecords(context),
      })),
      sendUndone: emit(({ context, event }) => {
        const { epoch, actual } = event as Extract<HistoryEvent, { readonly type: "rewind" }>;
        return { type: "tell", epoch, undone: undoneAt(context, actual) };
      }),
    },
  }).createMachine({
    id: "history",
    meta: {
      guards: {
        isInWindow:
          "The target lies neither before the window nor in the future (User Guide: Backtracking).",
        mayShrink: "An empty window cannot shrink (a choice of the model).",
      },
    },
    initial: "absent",
    context: { log: [], discarded: [], highest: NO_LSN, now: 0, earliest: 0, cutOff: [] },
    on: ignoring("create write read abort shrink tellFloor pause rewind goTo"),
    states: {
      absent: { on: { create: "available" } },
      available: {
        on: {
          write: { actions: ["branch", "append", "moveWindow", "sendRecords"] },
          read: { actions: "requestPage" },
          abort: { actions: "noteCutOff" },
          tellFloor: { actions: "sendFloor" },
          shrink: { guard: "mayShrink", actions: "shrinkWindow" },
          pause: { guard: "isInWindow", target: "paused", actions: "sendTarget" },
        },
      },
      paused: {
        on: {
          rewind: { actions: "sendUndone" },
          goTo: { target: "available", actions: ["noteBacktrack", "moveTo", "attachReplicas"] },
        },
      },
    },
  });

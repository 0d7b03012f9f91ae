/**
 * A running backtrack: it fences the segments, closes all connections, tells the segments what is
 * undone, and opens the volume again. It may fail at any step, and is retried. Source: User
 * Guide (Backtracking an Aurora DB cluster); the steps are derived from those of a recovery (S18
 * §2.4).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { ignoring } from "../bounded_system.ts";
import { type Epoch, FIRST_EPOCH, type Lsn, NO_LSN, type SegmentId } from "../terms.ts";
import { backtrackPoints, type HistoryRecord, isWriteQuorum } from "./history.ts";

export interface BacktrackContext {
  /** The volume epoch, one more for each attempt. */
  readonly epoch: Epoch;
  /** The LSN that the user asked for. */
  readonly target: Lsn;
  /** The LSN to which the volume goes. */
  readonly actual: Lsn;
  /** The segments that have entered its epoch. */
  readonly fenced: readonly SegmentId[];
  /** The segments that know which records are undone. */
  readonly rewound: readonly SegmentId[];
  /** How many backtracks there were. */
  readonly begun: number;
  /** How many attempts broke off. */
  readonly broken: number;
}

type BacktrackEvent =
  | {
    readonly type: "ask";
    readonly target: Lsn;
    /** The records between which the volume may move. */
    readonly records: readonly HistoryRecord[];
  }
  | { readonly type: "fenced" | "rewound"; readonly from: SegmentId }
  | { readonly type: "tellFence" | "tellPoint" | "cutOff" | "reopen" | "breakOff" | "startAgain" };

/** How often the volume is rewound, and how often an attempt may break off. */
export interface BacktrackConfig {
  /** Number of backtracks. */
  readonly backtracks: number;
  /** Number of attempts that break off. */
  readonly breaks: number;
}

/** The last backtrack point at or below a target. */
export function nearestPoint(records: readonly HistoryRecord[], target: Lsn): Lsn {
  return backtrackPoints(records).findLast((point) => point <= target)!;
}

/** Until the volume is open again, more segments may be fenced, and the attempt may break off. */
const UNDER_WAY = {
  tellFence: { actions: "sendFence" },
  fenced: { actions: "noteFenced" },
  breakOff: { guard: "mayBreakOff", target: "broken", actions: "forgetAnswers" },
} as const;

export const backtrack = ({ backtracks, breaks }: BacktrackConfig) =>
  setup({
    types: { context: {} as BacktrackContext, events: {} as BacktrackEvent },
    guards: {
      mayBegin: ({ context: { begun } }) => begun < backtracks,
      mayBreakOff: ({ context: { broken } }) => broken < breaks,
      isFenced: ({ context: { fenced } }) => isWriteQuorum(fenced),
      isRewound: ({ context: { rewound } }) => isWriteQuorum(rewound),
    },
    actions: {
      raiseEpoch: assign(({ context: { epoch } }) => ({
        epoch: epoch + 1,
        fenced: [],
        rewound: [],
      })),
      choose: assign(({ context: { begun }, event }) =>
        event.type === "ask"
          ? {
            begun: begun + 1,
            target: event.target,
            actual: nearestPoint(event.records, event.target),
          }
          : {}
      ),
      noteFenced: assign(({ context: { fenced }, event }) =>
        event.type === "fenced" ? { fenced: [...fenced, event.from].sort() } : {}
      ),
      noteRewound: assign(({ context: { rewound }, event }) =>
        event.type === "rewound" ? { rewound: [...rewound, event.from].sort() } : {}
      ),
      sendFence: emit(({ context: { epoch } }) => ({ type: "fence", epoch })),
      sendPoint: emit(({ context: { epoch, actual } }) => ({ type: "rewind", epoch, actual })),
      disconnect: emit({ type: "disconnect" }),
      connect: emit({ type: "connect" }),
      openVolume: emit(({ context: { epoch, actual } }) => ({ type: "goTo", epoch, actual })),
      forgetAnswers: assign(({ context: { broken } }) => ({
        broken: broken + 1,
        fenced: [],
        rewound: [],
      })),
    },
  }).createMachine({
    id: "backtrack",
    meta: {
      guards: {
        mayBegin: "The volume is rewound only so often (a bound of the model).",
        mayBreakOff: "A backtrack breaks off only so often (a bound of the model).",
        isFenced: "A backtrack first fences a write quorum (a choice of the model).",
        isRewound:
          "The volume opens once a write quorum knows what is undone (a choice of the model).",
      },
    },
    initial: "idle",
    context: {
      epoch: FIRST_EPOCH,
      target: NO_LSN,
      actual: NO_LSN,
      fenced: [],
      rewound: [],
      begun: 0,
      broken: 0,
    },
    on: ignoring("ask tellFence fenced tellPoint rewound cutOff reopen breakOff startAgain"),
    states: {
      idle: {
        on: { ask: { guard: "mayBegin", target: "fencing", actions: ["raiseEpoch", "choose"] } },
      },
      fencing: { on: UNDER_WAY, always: { guard: "isFenced", target: "closing" } },
      closing: { on: { ...UNDER_WAY, cutOff: { target: "rewinding", actions: "disconnect" } } },
      rewinding: {
        on: {
          ...UNDER_WAY,
          tellPoint: { actions: "sendPoint" },
          rewound: { actions: "noteRewound" },
          reopen: { guard: "isRewound", target: "idle", actions: ["openVolume", "connect"] },
        },
      },
      broken: { on: { startAgain: { target: "fencing", actions: "raiseEpoch" } } },
    },
  });

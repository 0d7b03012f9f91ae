/**
 * A segment, as far as backtracks see it: the records of all branches of the history, and which of
 * them are undone. Source: S18 §2.4 (epochs, ranges), S17 §3.3 (steps 5 and 7).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { ignoring } from "../bounded_system.ts";
import {
  type Annulment,
  type Epoch,
  FIRST_EPOCH,
  isAnnulled,
  type Lsn,
  NO_LSN,
  type PageAnswer,
  type PageId,
} from "../terms.ts";
import { type HistoryRecord, historyVdl } from "./history.ts";

/** What a segment knows. */
export interface CopyContext {
  /** The volume epoch: it takes no older request. */
  readonly epoch: Epoch;
  /** The epoch of the last backtrack whose undone ranges it has received. */
  readonly undoneEpoch: Epoch;
  /** The LSNs that are undone: no reader may see them. */
  readonly undone: readonly Annulment[];
  /** Its records, undone ones too, but for those that it collected. */
  readonly records: readonly HistoryRecord[];
  /** Its log is collected up to this LSN. */
  readonly collected: Lsn;
  /** The last record in each of its blocks, as of that LSN. */
  readonly blocks: Readonly<Record<PageId, Lsn>>;
}

/** What happens to a segment. */
export type CopyEvent =
  | { readonly type: "store"; readonly records: readonly HistoryRecord[] }
  | { readonly type: "fence"; readonly epoch: Epoch }
  | { readonly type: "tell"; readonly epoch: Epoch; readonly undone: readonly Annulment[] }
  | {
    readonly type: "serve";
    readonly epoch: Epoch;
    readonly page: PageId;
    /** The log up to the read point: the segment must have all of it. */
    readonly log: readonly HistoryRecord[];
  }
  | { readonly type: "leave" | "return" | "gossip" }
  | { readonly type: "learn"; readonly peer: CopyContext }
  | { readonly type: "collect"; readonly floor: Lsn; readonly vdl: Lsn };

/** What a segment sends: a page, an acknowledgement to a backtrack, or all that it has to a peer. */
type CopyReply =
  | PageAnswer
  | { readonly type: "fenced" | "rewound" }
  | Extract<CopyEvent, { type: "learn" }>;

/** The last record of a page that a segment shows as of an LSN; `NO_LSN` without one. */
export function pageLsnAt({ records, undone, blocks }: CopyContext, page: PageId, at: Lsn): Lsn {
  const last = records.findLast((record) =>
    record.page === page && record.lsn <= at && !isAnnulled(undone, record.lsn)
  );
  return last?.lsn ?? blocks[page] ?? NO_LSN;
}

/** Does a segment have every record of a log, as such or in its blocks? */
export function hasEveryRecord(
  { records, collected }: CopyContext,
  log: readonly HistoryRecord[],
): boolean {
  return log.every(({ lsn }) => lsn <= collected || records.some((record) => record.lsn === lsn));
}

/** A segment that has turned its log up to an LSN into blocks. */
export function collectedUpto(copy: CopyContext, upto: Lsn) {
  const pages = [...new Set(copy.records.map(({ page }) => page))];
  const blocks = pages.map((page) => [page, pageLsnAt(copy, page, upto)] as const);
  return {
    collected: upto,
    blocks: { ...copy.blocks, ...Object.fromEntries(blocks) },
    records: copy.records.filter(({ lsn }) => lsn > upto),
  };
}

/** The union of the records of two segments, with the newer blocks. */
export function mergedWithPeer(own: CopyContext, peer: CopyContext) {
  const { collected, blocks } = own.collected > peer.collected ? own : peer;
  const held = new Map([...own.records, ...peer.records].map((record) => [record.lsn, record]));
  const records = [...held.values()].filter(({ lsn }) => lsn > collected)
    .sort((one, other) => one.lsn < other.lsn ? -1 : 1);
  return { collected, blocks, records };
}

/** The machine of a segment. */
export const copy = setup({
  types: { context: {} as CopyContext, events: {} as CopyEvent, emitted: {} as CopyReply },
  guards: {
    isNewer: ({ context, event }) => event.type === "fence" && event.epoch > context.epoch,
    isFenced: ({ context, event }) =>
      event.type === "tell" && event.epoch === context.epoch && context.undoneEpoch < event.epoch,
    mayServe: ({ context, event }) =>
      event.type === "serve" && event.epoch === context.undoneEpoch &&
      hasEveryRecord(context, event.log),
    isBehind: ({ context, event }) =>
      event.type === "learn" &&
      (context.undoneEpoch < event.peer.undoneEpoch ||
        !hasEveryRecord(context, event.peer.records)),
    isAhead: ({ context, event }) => event.type === "collect" && event.floor > context.collected,
  },
  actions: {
    keep: assign(({ context: { records }, event }) =>
      event.type === "store" ? { records: [...records, ...event.records] } : {}
    ),
    noteEpoch: assign(({ event }) => event.type === "fence" ? { epoch: event.epoch } : {}),
    // Replaces what it knew: after a backtrack forward, less is undone than before.
    hide: assign(({ event }) =>
      event.type === "tell" ? { undoneEpoch: event.epoch, undone: event.undone } : {}
    ),
    sendPage: emit(({ context, event }): PageAnswer => {
      const { page, log } = event as Extract<CopyEvent, { readonly type: "serve" }>;
      return { type: "page", page, lsn: pageLsnAt(context, page, historyVdl({ log })) };
    }),
    ackFence: emit({ type: "fenced" }),
    ackUndone: emit({ type: "rewound" }),
    sendAll: emit(({ context }): CopyReply => ({ type: "learn", peer: context })),
    takeRecords: assign(({ context, event }) =>
      event.type === "learn" ? mergedWithPeer(context, event.peer) : {}
    ),
    takeEpoch: assign(({ event }) =>
      event.type === "learn" ? { epoch: event.peer.epoch, undoneEpoch: event.peer.undoneEpoch } : {}
    ),
    takeUndone: assign(({ event }) => event.type === "learn" ? { undone: event.peer.undone } : {}),
    collectLog: assign(({ context, event }) =>
      event.type === "collect" ? collectedUpto(context, event.floor) : {}
    ),
  },
}).createMachine({
  id: "copy",
  meta: {
    guards: {
      isNewer: "A copy enters only a newer epoch (a choice of the model).",
      isFenced: "A copy learns what is undone once, after it is fenced (a choice of the model).",
      mayServe:
        "A copy serves only if it has missed no backtrack and no record (a choice of the model).",
      isBehind: "A copy learns only from a peer that knows more (a choice of the model).",
      isAhead: "Only what is not collected yet is collected (a choice of the model).",
    },
  },
  initial: "here",
  context: {
    epoch: FIRST_EPOCH,
    undoneEpoch: FIRST_EPOCH,
    undone: [],
    records: [],
    collected: NO_LSN,
    blocks: {},
  },
  on: ignoring("store fence tell serve gossip learn collect leave return"),
  states: {
    here: {
      on: {
        store: { actions: "keep" },
        fence: { guard: "isNewer", actions: ["noteEpoch", "ackFence"] },
        tell: { guard: "isFenced", actions: ["hide", "ackUndone"] },
        serve: { guard: "mayServe", actions: "sendPage" },
        gossip: { actions: "sendAll" },
        learn: { guard: "isBehind", actions: ["takeRecords", "takeEpoch", "takeUndone"] },
        collect: { guard: "isAhead", actions: "collectLog" },
        leave: "away",
      },
    },
    away: { on: { return: "here" } },
  },
});

/**
 * A simplified instance for the growth model. The instance writes and reads according to the last
 * volume geometry that it learned. Source: S17 §2.2, S18 §4.1. That an instance refreshes the
 * geometry when a page has no known group is derived.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import {
  type Epoch,
  type Lsn,
  NO_LSN,
  type PageId,
  type PgId,
  type RedoRecord,
} from "../../protocol/terms.ts";

/** The instance machine, for a volume with `pagesPerGroup` pages in each group. */
export const engine = (pagesPerGroup: number) =>
  rules(pagesPerGroup).createMachine({
    id: "engine",
    initial: "closed",
    context: { epoch: 0, groups: 0, log: [], found: null },
    on: {
      ...ignoring("open learn write read refuse crash"),
      askForGroup: { guard: "hasSeen", actions: "requestGroup" },
    },
    states: {
      closed: { on: { open: { target: "open", actions: ["learnGeometry", "findLog"] } } },
      open: {
        on: {
          learn: { guard: "isNewer", actions: "learnGeometry" },
          write: { guard: "isPlaced", actions: ["placePage", "append"] },
          read: { guard: "isFound", actions: "showPage" },
          refuse: "outOfSpace",
          crash: "closed",
        },
      },
      // Only further growth is rejected. Pages that have a group can still be written and read.
      outOfSpace: {
        on: {
          write: { guard: "isPlaced", actions: ["placePage", "append"] },
          read: { guard: "isFound", actions: "showPage" },
          crash: "closed",
        },
      },
    },
    meta: guardsSay({
      isPlaced:
        "A group is written only once an epoch has it, or no recovery would find it (derived from S18 §4.1).",
      isFound: "A page is read only from a group that the instance knows (a choice of the model).",
      hasSeen: "A request names an epoch that the instance has seen (a choice of the model).",
      isNewer: "Only a newer geometry replaces the known one (derived from S18 §4.1).",
    }),
  });

/** A record of a page. */
export type GrowthRecord = RedoRecord & { readonly page: PageId };

/** The state of an instance in the growth model. */
export interface EngineContext {
  /** The latest geometry epoch that the instance has learned. */
  readonly epoch: Epoch;
  /** The number of groups in the learned geometry. */
  readonly groups: number;
  /**
   * The records that the instance wrote, in LSN order. The records survive a crash of the instance.
   */
  readonly log: readonly GrowthRecord[];
  /** The group of the page that is being written; null between writes. */
  readonly found: PgId | null;
}

/** The events of an instance. `nth` is the zero-based position of the page in the volume. */
export type EngineEvent =
  | { readonly type: "open" | "learn"; readonly epoch: Epoch; readonly groups: number }
  | { readonly type: "write" | "read"; readonly page: PageId; readonly nth: number }
  | { readonly type: "askForGroup"; readonly seenEpoch: Epoch }
  | { readonly type: "refuse" | "crash" };

function rules(pagesPerGroup: number) {
  /** The group of a page follows from its place in the volume, so that no page ever moves. */
  const groupIndex = (event: EngineEvent) =>
    "nth" in event ? Math.floor(event.nth / pagesPerGroup) : Infinity;
  return setup({
    types: { context: {} as EngineContext, events: {} as EngineEvent },
    guards: {
      isPlaced: ({ context, event }) => groupIndex(event) < context.groups,
      isFound: ({ context, event }) => groupIndex(event) < context.groups,
      hasSeen: ({ context, event }) => "seenEpoch" in event && event.seenEpoch <= context.epoch,
      isNewer: ({ context, event }) => event.type === "learn" && event.epoch > context.epoch,
    },
    actions: {
      learnGeometry: assign(({ event }) =>
        "groups" in event ? { epoch: event.epoch, groups: event.groups } : {}
      ),
      findLog: assign(({ context: { log, groups } }) => {
        const names = Array.from({ length: groups }, (_, nth) => groupName(nth));
        return { log: log.filter(({ pg }) => names.includes(pg)) };
      }),
      placePage: assign(({ event }) => ({ found: groupName(groupIndex(event)) })),
      append: assign(({ context: { log, found }, event }) => {
        if (event.type !== "write") return {};
        const lsn = (log.at(-1)?.lsn ?? NO_LSN) + 1n;
        const prev = log.findLast(({ pg }) => pg === found)?.lsn ?? NO_LSN;
        return {
          log: [...log, { lsn, pg: found!, prev, cpl: true, page: event.page }],
          found: null,
        };
      }),
      requestGroup: emit(({ event }) => ({ ...event, type: "grow" })),
      // A page without a known group is new to the instance.
      showPage: emit(({ context: { groups }, event }) => ({
        type: "page",
        isNew: groupIndex(event) >= groups,
      })),
    },
  });
}

/** The name of the n-th group, from 0. */
export function groupName(nth: number): PgId {
  return `p${nth + 1}`;
}

/** The last record of a page in a log. */
export function lastLsnOfPage(log: readonly GrowthRecord[], page: PageId): Lsn {
  return log.findLast((record) => record.page === page)?.lsn ?? NO_LSN;
}

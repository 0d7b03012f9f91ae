/**
 * The page cache of a replica. A backtrack empties it. Source: S17 §4.2.4 for the cache; that a
 * backtrack empties it is derived.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import {
  type Epoch,
  FIRST_EPOCH,
  type Lsn,
  NO_LSN,
  type PageAnswer,
  type PageId,
} from "../terms.ts";
import type { HistoryRecord } from "./history.ts";

export interface CacheContext {
  /** The volume epoch of its requests. */
  readonly epoch: Epoch;
  /** The log as the writer has sent it: a segment needs all of it to answer. */
  readonly log: readonly HistoryRecord[];
  /** The last record applied to each cached page. */
  readonly pages: Readonly<Record<PageId, Lsn>>;
}

export type CacheEvent =
  | PageAnswer
  | { readonly type: "store"; readonly records: readonly HistoryRecord[] }
  | { readonly type: "look" | "fetch"; readonly page: PageId }
  | { readonly type: "attach"; readonly epoch: Epoch; readonly log: readonly HistoryRecord[] }
  | { readonly type: "disconnect" };

export const cache = setup({
  types: {
    context: {} as CacheContext,
    events: {} as CacheEvent,
    emitted: {} as PageAnswer | { readonly type: "serve" },
  },
  guards: {
    isAbsent: ({ context: { pages }, event }) => event.type === "fetch" && !(event.page in pages),
    isCached: ({ context: { pages }, event }) => event.type === "look" && event.page in pages,
  },
  actions: {
    keep: assign(({ context: { pages }, event }) =>
      event.type === "page" ? { pages: { ...pages, [event.page]: event.lsn } } : {}
    ),
    apply: assign(({ context: { pages }, event }) => {
      if (event.type !== "store") return {};
      const known = event.records.filter(({ page }) => page in pages);
      return { pages: { ...pages, ...Object.fromEntries(known.map((r) => [r.page, r.lsn])) } };
    }),
    extendLog: assign(({ context: { log }, event }) =>
      event.type === "store" ? { log: [...log, ...event.records] } : {}
    ),
    adoptLog: assign(({ event }) =>
      event.type === "attach" ? { epoch: event.epoch, log: event.log } : {}
    ),
    drop: assign({ pages: {} }),
    requestPage: emit(({ context: { epoch, log }, event }) =>
      ({ ...event, type: "serve", epoch, log }) as const
    ),
    showPage: emit(({ context: { pages }, event }): PageAnswer => {
      const { page } = event as Extract<CacheEvent, { readonly page: PageId }>;
      return { type: "page", page, lsn: pages[page] ?? NO_LSN };
    }),
  },
}).createMachine({
  id: "cache",
  meta: {
    guards: {
      isAbsent: "Storage is asked only for a page that is not cached (S17 §4.2.3).",
      isCached: "The page must be in the cache (a choice of the model).",
    },
  },
  context: { epoch: FIRST_EPOCH, log: [], pages: {} },
  on: {
    fetch: { guard: "isAbsent", actions: "requestPage" },
    page: { actions: "keep" },
    store: { actions: ["extendLog", "apply"] },
    attach: { actions: "adoptLog" },
    look: { guard: "isCached", actions: "showPage" },
    disconnect: { actions: "drop" },
  },
});

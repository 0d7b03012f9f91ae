/**
 * Mutants of reads: bugs in the writer's read points, and in eviction from its buffer cache.
 *
 * @module
 */
import { assign } from "xstate";
import { blockAsOf, cachedLsn, withSeen } from "../../model/mod.ts";
import type { StorageMutant } from "./mutant.ts";

export const readMutants: readonly StorageMutant[] = [
  {
    name: "read-point-of-its-own-records",
    summary: "The read point is the last record that is in the cache, durable or not.",
    scope: "reads-twice",
    caughtBy: "P4b",
    rule: "reader.noteRequest",
    replacement: assign(({ context, event }) => {
      if (event.type !== "ask") return {};
      const { page, vdl, needs } = event;
      const at = Object.keys(context.cache).map((name) => cachedLsn(context, name))
        .reduce((a, b) => a > b ? a : b, vdl);
      return { request: { page, at, needs, later: [], isAnswered: false } };
    }),
  },
  {
    name: "read-point-of-long-ago",
    summary:
      "The next writer reads as of the point that the one before it announced, not as of VDL.",
    scope: "undo-reads",
    caughtBy: "P1a",
    rule: "reader.noteRequest",
    replacement: assign(({ context: { lowest: at }, event }) => {
      if (event.type !== "ask") return {};
      const { page, needs } = event;
      return { request: { page, at, needs, later: [], isAnswered: false } };
    }),
  },
  {
    name: "late-answer-overwrites",
    summary:
      "A second answer to the same request takes the place of the first, and of what came since.",
    scope: "reads-twice",
    caughtBy: "P1a",
    rule: "reader.isAwaited",
    replacement: ({ context: { request }, event }) =>
      event.type === "answer" && event.page === request?.page && event.at === request.at,
  },
  {
    name: "view-reads-at-vdl",
    summary: "A read view reads as of the current VDL, not as of its own read point.",
    scope: "reads-twice",
    caughtBy: "P4a",
    rule: "reader.readPage",
    replacement: assign(({ context: { cache, view }, event }) => {
      if (event.type !== "look" || view === null) return {};
      const { page, vdl } = event;
      return { view: withSeen(view, page, blockAsOf(cache[page]!, vdl), vdl) };
    }),
  },
  {
    name: "page-dropped-above-vdl",
    summary: "A page is dropped from the cache whatever VDL is.",
    scope: "reads-twice",
    caughtBy: "P2",
    rule: "reader.isDurable",
    replacement: () => true,
  },
  {
    name: "lowest-point-without-open-reads",
    summary: "The lowest read point announced is VDL, though a read below it is still open.",
    scope: "reads-background",
    caughtBy: "P6a",
    rule: "reader.advanceLowest",
    replacement: assign(({ event }) => event.type === "announce" ? { lowest: event.vdl } : {}),
  },
  {
    name: "lowest-point-without-the-read-view",
    summary:
      "The lowest read point announced counts the page that is waited for, not the read view.",
    scope: "reads",
    caughtBy: "P6a",
    rule: "reader.advanceLowest",
    replacement: assign(({ context: { request }, event }) => {
      if (event.type !== "announce") return {};
      return { lowest: request !== null && !request.isAnswered ? request.at : event.vdl };
    }),
  },
  {
    name: "cache-of-the-old-writer",
    summary: "An instance that takes over starts with the cache of the writer before it.",
    scope: "reads-takeover",
    caughtBy: "E4",
    rule: "reader.startWith",
    replacement: assign({ request: null, view: null }),
  },
  {
    name: "cache-kept-as-it-was",
    summary: "A cache that outlives a crash keeps every page, be it annulled or not.",
    scope: "undo-reads",
    caughtBy: "E4",
    rule: "reader.keepDurable",
    replacement: () => {},
  },
];

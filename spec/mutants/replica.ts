/**
 * Mutants of a replica: bugs in applying records to the cache, and in what reads return.
 *
 * @module
 */
import { assign } from "xstate";
import {
  CLIENT,
  type MessageOf,
  pageLsn,
  pageOfRecord,
  writerAddress,
} from "../../model/basics.ts";
import {
  applicableRecords,
  emit,
  NEW_REPLICA,
  readPointOf,
  withRecordsInCache,
} from "../../model/mod.ts";
import type { StorageMutant } from "./mutant.ts";

export const replicaMutants: readonly StorageMutant[] = [
  {
    name: "sixteenth-replica",
    summary: "More than 15 replicas open a volume.",
    scope: "replica-sixteen",
    caughtBy: "V5b",
    rule: "writer.hasRoom",
    replacement: () => true,
  },
  {
    name: "vdl-of-the-stream",
    summary: "A replica takes the last LSN that it received for VDL.",
    scope: "replica",
    caughtBy: "V1a",
    rule: "replica.takeChunk",
    replacement: assign(({ context, event }) => {
      if (event.type !== "stream") return {};
      const received = event.records.at(-1)!.lsn;
      return { pending: [...context.pending, ...event.records], received, vdl: received };
    }),
  },
  {
    name: "dropped-while-fetched",
    summary: "A replica drops the records of a page that is on its way from storage.",
    scope: "replica",
    caughtBy: "V3",
    rule: "replica.holdForFetch",
    replacement: () => {},
  },
  {
    name: "half-an-mtr-applied",
    summary: "A replica applies the records of an MTR but for its last one.",
    scope: "replica",
    caughtBy: "V2",
    rule: "replica.applyToCache",
    replacement: assign(({ context }) =>
      withRecordsInCache(context, applicableRecords(context).filter(({ cpl }) => !cpl))
    ),
  },
  {
    name: "applied-above-vdl",
    summary: "A replica applies records as they come, durable or not.",
    scope: "replica",
    caughtBy: "V1b",
    rule: "replica.applyToCache",
    replacement: assign(({ context }) => withRecordsInCache(context, context.pending)),
  },
  {
    name: "page-from-nothing",
    summary: "A replica applies records to pages that are not in its cache, starting from nothing.",
    scope: "replica",
    caughtBy: "V3",
    rule: "replica.applyToCache",
    replacement: assign(({ context }) => {
      const records = applicableRecords(context);
      const blank = Object.fromEntries(
        records.map((one) => [pageOfRecord(one), []]),
      );
      return withRecordsInCache(
        { ...context, pages: { ...blank, ...context.pages } },
        records,
      );
    }),
  },
  {
    name: "promoted-with-all-it-received",
    summary: "A replica that takes over applies all records that came, be they annulled or not.",
    scope: "failover-narrow",
    caughtBy: "E4",
    rule: "replica.applyRecovered",
    replacement: assign(({ context }) => withRecordsInCache(context, context.pending)),
  },
  {
    name: "newest-version-in-any-view",
    summary: "A replica answers with the newest version in its cache, whatever the read view.",
    scope: "replica-narrow",
    caughtBy: "P1a",
    rule: "replica.answerRead",
    replacement: emit(({ context: { pages, views }, event }) => {
      const { page, view } = event as MessageOf<"read">;
      const block = pages[page]!;
      const at = views[view]!;
      return { type: "page", page, at, block, lsn: pageLsn(block), address: [CLIENT] };
    }),
  },
  {
    name: "gap-in-the-stream",
    summary: "A replica takes any later part of the stream, though an earlier part is missing.",
    scope: "replica-gap",
    caughtBy: "P1a",
    rule: "replica.isNext",
    replacement: ({ context, event }) => event.type === "stream" && event.prev >= context.received,
  },
  {
    name: "vdl-ahead-of-the-stream",
    summary: "A replica takes a VDL before it has received the records up to that VDL.",
    scope: "replica-narrow",
    caughtBy: "P1a",
    rule: "replica.isReceived",
    replacement: () => true,
  },
  {
    name: "stream-of-the-old-writer",
    summary: "A replica that follows a new writer still takes records from the old writer.",
    scope: "failover-follow",
    caughtBy: "V1a",
    rule: "replica.isOfItsWriter",
    replacement: () => true,
  },
  {
    name: "cache-behind-the-new-writer",
    summary: "A replica starts at the VDL of a new writer, and keeps its cache as it was.",
    scope: "failover-follow",
    caughtBy: "P1a",
    rule: "replica.catchUpCache",
    replacement: () => {},
  },
  {
    name: "read-point-of-the-newest-view",
    summary: "A replica reports the read point of its newest read view, not of its oldest.",
    scope: "replica-two-views",
    caughtBy: "G1",
    rule: "replica.sendReadPoint",
    replacement: emit(({ context }) => {
      const newest = Object.entries(context.views).sort(([, a], [, b]) => Number(a - b)).slice(-1);
      const readPoint = readPointOf({ ...context, views: Object.fromEntries(newest) });
      return { type: "hear", readPoint, address: [writerAddress(context.epoch)] };
    }),
  },
  {
    name: "one-group-for-each-mtr",
    summary: "A replica notes the end of only that group in which an MTR ends.",
    scope: "replica-two-groups",
    caughtBy: "P3a",
    rule: "replica.advanceGroupEnds",
    replacement: assign(({ context }) => {
      const ends = applicableRecords(context).filter(({ cpl }) => cpl).map((
        { pg, lsn },
      ) => [pg, lsn]);
      return { groupEnds: { ...context.groupEnds, ...Object.fromEntries(ends) } };
    }),
  },
  {
    name: "view-above-vdl",
    summary: "A replica anchors a read view to what it received, not to VDL.",
    scope: "replica",
    caughtBy: "V1b",
    rule: "replica.anchorView",
    replacement: assign(({ context: { views, received }, event }) =>
      event.type === "openView" ? { views: { ...views, [event.view]: received } } : {}
    ),
  },
  {
    name: "commit-shown-too-soon",
    summary: "A replica shows a commit when it hears of it, its records applied or not.",
    scope: "replica-narrow",
    caughtBy: "V1b",
    rule: "replica.isVisible",
    replacement: () => true,
  },
  {
    name: "old-view-kept-over-a-crash",
    summary: "A replica that comes back after a crash goes on with the read views of before.",
    scope: "replica-collect",
    caughtBy: "L8",
    rule: "replica.loseMemory",
    replacement: assign(({ context: { views } }) => ({ ...NEW_REPLICA, views })),
  },
];

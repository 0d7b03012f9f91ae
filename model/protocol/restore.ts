/**
 * The restore machine, which makes a new volume from a bucket, and only reads that. A restore is a clone
 * with another source: empty segments catch up from this machine as they would from a peer, and an
 * ordinary recovery opens the volume. A restore is exact, or it is refused with its reason.
 *
 * Source: User Guide (Restoring a DB cluster to a specified time). The steps are derived.
 *
 * @module
 */
import { and, assign, emit as emitWith, not, setup } from "xstate";
import {
  endOf,
  isSameKey,
  type KeyOrder,
  type Manifest,
  type ObjectKey,
  periodOf,
  type Restorable,
  type StoredPart,
  type TimedMark,
} from "./archive.ts";
import { firstLacked } from "./catch_up.ts";
import { BACKUP as meta, emit, emitAll, guardsSay, ignoring } from "./chart.ts";
import { segmentSet } from "./configuration.ts";
import {
  BUCKET,
  CLIENT,
  CLONER,
  type Emitted,
  HOST,
  type MessageOf,
  type RestoreEvent,
  type RestoreOrder,
  type RestoreRefusal,
  VOLUME,
} from "./messages.ts";
import { isMetBy } from "./quorum.ts";
import {
  type DiskId,
  FIRST_EPOCH,
  type Lsn,
  minLsn,
  type PgId,
  type SegmentId,
  type SegmentSet,
  withNames,
} from "./terms.ts";
import { isIn, type Time, timeOf, uptimeAt } from "./wall_clock.ts";
import type { ForkPoint } from "./writer_state.ts";

const refusing = <const Reason extends RestoreRefusal>(reason: Reason) =>
  ({
    target: "#restore.refused",
    actions: [{ type: "sendRefusal", params: { reason } }, "deprovision"],
  }) as const;

/** The restore machine. It has the address of a clone's machine. */
export const restore = rules().createMachine({
  id: "restore",
  initial: "absent",
  context: {
    order: { name: "", existing: [], source: "", to: {}, now: 0, groups: {} },
    parts: [],
    disks: {},
    filled: {},
    hasProgressed: true,
  },
  on: ignoring("restore found got placed digest heartbeat diskLost opened resend timeout"),
  states: {
    absent: {
      on: {
        restore: [
          { guard: "isNewName", target: "working", actions: ["noteOrder", "requestManifest"] },
          refusing("name"),
        ],
      },
    },
    working: {
      initial: "choosing",
      tags: ["resend", "timeout"],
      on: {
        got: {
          guard: "isUnreadable",
          description: "unreadable",
          ...refusing("object"),
          meta,
        },
        resend: { actions: "requestManifest" },
        timeout: [{ guard: "hasProgressed", actions: "expectProgress" }, refusing("silence")],
      },
      states: {
        choosing: {
          description: "Learns what is offered.",
          on: {
            found: [
              {
                guard: "isListedSnapshot",
                target: "tracing",
                actions: ["noteRestorable", "noteSnapshot", "noteProgress", "requestManifest"],
              },
              {
                description: "find the manifest of that time",
                guard: "isRestorable",
                target: "seeking",
                actions: ["noteRestorable", "noteGoal", "noteProgress", "requestManifest"],
                meta,
              },
              {
                description: "not offered",
                target: "#restore.refused",
                actions: [
                  "noteRestorable",
                  { type: "sendRefusal", params: { reason: "target" } },
                  "deprovision",
                ],
                meta,
              },
            ],
          },
        },
        seeking: {
          description: "Finds the mark.",
          on: {
            found: [
              {
                description: "it has a mark after the time",
                guard: and(["isOfThisGoal", "coversGoal"]),
                target: "tracing",
                actions: ["noteMark", "noteManifest", "noteProgress", "requestManifest"],
                meta,
              },
              { guard: "isOfThisGoal", ...refusing("gap") },
            ],
          },
        },
        tracing: {
          description: "Reads back to the base.",
          on: {
            got: {
              guard: "isPreviousManifest",
              actions: ["noteManifest", "noteProgress", "requestManifest"],
            },
          },
          always: {
            description: "create segments",
            guard: "hasBase",
            target: "filling",
            actions: "provision",
            meta,
          },
        },
        filling: {
          description: "Segments copy the parts.",
          on: {
            placed: { actions: ["noteDisks", "sendProbes"] },
            resend: { actions: "sendProbes" },
            digest: [
              { guard: not("isComplete"), actions: ["requestPart", "sendProgress"] },
              { actions: "noteFilled" },
            ],
            got: { guard: "hasPart", actions: ["sendPart", "noteProgress"] },
          },
          // The segments that are not filled yet catch up from their peers.
          always: {
            description: "a write quorum has all",
            guard: "isFilled",
            target: "#restore.opening",
            actions: ["forgetParts", "startVolume"],
            meta,
          },
        },
      },
    },
    opening: {
      description: "A recovery opens it.",
      tags: "resend",
      on: {
        resend: { actions: "startVolume" },
        opened: { target: "restored", actions: "sendRestored" },
      },
    },
    restored: { description: "A volume of its own." },
    refused: { description: "No volume is made." },
  },
  meta: guardsSay({
    isNewName:
      "A restore makes a new volume, and replaces none (User Guide: Restoring to a specified time).",
    isUnreadable:
      "A restore never goes on without an object that it needs (a choice of the model).",
    hasProgressed:
      "A restore ends if its bucket, or a write quorum, stays silent (a choice of the model).",
    isListedSnapshot:
      "A restore goes to a snapshot that exists (User Guide: Restoring from a snapshot).",
    isRestorable:
      "A restore goes to a time within the retention (User Guide: Restoring to a specified time), for which the record of the clock is evidence (a choice of the model).",
    isOfThisGoal: "A late answer is about another request (a choice of the model).",
    coversGoal:
      "Only a later mark shows that no commit before the time is missing (a choice of the model).",
    isPreviousManifest: "Each manifest names the one that it continues (a choice of the model).",
    hasBase: "A log is of use only with its base (derived from S17 §3.3).",
    isComplete: "A segment needs every record up to the mark (derived from S17 §4.2.3).",
    hasPart: "Only a part has pages or records (a choice of the model).",
    isFilled: "A recovery finds only what a write quorum has (derived from S17 §4.3).",
  }),
});

/** The state of a restore. */
export interface RestoreContext {
  readonly order: RestoreOrder;
  /** What the last manifest offers. */
  readonly restorable?: Restorable | undefined;
  /** Unless the order names a snapshot: the uptime to go to, and the last key that its manifest can have. */
  readonly goal?: KeyOrder;
  /** The state to restore, and a time at which the source had it. */
  readonly mark?: TimedMark;
  readonly time?: Time;
  /** The parts of the manifests that are read, and the manifest to read next. */
  readonly parts: readonly StoredPart[];
  readonly previous?: ObjectKey | undefined;
  /** The disk of each new segment. */
  readonly disks: Readonly<Record<SegmentId, DiskId>>;
  /** The segments that have all records up to the mark. */
  readonly filled: SegmentSet;
  /** Whether the bucket has answered since the last timeout. */
  readonly hasProgressed: boolean;
}

/** The manifest that the bucket has answered with, if any. */
const manifestIn = (event: RestoreEvent): Manifest | undefined =>
  "manifest" in event ? event.manifest : undefined;

/**
 * The goal of an order, if the answer to its first request offers that. An earlier manifest stands in for
 * a damaged one, except to say which state is the latest.
 */
export function goalIn({ to, now }: RestoreOrder, event: RestoreEvent): KeyOrder | undefined {
  const { manifest, damaged } = event as MessageOf<"found">;
  if (manifest === undefined || to.snapshot !== undefined) return undefined;
  const latest = damaged ? undefined : manifest.marks.at(-1)!.uptime;
  const uptime = to.time === undefined
    ? to.uptime ?? latest
    : uptimeAt(manifest.clock, to.time, now);
  const period = manifest.periods.find((one) => uptime !== undefined && isIn(one, uptime));
  return period && { term: period.term, uptime: uptime!, attempt: period.attempt };
}

const groupOf = ({ order }: RestoreContext, segment: SegmentId): PgId =>
  Object.keys(order.groups)
    .find((pg) => order.groups[pg]!.members.some((one) => one.segment === segment))!;

/** The last record that a segment must have. */
const endFor = (context: RestoreContext, segment: SegmentId): Lsn =>
  endOf(context.mark!, groupOf(context, segment));

/** The parts that a segment needs, in order. */
function partsFor(context: RestoreContext, segment: SegmentId): StoredPart[] {
  const [pg, goal] = [groupOf(context, segment), endFor(context, segment)];
  return context.parts.filter((part) =>
    part.pg === pg && !("run" in part && part.run.first > goal)
  );
}

/** Does a part continue what a segment has? That is a chunk of the base, or else a run of the log. */
const continues = ({ report, copied }: MessageOf<"digest">) => (part: StoredPart) =>
  "run" in part
    ? part.run.prev === report.scl
    : part.upto > report.scl && part.chunk.first === firstLacked(copied, part.upto);

/** A restored volume has no annulled records, so it begins in the first epoch. */
function pointOf({ mark, order: { groups } }: RestoreContext): ForkPoint {
  const { lsn: at, groupEnds } = mark!;
  return { at, groupEnds, groups, epoch: FIRST_EPOCH, ranges: [], hasWindow: true };
}

function rules() {
  return setup({
    types: { context: {} as RestoreContext, events: {} as RestoreEvent, emitted: {} as Emitted },
    guards: {
      isNewName: ({ event }) =>
        event.type === "restore" && !event.order.existing.includes(event.order.name),
      isUnreadable: ({ event }) => "flaw" in event,
      hasProgressed: ({ context }) => context.hasProgressed,
      isListedSnapshot: ({ context: { order: { to } }, event }) =>
        Object.hasOwn(manifestIn(event)?.snapshots ?? {}, to.snapshot ?? ""),
      isRestorable: ({ context, event }) => goalIn(context.order, event) !== undefined,
      isOfThisGoal: ({ event }) => "upto" in event,
      coversGoal: ({ context, event }) => {
        const manifest = manifestIn(event);
        return manifest !== undefined && isIn(periodOf(manifest.marks), context.goal!.uptime);
      },
      isPreviousManifest: ({ context, event }) =>
        event.type === "got" && "manifest" in event && isSameKey(event.key, context.previous!),
      hasBase: ({ context }) => context.previous === undefined,
      isComplete: ({ context, event }) =>
        event.type === "digest" && event.report.scl === endFor(context, event.from),
      hasPart: ({ event }) => "part" in event,
      isFilled: ({ context: { order, filled } }) =>
        Object.values(order.groups)
          .every(({ write, members }) => isMetBy(write, members, (one) => one in filled)),
    },
    actions: {
      noteOrder: assign(({ event }) => event.type === "restore" ? { order: event.order } : {}),
      noteProgress: assign({ hasProgressed: true }),
      expectProgress: assign({ hasProgressed: false }),
      requestManifest: emitAll(({ context: { goal, mark, previous } }): Emitted[] => {
        if (previous) return [{ type: "get", key: previous, address: [BUCKET] }];
        return mark ? [] : [{ type: "find", ...goal && { upto: goal }, address: [BUCKET] }];
      }),
      noteRestorable: assign(({ event }) => {
        const manifest = manifestIn(event);
        if (manifest === undefined) return {};
        const { periods, lost, clock, snapshots } = manifest;
        return { restorable: { periods, lost, clock, snapshots } };
      }),
      noteSnapshot: assign(({ context: { order, restorable } }) => {
        const { key, time } = restorable!.snapshots[order.to.snapshot!]!;
        return { previous: key, time };
      }),
      noteGoal: assign(({ context, event }) => ({ goal: goalIn(context.order, event)! })),
      // The mark itself may be of an earlier stretch, whose clock was wrong.
      noteMark: assign(({ context: { goal, restorable }, event }) => {
        const { clock } = restorable!;
        const mark = manifestIn(event)!.marks.findLast(({ uptime }) => uptime <= goal!.uptime)!;
        const { from = 0 } = clock.find((stretch) => isIn(stretch, goal!.uptime)) ?? {};
        return { mark, time: timeOf(clock, Math.max(from, mark.uptime)) };
      }),
      noteManifest: assign(({ context, event }) => {
        const { marks, parts, previous } = manifestIn(event)!;
        return {
          mark: context.mark ?? marks.at(-1)!,
          parts: [...parts, ...context.parts],
          previous,
        };
      }),
      provision: emit(({ context }) => (
        {
          type: "provision",
          source: context.order.source,
          point: pointOf(context),
          address: [HOST],
        }
      )),
      noteDisks: assign(({ event }) => event.type === "placed" ? { disks: event.disks } : {}),
      // Until its control plane names the members, a segment has this machine as its only peer.
      sendProbes: emitAll(({ context, context: { disks, filled } }) =>
        Object.entries(disks).filter(([name]) => !filled[name]).map(([name, disk]) => ({
          type: "probe",
          home: { name, pg: groupOf(context, name), kind: "full", hasColdLog: true },
          disk,
          members: segmentSet([name, CLONER]),
          address: [name],
        }))
      ),
      requestPart: emitAll(({ context, event }) => {
        const digest = event as MessageOf<"digest">;
        const segment = digest.from!;
        const part = partsFor(context, segment).find(continues(digest));
        return part ? [{ type: "get", key: part.key, segment, address: [BUCKET] }] : [];
      }),
      sendProgress: emit(({ context, event }) => {
        const digest = event as MessageOf<"digest">;
        const own = partsFor(context, digest.from!);
        const done = own.findIndex(continues(digest));
        return { type: "filling", segment: digest.from!, done, of: own.length, address: [CLIENT] };
      }),
      sendPart: emitAll(({ context, event }): Emitted[] => {
        if (!("part" in event)) return [];
        const { part, segment } = event;
        const scl = endFor(context, segment);
        const stamps = { truncationEpoch: FIRST_EPOCH, address: [segment] };
        if ("run" in part) {
          const run = { ...part.run, last: minLsn(part.run.last, scl) };
          return [{ type: "gossipRun", run, ...stamps }];
        }
        const { upto, chunk } = part;
        const blocks = { applied: [upto], blocks: {}, inBlocks: [] };
        const peer = { scl, collected: upto };
        return [{ type: "hydrate", upto, pgmrpl: upto, chunk, peer, ...blocks, ...stamps }];
      }),
      noteFilled: assign(({ context, event }) =>
        event.type === "digest" ? { filled: withNames(context.filled, event.from) } : {}
      ),
      forgetParts: assign({ parts: [] }),
      startVolume: emit(({ context }) => (
        { type: "forked", source: context.order.source, point: pointOf(context), address: [VOLUME] }
      )),
      sendRestored: emit(({ context: { mark, time } }) => (
        { type: "restored", lsn: mark!.lsn, time: time!, address: [CLIENT] }
      )),
      sendRefusal: emitWith((
        { context: { restorable }, event },
        { reason }: { reason: RestoreRefusal },
      ) => ({
        type: "refused",
        reason,
        ...restorable && { restorable },
        ..."flaw" in event && { object: { key: event.key, flaw: event.flaw } },
        ..."damaged" in event && { object: { key: event.damaged, flaw: "damaged" } },
        address: [CLIENT],
      })),
      deprovision: emit({ type: "deprovision", address: [HOST] }),
    },
  });
}

/**
 * The backup store of a volume: the staged log, the times to which the volume can be restored, and
 * snapshots. Source: User Guide (Overview of backing up and restoring), S17 §3.3 (step 6).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { ignoring } from "../bounded_system.ts";
import type { Tick } from "../clock.ts";
import { type Lsn, NO_LSN, type PageId, type PgId, type RedoRecord } from "../terms.ts";

/** A record, and when it was written. */
export interface TimedRecord extends RedoRecord {
  /** The block it changes. */
  readonly page: PageId;
  /** Its time; for a commit record, that of the commit. */
  readonly time: Tick;
}

/** The last record applied to each block. A block that nothing changed is absent. */
export type PageVersions = Readonly<Record<PageId, Lsn>>;

/** Blocks as of one point of the log. */
export interface Image {
  /** Every record up to this LSN is applied: a CPL, or `NO_LSN`. */
  readonly at: Lsn;
  readonly blocks: PageVersions;
}

/** What a volume can be restored from. */
export interface BackupContents {
  /** The blocks as of the oldest time that can be restored. */
  readonly base: Image;
  /** The staged records after `base.at`, in LSN order. */
  readonly log: readonly TimedRecord[];
  /** Snapshots, each with blocks of its own. */
  readonly snapshots: Readonly<Record<string, Image>>;
}

/** What a restore goes to: a time, or a snapshot by its name. */
export type RestoreTarget = { readonly time: Tick } | { readonly snapshot: string };

/** The blocks of a volume that was never written to. */
export const EMPTY_IMAGE: Image = { at: NO_LSN, blocks: {} };

/** The highest CPL that was written by a time. */
export function consistentPointAt({ base, log }: BackupContents, time: Tick): Lsn {
  return log.findLast((record) => record.cpl && record.time <= time)?.lsn ?? base.at;
}

/** Blocks with all records of a log up to an LSN applied to them. */
export function replayLog(
  blocks: PageVersions,
  log: readonly TimedRecord[],
  at: Lsn,
): PageVersions {
  const changed = log.filter(({ lsn }) => lsn <= at).map(({ page, lsn }) => [page, lsn] as const);
  return { ...blocks, ...Object.fromEntries(changed) };
}

/** A point of the log, and how far each group must be staged to have all of it. */
export interface LogMark {
  /** A CPL, or `NO_LSN`. */
  readonly at: Lsn;
  /** The last record of each group up to there. */
  readonly last: Readonly<Record<PgId, Lsn>>;
}

/** The mark of a log up to an LSN. */
export function markOf(log: readonly TimedRecord[], at: Lsn): LogMark {
  const upto = log.filter(({ lsn }) => lsn <= at);
  return { at, last: Object.fromEntries(upto.map(({ pg, lsn }) => [pg, lsn])) };
}

/** What the backup store knows. */
export interface ArchiveContext extends BackupContents {
  /** The last staged record of each group. */
  readonly staged: Readonly<Record<PgId, Lsn>>;
  /** The time of the base: the volume cannot be restored to an earlier one. */
  readonly baseTime: Tick;
  /** EarliestRestorableTime; absent until there is something to restore. */
  readonly earliest?: Tick;
  /** LatestRestorableTime; absent until there is something to restore. */
  readonly latest?: Tick;
}

/** What happens to the backup store. */
export type ArchiveEvent =
  | {
    readonly type: "staged";
    readonly pg: PgId;
    readonly upto: Lsn;
    readonly records: readonly TimedRecord[];
  }
  | {
    readonly type: "refresh";
    readonly now: Tick;
    /** The log as of the end of each tick that is over, in order. */
    readonly over: readonly LogMark[];
  }
  | { readonly type: "takeSnapshot"; readonly name: string; readonly mark: LogMark }
  | RestoreRequest;

/** A user asks for a restore. `since`: VDL of the source by then. */
type RestoreRequest =
  | { readonly type: "restoreTo"; readonly time: Tick; readonly since: Lsn }
  | { readonly type: "restoreSnapshot"; readonly snapshot: string; readonly since: Lsn };

/** What the backup store sends to the volume that is restored. */
export interface RestoreReply {
  readonly type: "restore";
  readonly wanted: RestoreTarget;
  readonly contents: BackupContents;
  /** VDL of the source. */
  readonly since: Lsn;
}

/** For how long a time can be restored. */
export interface ArchiveConfig {
  /** Unit: ticks. */
  readonly retention: Tick;
}

/** Is all of the log up to a mark staged? */
function isStagedUpto({ staged }: Pick<ArchiveContext, "staged">, { last }: LogMark): boolean {
  return Object.entries(last).every(([pg, lsn]) => (staged[pg] ?? NO_LSN) >= lsn);
}

/** The time of the base once everything older than the retention is dropped. */
export function baseTimeAt(
  { baseTime, latest }: Pick<ArchiveContext, "baseTime" | "latest">,
  now: Tick,
  retention: Tick,
): Tick {
  return Math.max(baseTime, Math.min(now - retention, latest ?? baseTime));
}

/** The base and the log once the base has moved to a time. */
export function withBaseAt(
  contents: BackupContents,
  time: Tick,
): Pick<BackupContents, "base" | "log"> {
  const at = consistentPointAt(contents, time);
  return { base: imageAt(contents, at), log: contents.log.filter(({ lsn }) => lsn > at) };
}

/** The blocks as of a point of the staged log. */
function imageAt({ base, log }: BackupContents, at: Lsn): Image {
  return { at, blocks: replayLog(base.blocks, log, at) };
}

/** The machine of a backup store. */
export const archive = ({ retention }: ArchiveConfig) =>
  setup({
    types: {
      context: {} as ArchiveContext,
      events: {} as ArchiveEvent,
      emitted: {} as RestoreReply,
    },
    guards: {
      hasWindow: ({ context }) => context.latest !== undefined,
      isStaged: ({ context, event }) =>
        event.type === "takeSnapshot" && isStagedUpto(context, event.mark),
      isInWindow: ({ context: { earliest = Infinity, latest = -1 }, event }) =>
        event.type === "restoreTo" && earliest <= event.time && event.time <= latest,
      hasSnapshot: ({ context, event }) =>
        event.type === "restoreSnapshot" && context.snapshots[event.snapshot] !== undefined,
    },
    actions: {
      keepLog: assign(({ context, event }) =>
        event.type === "staged"
          ? {
            log: [...context.log, ...event.records]
              .sort((one, other) => one.lsn < other.lsn ? -1 : 1),
            staged: { ...context.staged, [event.pg]: event.upto },
          }
          : {}
      ),
      // The current tick is not over: another commit may come in it.
      advanceLatest: assign(({ context, event }) => {
        if (event.type !== "refresh") return {};
        const latest = event.over.findLastIndex((mark) => isStagedUpto(context, mark));
        return latest < 0 ? {} : { latest };
      }),
      dropExpired: assign(({ context, event }) => {
        if (event.type !== "refresh") return {};
        const baseTime = baseTimeAt(context, event.now, retention);
        return baseTime > context.baseTime ? { baseTime, ...withBaseAt(context, baseTime) } : {};
      }),
      advanceEarliest: assign(({ context }) =>
        context.latest === undefined ? {} : { earliest: context.baseTime }
      ),
      keepSnapshot: assign(({ context, event }) =>
        event.type === "takeSnapshot"
          ? { snapshots: { ...context.snapshots, [event.name]: imageAt(context, event.mark.at) } }
          : {}
      ),
      sendContents: emit(({ context: { base, log, snapshots }, event }): RestoreReply => {
        const { type: _, since, ...wanted } = event as RestoreRequest;
        return { type: "restore", wanted, contents: { base, log, snapshots }, since };
      }),
    },
  }).createMachine({
    id: "archive",
    meta: {
      guards: {
        hasWindow:
          "Nothing can be restored before the log of some time is staged (a choice of the model).",
        isStaged: "A snapshot is complete once all of its log is staged (a choice of the model).",
        isInWindow:
          "A restore leads to a time from the earliest to the latest restorable one (User Guide: Restoring to a specified time).",
        hasSnapshot: "Only a snapshot that exists is restored (a choice of the model).",
      },
    },
    initial: "staging",
    context: { base: EMPTY_IMAGE, baseTime: 0, log: [], snapshots: {}, staged: {} },
    on: {
      ...ignoring("takeSnapshot restoreTo restoreSnapshot"),
      staged: { actions: "keepLog" },
      refresh: { actions: ["advanceLatest", "dropExpired", "advanceEarliest"] },
    },
    states: {
      staging: { always: { guard: "hasWindow", target: "restorable" } },
      restorable: {
        on: {
          takeSnapshot: { guard: "isStaged", actions: "keepSnapshot" },
          restoreTo: { guard: "isInWindow", actions: "sendContents" },
          restoreSnapshot: { guard: "hasSnapshot", actions: "sendContents" },
        },
      },
    },
  });

/**
 * The backup store of a volume: the staged log, the times to which the volume can be restored, and
 * snapshots. Source: User Guide (Overview of backing up and restoring), S17 §3.3 (step 6).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import type { Tick } from "../clock.ts";
import { type Lsn, NO_LSN, type PageId, type PgId, type RedoRecord } from "../../protocol/terms.ts";

/** The blocks of a volume that was never written to. */
export const EMPTY_IMAGE: Image = { at: NO_LSN, blocks: {} };

/** The machine of a backup store. */
export const archive = (config: ArchiveConfig) =>
  rules(config).createMachine({
    id: "archive",
    initial: "staging",
    context: { base: EMPTY_IMAGE, baseTime: 0, log: [], snapshots: {}, staged: {} },
    on: {
      ...ignoring("expire takeSnapshot restoreTo restoreSnapshot"),
      staged: { actions: "keepLog" },
      refresh: { actions: ["advanceLatest", "dropExpired", "advanceEarliest"] },
    },
    states: {
      staging: { always: { guard: "hasWindow", target: "restorable" } },
      restorable: {
        on: {
          // The retention period also passes while the volume is stopped, and sends no marks.
          expire: { actions: ["dropExpired", "advanceEarliest"] },
          takeSnapshot: { guard: "isStaged", actions: "keepSnapshot" },
          restoreTo: { guard: "isInWindow", actions: "sendContents" },
          restoreSnapshot: { guard: "hasSnapshot", actions: "sendContents" },
        },
      },
    },
    meta: guardsSay({
      hasWindow:
        "Nothing can be restored before the log of some time is staged (a choice of the model).",
      isStaged: "A snapshot is complete once all of its log is staged (a choice of the model).",
      isInWindow:
        "A restore leads to a time from the earliest to the latest restorable one (User Guide: Restoring to a specified time).",
      hasSnapshot: "Only a snapshot that exists is restored (a choice of the model).",
    }),
  });

/** A redo record with its write time. */
export interface TimedRecord extends RedoRecord {
  /** The block that the record changes. */
  readonly page: PageId;
  /** The write time. For a commit record, this is the commit time. */
  readonly time: Tick;
}

/** The last record applied to each block. Blocks that were never changed are absent. */
export type PageVersions = Readonly<Record<PageId, Lsn>>;

/** Blocks as of one point of the log. */
export interface Image {
  /** Every record up to this LSN is applied: a CPL, or `NO_LSN`. */
  readonly at: Lsn;
  readonly blocks: PageVersions;
}

/** The data from which a volume can be restored. */
export interface BackupContents {
  /** The blocks as of the oldest time that can be restored. */
  readonly base: Image;
  /** The staged records after `base.at`, in LSN order. */
  readonly log: readonly TimedRecord[];
  /** The snapshots by name. Each snapshot has its own blocks. */
  readonly snapshots: Readonly<Record<string, Image>>;
}

/** The target of a restore: a time, or the name of a snapshot. */
export type RestoreTarget = { readonly time: Tick } | { readonly snapshot: string };

/** A log position, and how far each group must be staged to cover that position. */
export interface LogMark {
  /** A CPL, or `NO_LSN`. */
  readonly at: Lsn;
  /** The last record of each group at or below `at`. */
  readonly last: Readonly<Record<PgId, Lsn>>;
}

/** The state of the backup store. */
export interface ArchiveContext extends BackupContents {
  /** The last staged record of each group. */
  readonly staged: Readonly<Record<PgId, Lsn>>;
  /** The time of the base image. The volume cannot be restored to an earlier time. */
  readonly baseTime: Tick;
  /** EarliestRestorableTime; absent until there is something to restore. */
  readonly earliest?: Tick;
  /** LatestRestorableTime; absent until there is something to restore. */
  readonly latest?: Tick;
}

/** The events of the backup store. */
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
    /** The log position at the end of each completed tick, in order. */
    readonly over: readonly LogMark[];
  }
  | { readonly type: "expire"; readonly now: Tick }
  | { readonly type: "takeSnapshot"; readonly name: string; readonly mark: LogMark }
  | RestoreRequest;

/** A user's restore request. `since` is the VDL of the source at the time of the request. */
type RestoreRequest =
  | { readonly type: "restoreTo"; readonly time: Tick; readonly since: Lsn }
  | { readonly type: "restoreSnapshot"; readonly snapshot: string; readonly since: Lsn };

/** The backup store's reply to the volume that is being restored. */
export interface RestoreReply {
  readonly type: "restore";
  readonly wanted: RestoreTarget;
  readonly contents: BackupContents;
  /** VDL of the source. */
  readonly since: Lsn;
}

/** The retention settings of a backup store. */
export interface ArchiveConfig {
  /** The retention period. Unit: ticks. */
  readonly retention: Tick;
}

function rules({ retention }: ArchiveConfig) {
  return setup({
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
      // The current tick is excluded, because another commit may still happen during that tick.
      advanceLatest: assign(({ context, event }) => {
        if (event.type !== "refresh") return {};
        const latest = event.over.findLastIndex((mark) => isStagedUpto(context, mark));
        return latest < 0 ? {} : { latest };
      }),
      dropExpired: assign(({ context, event }) => {
        if (!("now" in event)) return {};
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
  });
}

/** The highest CPL written at or before a given time. */
export function consistentPointAt({ base, log }: BackupContents, time: Tick): Lsn {
  return log.findLast((record) => record.cpl && record.time <= time)?.lsn ?? base.at;
}

/** Applies the records of a log, up to an LSN, to a set of blocks. */
export function replayLog(
  blocks: PageVersions,
  log: readonly TimedRecord[],
  at: Lsn,
): PageVersions {
  const changed = log.filter(({ lsn }) => lsn <= at).map(({ page, lsn }) => [page, lsn] as const);
  return { ...blocks, ...Object.fromEntries(changed) };
}

/** Computes the {@link LogMark} of a log at an LSN. */
export function markOf(log: readonly TimedRecord[], at: Lsn): LogMark {
  const upto = log.filter(({ lsn }) => lsn <= at);
  return { at, last: Object.fromEntries(upto.map(({ pg, lsn }) => [pg, lsn])) };
}

/** Checks whether the whole log up to a mark is staged. */
function isStagedUpto({ staged }: Pick<ArchiveContext, "staged">, { last }: LogMark): boolean {
  return Object.entries(last).every(([pg, lsn]) => (staged[pg] ?? NO_LSN) >= lsn);
}

/**
 * The time of the base image after data older than the retention period is dropped. The result
 * never passes the latest restorable time.
 */
export function baseTimeAt(
  { baseTime, latest }: Pick<ArchiveContext, "baseTime" | "latest">,
  now: Tick,
  retention: Tick,
): Tick {
  return Math.max(baseTime, Math.min(now - retention, latest ?? baseTime));
}

/** Advances the base image to a time, and returns the new base with the remaining log. */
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

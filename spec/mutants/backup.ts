/**
 * Mutants of backups: bugs in staging, retention and restores.
 *
 * @module
 */
import { assign } from "xstate";
import { type Lsn, NO_LSN } from "../../model/basics.ts";
import {
  type BackupBounds,
  type BackupContents,
  type BackupMachines,
  baseTimeAt,
  EMPTY_IMAGE,
  replayLog,
  type RestoreTarget,
  withBaseAt,
} from "../../model/service/mod.ts";
import type { MutantOf, Replacement } from "./mutant.ts";

type BackupMutant = MutantOf<BackupMachines, BackupBounds>;

/** Builds a rule that truncates the restored log at a different point. */
const cutAt = (
  point: (contents: BackupContents, wanted: RestoreTarget) => Lsn | undefined,
): Replacement<BackupMutant, "database.cut"> =>
  assign(({ event }) => {
    if (event.type !== "restore") return {};
    const { wanted, contents, since } = event;
    const at = point(contents, wanted) ?? contents.base.at;
    return { restored: { from: wanted, since }, at, log: [] };
  });

export const backupMutants: readonly BackupMutant[] = [
  {
    name: "log-gone-before-it-is-staged",
    number: 51,
    summary:
      "A segment collects its log whether or not the backup store has it, and stages what is left.",
    scope: "backup",
    caughtBy: "P1a",
    rule: "node.isStaged",
    replacement: () => true,
  },
  {
    name: "restore-goes-on-to-the-end",
    number: 101,
    summary: "A restore to a time takes all of the log that is staged.",
    scope: "backup",
    caughtBy: "T1",
    rule: "database.cut",
    replacement: cutAt(({ log }) => log.findLast(({ cpl }) => cpl)?.lsn),
  },
  {
    name: "restore-replays-past-its-end",
    summary: "A restore ends at the right LSN, but applies all of the staged log to its blocks.",
    scope: "backup",
    caughtBy: "P1a",
    rule: "database.replay",
    replacement: assign(({ event }) => {
      if (event.type !== "restore") return {};
      const { base, log } = event.contents;
      return { blocks: replayLog(base.blocks, log, log.at(-1)?.lsn ?? base.at) };
    }),
  },
  {
    name: "restore-cuts-inside-an-mtr",
    summary:
      "A restore ends before the first commit that is too late, whether or not it is at a CPL.",
    scope: "backup",
    caughtBy: "K2a",
    rule: "database.cut",
    replacement: cutAt(({ log }, wanted) => {
      const late = log.findIndex(({ commits, time }) =>
        commits !== undefined && "time" in wanted && time > wanted.time
      );
      return log.slice(0, late < 0 ? log.length : late).at(-1)?.lsn;
    }),
  },
  {
    name: "latest-restorable-time-is-now",
    number: 102,
    summary: "The latest restorable time follows the clock, whatever is staged.",
    scope: "backup",
    caughtBy: "T3",
    rule: "archive.advanceLatest",
    replacement: assign(({ event }) =>
      event.type === "refresh" && event.now > 0 ? { latest: event.now } : {}
    ),
  },
  {
    name: "latest-restorable-time-of-one-group",
    summary: "The latest restorable time waits for the staged log of the first group only.",
    scope: "backup",
    caughtBy: "T3",
    rule: "archive.advanceLatest",
    replacement: assign(({ context: { staged }, event }) => {
      if (event.type !== "refresh") return {};
      const latest = event.over.findLastIndex(({ last }) =>
        (staged["p1"] ?? NO_LSN) >= (last["p1"] ?? NO_LSN)
      );
      return latest < 0 ? {} : { latest };
    }),
  },
  {
    name: "restore-overwrites-its-source",
    number: 103,
    summary: "A restore overwrites a volume that exists.",
    scope: "backup",
    caughtBy: "T2",
    rule: "database.mayBeOverwritten",
    replacement: () => true,
  },
  {
    name: "earliest-restorable-time-stays-behind",
    summary: "What is too old is dropped, and is announced as restorable all the same.",
    scope: "backup-retention",
    caughtBy: "T1",
    rule: "archive.advanceEarliest",
    replacement: assign(({ context: { latest } }) => latest === undefined ? {} : { earliest: 0 }),
  },
  {
    name: "window-is-not-looked-at",
    summary: "A restore is begun to any time, restorable or not.",
    scope: "backup-retention",
    caughtBy: "T1",
    rule: "archive.isInWindow",
    replacement: () => true,
  },
  {
    name: "snapshot-before-it-is-staged",
    summary: "A snapshot is complete before all of its log is staged.",
    scope: "backup-retention",
    caughtBy: "T3",
    rule: "archive.isStaged",
    replacement: () => true,
  },
  {
    name: "snapshot-dropped-with-the-retention",
    summary: "The blocks of a snapshot are dropped when its time is too old to be restored.",
    scope: "backup-retention",
    caughtBy: "P1a",
    rule: "archive.dropExpired",
    replacementFor: ({ retention }) =>
      assign(({ context, event }) => {
        if (event.type !== "refresh") return {};
        const baseTime = baseTimeAt(context, event.now, retention);
        if (baseTime <= context.baseTime) return {};
        const snapshots = Object.entries(context.snapshots).map((
          [name, { at }],
        ) => [name, { ...EMPTY_IMAGE, at }]);
        return {
          baseTime,
          ...withBaseAt(context, baseTime),
          snapshots: Object.fromEntries(snapshots),
        };
      }),
  },
  {
    name: "snapshot-moves-with-the-retention",
    summary: "A snapshot is a name for the oldest blocks that are kept.",
    scope: "backup-retention",
    caughtBy: "P1a",
    rule: "archive.keepSnapshot",
    replacement: assign(({ context: { base, snapshots }, event }) =>
      event.type === "takeSnapshot"
        ? { snapshots: { ...snapshots, [event.name]: { ...base, at: event.mark.at } } }
        : {}
    ),
  },
];

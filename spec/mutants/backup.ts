/**
 * Mutants of backups: bugs in the backlog, the archiver and the restore. The scopes have no faults of the
 * bucket and no backtracks, so the swarm catches the mutants that need one.
 *
 * @module
 */
import { assign } from "xstate";
import { type Emitted, type MessageOf, NO_LSN } from "../../model/basics.ts";
import { type BackupBounds, type BackupMachines, emit, emitAll } from "../../model/mod.ts";
import {
  type ArchiverContext,
  BUCKET,
  type Manifest,
  nextRequest,
  type PartRequest,
  periodOf,
  type RestoreContext,
  senderOf,
  timeOf,
  withPeriod,
} from "../../model/protocol/mod.ts";
import { type Mutant, type MutantOf, type Replacement, SWARM } from "./mutant.ts";

type BackupMutant = MutantOf<BackupMachines, BackupBounds>;

const manifestIn = (event: object) => (event as { readonly manifest: Manifest }).manifest;

/** Builds a rule that writes a manifest with other fields, and never lets a time expire. */
const puttingManifest = (
  changes: (context: ArchiverContext) => Partial<Manifest>,
): Replacement<BackupMutant, "archiver.putManifest"> =>
  emit(({ context, context: { batch, parts, published, snapshots, attempt, life } }) => {
    const periods = withPeriod(published?.periods ?? [], periodOf(batch), Infinity);
    const link = batch.length > 1 && { previous: published!.key };
    const manifest = { marks: batch, parts, ...link, periods, snapshots, ...changes(context) };
    const key = { kind: "manifest", time: batch[0]!.time, attempt, life } as const;
    return { type: "put", key, manifest, address: [BUCKET] };
  });

/** Builds a rule that deletes the earlier generations that pass a test. */
const removing = (
  isDeleted: (last: number, context: ArchiverContext) => boolean,
): Replacement<BackupMutant, "archiver.removeExpired"> =>
  emitAll(({ context }) =>
    context.closed.filter(({ to }) => isDeleted(to, context))
      .map((period) => ({ type: "remove", period, address: [BUCKET] }))
  );

const earliestOf = ({ published }: ArchiverContext) => published!.periods[0]!.from;

const ofTheBacklog: readonly BackupMutant[] = [
  {
    name: "log-gone-before-it-is-staged",
    number: 51,
    summary: "The window moves, and segments collect their log, whether or not the bucket has it.",
    scope: SWARM,
    caughtBy: "gc-waits-for-backup",
    rule: "volume.isArchived",
    replacement: () => true,
  },
  {
    name: "mark-time-goes-back",
    summary: "A mark gets the time of the clock, also after that was set back.",
    scope: SWARM,
    caughtBy: "time-advances",
    rule: "volume.stampMark",
    replacement: assign(({ context: { backlog = [] }, event }) => {
      const { point: lsn, groupEnds, time } = event as MessageOf<"mark">;
      if (time === undefined || lsn < (backlog.at(-1)?.lsn ?? NO_LSN)) return {};
      return { backlog: [...backlog, { time, lsn, groupEnds: groupEnds! }] };
    }),
  },
  {
    name: "backlog-without-a-bound",
    summary: "The log is held for a bucket that is down, however long that takes.",
    scope: SWARM,
    caughtBy: "backlog-is-bounded",
    rule: "archiver.giveUpMarks",
    replacement: () => {},
  },
  {
    name: "branches-spliced",
    summary: "After a backtrack, the log goes on in the order of LSNs, behind the undone records.",
    scope: SWARM,
    caughtBy: "whole-pages",
    rule: "volume.stampTarget",
    replacement: () => {},
    also: {
      rule: "segment.hasPart",
      replacement: ({ context, event }: { context: { scl: bigint }; event: PartRequest }) =>
        context.scl >= event.upto,
      also: {
        rule: "segment.sendPart",
        replacement: emit(({ event }): Emitted => {
          const request = event as PartRequest;
          const { pg, upto } = request;
          const part = request.type === "tellRun"
            ? { pg, run: { prev: request.after, first: request.after + 1n, last: upto } }
            : { pg, upto, chunk: { first: request.first }, spans: [{ first: 1n, last: upto }] };
          return { type: "part", part, address: senderOf(request) };
        }),
      },
    },
  },
];

const ofTheArchiver: readonly BackupMutant[] = [
  {
    name: "latest-restorable-time-is-now",
    number: 102,
    summary: "The manifest of a batch is written at once, whatever parts are stored.",
    scope: "backup",
    caughtBy: "T3",
    rule: "archiver.hasAllParts",
    replacement: () => true,
  },
  {
    name: "latest-restorable-time-of-one-group",
    summary: "The manifest of a batch waits for the parts of the first group only.",
    scope: "backup",
    caughtBy: "T3",
    rule: "archiver.hasAllParts",
    replacement: ({ context }) => nextRequest(context, ["p1"]) === undefined,
  },
  {
    name: "log-continues-after-a-gap",
    summary: "After marks were given up, the log goes on without a new base.",
    scope: SWARM,
    caughtBy: "announced-is-whole",
    rule: "archiver.giveUpMarks",
    replacement: assign(({ context: { published }, event }) => {
      const latest = (event as MessageOf<"backlog">).marks.at(-1)!;
      const periods = published?.periods.with(-1, {
        ...published.periods.at(-1)!,
        to: latest.time,
      });
      return {
        heldSince: latest.time,
        ...periods && { published: { ...published!, periods, latest } },
      };
    }),
  },
  {
    name: "key-written-again",
    summary: "A request that has timed out is repeated with the same key.",
    scope: SWARM,
    caughtBy: "key-written-once",
    rule: "archiver.countAttempt",
    replacement: assign(({ context: { attempt }, event }) => (
      { attempt: event.type === "timeout" ? attempt : attempt + 1 }
    )),
  },
  {
    name: "earliest-restorable-time-stays-behind",
    summary: "Times that are older than the retention are still announced as restorable.",
    scope: SWARM,
    caughtBy: "exact-restore",
    rule: "archiver.putManifest",
    replacement: puttingManifest(() => ({})),
  },
  {
    name: "generation-deleted-while-announced",
    summary: "A generation is deleted as soon as the next has its base.",
    scope: SWARM,
    caughtBy: "announced-is-whole",
    rule: "archiver.removeExpired",
    replacement: removing(() => true),
  },
  {
    name: "expiry-without-grace",
    summary:
      "A generation is deleted as soon as its times have expired, though a restore reads it.",
    scope: SWARM,
    caughtBy: "expiry-spares-restores",
    rule: "archiver.removeExpired",
    replacement: removing((last, context) =>
      last < earliestOf(context) && Object.keys(context.snapshots).length === 0
    ),
  },
  {
    name: "snapshot-before-it-is-staged",
    summary: "A snapshot names the last mark that the archiver knows, whether or not it is stored.",
    scope: "backup-retention",
    caughtBy: "T3",
    rule: "archiver.addSnapshot",
    replacement: assign(({ context: { batch, snapshots }, event }) =>
      event.type === "snapshot" ? { snapshots: { ...snapshots, [event.name]: batch.at(-1)! } } : {}
    ),
  },
  {
    name: "snapshot-dropped-with-the-retention",
    summary: "The objects of a snapshot are deleted when its time is too old to be restored.",
    scope: SWARM,
    caughtBy: "announced-is-whole",
    rule: "archiver.removeExpired",
    replacement: removing((last, context) => last < earliestOf(context)),
  },
  {
    name: "snapshot-moves-with-the-retention",
    summary: "A manifest lists each snapshot as a name for the base of its own generation.",
    scope: "backup-retention",
    caughtBy: "T4",
    rule: "archiver.putManifest",
    replacement: puttingManifest(({ snapshots, generation }) => ({
      snapshots: Object.fromEntries(Object.keys(snapshots).map((name) => [name, generation!.base])),
    })),
  },
];

const ofTheRestore: readonly BackupMutant[] = [
  {
    name: "restore-goes-on-to-the-end",
    number: 101,
    summary: "A restore to a time takes the last mark of that time's manifest.",
    scope: "backup",
    caughtBy: "T1",
    rule: "restore.noteMark",
    replacement: assign(({ event }) => ({ mark: manifestIn(event).marks.at(-1)! })),
  },
  {
    name: "restore-replays-past-its-end",
    summary: "A restore ends at the right LSN, but gives its segments the log of the whole batch.",
    scope: "backup",
    caughtBy: "P1a",
    rule: "restore.noteMark",
    replacement: assign(({ context, event }) => {
      const { marks } = manifestIn(event);
      const mark = marks.findLast(({ time }) => time <= context.time!)!;
      return { mark: { ...mark, groupEnds: marks.at(-1)!.groupEnds } };
    }),
  },
  {
    name: "restore-cuts-inside-an-mtr",
    summary: "A restore ends where one group's log ends, whether or not that is a CPL.",
    scope: "backup",
    caughtBy: "K2a",
    rule: "restore.noteMark",
    replacement: assign(({ context, event }) => {
      const mark = manifestIn(event).marks.findLast(({ time }) => time <= context.time!)!;
      return { mark: { ...mark, lsn: mark.groupEnds["p2"] ?? mark.lsn } };
    }),
  },
  {
    name: "restore-overwrites-its-source",
    number: 103,
    summary: "A restore takes the name of a volume that exists.",
    scope: "backup",
    caughtBy: "T2",
    rule: "restore.isNewName",
    replacement: () => true,
  },
  {
    name: "window-is-not-looked-at",
    summary: "A restore is begun to any time, restorable or not.",
    scope: SWARM,
    caughtBy: "exact-restore",
    rule: "restore.isRestorable",
    replacement: ({ context, event }) =>
      "manifest" in event && timeOf(context.order, manifestIn(event)) !== undefined,
  },
  {
    name: "restore-without-a-later-mark",
    summary: "If the manifest of a time is missing, a restore goes by the manifest before it.",
    scope: SWARM,
    caughtBy: "exact-restore",
    rule: "restore.coversTime",
    replacement: ({ event }) => "manifest" in event,
  },
  {
    name: "restore-stops-at-a-gap",
    summary: "A missing part is passed over, and a segment counts as filled once it has the base.",
    scope: SWARM,
    caughtBy: "exact-restore",
    rule: "restore.isUnreadable",
    replacement: () => false,
    also: {
      rule: "restore.isComplete",
      replacement: ({ context, event }: { context: RestoreContext; event: MessageOf<"digest"> }) =>
        context.parts.every((part) => "run" in part || event.report.scl >= part.upto),
    },
  },
];

const all: readonly Mutant[] = [...ofTheBacklog, ...ofTheArchiver, ...ofTheRestore];

/** The mutants that a scope catches. */
export const backupMutants: readonly Mutant[] = all.filter(({ scope }) => scope !== SWARM);

/** The mutants that only a simulation catches. */
export const simulatedBackupMutants: readonly Mutant[] = all
  .filter(({ scope }) => scope === SWARM);

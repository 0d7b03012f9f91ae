/**
 * Mutants of backups: bugs in the backlog, the archiver and the restore. No scope has a wrong clock or a
 * second archiver, and the swarm catches the mutants that need one.
 *
 * @module
 */
import { assign } from "xstate";
import type { Emitted, MessageOf } from "../../model/basics.ts";
import { type BackupBounds, type BackupMachines, emit, emitAll } from "../../model/mod.ts";
import {
  answers,
  type ArchiverContext,
  BUCKET,
  type ClockRecord,
  type Generation,
  goalIn,
  isIn,
  keyOf,
  type Manifest,
  manifestOf,
  nextRequest,
  type PartRequest,
  type RestoreContext,
  senderOf,
  shownIn,
  type Time,
  type TimedMark,
  timeOf,
  uptimeOf,
  withLosses,
  withMarkAt,
} from "../../model/protocol/mod.ts";
import {
  type Mutant,
  type MutantOf,
  type Replacement,
  type StorageMutant,
  SWARM,
} from "./mutant.ts";

type BackupMutant = MutantOf<BackupMachines, BackupBounds>;

const manifestIn = (event: object) => (event as { readonly manifest: Manifest }).manifest;

/** Builds a rule that writes a manifest with other fields, and never lets a time expire. */
const puttingManifest = (
  changes: (context: ArchiverContext) => Partial<Manifest>,
): Replacement<BackupMutant, "archiver.putManifest"> =>
  emitAll(({ context }) => {
    const manifest = { ...manifestOf(context, Number.MAX_SAFE_INTEGER), ...changes(context) };
    return [{ type: "put", key: keyOf("manifest", context), manifest, address: [BUCKET] }];
  });

/** Builds a rule that deletes the earlier generations that pass a test. */
const removing = (
  isDeleted: (generation: Generation, context: ArchiverContext) => boolean,
): Replacement<BackupMutant, "archiver.removeExpired"> =>
  emitAll(({ context }) =>
    context.generations.slice(0, -1).filter((generation) => isDeleted(generation, context))
      .map(({ attempts }) => ({ type: "remove", attempts, address: [BUCKET] }))
  );

const hasExpired = ({ uptimes }: Generation, { published }: ArchiverContext) =>
  uptimes.to < published!.earliest;

/** Builds a rule that stamps each mark, however late, and records the clock in its own way. */
const stamping = (
  record: (clock: ClockRecord, time: Time, isIdle: boolean) => ClockRecord,
): Replacement<BackupMutant, "volume.stampMark"> =>
  assign(({ context: { backlog = [], clock: earlier = [] }, event }) => {
    const { point: lsn, groupEnds, epoch, reading } = event as MessageOf<"mark">;
    const last = backlog.at(-1);
    if (reading === undefined || last && lsn < last.lsn) return {};
    const clock = record(earlier, reading.time, lsn === last?.lsn);
    const marks = lsn === last?.lsn
      ? []
      : [{ uptime: uptimeOf(clock), lsn, groupEnds: groupEnds! }];
    return {
      clock,
      lastReading: { epoch, serial: reading.serial },
      backlog: [...backlog, ...marks],
    };
  });

/** The record of the clock, with its last stretch extended to a time. */
const extendedTo = (clock: ClockRecord, time: Time) =>
  clock.with(-1, {
    ...clock.at(-1)!,
    to: Math.max(uptimeOf(clock) + 1, time - clock.at(-1)!.offset),
  });

const isAfter = (clock: ClockRecord, time: Time) => time > shownIn(clock.at(-1)!).to;

const ofTheClock: readonly BackupMutant[] = [
  {
    name: "mark-time-never-decreases",
    summary: "After the clock has gone back, marks are dated just after the last mark before it.",
    scope: SWARM,
    caughtBy: "evident-times-restore",
    rule: "volume.stampMark",
    replacement: stamping((clock, time, isIdle) =>
      clock.length > 0 && !isAfter(clock, time)
        ? extendedTo(clock, time)
        : withMarkAt(clock, time, isIdle)
    ),
  },
  {
    name: "time-without-marks-counts",
    summary: "A mark stands for all times until the next mark, however late that is.",
    scope: SWARM,
    caughtBy: "time-is-evidence",
    rule: "volume.stampMark",
    replacement: stamping((clock, time, isIdle) =>
      clock.length > 0 && isAfter(clock, time)
        ? extendedTo(clock, time)
        : withMarkAt(clock, time, isIdle)
    ),
  },
  {
    name: "idle-times-are-refused",
    summary: "A time without marks is refused, although the volume has not changed meanwhile.",
    scope: SWARM,
    caughtBy: "evident-times-restore",
    rule: "volume.stampMark",
    replacement: stamping((clock, time) => withMarkAt(clock, time, false)),
  },
  {
    name: "late-mark-is-a-clock-step",
    summary: "A mark that a later mark has overtaken is taken for a step of the clock.",
    scope: SWARM,
    caughtBy: "evident-times-restore",
    rule: "volume.stampMark",
    replacement: stamping(withMarkAt),
  },
  {
    name: "any-clock-is-believed",
    summary: "A restore goes by the first stretch that has shown its time, whatever came later.",
    scope: SWARM,
    caughtBy: "time-is-evidence",
    rule: "restore.isRestorable",
    replacement: ({ context, event }) => goalByAnyClock(context, event) !== undefined,
    also: {
      rule: "restore.noteGoal",
      replacement: assign(({ context, event }) => (
        { goal: goalByAnyClock(context as RestoreContext, event) }
      )),
    },
  },
];

function goalByAnyClock({ order: { to: { time } } }: RestoreContext, event: object) {
  const { clock = [], periods = [], marks = [] } = manifestIn(event) ?? {};
  const offset = clock.find((stretch) => isIn(shownIn(stretch), time!))?.offset ?? NaN;
  const uptime = time === undefined ? marks.at(-1)?.uptime ?? NaN : time - offset;
  const period = periods.find((one) => isIn(one, uptime));
  return period && { term: period.term, uptime, attempt: period.attempt };
}

const ofTheAudit: readonly BackupMutant[] = [
  {
    name: "rival-is-overlooked",
    summary: "An archiver that starts from an old copy of its disk continues the same backup.",
    scope: SWARM,
    caughtBy: "confirmed-snapshots-stay",
    rule: "archiver.hasRival",
    replacement: () => false,
  },
  {
    name: "restart-is-a-rival",
    summary: "An archiver takes the objects of its own last life for those of a rival.",
    scope: SWARM,
    caughtBy: "backup-is-kept",
    rule: "archiver.takeLife",
    replacement: assign(({ event }) =>
      event.type === "mount" ? { life: event.disk, lives: {} } : {}
    ),
  },
  {
    name: "late-listing-counts",
    summary: "An audit takes a listing from before the last write.",
    scope: SWARM,
    caughtBy: "backup-is-kept",
    rule: "archiver.isThisListing",
    replacement: () => true,
  },
  {
    name: "lost-objects-go-unnoticed",
    summary: "An audit does not compare the bucket with what was written.",
    scope: SWARM,
    caughtBy: "losses-are-noticed",
    rule: "archiver.noteLosses",
    replacement: () => {},
  },
  {
    name: "snapshot-confirmed-without-an-audit",
    summary: "A snapshot is confirmed as soon as a manifest lists it.",
    scope: SWARM,
    caughtBy: "losses-are-noticed",
    rule: "archiver.forgetBatch",
    replacement: assign(({ context, context: { audited, published } }) => ({
      batch: undefined,
      audited: { ...audited, snapshots: withLosses(published?.snapshots ?? {}, context) },
    })),
  },
  {
    name: "backup-ends-with-its-volume",
    summary: "The backup of a deleted volume is removed at once, with its snapshots.",
    scope: SWARM,
    caughtBy: "confirmed-snapshots-stay",
    rule: "archiver.isObsolete",
    replacement: ({ context }) => context.deletedFor !== undefined,
  },
];

const ofTheBacklog: readonly BackupMutant[] = [
  {
    name: "log-gone-before-it-is-staged",
    summary: "The window moves, and segments collect their log, whether or not the bucket has it.",
    scope: SWARM,
    caughtBy: "gc-waits-for-backup",
    rule: "volume.isArchived",
    replacement: () => true,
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
            ? { pg, upto, run: { prev: request.after, first: request.after + 1n, last: upto } }
            : { pg, upto, chunk: { first: request.first }, spans: [{ first: 1n, last: upto }] };
          return { type: "part", part, address: senderOf(request) };
        }),
        also: { rule: "recovery.lacksLastMark", replacement: () => false },
      },
    },
  },
];

const ofTheArchiver: readonly BackupMutant[] = [
  {
    name: "latest-restorable-time-is-now",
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
        to: latest.uptime,
      });
      return {
        heldSince: latest.uptime,
        ...periods && { published: { ...published!, periods, latest } },
      };
    }),
  },
  {
    name: "late-run-of-an-undone-branch",
    summary:
      "A segment's late answer from before a backtrack counts for the new branch of the log.",
    scope: SWARM,
    caughtBy: "progress",
    rule: "archiver.isNextPart",
    replacement: ({ context, event }) => {
      const request = nextRequest(context, ["p1", "p2"]);
      if (!("part" in event) || request === undefined) return false;
      const { part } = event;
      const isEarlierRun = "run" in part && part.upto < request.upto;
      return answers(isEarlierRun ? { ...part, upto: request.upto } : part, request);
    },
  },
  {
    name: "key-written-again",
    summary: "A request that has timed out is repeated with the same key.",
    scope: SWARM,
    caughtBy: "key-written-once",
    rule: "archiver.countAttempt",
    replacement: assign(({ context: { attempt: last, life, lives }, event }) => {
      const attempt = event.type === "timeout" ? last : last + 1;
      return { attempt, lives: { ...lives, [life]: attempt } };
    }),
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
    replacement: removing((generation, context) =>
      hasExpired(generation, context) && Object.keys(context.snapshots).length === 0
    ),
  },
  {
    name: "snapshot-before-it-is-staged",
    summary: "A snapshot names the last mark that the archiver knows, whether or not it is stored.",
    scope: "backup-retention",
    caughtBy: "T3",
    rule: "archiver.addSnapshot",
    replacement: assign(({ context: { batch, published, snapshots }, event }) => {
      const { key, latest } = published!;
      const { lsn } = batch?.marks.at(-1) ?? latest;
      return {
        snapshots: { ...snapshots, [(event as MessageOf<"snapshot">).name]: { key, lsn, time: 0 } },
      };
    }),
  },
  {
    name: "snapshot-dropped-with-the-retention",
    summary: "The objects of a snapshot are deleted when its time is too old to be restored.",
    scope: SWARM,
    caughtBy: "announced-is-whole",
    rule: "archiver.removeExpired",
    replacement: removing(hasExpired),
  },
  {
    name: "snapshot-moves-with-the-retention",
    summary: "A manifest lists each snapshot as a name for its own last mark.",
    scope: "backup-retention",
    caughtBy: "T4",
    rule: "archiver.putManifest",
    replacement: puttingManifest((context) => {
      const key = keyOf("manifest", context);
      const moved = Object.entries(context.snapshots).map(([name, one]) => [name, { ...one, key }]);
      return { snapshots: Object.fromEntries(moved) };
    }),
  },
];

/** Builds a rule that takes another mark than the right one. */
const noting = (
  other: (mark: TimedMark, manifest: Manifest) => TimedMark,
): Replacement<BackupMutant, "restore.noteMark"> =>
  assign(({ context: { goal, restorable }, event }) => {
    const manifest = manifestIn(event);
    const mark = other(manifest.marks.findLast(({ uptime }) => uptime <= goal!.uptime)!, manifest);
    return { mark, time: timeOf(restorable!.clock, mark.uptime) };
  });

const notingUnlessDamaged = assign(({ event }) =>
  "damaged" in event ? {} : { restorable: manifestIn(event) }
);

const ofTheRestore: readonly BackupMutant[] = [
  {
    name: "restore-goes-on-to-the-end",
    summary: "A restore to a time takes the last mark of that time's manifest.",
    scope: "backup",
    caughtBy: "T1",
    rule: "restore.noteMark",
    replacement: noting((_, { marks }) => marks.at(-1)!),
  },
  {
    name: "restore-replays-past-its-end",
    summary: "A restore ends at the right LSN, but gives its segments the log of the whole batch.",
    scope: "backup",
    caughtBy: "P1a",
    rule: "restore.noteMark",
    replacement: noting((mark, { marks }) => ({ ...mark, groupEnds: marks.at(-1)!.groupEnds })),
  },
  {
    name: "restore-cuts-inside-an-mtr",
    summary: "A restore ends where one group's log ends, whether or not that is a CPL.",
    scope: "backup",
    caughtBy: "K2a",
    rule: "restore.noteMark",
    replacement: noting((mark) => ({ ...mark, lsn: mark.groupEnds["p2"] ?? mark.lsn })),
  },
  {
    name: "restore-overwrites-its-source",
    summary: "A restore takes the name of a volume that exists.",
    scope: "backup",
    caughtBy: "T2",
    rule: "restore.isNewName",
    replacement: () => true,
  },
  {
    name: "damaged-manifest-refuses-all",
    summary: "A restore is refused if the last manifest is damaged, whatever it asks for.",
    scope: SWARM,
    caughtBy: "harm-stays-local",
    rule: "restore.isRestorable",
    replacement: ({ context, event }) =>
      !("damaged" in event) && goalIn(context.order, event) !== undefined,
    also: { rule: "restore.noteRestorable", replacement: notingUnlessDamaged },
  },
  {
    name: "restore-without-a-later-mark",
    summary: "If the manifest of a time is missing, a restore goes by the manifest before it.",
    scope: SWARM,
    caughtBy: "exact-restore",
    rule: "restore.coversGoal",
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

const ofTheRecovery: StorageMutant = {
  name: "opens-on-old-disks",
  summary: "A recovery opens a volume whose disks are older than its last mark.",
  scope: SWARM,
  caughtBy: "opens-with-its-last-mark",
  rule: "recovery.lacksLastMark",
  replacement: () => false,
};

const all: readonly Mutant[] = [
  ...ofTheClock,
  ...ofTheBacklog,
  ...ofTheArchiver,
  ...ofTheAudit,
  ...ofTheRestore,
  ofTheRecovery,
];

/** The mutants that a scope catches. */
export const backupMutants: readonly Mutant[] = all.filter(({ scope }) => scope !== SWARM);

/** The mutants that only a simulation catches. */
export const simulatedBackupMutants: readonly Mutant[] = all
  .filter(({ scope }) => scope === SWARM);

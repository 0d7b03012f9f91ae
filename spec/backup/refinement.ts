/**
 * A model with backups and restores as an observer sees it, and the events that its steps show.
 *
 * @module
 */
import type { GlobalState, Transition } from "../../checker/mod.ts";
import { type Lsn, NO_LSN, type VolumeId } from "../../model/basics.ts";
import {
  archiveIn,
  type BackupBounds,
  type BackupMachines,
  backupMachines,
  type BackupMove,
  type BackupSystem,
  backupSystem,
  currentPages,
  type DatabaseContext,
  databaseIn,
  databaseVdl,
  describeBackupBounds,
  nodeIn,
  type PageVersions,
  replayLog,
  restoredVolumeNames,
  type RestoreTarget,
  SOURCE,
  stagingSegments,
} from "../../model/mod.ts";
import type { EventKind, TraceEvent } from "../../traces/mod.ts";
import { groupEvents, type SystemKind, threeCopyGroups } from "../observable_system.ts";
import { UNSEEN_SEGMENT } from "../segment/view.ts";
import { EMPTY_SOURCE, type ViewSource } from "../view_parts.ts";
import { NO_POINTS } from "../writer/view.ts";
import {
  Backups,
  type BlockVersions,
  type RestoredVolume,
  type RestoreWindow,
  Volumes,
} from "./view.ts";

/** The view of a state: of the source, or of a volume that was restored, of whose log nothing is seen. */
function backupViewSource(system: BackupSystem, state: GlobalState, volume?: VolumeId): ViewSource {
  const { bounds } = system;
  if (volume !== undefined) {
    return { ...EMPTY_SOURCE, config: () => ({ groups: {}, declared: BACKUP_EVENT_KINDS }) };
  }
  const source = () => databaseIn(state, SOURCE);
  return {
    ...EMPTY_SOURCE,
    config: () => ({
      groups: source() ? threeCopyGroups(bounds.groups) : {},
      declared: BACKUP_EVENT_KINDS,
    }),
    log: () => ({ records: source()?.log ?? [] }),
    points: () => ({ ...NO_POINTS, vdl: vdlOfSource(source()) }),
    commits() {
      const acked = commitsOf(source());
      const lastAcked = acked.at(-1);
      return {
        open: {},
        failed: [],
        acked: acked.map(({ txn }) => txn),
        ...lastAcked && { lastAcked },
      };
    },
    segment: (id) =>
      stagingSegments(bounds).has(id)
        ? { ...UNSEEN_SEGMENT, ...nodeIn(state, id) }
        : UNSEEN_SEGMENT,
    backups: () => backupsOf(system, state).facts(),
    volumes: () => volumesOf(system, state),
  };
}

/** The blocks of a volume that it was written to, as its log says. */
function blocksWritten({ log }: DatabaseContext, at?: Lsn): BlockVersions {
  return replayLog({}, log, at ?? log.at(-1)?.lsn ?? NO_LSN);
}

/** The times that are announced as restorable; undefined before the first ones are. */
function restoreWindow(state: GlobalState): RestoreWindow | undefined {
  const { earliest, latest } = archiveIn(state);
  if (earliest === undefined || latest === undefined) return undefined;
  return { earliest: BigInt(earliest), latest: BigInt(latest) };
}

function vdlOfSource(source: DatabaseContext | undefined): Lsn {
  return source === undefined ? NO_LSN : databaseVdl(source);
}

function commitsOf(source: DatabaseContext | undefined) {
  return (source?.log ?? []).flatMap(({ commits: txn, lsn: scn }) =>
    txn === undefined ? [] : [{ txn, scn }]
  );
}

/** What is seen of backups: what was written and staged, in this order, for no other matters. */
function backupsOf({ bounds }: BackupSystem, state: GlobalState): Backups {
  const backups = new Backups();
  const source = databaseIn(state, SOURCE);
  source?.log.forEach(({ time, commits, ...record }, nth) => {
    const commit = commits !== undefined && { commit: true, time: BigInt(time) };
    backups.write({ kind: "write", ...record, ...commit }, nth === 0);
    backups.awaitStage(record.pg, record.lsn);
  });
  for (const [segment, pg] of stagingSegments(bounds)) {
    backups.stage(pg, nodeIn(state, segment).staged);
  }
  for (const [name, { at }] of Object.entries(archiveIn(state).snapshots)) {
    backups.takeSnapshot(name, at);
  }
  backups.restoredAt = restoredVolumeFacts(state, bounds)
    .reduce((last, { since }) => since > last ? since : last, NO_LSN);
  const window = restoreWindow(state);
  if (window !== undefined) backups.announce(window);
  return backups;
}

/** The volumes that were restored. */
function restoredVolumeFacts(state: GlobalState, bounds: BackupBounds) {
  return restoredVolumeNames(bounds).flatMap((name) => {
    const { at, restored } = databaseIn(state, name) ?? {};
    return at === undefined || restored === undefined ? [] : [{ name, at, ...restored }];
  });
}

/** What must be in the volumes that were restored: what the source had. */
function volumesOf({ bounds }: BackupSystem, state: GlobalState): Volumes {
  const restored = restoredVolumeFacts(state, bounds).map((
    { name, at, from },
  ): [string, RestoredVolume<BlockVersions>] => [
    name,
    {
      of: SOURCE,
      ..."snapshot" in from && from,
      at,
      blocks: blocksWritten(databaseIn(state, SOURCE)!, at),
      isWhole: at > NO_LSN,
    },
  ]);
  const used = restored.length > 0 ? [SOURCE] : [];
  return new Volumes({ restored: Object.fromEntries(restored), used });
}

/** The kinds of events that its transitions can show. */
export const BACKUP_EVENT_KINDS: readonly EventKind[] = [
  "group",
  "write",
  "vdl",
  "commit-acked",
  "stage",
  "collect",
  "restorable",
  "snapshot",
  "restore",
  "read",
  "end",
];

/** The events of a step, in the order in which they become true. */
function backupEvents(system: BackupSystem, { move, before, after }: Transition): TraceEvent[] {
  const { label } = move as BackupMove;
  switch (label.action) {
    case "create":
      return groupEvents(threeCopyGroups(system.bounds.groups));
    case "write":
      return writeEvents(before, after);
    case "stage":
      return [{ kind: "stage", seg: label.segment, upto: nodeIn(after, label.segment).staged }];
    case "collect":
      return [{
        kind: "collect",
        seg: label.segment,
        upto: nodeIn(after, label.segment).collected,
      }];
    case "refresh":
      return restoreWindowEvents(before, after);
    case "snapshot": {
      const { at } = archiveIn(after).snapshots[label.name]!;
      return [{ kind: "snapshot", name: label.name, at }];
    }
    case "restore":
      return restoreEvents(after, label.as, label.wanted);
    // Nobody outside sees the clock, or that a volume is stopped.
    case "tick":
    case "stop":
    case "start":
      return [];
  }
}

function writeEvents(before: GlobalState, after: GlobalState): TraceEvent[] {
  const [old, now] = [databaseIn(before, SOURCE)!, databaseIn(after, SOURCE)!];
  const fresh = now.log.slice(old.log.length);
  const commits = fresh.flatMap(({ commits: txn, lsn }) => txn === undefined ? [] : [{ txn, lsn }]);
  return [
    ...fresh.map(({ lsn, pg, prev, page, cpl, commits: txn, time }): TraceEvent => ({
      ...{ kind: "write", lsn, pg, prev, page },
      ...txn !== undefined && { txn },
      ...cpl && { cpl },
      ...txn !== undefined && { commit: true, time: BigInt(time) },
    })),
    { kind: "vdl", lsn: databaseVdl(now) },
    ...commits.map(({ txn, lsn: scn }) => ({ kind: "commit-acked", txn, scn }) as const),
  ];
}

function restoreWindowEvents(before: GlobalState, after: GlobalState): TraceEvent[] {
  const [old, now] = [restoreWindow(before), restoreWindow(after)];
  const isSame = old?.earliest === now?.earliest && old?.latest === now?.latest;
  return isSame ? [] : [{ kind: "restorable", ...now }];
}

/** A new volume, and what is read there and in the source afterwards. */
function restoreEvents(after: GlobalState, as: string, wanted: RestoreTarget): TraceEvent[] {
  const [source, restored] = [databaseIn(after, SOURCE)!, databaseIn(after, as)!];
  const { at } = restored;
  const asked = "time" in wanted ? { time: BigInt(wanted.time) } : wanted;
  const pages = Object.keys(blocksWritten(source));
  return [
    { kind: "restore", of: SOURCE, as, at, ...asked },
    ...pages.flatMap((page) => [
      { ...readEvent(page, at, currentPages(restored)), volume: as },
      readEvent(page, databaseVdl(source), currentPages(source)),
    ]),
  ];
}

function readEvent(page: string, at: Lsn, blocks: PageVersions) {
  return { kind: "read", page, at, lsn: blocks[page] ?? NO_LSN } as const;
}

/** How the scopes with backups are made into systems. */
export const backupKind: SystemKind<BackupBounds, BackupMachines> = {
  kind: "backups",
  machinesFor: backupMachines,
  system(name, bounds, machines) {
    const system = backupSystem(name, bounds, machines);
    return {
      ...system,
      size: describeBackupBounds(system.bounds),
      eventKinds: BACKUP_EVENT_KINDS,
      volumes: restoredVolumeNames(system.bounds),
      eventsOf: (step) => backupEvents(system, step),
      viewSource: (state, volume) => backupViewSource(system, state, volume),
    };
  },
};

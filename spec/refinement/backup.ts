/**
 * The refinement mapping of the backup model: the events of its steps and states.
 *
 * @module
 */
import {
  type GlobalState,
  type LocalState,
  memoizeRule,
  type Transition,
} from "../../checker/mod.ts";
import { type Lsn, NO_LSN } from "../../model/basics.ts";
import {
  type ArchiveContext,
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
} from "../../model/service/mod.ts";
import type { EventKind, TraceEvent } from "../../traces/mod.ts";
import { groupEvents, type SystemKind, threeCopyGroups } from "./observable_system.ts";
import type { Summary } from "../monitor/state_facts.ts";

const snapshotEvents = ({ context }: LocalState): TraceEvent[] =>
  Object.entries((context as ArchiveContext).snapshots)
    .map(([name, { at }]) => ({ kind: "snapshot", name, at }));

/** The events that build the log tree of a state. Restored volumes are never written to. */
function historyOf(bounds: BackupBounds, state: GlobalState): TraceEvent[] {
  const source = databaseIn(state, SOURCE);
  if (source === undefined) return [];
  return [
    ...groupEvents(threeCopyGroups(bounds.groups)),
    ...writeEvents(source.log),
    ...state.part("archive", snapshotEvents),
    ...restoredVolumeNames(bounds).flatMap((as) => {
      const { at, restored } = databaseIn(state, as) ?? {};
      return restored ? [restoreEvent(as, at!, restored.from)] : [];
    }),
  ];
}

/** Returns a function that describes each state of a system as events. */
function summariesOf({ bounds }: BackupSystem): (state: GlobalState) => Summary {
  const history = memoizeRule((state) => historyOf(bounds, state));
  return (state) => ({
    history: () => history(state),
    blocks(seg) {
      if (!stagingSegments(bounds).has(seg)) return [];
      const { staged, collected } = nodeIn(state, seg);
      const points = [{ kind: "stage", seg, upto: staged }, {
        kind: "collect",
        seg,
        upto: collected,
      }] as const;
      return points.filter(({ upto }) => upto > NO_LSN);
    },
    past() {
      const window = restoreWindow(state);
      return window === undefined ? [] : [{ kind: "restorable", ...window }];
    },
  });
}

/** The announced restore window; undefined before the first announcement. */
function restoreWindow(state: GlobalState): { earliest: bigint; latest: bigint } | undefined {
  const { earliest, latest } = archiveIn(state);
  if (earliest === undefined || latest === undefined) return undefined;
  return { earliest: BigInt(earliest), latest: BigInt(latest) };
}

/** The event kinds that the backup model can produce. */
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
      return writeEvents(
        databaseIn(after, SOURCE)!.log.slice(databaseIn(before, SOURCE)!.log.length),
      );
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
    // Clock ticks, and stopping or starting a volume, produce no events.
    case "tick":
    case "stop":
    case "start":
      return [];
  }
}

/** The events of whole mini-transactions, which are durable and acknowledged immediately. */
function writeEvents(fresh: DatabaseContext["log"]): TraceEvent[] {
  if (fresh.length === 0) return [];
  const commits = fresh.flatMap(({ commits: txn, lsn }) => txn === undefined ? [] : [{ txn, lsn }]);
  return [
    ...fresh.map(({ lsn, pg, prev, page, cpl, commits: txn, time }): TraceEvent => ({
      kind: "write",
      lsn,
      pg,
      prev,
      page,
      ...txn !== undefined && { txn },
      ...cpl && { cpl },
      ...txn !== undefined && { commit: true, time: BigInt(time) },
    })),
    { kind: "vdl", lsn: fresh.at(-1)!.lsn },
    ...commits.map(({ txn, lsn: scn }) => ({ kind: "commit-acked", txn, scn }) as const),
  ];
}

function restoreWindowEvents(before: GlobalState, after: GlobalState): TraceEvent[] {
  const old = restoreWindow(before);
  const now = restoreWindow(after);
  const isSame = old?.earliest === now?.earliest && old?.latest === now?.latest;
  return isSame ? [] : [{ kind: "restorable", ...now }];
}

/** The events of a restore: the new volume, then reads from the new volume and from the source. */
function restoreEvents(after: GlobalState, as: string, wanted: RestoreTarget): TraceEvent[] {
  const source = databaseIn(after, SOURCE)!;
  const restored = databaseIn(after, as)!;
  const { at } = restored;
  const pages = Object.keys(replayLog({}, source.log, databaseVdl(source)));
  return [
    restoreEvent(as, at, wanted),
    ...pages.flatMap((page) => [
      { ...readEvent(page, at, currentPages(restored)), volume: as },
      readEvent(page, databaseVdl(source), currentPages(source)),
    ]),
  ];
}

function restoreEvent(as: string, at: Lsn, wanted: RestoreTarget): TraceEvent {
  const asked = "time" in wanted ? { time: BigInt(wanted.time) } : wanted;
  return { kind: "restore", of: SOURCE, as, at, ...asked };
}

function readEvent(page: string, at: Lsn, blocks: PageVersions) {
  return { kind: "read", page, at, lsn: blocks[page] ?? NO_LSN } as const;
}

/** Builds the systems of the backup scopes. */
export const backupKind: SystemKind<BackupBounds, BackupMachines> = {
  kind: "backups",
  machinesFor: backupMachines,
  system(name, bounds, machines) {
    const system = backupSystem(name, bounds, machines);
    return {
      ...system,
      size: describeBackupBounds(system.bounds),
      eventKinds: BACKUP_EVENT_KINDS,
      eventsOf: (step) => backupEvents(system, step),
      summary: summariesOf(system),
    };
  },
};

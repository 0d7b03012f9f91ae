/**
 * A volume, its backup store, and the volumes that are restored from it, as one system to explore. How
 * a record becomes durable is not modelled here: VDL is the last CPL that was written.
 *
 * @module
 */
import type { GlobalState } from "../../checker/mod.ts";
import {
  type BoundedSystem,
  contextIn,
  type LabelledMove,
  type Machines,
  move,
  plural,
  type Scopes,
  to,
} from "../bounded_system.ts";
import { clock, type ClockContext, type Tick } from "../clock.ts";
import type { PgId, SegmentId } from "../terms.ts";
import type { WorkloadRecord } from "../writer/writer_state.ts";
import { archive, type ArchiveContext, type RestoreTarget } from "./archive.ts";
import { database, type DatabaseContext, databaseVdl } from "./database.ts";
import { node, type NodeContext } from "./node.ts";

/** The size of a system with backups. */
export interface BackupBounds {
  /** The groups of the source: three segments each, of which the first one stages. */
  readonly groups: readonly PgId[];
  /** What the source writes: mini-transactions, each a list of records. */
  readonly workload: readonly (readonly WorkloadRecord[])[];
  /** The last tick of the clock. */
  readonly ticks: Tick;
  /** For how many ticks a time can be restored. */
  readonly retention: Tick;
  /** Number of snapshots. */
  readonly snapshots: number;
  /** Number of restored volumes. */
  readonly restores: number;
  /** May the source be stopped, and started again? */
  readonly stops: boolean;
}

export const backupScopes: Scopes<BackupBounds> = {
  backup: {
    summary:
      "Two groups are staged apart; a volume is restored to any time, also while it is stopped.",
    bounds: {
      groups: ["p1", "p2"],
      workload: [
        [{ pg: "p1", page: "x", commits: "T1" }],
        [{ pg: "p1", page: "x" }, { pg: "p2", page: "y", commits: "T2" }],
        [{ pg: "p2", page: "y", commits: "T3" }],
      ],
      ticks: 2,
      retention: 35,
      snapshots: 0,
      restores: 1,
      stops: true,
    },
  },
  "backup-retention": {
    summary: "What is older than the retention is dropped; a snapshot outlives it.",
    bounds: {
      groups: ["p1"],
      workload: [
        [{ pg: "p1", page: "x", commits: "T1" }],
        [{ pg: "p1", page: "y", commits: "T2" }],
      ],
      ticks: 4,
      retention: 1,
      snapshots: 1,
      restores: 1,
      stops: false,
    },
  },
};

/** The bounds in one line, as every result states them. */
export function describeBackupBounds(bounds: BackupBounds): string {
  const { groups, workload, ticks, retention, snapshots, restores, stops } = bounds;
  return [
    `group ${groups.map((pg) => `${pg} (3 copies, one stages)`).join(", ")}`,
    `${plural(workload.flat().length, "record")} in ${workload.length} MTR`,
    `${plural(ticks, "tick")}, kept for ${retention}`,
    plural(snapshots || "no", "snapshot"),
    plural(restores || "no", "restore"),
    stops ? "the source may be stopped" : "the source runs",
  ].join("; ");
}

export type BackupMachines = Machines<"clock" | "database" | "node" | "archive">;

/** The correct machines, for a system of these bounds. */
export function backupMachines({ ticks, retention }: BackupBounds): BackupMachines {
  return { clock: clock(ticks), database, node, archive: archive({ retention }) };
}

export type BackupSystem = BoundedSystem<BackupBounds, BackupActionLabel>;

/** A system with backups, of the correct machines or of mutated ones. */
export function backupSystem(
  name: string,
  bounds: BackupBounds,
  { clock, database, node, archive }: BackupMachines = backupMachines(bounds),
): BackupSystem {
  const volumes = [SOURCE, ...restoredVolumeNames(bounds)];
  return {
    name,
    bounds,
    actors: {
      ...Object.fromEntries(volumes.map((volume) => [volume, database])),
      clock,
      ...Object.fromEntries([...stagingSegments(bounds).keys()].map((segment) => [segment, node])),
      archive,
    },
    moves: backupMoves(bounds),
  };
}

/** The volume that is backed up. */
export const SOURCE = "db";

/** The segments that stage, each with its group: `a1`, `a2`, ... */
export function stagingSegments({ groups }: BackupBounds): ReadonlyMap<SegmentId, PgId> {
  return new Map(groups.map((pg, nth) => [`a${nth + 1}`, pg]));
}

/** The volumes that are restored: `r1`, `r2`, ... */
export function restoredVolumeNames({ restores }: BackupBounds): string[] {
  return Array.from({ length: restores }, (_, nth) => `r${nth + 1}`);
}

/** What a volume has in a state of the system; undefined before it exists. */
export function databaseIn(state: GlobalState, name: string): DatabaseContext | undefined {
  return state.part(name, existing);
}

/** What the backup store has in a state of the system. */
export const archiveIn = (state: GlobalState): ArchiveContext => contextIn(state, "archive");

/** What a segment has staged and collected in a state of the system. */
export function nodeIn(state: GlobalState, segment: SegmentId): NodeContext {
  return contextIn(state, segment);
}

export type BackupActionLabel =
  | { readonly action: "create" | "write" | "tick" | "refresh" | "stop" | "start" }
  | { readonly action: "stage" | "collect"; readonly segment: SegmentId }
  | { readonly action: "snapshot"; readonly name: string }
  | { readonly action: "restore"; readonly as: string; readonly wanted: RestoreTarget };

export type BackupMove = LabelledMove<BackupActionLabel>;

function backupMoves(bounds: BackupBounds): BackupMove[] {
  const { stops, snapshots } = bounds;
  return [
    move("db.creates", { action: "create" }, () => [to(SOURCE, "create")]),
    write(bounds),
    ...stops
      ? (["stop", "start"] as const).map((action) =>
        move(`db.${action}s`, { action }, () => [to(SOURCE, action)])
      )
      : [],
    move(
      "clock.ticks",
      { action: "tick" },
      (state) => databaseIn(state, SOURCE) && [to("clock", "tick")],
    ),
    ...[...stagingSegments(bounds).keys()].flatMap((segment) => [stage(segment), collect(segment)]),
    refresh,
    ...Array.from({ length: snapshots }, (_, nth) => takeSnapshot(`s${nth + 1}`)),
    ...[...restoredVolumeNames(bounds), SOURCE]
      .flatMap((as) => restoreTargets(bounds).map((wanted) => restore(as, wanted))),
  ];
}

/** The next mini-transaction of the source reaches the segments of its groups at once. */
function write(bounds: BackupBounds): BackupMove {
  const { workload } = bounds;
  const shipped = [...stagingSegments(bounds)].map(([store, pg]) =>
    to(SOURCE, "tellRecords", { pg }, { store })
  );
  return move("db.writes", { action: "write" }, (state) => {
    const batch = workload[databaseIn(state, SOURCE)?.written ?? workload.length];
    return batch && [to(SOURCE, "write", { batch, now: nowIn(state) }), ...shipped];
  });
}

/** A segment sends its log to the backup store, whole mini-transactions or not. */
function stage(segment: SegmentId): BackupMove {
  return move(`${segment}.stages`, { action: "stage", segment }, (state) => {
    if (!state.part(SOURCE, isRunning)) return undefined;
    return [to(segment, "stage", {}, { staged: "archive" })];
  });
}

function collect(segment: SegmentId): BackupMove {
  return move(`${segment}.collects`, { action: "collect", segment }, (state) => {
    const { log, collected } = nodeIn(state, segment);
    return log.some(({ lsn }) => lsn > collected) ? [to(segment, "collect")] : undefined;
  });
}

/** The backup store announces new restorable times, but not while the source is stopped. */
const refresh: BackupMove = move("archive.refreshes", { action: "refresh" }, (state) => [
  to(SOURCE, "tellMarks", { now: nowIn(state) }, { refresh: "archive" }),
]);

function takeSnapshot(name: string): BackupMove {
  return move(`archive.takes.${name}`, { action: "snapshot", name }, (state) => {
    if (archiveIn(state).snapshots[name]) return undefined;
    return [to(SOURCE, "snapshot", { name }, { takeSnapshot: "archive" })];
  });
}

/** Every time and every snapshot that a user may ask for. */
function restoreTargets({ ticks, snapshots }: BackupBounds): RestoreTarget[] {
  return [
    ...Array.from({ length: ticks + 1 }, (_, time) => ({ time })),
    ...Array.from({ length: snapshots }, (_, nth) => ({ snapshot: `s${nth + 1}` })),
  ];
}

/** A volume is made of what the backup store has, while the source runs or is stopped. */
function restore(as: string, wanted: RestoreTarget): BackupMove {
  const target = "time" in wanted ? `time.${wanted.time}` : wanted.snapshot;
  const request = "time" in wanted ? "restoreTo" : "restoreSnapshot";
  return move(`${as}.restores.${target}`, { action: "restore", as, wanted }, (state) => [
    to("archive", request, { ...wanted, since: state.part(SOURCE, vdl) }, { restore: as }),
  ]);
}

// Parts of a state that moves read: a search asks a move again only where such a part differs.

interface Local<T> {
  readonly context: T;
  matches(value: string): boolean;
}

const existing = (state: Local<DatabaseContext>) =>
  state.matches("absent") ? undefined : state.context;
const isRunning = (state: Local<DatabaseContext>) => state.matches("available");
const vdl = ({ context }: Local<DatabaseContext>) => databaseVdl(context);

function nowIn(state: GlobalState): Tick {
  return contextIn<ClockContext>(state, "clock").now;
}

/**
 * A system made of a volume, its backup store and the restored volumes. Replication is not modelled
 * here: VDL is the last CPL that was written.
 *
 * @module
 */
import type { GlobalState } from "../../../checker/mod.ts";
import {
  type BoundedSystem,
  contextIn,
  type LabelledMove,
  type Machines,
  move,
  plural,
  type Scopes,
  to,
} from "../../search/bounded_system.ts";
import { clock, type ClockContext, type Tick } from "../clock.ts";
import type { PgId, SegmentId } from "../../protocol/terms.ts";
import type { WorkloadRecord } from "../../protocol/writer_state.ts";
import { archive, type ArchiveContext, type RestoreTarget } from "./archive.ts";
import { database, type DatabaseContext, databaseVdl } from "./database.ts";
import { node, type NodeContext } from "./node.ts";

/** The size of a system with backups. */
export interface BackupBounds {
  /**
   * The groups of the source volume. Each group has three segments, and only the first stages its
   * log.
   */
  readonly groups: readonly PgId[];
  /** The source volume's workload: mini-transactions, each a list of records. */
  readonly workload: readonly (readonly WorkloadRecord[])[];
  /** The last tick of the clock. */
  readonly ticks: Tick;
  /** The retention period. Unit: ticks. */
  readonly retention: Tick;
  /** Number of snapshots. */
  readonly snapshots: number;
  /** Number of restored volumes. */
  readonly restores: number;
  /** Whether the source volume may be stopped and restarted. */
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
  "backup-stopped": {
    summary: "The retention period passes while the volume is stopped.",
    bounds: {
      groups: ["p1"],
      workload: [[{ pg: "p1", page: "x", commits: "T1" }]],
      ticks: 3,
      retention: 1,
      snapshots: 0,
      restores: 1,
      stops: true,
    },
  },
};

/** Describes the bounds in one line, for printing with results. */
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

/** Builds a backup system from the correct machines, or from mutated machines. */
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

/** The context of a volume in a system state. Undefined before the volume exists. */
export function databaseIn(state: GlobalState, name: string): DatabaseContext | undefined {
  return state.part(name, existing);
}

/** The context of the backup store in a system state. */
export const archiveIn = (state: GlobalState): ArchiveContext => contextIn(state, "archive");

/** The context of a segment in a system state. */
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
    ...stops ? [expire] : [],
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

/** A segment sends its log to the backup store. The log may end inside a mini-transaction. */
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

/** The backup store updates its restorable times. Not enabled while the source is stopped. */
const refresh: BackupMove = move("archive.refreshes", { action: "refresh" }, (state) => [
  to(SOURCE, "tellMarks", { now: nowIn(state) }, { refresh: "archive" }),
]);

/** While the source is stopped, the backup store only drops what is older than the retention. */
const expire: BackupMove = move(
  "archive.expires",
  { action: "refresh" },
  (state) =>
    state.part(SOURCE, isRunning) ? undefined : [to("archive", "expire", { now: nowIn(state) })],
);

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

/** Restores a new volume from the backup store, while the source is running or stopped. */
function restore(as: string, wanted: RestoreTarget): BackupMove {
  const target = "time" in wanted ? `time.${wanted.time}` : wanted.snapshot;
  const request = "time" in wanted ? "restoreTo" : "restoreSnapshot";
  return move(`${as}.restores.${target}`, { action: "restore", as, wanted }, (state) => [
    to("archive", request, { ...wanted, since: state.part(SOURCE, vdl) }, { restore: as }),
  ]);
}

// Selectors for `state.part`. The search re-evaluates a move only if a selected value changes.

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

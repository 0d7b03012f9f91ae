/**
 * A volume with cold logs, its archiver, and a restore, all on the storage machines. The volume writes,
 * marks and collects its log while the archiver copies it.
 *
 * A record reaches a write quorum in one step, and the last segment of a group gets nothing. The bucket
 * answers at once. A restore is one step, up to the recovery of its volume, after which only the source's
 * writer goes on. The nth commit is at n seconds.
 *
 * @module
 */
import { assign, setup } from "xstate";
import {
  type Delivery,
  emittedBy,
  type GlobalState,
  type LocalState,
  type Machine,
  type Move,
  type System,
} from "../../checker/mod.ts";
import { answerOf, type BucketObjects, objectsAfter } from "../hosting/bucket.ts";
import { archiver } from "../protocol/archiver.ts";
import { type BackupLimits, nextRequest } from "../protocol/archiver_state.ts";
import { emitAll } from "../protocol/chart.ts";
import {
  ARCHIVER,
  BUCKET,
  type BucketRequest,
  CLONER,
  type Emitted,
  type MessageOf,
  type RestoreOrder,
  senderOf,
  VOLUME,
} from "../protocol/messages.ts";
import type { Group } from "../protocol/quorum.ts";
import { restore } from "../protocol/restore.ts";
import { segment } from "../protocol/segment.ts";
import { type Lsn, NO_LSN, type PgId, type SegmentId, type VolumeId } from "../protocol/terms.ts";
import { volume } from "../protocol/volume.ts";
import type { Time } from "../protocol/wall_clock.ts";
import { writer } from "../protocol/writer.ts";
import { NEW_VOLUME, type WriterContext } from "../protocol/writer_state.ts";
import { lossy, type Machines, type Scopes } from "./bounded_system.ts";
import { type Bounds, tiny } from "./bounds.ts";
import { give, type Routes } from "./deliveries.ts";
import { type SegmentLocation, segmentLocations } from "./segment_locations.ts";
import { lsnsOf } from "./segment_moves.ts";
import { writerConfig } from "./system.ts";

/** The name of the volume that is backed up. */
export const BACKUP_SOURCE: VolumeId = "source";

/** The name of the volume that a restore makes. */
export const RESTORED: VolumeId = "restored";

/** The name of the one snapshot. */
export const SNAPSHOT = "s1";

/** The bounds of a volume with backups. Each of its mini-transactions has one commit. */
export interface BackupBounds extends Bounds {
  readonly backup: Pick<BackupLimits, "retention" | "mostManifests">;
  /** Whether the operator may take a snapshot. */
  readonly hasSnapshot: boolean;
  /** Whether a mark may be set while a commit waits for its quorums. */
  readonly hasEarlyMarks: boolean;
}

/** The machines of a volume with backups. */
export type BackupMachines = Machines<
  "volume" | "writer" | "segment" | "archiver" | "restore" | "bucket"
>;

/** The scopes of backups. */
export const backupScopes: Scopes<BackupBounds> = {
  backup: {
    summary: "Two groups are archived while the volume writes and collects; any time is restored.",
    bounds: {
      ...tiny,
      volume: { groups: { p1: "threeCopies", p2: "threeCopies" } },
      workload: [[{ pg: "p1", commits: "T1" }], [{ pg: "p2" }, { pg: "p1", commits: "T2" }]],
      backup: { retention: 10_000, mostManifests: 10 },
      hasSnapshot: false,
      hasEarlyMarks: true,
    },
  },
  "backup-retention": {
    summary: "What is older than the retention is deleted; a snapshot outlives it.",
    bounds: {
      ...tiny,
      workload: ["T1", "T2"].map((commits) => [{ pg: "p1", commits }]),
      lal: 1n,
      backup: { retention: 500, mostManifests: 2 },
      hasSnapshot: true,
      hasEarlyMarks: false,
    },
  },
};

/** A bucket that carries out each request at once. */
const bucket = setup({
  types: {
    context: {} as { readonly objects: BucketObjects },
    events: {} as BucketRequest,
    emitted: {} as Emitted,
  },
  actions: {
    answer: emitAll(({ context, event }): Emitted[] => [
      { ...answerOf(context.objects, event), address: senderOf(event) },
    ]),
    apply: assign(({ context, event }) => ({ objects: objectsAfter(context.objects, event) })),
  },
}).createMachine({
  id: "bucket",
  context: { objects: {} },
  on: {
    put: { actions: ["apply", "answer"] },
    remove: { actions: ["apply", "answer"] },
    get: { actions: "answer" },
    list: { actions: "answer" },
    find: { actions: "answer" },
  },
});

/** The correct machines. */
export function backupMachines(bounds: BackupBounds): BackupMachines {
  const config = { ...writerConfig(bounds), hasColdLog: true };
  const limits = { ...bounds.backup, grace: 0, mostMarks: Infinity };
  const archiving = archiver({ groups: config.groups, ...limits });
  return { volume, segment, restore, bucket, writer: writer(config), archiver: archiving };
}

/** The segment of the restored volume that stands for a segment of the source. */
export const restoredSegment = (segment: SegmentId): SegmentId => `${segment}0`;

/** The segments that get records: a write quorum of each group. */
export function writtenSegments(bounds: BackupBounds): SegmentLocation[] {
  return segmentLocations(bounds).filter(({ segment }) => !segment.startsWith("c"));
}

/** The time of the commit that ends with a record. Undefined for any other record. */
export function timeOfCommit({ workload }: BackupBounds, lsn: Lsn): Time | undefined {
  const ends = workload.map((_, nth) => BigInt(workload.slice(0, nth + 1).flat().length));
  return ends.includes(lsn) ? 1000 * (ends.indexOf(lsn) + 1) : undefined;
}

/** Builds a volume with backups from the correct machines, or from mutated machines. */
export function backupSystem(name: string, bounds: BackupBounds, machines: BackupMachines): System {
  const { segment, restore, ...others } = machines;
  const actors: Record<string, Machine> = { ...others, [CLONER]: restore };
  for (const location of segmentLocations(bounds)) actors[location.segment] = segment;
  for (const location of writtenSegments(bounds)) {
    actors[restoredSegment(location.segment)] = segment;
  }
  const untilRestored = [...sourceMoves(bounds), ...archiverMoves(bounds), ...restoreMoves(bounds)];
  const moves = [
    always("source.creates", ...creation(bounds)),
    always("writer.allocates", give("writer", { type: "allocate" })),
    ...untilRestored.map(({ name, plan }): Move => (
      { name, plan: (state) => state.part(CLONER, isAbsent) ? plan(state) : undefined }
    )),
  ];
  return { name, actors, moves };
}

const isAbsent = (restore: LocalState) => restore.matches("absent");

const always = (name: string, ...deliveries: Delivery[]): Move => ({
  name,
  plan: () => deliveries,
});

function online({ segment: name, pg }: SegmentLocation, more = {}): Delivery[] {
  const home = { name, pg, kind: "full", hasColdLog: true } as const;
  return [
    give(name, { type: "mount", disk: name }),
    give(name, { type: "probe", home, disk: name, ...more }),
  ];
}

function creation(bounds: BackupBounds): Delivery[] {
  return [
    give(VOLUME, { type: "create", plan: bounds.volume, keepFrom: NO_LSN }),
    give("writer", { type: "open", start: { ...NEW_VOLUME, keepFrom: NO_LSN } }),
    ...segmentLocations(bounds).flatMap((location) => online(location)),
    give(ARCHIVER, { type: "mount", disk: "first" }, {
      list: BUCKET,
      listed: ARCHIVER,
      put: BUCKET,
      stored: ARCHIVER,
    }),
  ];
}

const groupsOf = (bounds: Bounds): PgId[] => Object.keys(bounds.volume.groups);

function sourceMoves(bounds: BackupBounds): Move[] {
  const written = writtenSegments(bounds);
  const stores = groupsOf(bounds).flatMap((pg) => {
    const store = written.filter((one) => one.pg === pg).map(({ segment }) => segment);
    return lsnsOf(pg, bounds.workload).map((lsn) =>
      always(
        `${pg}.stores.${lsn}`,
        give("writer", { type: "tellRecord", lsn, pg, as: "store" }, { store, ack: "writer" }),
      )
    );
  });
  const narrowing: Routes = { tellWindow: "writer", narrowWindow: VOLUME, keep: "writer" };
  const collections = groupsOf(bounds).map((pg) => {
    const collect = written.filter((one) => one.pg === pg).map(({ segment }) => segment);
    return always(
      `${pg}.collects`,
      give(VOLUME, { type: "retain", marks: [] }, narrowing),
      ...collect.map((segment) => give(segment, { type: "compact" }, { build: segment })),
      give("writer", { type: "tellPgmrpl", pg }, { collect }),
    );
  });
  return [
    ...stores,
    { name: "writer.marks", plan: (state) => marking(bounds, state) },
    ...collections,
  ];
}

/** A mark has a time just before the first commit that it lacks, or else a while after its last. */
function marking(bounds: BackupBounds, state: GlobalState): Delivery[] | undefined {
  const writing = state.local("writer");
  if (!writing.matches("open")) return undefined;
  const { log, vdl }: WriterContext = writing.context;
  const [{ address: _, ...mark }] = emittedBy(writing, { type: "tellMark" }) as [
    Emitted & MessageOf<"mark">,
  ];
  const isEarly = log.some(({ lsn }) => lsn > vdl);
  if (isEarly && !bounds.hasEarlyMarks) return undefined;
  const time = (timeOfCommit(bounds, vdl) ?? 0) + (isEarly ? 900 : 500);
  return [give(VOLUME, { ...mark, reading: { time, serial: time } })];
}

function archiverMoves(bounds: BackupBounds): Move[] {
  const storing: Routes = { put: BUCKET, stored: ARCHIVER };
  const requestIn = ({ context }: LocalState) =>
    context.batch && nextRequest(context, groupsOf(bounds));
  const copies = segmentLocations(bounds).map(({ segment, pg }): Move => ({
    name: `${segment}.answers.the.archiver`,
    plan(state) {
      const request = state.part(ARCHIVER, requestIn);
      return request?.pg === pg
        ? [give(segment, request, { part: ARCHIVER, ...storing })]
        : undefined;
    },
  }));
  return [
    always(
      "archiver.polls",
      lossy(give(ARCHIVER, { type: "poll" }, { tellBacklog: VOLUME, backlog: ARCHIVER })),
    ),
    ...copies,
    always(
      "archiver.publishes",
      give(ARCHIVER, { type: "timeout" }, {
        ...storing,
        list: BUCKET,
        listed: ARCHIVER,
        remove: BUCKET,
        removed: ARCHIVER,
      }),
    ),
    ...bounds.hasSnapshot
      ? [always("operator.takes.a.snapshot", give(ARCHIVER, { type: "snapshot", name: SNAPSHOT }))]
      : [],
  ];
}

function restoreMoves(bounds: BackupBounds): Move[] {
  const times = Array.from({ length: 2 * bounds.workload.length + 1 }, (_, nth) => 500 + 500 * nth);
  return [
    restoring(bounds, "restores.the.latest", RESTORED, {}),
    restoring(bounds, "restores.over.the.source", BACKUP_SOURCE, {}),
    ...times.map((time) => restoring(bounds, `restores.time.${time}`, RESTORED, { time })),
    ...bounds.hasSnapshot
      ? [restoring(bounds, "restores.the.snapshot", RESTORED, { snapshot: SNAPSHOT })]
      : [],
  ];
}

/**
 * All requests of a restore, each as often as it may be needed. Those that are too many have no effect.
 * The move is disabled if the restore is refused.
 */
function restoring(bounds: BackupBounds, name: string, as: VolumeId, to: RestoreOrder["to"]): Move {
  const onNewNodes = ({ members, ...group }: Group): Group => (
    { ...group, members: members.map((one) => ({ ...one, segment: restoredSegment(one.segment) })) }
  );
  const groups = Object.fromEntries(
    Object.entries(writerConfig(bounds).groups).map(([pg, group]) => [pg, onNewNodes(group)]),
  );
  const order = {
    name: as,
    existing: [BACKUP_SOURCE],
    source: BACKUP_SOURCE,
    to,
    now: Number.MAX_SAFE_INTEGER,
    groups,
  };
  const reading: Routes = { find: BUCKET, found: CLONER, get: BUCKET, got: CLONER };
  const repeated = (delivery: Delivery) =>
    Array.from({ length: 2 * bounds.workload.length + 2 }, () => lossy(delivery));
  const filling = writtenSegments(bounds).flatMap((location) => {
    const actor = restoredSegment(location.segment);
    const members = { [actor]: true, [CLONER]: true } as const;
    const routes: Routes = { digest: CLONER, ...reading, hydrate: actor, gossipRun: actor };
    return [
      ...online({ ...location, segment: actor }, { members }),
      ...repeated(give(actor, { type: "poll", peer: CLONER }, routes)),
    ];
  });
  const begin = give(CLONER, { type: "restore", order }, reading);
  return always(name, begin, ...repeated(give(CLONER, { type: "resend" }, reading)), ...filling);
}

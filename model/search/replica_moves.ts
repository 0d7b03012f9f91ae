/**
 * The moves between a writer, its replicas and the segments. The replication stream is not stored:
 * the writer sends the next item when the replica is ready for the item, so replica lag is
 * unbounded.
 *
 * @module
 */
import type { Delivery, GlobalState } from "../checker/mod.ts";
import { fault, move } from "./bounded_system.ts";
import type { ReplicaContext } from "../protocol/replica.ts";
import { pageOfRecord } from "../protocol/segment_state.ts";
import { FIRST_EPOCH, type InstanceId, type PageId } from "../protocol/terms.ts";
import type { Bounds, ReplicaBounds } from "./bounds.ts";
import { give } from "./deliveries.ts";
import type { ReplicaAction, StorageMove } from "./labels.ts";
import type { WriterRole } from "./network.ts";
import type { SegmentLocation } from "./segment_locations.ts";

/** The replicas of a system of these bounds: `r1`, `r2`, ... */
export function replicasOf({ replicas }: Bounds): InstanceId[] {
  return Array.from({ length: replicas?.count ?? 0 }, (_, nth) => `r${nth + 1}`);
}

/** The context of a replica in a system state. */
export function replicaIn(state: GlobalState, replica: InstanceId): ReplicaContext {
  return state.local(replica).context;
}

/** Has a replica opened the volume? */
export function isAttached(state: GlobalState, replica: InstanceId): boolean {
  return state.local(replica).matches("attached");
}

/** The writer whose stream a replica takes. */
export function followedWriter(state: GlobalState, replica: InstanceId): WriterRole {
  return replicaIn(state, replica).epoch === FIRST_EPOCH ? "writer" : "newWriter";
}

/** All moves that involve replicas. */
export function replicaMoves(
  locations: readonly SegmentLocation[],
  bounds: Bounds,
  { pages, views: most, crash: crashes }: ReplicaBounds,
): StorageMove[] {
  const views = Array.from({ length: most }, (_, nth) => `q${nth + 1}`);
  const replicas = replicasOf(bounds);
  return replicas.flatMap((replica, nth) => [
    attach(replica, replicas.slice(0, nth)),
    ...streamMoves(replica, bounds),
    ...bounds.recovery ? followMoves(replica) : [],
    ...bounds.membership ? [learnMembers(replica)] : [],
    ...pages.flatMap((page) => pageMoves(replica, page, locations, bounds)),
    ...views.flatMap((view) => viewMoves(replica, view, pages)),
    reportReadPoint(replica),
    ...crashes ? [crash(replica)] : [],
  ]);
}

const label = (replica: InstanceId, action: ReplicaAction) =>
  ({ action: "replica", replica, ...action }) as const;

/**
 * A replica crashes and loses its memory. Its read views no longer hold back garbage collection.
 */
function crash(replica: InstanceId): StorageMove {
  return fault(
    `${replica}.crashes`,
    label(replica, { step: "crash" }),
    (state) =>
      isAttached(state, replica)
        ? [give(replica, { type: "crash" }), give("writer", { type: "miss", replica })]
        : undefined,
  );
}

/** A replica opens the volume after all lower-numbered replicas have done so. */
function attach(replica: InstanceId, before: readonly InstanceId[]): StorageMove {
  return move(
    `${replica}.opens.the.volume`,
    label(replica, { step: "attach" }),
    (state) =>
      !isAttached(state, replica) && before.every((other) => isAttached(state, other))
        ? [joinVolume(replica)]
        : undefined,
  );
}

/** A replica asks the writer for admission, and starts at VDL. */
export function joinVolume(replica: InstanceId, writer: WriterRole = "writer"): Delivery {
  return give(replica, { type: "open" }, { join: writer, attach: replica });
}

/** A replica that was not promoted joins the new writer, and takes that writer's stream. */
function followMoves(replica: InstanceId): StorageMove[] {
  return [
    move(`${replica}.follows.newWriter`, label(replica, { step: "attach" }), () => [
      joinVolume(replica, "newWriter"),
    ]),
    move(`${replica}.receives.an.MTR.of.newWriter`, label(replica, { step: "stream" }), (state) => [
      sendMtr("newWriter", replica, replicaIn(state, replica).received),
    ]),
    move(`${replica}.is.told.the.VDL.of.newWriter`, label(replica, { step: "learn" }), (state) => [
      give(
        "newWriter",
        { type: "tellVdl", vdl: replicaIn(state, replica).received },
        { learn: replica },
      ),
    ]),
  ];
}

function sendMtr(writer: WriterRole, replica: InstanceId, after: bigint): Delivery {
  return give(writer, { type: "tellMtr", after }, { stream: replica });
}

/** A replica whose reads are rejected asks the metadata service for the members. */
function learnMembers(replica: InstanceId): StorageMove {
  return move(`${replica}.learns.the.membership`, label(replica, { step: "learn" }), () => [
    give("membership", { type: "tellMembers" }, { learn: replica }),
  ]);
}

/** The stream from the writer: records, control records with VDL, and acknowledged commits. */
function streamMoves(replica: InstanceId, { workload }: Bounds): StorageMove[] {
  const cpls = workload.map((_, nth) => BigInt(workload.slice(0, nth + 1).flat().length));
  return [
    move(`${replica}.receives.an.MTR`, label(replica, { step: "stream" }), (state) => [
      sendMtr("writer", replica, replicaIn(state, replica).received),
    ]),
    // A later part of the stream overtakes an earlier part. Only a mutant accepts this move.
    ...cpls.slice(0, -1).map((lost) =>
      fault(
        `${replica}.misses.LSN.${lost}`,
        label(replica, { step: "stream" }),
        (state) =>
          lost > replicaIn(state, replica).received
            ? [sendMtr("writer", replica, lost)]
            : undefined,
      )
    ),
    ...cpls.map((vdl) =>
      move(`${replica}.is.told.VDL.${vdl}`, label(replica, { step: "learn" }), () => [
        give("writer", { type: "tellVdl", vdl }, { learn: replica }),
      ])
    ),
    move(`${replica}.notes.a.commit`, label(replica, { step: "note" }), (state) => {
      const after = replicaIn(state, replica).noted;
      return [
        give(followedWriter(state, replica), { type: "tellCommit", after }, { note: replica }),
      ];
    }),
  ];
}

/**
 * A replica requests a page, receives the page from a complete segment, and later evicts the page.
 */
function pageMoves(
  replica: InstanceId,
  page: PageId,
  locations: readonly SegmentLocation[],
  { workload }: Bounds,
): StorageMove[] {
  const pg = workload.flat().find((draft) => pageOfRecord(draft) === page)?.pg ?? "";
  const sources = locations.filter((location) => location.pg === pg && location.kind === "full");
  return [
    move(
      `${replica}.asks.for.page.${page}`,
      label(replica, { step: "fetch", page }),
      () => [give(replica, { type: "fetch", page, pg })],
    ),
    ...sources.map(({ segment }) =>
      move(
        `${replica}.gets.page.${page}.from.${segment}`,
        label(replica, { step: "arrive", page, segment }),
        (state) => {
          if (!(page in replicaIn(state, replica).fetching)) return undefined;
          return [give(replica, { type: "tellRequest" }, { serve: segment, answer: replica })];
        },
      )
    ),
    fault(
      `${replica}.drops.page.${page}`,
      label(replica, { step: "evict", page }),
      () => [give(replica, { type: "evict", page })],
    ),
  ];
}

function viewMoves(replica: InstanceId, view: string, pages: readonly PageId[]): StorageMove[] {
  return [
    move(
      `${replica}.opens.view.${view}`,
      label(replica, { step: "openView", view }),
      () => [give(replica, { type: "openView", view })],
    ),
    ...pages.map((page) =>
      move(
        `${replica}.reads.page.${page}.in.${view}`,
        label(replica, { step: "read", view, page }),
        () => [give(replica, { type: "read", view, page })],
      )
    ),
    move(
      `${replica}.closes.view.${view}`,
      label(replica, { step: "closeView", view }),
      () => [give(replica, { type: "closeView", view })],
    ),
  ];
}

/** A replica reports its lowest read point to the writer. */
function reportReadPoint(replica: InstanceId): StorageMove {
  return move(
    `writer.hears.of.${replica}`,
    label(replica, { step: "hear" }),
    (state) => [give(replica, { type: "report" }, { hear: followedWriter(state, replica) })],
  );
}

/**
 * The moves of a storage node: receiving and acknowledging records, then coalescing, staging and
 * garbage-collecting the records.
 *
 * @module
 */
import { emittedBy, type LocalState } from "../checker/mod.ts";
import type { Emitted, Message } from "../protocol/messages.ts";
import { lossy } from "./bounded_system.ts";
import { lastApplied, type SegmentContext } from "../protocol/segment_state.ts";
import {
  FIRST_EPOCH,
  type Lsn,
  minLsn,
  NO_LSN,
  type PageId,
  type PgId,
  type SegmentId,
} from "../protocol/terms.ts";
import type { Bounds } from "./bounds.ts";
import { give } from "./deliveries.ts";
import type { StorageMove } from "./labels.ts";
import { memberPipeline } from "./member_network.ts";
import {
  deliverAck,
  deliverGossip,
  deliverRecord,
  epochOfWriter,
  segmentIn,
  type WriterRole,
} from "./network.ts";
import { lowestOf, readingWriter } from "./reader_moves.ts";
import type { SegmentLocation } from "./segment_locations.ts";

/** Each record of the first writer arrives, from the writer or from a peer, and is acknowledged. */
export function pipelineMoves(
  location: SegmentLocation,
  bounds: Bounds,
): StorageMove[] {
  const { steps, membership } = bounds;
  const apart = steps === "apart";
  const lsns = lsnsReaching(location, bounds);
  if (membership) return lsns.flatMap((lsn) => memberPipeline(location, lsn, membership));
  const moves: StorageMove[] = [];
  for (const lsn of lsns) moves.push(deliverRecord(location, lsn, apart ? "receive" : "store"));
  if (apart) moves.push(segmentStep(location, "persist"), segmentStep(location, "sort"));
  for (const lsn of lsns) {
    for (const peer of location.peers) moves.push(deliverGossip(location, peer, lsn));
  }
  for (const lsn of lsns) moves.push(deliverAck(location, lsn));
  return moves;
}

/** A segment coalesces, stages and collects its log. */
export function backgroundMoves(location: SegmentLocation, bounds: Bounds): StorageMove[] {
  const { kind } = location;
  // A tail segment has no blocks, and so can never garbage-collect its log. Source: S18 §4.2.
  if (kind === "tail") return [segmentStep(location, "stage")];
  const writers: WriterRole[] = bounds.recovery ? ["writer", "newWriter"] : ["writer"];
  return [
    ...bounds.background === true
      ? [segmentStep(location, "coalesce"), segmentStep(location, "stage")]
      : [],
    ...bounds.background === "paired" ? [coalesceAndStage(location)] : [],
    ...writers.map((by) => collectLog(location, bounds, by)),
  ];
}

/** A segment coalesces and stages all records up to its SCL in one step. */
function coalesceAndStage({ segment }: SegmentLocation): StorageMove {
  return {
    name: `${segment}.coalesces.and.stages`,
    label: { action: "coalesce", segment },
    plan(state) {
      const copy = segmentIn(state, segment);
      const events = eventsToCatchUp(copy, copy.scl);
      return events.length > 0 ? events.map((event) => give(segment, event)) : undefined;
    },
  };
}

/** A segment learns a writer's PGMRPL, and garbage-collects its log up to that LSN. */
export function collectLog(
  { segment, pg }: SegmentLocation,
  bounds: Bounds,
  by: WriterRole,
): StorageMove {
  return {
    name: `${segment}.collects${by === "writer" ? "" : ".for.the.next.writer"}`,
    label: { action: "collect", segment, pg },
    plan(state) {
      const epoch = state.part(by, epochOfWriter);
      // A writer that has not opened the volume, or does not read any more, has no PGMRPL.
      if (by === "newWriter" && epoch === FIRST_EPOCH) return undefined;
      if (bounds.reads && by !== readingWriter(state, bounds)) return undefined;
      const readPoint = bounds.reads && state.part("reader", lowestOf);
      const asked = { pg, ...readPoint !== undefined && { readPoint } };
      const collect = lossy(give(by, { type: "tellPgmrpl", ...asked }, { collect: segment }));
      if (bounds.background !== "merged") return [collect];
      const copy = segmentIn(state, segment);
      const [request] = emittedBy<Emitted>(state.local(by), collect.event);
      const pgmrpl = request?.type === "collect" ? request.pgmrpl : NO_LSN;
      if (bounds.hasColdLog) {
        const build = give(segment, { type: "compact" }, { build: segment });
        if (minLsn(pgmrpl, copy.scl) <= copy.collected) return undefined;
        return lastApplied(copy) < copy.scl ? [build, collect] : [collect];
      }
      const isReady = copy.hotLog.some(({ lsn }) => lsn <= pgmrpl && lsn <= copy.scl);
      if (!isReady) return undefined;
      return [...eventsToCatchUp(copy, pgmrpl).map((event) => give(segment, event)), collect];
    },
  };
}

/** The events that coalesce all records up to an LSN, and stage the log. */
function eventsToCatchUp(copy: SegmentContext, upto: Lsn): Message[] {
  const unapplied = copy.hotLog.filter(({ lsn }) =>
    lsn > lastApplied(copy) && lsn <= copy.scl && lsn <= upto
  );
  return [
    ...unapplied.map(() => ({ type: "coalesce" } as const)),
    ...copy.staged < copy.scl ? [{ type: "stage" } as const] : [],
  ];
}

/** The LSNs that the first writer allocates to the records of a group. */
export function lsnsOf(pg: PgId, workload: Bounds["workload"]): Lsn[] {
  return workload.flat().flatMap((draft, index) => draft.pg === pg ? [BigInt(index + 1)] : []);
}

/** The LSNs of the first writer's records that can reach a segment. */
export function lsnsReaching({ segment, pg }: SegmentLocation, bounds: Bounds): Lsn[] {
  return lsnsOf(pg, bounds.workload)
    .filter((lsn) => !bounds.unreached?.[Number(lsn) - 1]?.includes(segment));
}

function segmentStep(
  { segment }: SegmentLocation,
  action: "persist" | "sort" | "coalesce" | "stage",
): StorageMove {
  return {
    name: `${segment}.${action}s`,
    label: { action, segment },
    plan: () => [give(segment, { type: action })],
  };
}

// Blocks on disk are damaged, scrubbed, and repaired from a peer. Source: S17
// §2.2, §3.3 (step 8); S18 §2.1.

/** Damage, scrubs and repairs, on each full segment. */
export function scrubMoves(
  locations: readonly SegmentLocation[],
  bounds: Bounds,
  damage: number,
): StorageMove[] {
  // A tail segment has no blocks to damage, and no blocks to offer for a repair.
  const full = locations.filter(({ kind }) => kind === "full");
  return full.flatMap((location) =>
    pagesOf(location.pg, bounds).flatMap((page) => [
      damageBlock(location, page, locations, damage),
      scrub(location, page),
      ...full.filter(({ segment }) => location.peers.includes(segment)).map(({ segment }) =>
        repair(location, page, segment)
      ),
    ])
  );
}

/** Damages a block, unless the damage budget is used up. */
function damageBlock(
  { segment }: SegmentLocation,
  page: PageId,
  locations: readonly SegmentLocation[],
  budget: number,
): StorageMove {
  return {
    name: `${segment}.damages.${page}`,
    label: { action: "damage", segment, page },
    fault: true,
    plan: (state) =>
      locations.filter((location) => state.part(location.segment, isDamaged)).length < budget
        ? [give(segment, { type: "damage", page })]
        : undefined,
  };
}

function scrub({ segment }: SegmentLocation, page: PageId): StorageMove {
  return {
    name: `${segment}.scrubs.${page}`,
    label: { action: "scrub", segment, page },
    plan: () => [give(segment, { type: "scrub", page })],
  };
}

/** A segment repairs a block from a peer whose SCL is high enough. */
function repair({ segment }: SegmentLocation, page: PageId, peer: SegmentId): StorageMove {
  return {
    name: `${segment}.repairs.${page}.from.${peer}`,
    label: { action: "repair", segment, page, from: peer },
    plan: () => [
      give(segment, { type: "askForBlock", page }, { fetchBlock: peer, repair: segment }),
    ],
  };
}

function pagesOf(pg: PgId, { workload }: Bounds): PageId[] {
  const pages = workload.flat().flatMap((draft) =>
    draft.pg === pg && draft.page !== undefined ? [draft.page] : []
  );
  return [...new Set(pages)];
}

const isDamaged = ({ context }: LocalState): boolean => context.damaged.length > 0;

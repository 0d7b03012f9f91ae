/**
 * The refinement mapping of the model's writers: the events for their points and commits in a
 * state, and for their read points.
 *
 * @module
 */
import { type GlobalState, type LocalState, memoizeByName } from "../../checker/mod.ts";
import {
  type Bounds,
  FIRST_EPOCH,
  lastLsnOf,
  type Lsn,
  minLsn,
  NO_LSN,
  type PgId,
  pgmrplOf,
  type SegmentContext,
  type SegmentId,
  type TxnId,
  type WriterContext,
} from "../../model/basics.ts";
import { lowestReadPoint, outboxOf, type StorageSystem, type WriterRole } from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import { instanceNameOf, unreachableInstances } from "./cluster.ts";
import { type StorageStep } from "./observable_system.ts";
import { currentWriter, lastRecovery } from "./finished_recoveries.ts";
import { replicaReadPoints } from "./replica.ts";
import { survivingScl } from "./steps/segment.ts";

/** A writer, for functions that read one part of its state. */
type WriterPart = { readonly context: WriterContext };

/** The points that a writer has announced. A PGCL or PGMRPL that it only inherited is left out. */
const announcedPoints = ({ context }: WriterPart) => {
  const { vcl, vdl, start } = context;
  const pgcl: Record<PgId, Lsn> = {};
  const pgmrpl: Record<PgId, Lsn> = {};
  for (const [pg, complete] of Object.entries(context.pgcl)) {
    // A writer that trims its log moves `collected` on to its own records.
    const inherited = minLsn(lastLsnOf(start.records, pg, start.collected), start.vdl);
    const readPoint = pgmrplOf(context, pg);
    pgcl[pg] = complete > inherited ? complete : NO_LSN;
    pgmrpl[pg] = readPoint > inherited ? readPoint : readPointBeforeCrash(context, pg);
  }
  return { pgcl, vcl, vdl, pgmrpl };
};

/** The last read point of a group that the same instance announced before it crashed. */
function readPointBeforeCrash({ previousIncarnations }: WriterContext, pg: PgId): Lsn {
  return previousIncarnations
    .map(({ records, vdl }) => lastLsnOf(records, pg, {}, vdl))
    .findLast((lsn) => lsn > NO_LSN) ?? NO_LSN;
}

const pgmrplPart = memoizeByName((pg) => ({ context }: WriterPart): Lsn => pgmrplOf(context, pg));

const pgmrplsPart = (writer: WriterPart) => announcedPoints(writer).pgmrpl;

/** The PGMRPL of each group. A new writer that has announced none keeps the previous writer's. */
function currentPgmrpls(system: StorageSystem, state: GlobalState): [PgId, Lsn][] {
  const writer = currentWriter(system, state);
  const before = writer === "writer" ? {} : state.part("writer", pgmrplsPart);
  const { reads, background, replicas } = system.bounds;
  return Object.entries(state.part(writer, pgmrplsPart)).map(([pg, announced]) => {
    const own = reads
      ? lowestReadPoint(state, system.bounds, pg)
      // Where segments collect garbage, a new writer announces its PGMRPL at once.
      : background
      ? state.part(writer, pgmrplPart(pg))
      : announced || (before[pg] ?? NO_LSN);
    // The writer's announced PGMRPL also covers its replicas.
    return [pg, reads && replicas ? minLsn(own, state.part(writer, pgmrplPart(pg))) : own];
  });
}

/** The PGMRPLs of a state. */
export function readPointsSummary(system: StorageSystem, state: GlobalState): TraceEvent[] {
  return currentPgmrpls(system, state).flatMap(([pg, lsn]): TraceEvent[] => [
    { kind: "pgmrpl", pg, lsn },
    ...Object.entries(system.bounds.replicas ? replicaReadPoints(system, state, pg) : {})
      .map(([instance, lsn]) => ({ kind: "pgmrpl", pg, lsn, instance }) as const),
  ]);
}

const pointsPart = (writer: WriterPart): TraceEvent[] => {
  const { pgcl, vcl, vdl } = announcedPoints(writer);
  return [
    ...Object.entries(pgcl).map(([pg, lsn]) => ({ kind: "pgcl", pg, lsn }) as const),
    { kind: "vcl", lsn: vcl } as const,
    { kind: "vdl", lsn: vdl } as const,
  ].filter(({ lsn }) => lsn > NO_LSN);
};

/** The points of the current writer, and the range that its recovery annulled. */
export function pointsSummary(system: StorageSystem, state: GlobalState): TraceEvent[] {
  const points = state.part(currentWriter(system, state), pointsPart);
  const last = lastRecovery(system, state);
  return last
    ? [{ kind: "recovery", vepoch: last.epoch, ...last.ranges.at(-1)! }, ...points]
    : points;
}

const sclPart = ({ context }: { readonly context: SegmentContext }): Lsn => context.scl;
const contextPart = ({ context }: { readonly context: SegmentContext }) => context;

/** The SCL of a segment, excluding annulled records that the segment has not yet dropped. */
export function sclSummary(
  system: StorageSystem,
  state: GlobalState,
  seg: SegmentId,
): TraceEvent[] {
  if (!system.locations.some(({ segment }) => segment === seg)) return [];
  const last = lastRecovery(system, state);
  const lsn = last ? survivingScl(state.part(seg, contextPart), last) : state.part(seg, sclPart);
  return [{ kind: "scl", seg, lsn }];
}

const ackedPart = ({ context }: WriterPart): readonly TxnId[] => context.acknowledged;
const queuedPart = ({ context }: WriterPart): TxnId[] => context.commitQueue.map(({ txn }) => txn);

/** The commits that a writer has acknowledged, in order. */
export const acknowledgedBy = (role: WriterRole, { hasColdLog }: Bounds, state: GlobalState) =>
  state.part(hasColdLog ? outboxOf(role) : role, ackedPart);

/**
 * The commits that wait at the current writer, and the commits that any writer has acknowledged.
 */
export function transactionsSummary(system: StorageSystem, state: GlobalState): TraceEvent[] {
  const acked = [
    ...acknowledgedBy("writer", system.bounds, state),
    ...system.bounds.recovery ? acknowledgedBy("newWriter", system.bounds, state) : [],
  ];
  return [
    ...[...acked, ...state.part(currentWriter(system, state), queuedPart)]
      .map((txn) => ({ kind: "commit-requested", txn }) as const),
    ...acked.map((txn) => ({ kind: "commit-acked", txn }) as const),
  ];
}

/** The start event of a recovery, if the current writer has failed or is being replaced. */
export function availabilitySummary(system: StorageSystem, state: GlobalState): TraceEvent[] {
  if (system.bounds.recovery === undefined) return [];
  const writer = currentWriter(system, state);
  const { crashed, cut } = unreachableInstances(system, state);
  const isInCharge = state.part("recovery", writer === "writer" ? isUnstarted : isOpen) &&
    !state.part(writer, isDeposed) &&
    ![...crashed, ...cut].includes(instanceNameOf(system, state, writer));
  return isInCharge ? [] : [{ kind: "start", op: "recovery" }];
}

const isUnstarted = ({ context }: LocalState): boolean => context.lastEpochAsked <= FIRST_EPOCH;
const isOpen = (recovery: LocalState): boolean => recovery.matches("open");

/** Whether a writer has yet to open the volume. */
export const isClosed = (writer: LocalState): boolean => writer.matches("closed");

/** Whether another writer has replaced this writer. */
export const isDeposed = (writer: LocalState): boolean => writer.matches("deposed");

/**
 * The events for the PGMRPLs that a step moves. They depend on the writer and on its readers. A
 * `backtrack` among the step's `lines` voids the earlier announcements.
 */
export function readPointEvents(
  { system, before, after }: StorageStep,
  lines: readonly TraceEvent[],
): TraceEvent[] {
  const isVoid = lines.some(({ kind }) => kind === "backtrack");
  const old = new Map(isVoid ? [] : currentPgmrpls(system, before));
  return currentPgmrpls(system, after).filter(([pg, lsn]) => lsn !== (old.get(pg) ?? NO_LSN))
    .map(([pg, lsn]) => ({ kind: "pgmrpl", pg, lsn }));
}

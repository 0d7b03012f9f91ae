/**
 * The events for the read points of the model's writers.
 *
 * @module
 */
import { type GlobalState, memoizeByName } from "../../model/checker/mod.ts";
import {
  lastLsnOf,
  type Lsn,
  minLsn,
  NO_LSN,
  type PgId,
  pgmrplOf,
  type WriterContext,
} from "../../model/basics.ts";
import { lowestReadPoint, type StorageSystem } from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import { type StorageStep } from "./observable_system.ts";
import { currentWriter } from "./finished_recoveries.ts";

/** A writer, for functions that read one part of its state. */
type WriterPart = { readonly context: WriterContext };

/** The PGMRPLs that a writer has announced. One that it has only inherited is left out. */
const pgmrplsPart = ({ context }: WriterPart): Record<PgId, Lsn> => {
  const { start } = context;
  const entries = Object.keys(context.pgcl).map((pg) => {
    // A writer that trims its log moves `collected` on to its own records.
    const inherited = minLsn(lastLsnOf(start.records, pg, start.collected), start.vdl);
    const readPoint = pgmrplOf(context, pg);
    return [pg, readPoint > inherited ? readPoint : readPointBeforeCrash(context, pg)];
  });
  return Object.fromEntries(entries);
};

/** The last read point of a group that the same instance announced before it crashed. */
function readPointBeforeCrash({ previousIncarnations }: WriterContext, pg: PgId): Lsn {
  return previousIncarnations
    .map(({ records, vdl }) => lastLsnOf(records, pg, {}, vdl))
    .findLast((lsn) => lsn > NO_LSN) ?? NO_LSN;
}

const pgmrplPart = memoizeByName((pg) => ({ context }: WriterPart): Lsn => pgmrplOf(context, pg));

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

/**
 * A simplified volume for the backup model: every write is durable at once, and a restore creates a
 * new volume. Source: User Guide (Restoring a DB cluster to a specified time), S17 §4.1.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import type { Tick } from "../clock.ts";
import { pageOfRecord } from "../../protocol/segment_state.ts";
import { type Lsn, NO_LSN, type PgId } from "../../protocol/terms.ts";
import type { WorkloadRecord } from "../../protocol/writer_state.ts";
import {
  type BackupContents,
  consistentPointAt,
  EMPTY_IMAGE,
  type Image,
  markOf,
  type PageVersions,
  replayLog,
  type RestoreReply,
  type RestoreTarget,
  type TimedRecord,
} from "./archive.ts";

/** The machine of a volume. */
export const database = rules().createMachine({
  id: "database",
  initial: "absent",
  context: { ...EMPTY_IMAGE, log: [], written: 0 },
  on: ignoring("create write stop start restore tellRecords tellMarks snapshot"),
  states: {
    absent: {
      on: { create: "available", restore: { target: "available", actions: ["cut", "replay"] } },
    },
    available: {
      on: {
        write: { actions: "append" },
        tellRecords: { actions: "sendRecords" },
        tellMarks: { actions: "sendMarks" },
        snapshot: { actions: "requestSnapshot" },
        stop: "stopped",
        restore: { guard: "mayBeOverwritten", actions: ["cut", "replay"] },
      },
    },
    stopped: {
      on: {
        start: "available",
        restore: { guard: "mayBeOverwritten", actions: ["cut", "replay"] },
      },
    },
  },
  meta: guardsSay({
    mayBeOverwritten:
      "Never: a restore makes a new volume (User Guide: Restoring from a snapshot).",
  }),
});

/** The state of a volume in the backup model. */
export interface DatabaseContext extends Image {
  /**
   * The volume's records, in order. A restored volume has only the records written after the
   * restore.
   */
  readonly log: readonly TimedRecord[];
  /** Number of mini-transactions in the log. */
  readonly written: number;
  /** The origin of a restored volume. Absent for a volume that was created empty. */
  readonly restored?: {
    /** The restore target that the user requested. */
    readonly from: RestoreTarget;
    /** The VDL of the source at the time of the request. */
    readonly since: Lsn;
  };
}

/** The events of a volume. */
export type DatabaseEvent =
  | { readonly type: "create" | "stop" | "start" }
  | { readonly type: "write"; readonly batch: readonly WorkloadRecord[]; readonly now: Tick }
  | { readonly type: "tellRecords"; readonly pg: PgId }
  | { readonly type: "tellMarks"; readonly now: Tick }
  | { readonly type: "snapshot"; readonly name: string }
  | RestoreReply;

function rules() {
  return setup({
    types: { context: {} as DatabaseContext, events: {} as DatabaseEvent },
    guards: {
      mayBeOverwritten: () => false,
    },
    actions: {
      append: assign(({ context, event }) =>
        event.type === "write"
          ? { log: withMtr(context, event.batch, event.now), written: context.written + 1 }
          : {}
      ),
      sendRecords: emit(({ context: { log }, event }) => {
        const lastMtr = log.slice(log.slice(0, -1).findLastIndex(({ cpl }) => cpl) + 1);
        return {
          type: "store",
          records: lastMtr.filter(({ pg }) => "pg" in event && pg === event.pg),
        };
      }),
      sendMarks: emit(({ context: { log }, event }) => {
        const now = "now" in event ? event.now : 0;
        const endOf = (tick: Tick) => log.findLast(({ time }) => time <= tick)?.lsn ?? NO_LSN;
        const over = Array.from({ length: now }, (_, tick) => markOf(log, endOf(tick)));
        return { type: "refresh", now, over };
      }),
      requestSnapshot: emit(({ context, event }) => ({
        ...event,
        type: "takeSnapshot",
        mark: markOf(context.log, databaseVdl(context)),
      })),
      cut: assign(({ event }) =>
        event.type === "restore"
          ? {
            restored: { from: event.wanted, since: event.since },
            at: restorePoint(event.contents, event.wanted),
            log: [],
          }
          : {}
      ),
      replay: assign(({ context, event }) =>
        event.type === "restore"
          ? { blocks: restoredPages(event.contents, event.wanted, context.at) }
          : {}
      ),
    },
  });
}

/** VDL, which is the last CPL because this model makes whole mini-transactions durable at once. */
export function databaseVdl({ at, log }: DatabaseContext): Lsn {
  return log.at(-1)?.lsn ?? at;
}

/** The current blocks of a volume. */
export function currentPages({ blocks, log }: DatabaseContext): PageVersions {
  return replayLog(blocks, log, log.at(-1)?.lsn ?? NO_LSN);
}

/** Appends a mini-transaction to a volume's log. The last appended record is the CPL. */
export function withMtr(
  { at, log }: Pick<DatabaseContext, "at" | "log">,
  batch: readonly WorkloadRecord[],
  now: Tick,
): TimedRecord[] {
  return batch.reduce((longer: TimedRecord[], draft, nth) => [...longer, {
    ...draft,
    lsn: (longer.at(-1)?.lsn ?? at) + 1n,
    prev: longer.findLast(({ pg }) => pg === draft.pg)?.lsn ?? NO_LSN,
    page: pageOfRecord(draft),
    cpl: nth === batch.length - 1,
    time: now,
  }], [...log]);
}

/** The LSN that a restore target resolves to. */
function restorePoint(contents: BackupContents, wanted: RestoreTarget): Lsn {
  return "time" in wanted
    ? consistentPointAt(contents, wanted.time)
    : contents.snapshots[wanted.snapshot]!.at;
}

/** The blocks that a restore to a given target produces. */
function restoredPages(
  { base, log, snapshots }: BackupContents,
  wanted: RestoreTarget,
  at: Lsn,
): PageVersions {
  if ("time" in wanted) return replayLog(base.blocks, log, at);
  return snapshots[wanted.snapshot]!.blocks;
}

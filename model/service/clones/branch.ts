/**
 * One volume in a family of clones, with its own log from the fork point on. Replication is not
 * modelled here: VCL advances record by record, and VDL from CPL to CPL. Source: User Guide
 * (Cloning a volume). That LSNs continue from the fork point is derived.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import { type Lsn, NO_LSN, type PageId, type VolumeId } from "../../protocol/terms.ts";

/** The machine of one volume. */
export const branch = rules().createMachine({
  id: "branch",
  initial: "absent",
  context: { log: [], vcl: NO_LSN, vdl: NO_LSN, applied: NO_LSN },
  on: ignoring("create fork clone read allocate complete apply rewind delete"),
  states: {
    absent: {
      on: {
        create: { target: "available", actions: "passToPages" },
        fork: { target: "available", actions: ["forkAtVdl", "requestPages"] },
      },
    },
    available: {
      on: {
        allocate: { actions: "cutMtr" },
        complete: { guard: "isIncomplete", actions: ["advanceVcl", "advanceVdl"] },
        apply: { guard: "isDurable", actions: ["sendRecord", "noteApplied"] },
        read: { guard: "isApplied", actions: "passToPages" },
        clone: { guard: "isApplied", actions: "sendLog" },
        rewind: { guard: "isAfterFork", actions: ["goBack", "passToPages"] },
        delete: { target: "deleted", actions: "passToPages" },
      },
    },
    deleted: {},
  },
  meta: guardsSay({
    isIncomplete: "There must be a record above VCL (a choice of the model).",
    isDurable: "Only a durable record is applied to its page (a choice of the model).",
    isApplied: "Every durable record must be applied first (a choice of the model).",
    isAfterFork: "A clone is not rewound to before it was made (User Guide: Backtracking).",
  }),
});

export interface BranchRecord {
  readonly lsn: Lsn;
  /** The LSN of the previous record. */
  readonly prev: Lsn;
  /** The page that the record changes. */
  readonly page: PageId;
  /** True for the last record of a mini-transaction. */
  readonly cpl: boolean;
}

/** The fork point of a clone. */
export interface Fork {
  /** The source volume of the clone. */
  readonly of: VolumeId;
  /** The VDL of the source at the fork. The clone has the source's records up to this LSN. */
  readonly at: Lsn;
  /** The last record of each page at or below `at`. */
  readonly pages: Readonly<Record<PageId, Lsn>>;
}

export interface BranchContext {
  /** The fork point, if the volume is a clone. */
  readonly fork?: Fork;
  /** The volume's own records, written after the fork. */
  readonly log: readonly BranchRecord[];
  /** Volume Complete LSN. */
  readonly vcl: Lsn;
  /** Volume Durable LSN: the last CPL at or below VCL. */
  readonly vdl: Lsn;
  /** The volume's records are applied to pages up to this LSN. */
  readonly applied: Lsn;
  /** The log and VDL before the volume was rewound, and the target of the rewind. */
  readonly rewound?: Pick<BranchContext, "log" | "vdl"> & { readonly to: Lsn };
}

export type BranchEvent =
  | { readonly type: "create" | "complete" | "apply" | "clone" | "delete" }
  | { readonly type: "read"; readonly page: PageId }
  | { readonly type: "rewind"; readonly to: Lsn }
  | { readonly type: "allocate"; readonly pages: readonly PageId[] }
  | { readonly type: "fork"; readonly from: VolumeId; readonly source: BranchContext };

function rules() {
  return setup({
    types: { context: {} as BranchContext, events: {} as BranchEvent },
    guards: {
      isIncomplete: ({ context: { log, vcl } }) => nextAfter(log, vcl) !== undefined,
      isDurable: ({ context }) => nextToCoalesce(context) !== undefined,
      isApplied: ({ context }) => nextToCoalesce(context) === undefined,
      isAfterFork: ({ context: { fork }, event }) =>
        event.type === "rewind" && event.to >= (fork?.at ?? NO_LSN),
    },
    actions: {
      forkAtVdl: assign(({ event }) =>
        event.type === "fork" ? forked(event.from, event.source, event.source.vdl) : {}
      ),
      cutMtr: assign(({ context: { log, fork }, event }) => {
        const pages = event.type === "allocate" ? event.pages : [];
        const last = log.at(-1)?.lsn ?? fork?.at ?? NO_LSN;
        const records = pages.map((page, nth): BranchRecord => {
          const prev = last + BigInt(nth);
          return { lsn: prev + 1n, prev, page, cpl: nth === pages.length - 1 };
        });
        return { log: [...log, ...records] };
      }),
      advanceVcl: assign(({ context: { log, vcl } }) => ({ vcl: nextAfter(log, vcl)!.lsn })),
      advanceVdl: assign(({ context: { log, vcl, vdl } }) => ({
        vdl: log.findLast(({ lsn, cpl }) => cpl && lsn <= vcl)?.lsn ?? vdl,
      })),
      goBack: assign(({ context: { log, vdl }, event }) =>
        event.type === "rewind"
          ? {
            log: log.filter(({ lsn }) => lsn <= event.to),
            rewound: { log, vdl, to: event.to },
            vcl: event.to,
            vdl: event.to,
            applied: event.to,
          }
          : {}
      ),
      sendRecord: emit(({ context }) => ({ type: "apply", ...nextToCoalesce(context) })),
      sendLog: emit(({ context }) => ({ type: "fork", source: context })),
      requestPages: emit(({ event }) => ({ type: "clone", of: "from" in event ? event.from : "" })),
      passToPages: emit(({ event }) => event),
      noteApplied: assign(({ context }) => ({ applied: nextToCoalesce(context)!.lsn })),
    },
  });
}

/** The last record of each page of a volume, at or below an LSN. */
export function pagesAt({ fork, log }: BranchContext, at: Lsn): Fork["pages"] {
  const own = log.filter(({ lsn }) => lsn <= at).map(({ page, lsn }) => [page, lsn] as const);
  return { ...fork?.pages, ...Object.fromEntries(own) };
}

/** A clone of a volume as of an LSN. */
export function forked(of: VolumeId, source: BranchContext, at: Lsn): Partial<BranchContext> {
  return { fork: { of, at, pages: pagesAt(source, at) }, vcl: at, vdl: at, applied: at };
}

/** The first record above an LSN. */
function nextAfter(log: BranchContext["log"], lsn: Lsn): BranchRecord | undefined {
  return log.find((record) => record.lsn > lsn);
}

/** The next record to apply to its page. Records above VDL are never applied. */
export function nextToCoalesce({ log, applied, vdl }: BranchContext): BranchRecord | undefined {
  const next = nextAfter(log, applied);
  return next && next.lsn <= vdl ? next : undefined;
}

/** How many mini-transactions were written to a volume. */
export function mtrCount({ log }: BranchContext): number {
  return log.filter(({ cpl }) => cpl).length;
}

/**
 * The disk of a classic PostgreSQL server. Source: PostgreSQL documentation (Reliability and the
 * Write-Ahead Log).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { ignoring } from "../../protocol/chart.ts";
import { type Lsn, NO_LSN, type PageId } from "../../protocol/terms.ts";
import { endOf, show, typed, type Update } from "../design.ts";

/** A disk. A page spans two sectors, so a crash can tear a page. */
export const disk = rules().createMachine({
  id: "disk",
  initial: "idle",
  context: { wal: [], pages: {}, redo: NO_LSN, writing: "" },
  on: {
    ...ignoring("write finish checkpoint crash read"),
    append: { actions: ["keepWal", "showWal", "sendFlushed"] },
  },
  states: {
    idle: {
      on: {
        write: { target: "writingPage", actions: ["writeFirstHalf", "showPage"] },
        checkpoint: { actions: ["keepRedoPoint", "showCheckpoint"] },
        crash: "afterCrash",
      },
    },
    writingPage: {
      on: {
        finish: { target: "idle", actions: "writeSecondHalf" },
        crash: { target: "afterCrash", actions: "showTorn" },
      },
    },
    afterCrash: { on: { read: { actions: "sendContents" } } },
  },
});

/** A record of the WAL (write-ahead log): a change of a page or, without `page`, a commit. */
export interface WalRecord extends Partial<Update> {
  readonly lsn: Lsn;
  /** The page LSN to which the change applies. */
  readonly prev?: Lsn;
  /** True if the record holds the whole page: a full-page image. */
  readonly image?: boolean;
}

/**
 * A page on disk. A torn page has the new LSN in its first half, and old rows in its second half.
 */
export type StoredPage = { readonly lsn: Lsn; readonly damaged: boolean };

/** The disk contents, which survive a crash. */
export interface Contents {
  readonly wal: readonly WalRecord[];
  readonly pages: Readonly<Record<PageId, StoredPage>>;
  /** Redo begins above this LSN. */
  readonly redo: Lsn;
}

function rules() {
  return setup({
    types: typed<Contents & { writing: PageId }, Pick<Contents, "wal">>(),
    actions: {
      keepWal: assign(({ context, event }) => ({ wal: [...context.wal, ...event.wal] })),
      showWal: show("disk-write", ({ context }) => ({ what: "redo", lsn: endOf(context.wal) })),
      sendFlushed: emit({ type: "flushed" }),
      writeFirstHalf: assign(({ context, event: { page, lsn } }) => ({
        pages: { ...context.pages, [page]: { lsn, damaged: true } },
        writing: page,
      })),
      showPage: show("disk-write", ({ event: { page, lsn } }) => ({ what: "page", page, lsn })),
      writeSecondHalf: assign(({ context: { pages, writing } }) => ({
        pages: { ...pages, [writing]: { ...pages[writing]!, damaged: false } },
        writing: "",
      })),
      keepRedoPoint: assign(({ event }) => ({ redo: event.lsn })),
      showCheckpoint: show("checkpoint", ({ event }) => ({ redo: event.lsn })),
      showTorn: show("page-torn", ({ context }) => ({ page: context.writing })),
      sendContents: emit(({ context }) => ({ type: "contents", ...context })),
    },
  });
}

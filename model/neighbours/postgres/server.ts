/**
 * A classic PostgreSQL server: WAL, checkpoints and crash recovery. Source: PostgreSQL
 * documentation (Reliability and the Write-Ahead Log).
 *
 * @module
 */
import { and, assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import {
  type Lsn,
  type NameSet,
  NO_LSN,
  omit,
  type PageId,
  withNames,
} from "../../protocol/terms.ts";
import { endOf, show, typed, type Update } from "../design.ts";
import type { Contents, StoredPage, WalRecord } from "./disk.ts";

/** The memory of a server at startup and after a crash. */
const EMPTY = {
  /** All WAL records. Records above `flushed` exist only in the WAL buffer. */
  wal: [] as readonly WalRecord[],
  flushed: NO_LSN,
  /** The end of the WAL at the start of the latest flush. */
  flushing: NO_LSN,
  /** The commit records whose clients wait. */
  waiting: [] as readonly WalRecord[],
  dirty: {} as NameSet,
  /** The redo point of the checkpoint that began last. */
  redo: NO_LSN,
  /** The pages that were dirty at the start of the checkpoint, and are not yet written. */
  due: {} as NameSet,
};

/**
 * A PostgreSQL server. Changes go into the WAL buffer and into dirty pages. One flush serves all
 * waiting commits. After a crash, the WAL is redone from the last checkpoint's redo point.
 */
export const server = rules().createMachine({
  id: "server",
  initial: "running",
  context: EMPTY,
  on: ignoring(
    "change commit commitAsync flush tellWal flushed writePage",
    "checkpoint endCheckpoint crash start contents",
  ),
  states: {
    running: {
      type: "parallel",
      on: {
        change: [
          { guard: and(["isNext", "needsImage"]), actions: ["logImage", "showRecord"] },
          { guard: "isNext", actions: ["logChange", "showRecord"] },
        ],
        commit: { guard: "isOpen", actions: ["logCommit", "showRecord", "wait"] },
        commitAsync: { guard: "isOpen", actions: ["logCommit", "showRecord", "ackAtOnce"] },
        writePage: { guard: and(["isDirty", "isLogged"]), actions: ["sendPage", "markClean"] },
        crash: { target: "crashed", actions: ["loseMemory", "showCrash"] },
      },
      states: {
        wal: {
          initial: "idle",
          states: {
            // `commit_delay` is modelled as a flush leader that waits in this state so that more
            // commits can join.
            idle: {
              on: { flush: { guard: "hasUnflushed", target: "flushing", actions: "takeBuffer" } },
            },
            flushing: {
              on: {
                tellWal: { actions: "sendWal" },
                flushed: { target: "idle", actions: ["ackGroup", "noteFlushed"] },
              },
            },
          },
        },
        checkpointer: {
          initial: "idle",
          states: {
            idle: {
              on: { checkpoint: { guard: "hasChanged", target: "busy", actions: "setRedoPoint" } },
            },
            busy: {
              on: {
                endCheckpoint: { guard: "isAllWritten", target: "idle", actions: "sendRedoPoint" },
              },
            },
          },
        },
      },
    },
    crashed: {
      on: {
        start: { actions: "askForDisk" },
        contents: { target: "recovered", actions: ["showRedo", "redoPages"] },
      },
    },
    recovered: {},
  },
  meta: guardsSay({
    isNext:
      "Transactions begin in the order of their names, and change one page each (a choice of the model).",
    isOpen: "A transaction commits once, after its change (a choice of the model).",
    needsImage:
      "The first change of a page after a checkpoint began logs the whole page (PostgreSQL: full_page_writes).",
    hasUnflushed: "A flush needs something in the WAL buffer (a choice of the model).",
    isDirty: "Only a changed page is written (a choice of the model).",
    isLogged:
      "A page is written only after the WAL of its changes (PostgreSQL: Write-Ahead Logging).",
    hasChanged: "No checkpoint is made of an idle server (PostgreSQL: WAL Configuration).",
    isAllWritten:
      "A checkpoint ends when every page that was dirty at its start is on disk (PostgreSQL: WAL Configuration).",
  }),
});

type Memory = typeof EMPTY;

function rules() {
  return setup({
    types: typed<Memory, Contents & { nth: number }>(),
    guards: {
      isNext: ({ context, event }) => context.wal.filter(({ page }) => page).length === event.nth,
      isOpen: ({ context, event }) =>
        context.wal.filter(({ txn }) => txn === event.txn).length === 1,
      needsImage: ({ context, event }) => pageLsn(context, event.page) <= context.redo,
      hasUnflushed: ({ context }) => endOf(context.wal) > context.flushed,
      isDirty: ({ context, event }) => event.page in context.dirty,
      isLogged: ({ context, event }) => pageLsn(context, event.page) <= context.flushed,
      hasChanged: ({ context }) => endOf(context.wal) > context.redo,
      isAllWritten: ({ context: { due, redo, flushed } }) =>
        Object.keys(due).length === 0 && redo <= flushed,
    },
    actions: {
      logImage: assign(({ context, event }) => withChange(context, event, true)),
      logChange: assign(({ context, event }) => withChange(context, event, false)),
      logCommit: assign(({ context: { wal }, event: { txn } }) => ({
        wal: [...wal, { lsn: endOf(wal) + 1n, txn }],
      })),
      showRecord: show("log-append", ({ context }) => {
        const { lsn, txn, page, image } = context.wal.at(-1)!;
        return { lsn, txn, page, image, commit: page === undefined };
      }),
      wait: assign(({ context: { waiting, wal } }) => ({ waiting: [...waiting, wal.at(-1)!] })),
      ackAtOnce: show(
        "commit-acked",
        ({ context, event: { txn } }) => ({ txn, scn: endOf(context.wal), async: true }),
      ),
      takeBuffer: assign(({ context }) => ({ flushing: endOf(context.wal) })),
      sendWal: emit(({ context: { wal, flushed, flushing } }) => ({
        type: "append",
        wal: wal.slice(Number(flushed), Number(flushing)),
      })),
      ackGroup: show("commit-acked", ({ context: { waiting, flushing } }) => {
        return waiting.filter(({ lsn }) => lsn <= flushing).map(({ txn, lsn }) => ({
          txn,
          scn: lsn,
        }));
      }),
      noteFlushed: assign(({ context: { waiting, flushing } }) => ({
        flushed: flushing,
        waiting: waiting.filter(({ lsn }) => lsn > flushing),
      })),
      sendPage: emit(({ context, event: { page } }) => {
        return { type: "write", page, lsn: pageLsn(context, page) };
      }),
      markClean: assign(({ context: { dirty, due }, event: { page } }) => ({
        dirty: omit(dirty, page),
        due: omit(due, page),
      })),
      setRedoPoint: assign(({ context }) => ({ redo: endOf(context.wal), due: context.dirty })),
      sendRedoPoint: emit(({ context }) => ({ type: "checkpoint", lsn: context.redo })),
      loseMemory: assign(EMPTY),
      showCrash: show("crash"),
      askForDisk: emit({ type: "read" }),
      showRedo: show("crash-redo", ({ event }) => ({ from: event.redo, to: endOf(event.wal) })),
      redoPages: show("page-redone", ({ event }) => pagesAfterRedo(event)),
    },
  });
}

function pageLsn({ wal }: Memory, page: PageId): Lsn {
  return wal.findLast((record) => record.page === page)?.lsn ?? NO_LSN;
}

function withChange(context: Memory, { txn, page }: Update, image: boolean) {
  const record = { lsn: endOf(context.wal) + 1n, txn, page, prev: pageLsn(context, page), image };
  return { wal: [...context.wal, record], dirty: withNames(context.dirty, page) };
}

/**
 * Redoes one record. A full-page image replaces the page. Any other record is applied if the page
 * does not have the record yet, even if the page is damaged.
 */
function redone(stored: StoredPage, { lsn, prev, image }: WalRecord): StoredPage {
  if (image) return { lsn, damaged: false };
  return stored.lsn >= lsn ? stored : { lsn, damaged: stored.damaged || stored.lsn !== prev };
}

/** Every page of the disk or of its WAL, after redo. */
function pagesAfterRedo({ wal, pages, redo }: Contents) {
  const names = new Set([...Object.keys(pages), ...wal.flatMap(({ page }) => page ?? [])]);
  return [...names].map((page) => {
    const records = wal.filter((record) => record.page === page && record.lsn > redo);
    return { page, ...records.reduce(redone, pages[page] ?? { lsn: NO_LSN, damaged: false }) };
  });
}

/**
 * Classic PostgreSQL: a server with its disk, and a separate model of the versions of one row.
 * Source: PostgreSQL documentation (Reliability and the Write-Ahead Log; Concurrency Control;
 * Routine Vacuuming).
 *
 * @module
 */
import { and, assign, emit, setup } from "xstate";
import { ignoring, to } from "../bounded_system.ts";
import { type Lsn, type NameSet, NO_LSN, omit, type PageId, withNames } from "../terms.ts";
import type { Design, Update, Workload } from "./design.ts";
import { endOf, guardsSay, show, step, typed } from "./design.ts";

/** A record of the WAL (write-ahead log): a change of a page or, without `page`, a commit. */
interface WalRecord extends Partial<Update> {
  readonly lsn: Lsn;
  /** The page LSN to which the change applies. */
  readonly prev?: Lsn;
  /** True if the record holds the whole page: a full-page image. */
  readonly image?: boolean;
}

/**
 * A page on disk. A torn page has the new LSN in its first half, and old rows in its second half.
 */
type StoredPage = { readonly lsn: Lsn; readonly damaged: boolean };

/** The disk contents, which survive a crash. */
interface Contents {
  readonly wal: readonly WalRecord[];
  readonly pages: Readonly<Record<PageId, StoredPage>>;
  /** Redo begins above this LSN. */
  readonly redo: Lsn;
}

/** A disk. A page spans two sectors, so a crash can tear a page. */
const disk = setup({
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
}).createMachine({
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

type Memory = typeof EMPTY;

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

/**
 * A PostgreSQL server. Changes go into the WAL buffer and into dirty pages. One flush serves all
 * waiting commits. After a crash, the WAL is redone from the last checkpoint's redo point.
 */
export const server = setup({
  types: typed<Memory, Contents & { nth: number }>(),
  guards: {
    isNext: ({ context, event }) => context.wal.filter(({ page }) => page).length === event.nth,
    isOpen: ({ context, event }) => context.wal.filter(({ txn }) => txn === event.txn).length === 1,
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
}).createMachine({
  id: "server",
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
      "A checkpoint ends when all that was dirty at its start is on disk (PostgreSQL: WAL Configuration).",
  }),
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
});

/** A server and its disk, with a setting of `synchronous_commit`. */
export const postgres = ({ updates, pages, inWords }: Workload, setting: "on" | "off"): Design => ({
  size: `${inWords}; synchronous_commit ${setting}; any number of checkpoints, one crash`,
  header: [{ kind: "disks", nodes: ["disk"], quorum: 1 }],
  shows: "log-append disk-write commit-acked checkpoint crash page-torn crash-redo page-redone",
  actors: { server, disk },
  moves: [
    ...updates.flatMap(({ txn, page }, nth) => [
      step(`${txn}.changes.${page}`, "server", { type: "change", txn, page, nth }),
      step(`${txn}.commits`, "server", { type: setting === "on" ? "commit" : "commitAsync", txn }),
    ]),
    step("server.begins.a.flush", "server", "flush"),
    step("disk.flushes.the.WAL", "server", "tellWal", { append: "disk", flushed: "server" }),
    ...pages.map((page) =>
      step(`server.writes.page.${page}`, "server", { type: "writePage", page }, { write: "disk" })
    ),
    step("disk.finishes.the.page", "disk", "finish"),
    step("checkpoint.begins", "server", "checkpoint"),
    step("checkpoint.ends", "server", "endCheckpoint", { checkpoint: "disk" }),
    {
      name: "server.crashes",
      fault: true,
      plan: () => [to("server", "crash"), to("disk", "crash")],
    },
    step("server.redoes.the.WAL", "server", "start", { read: "disk", contents: "server" }),
  ],
});

/**
 * The versions of row x. An update adds a version, named by its commit LSN. A snapshot reads the
 * latest earlier version. Vacuum removes the oldest version once no snapshot can read that version.
 */
export const heap = setup({
  types: typed<{ versions: Lsn[]; snapshots: Record<string, Lsn> }>(),
  guards: {
    isNext: ({ context, event }) => event.lsn === context.versions.at(-1)! + 1n,
    isIdle: ({ context, event }) => !(event.txn in context.snapshots),
    isOpen: ({ context, event }) => event.txn in context.snapshots,
    isDead: ({ context: { versions: [, successor], snapshots } }) =>
      successor !== undefined && Object.values(snapshots).every((at) => at >= successor),
  },
  actions: {
    addVersion: assign(({ context, event }) => ({ versions: [...context.versions, event.lsn] })),
    showCommit: show(
      "log-append",
      ({ event: { txn, lsn } }) => ({ lsn, txn, page: "x", commit: true }),
    ),
    takeSnapshot: assign(({ context: { snapshots, versions }, event }) => ({
      snapshots: { ...snapshots, [event.txn]: versions.at(-1)! },
    })),
    showSnapshot: show("txn-snapshot", ({ context, event: { txn } }) => {
      return { txn, at: context.snapshots[txn] };
    }),
    showRow: show("row-read", ({ context: { versions, snapshots }, event: { txn } }) => {
      return { txn, page: "x", lsn: versions.findLast((version) => version <= snapshots[txn]!) };
    }),
    forget: assign(({ context, event }) => ({ snapshots: omit(context.snapshots, event.txn) })),
    showRemoval: show("vacuum", ({ context }) => ({ page: "x", lsn: context.versions[0] })),
    removeOldest: assign(({ context }) => ({ versions: context.versions.slice(1) })),
  },
}).createMachine({
  id: "heap",
  meta: guardsSay({
    isNext: "Updates of the row commit one after the other (a choice of the model).",
    isIdle: "A reader has one transaction at a time (a choice of the model).",
    isOpen: "A transaction reads between its begin and its end (a choice of the model).",
    isDead:
      "A version is removed only when every snapshot sees a later one (PostgreSQL: Routine Vacuuming).",
  }),
  context: { versions: [NO_LSN], snapshots: {} },
  on: {
    update: { guard: "isNext", actions: ["addVersion", "showCommit"] },
    begin: { guard: "isIdle", actions: ["takeSnapshot", "showSnapshot"] },
    read: { guard: "isOpen", actions: "showRow" },
    end: { guard: "isOpen", actions: "forget" },
    vacuum: { guard: "isDead", actions: ["showRemoval", "removeOldest"] },
  },
});

export const vacuum = ({ updates, inWords }: Workload): Design => ({
  size: `${inWords}; two readers that begin again and again`,
  shows: "log-append txn-snapshot row-read vacuum",
  actors: { heap },
  moves: [
    ...updates.map(({ txn }, nth) =>
      step(`${txn}.commits`, "heap", { type: "update", txn, lsn: BigInt(nth + 1) })
    ),
    ...["R1", "R2"].flatMap((txn) =>
      ["begin", "read", "end"].map((type) => step(`${txn}.${type}s`, "heap", { type, txn }))
    ),
    step("vacuum.removes.a.version", "heap", "vacuum"),
  ],
});

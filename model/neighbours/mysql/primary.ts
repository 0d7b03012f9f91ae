/**
 * The primary of classic MySQL, with its five kinds of write. Source: S17 §3.1 (Figure 2).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import { type Lsn, minLsn, NO_LSN, omit, type PageId } from "../../protocol/terms.ts";
import { type Logged, show, typed } from "../design.ts";

/** The MySQL primary, which waits for each write to finish before starting the next write. */
export const primary = rules().createMachine({
  id: "primary",
  initial: "idle",
  context: { log: [], durable: 0, dirty: {}, page: "" },
  on: ignoring("commit flush writePage alter done tellBinlog crash"),
  states: {
    idle: {
      on: {
        commit: { guard: "isNew", actions: ["logCommit", "showRecords"] },
        flush: { guard: "hasWaiting", target: "writingRedo", actions: "sendRedo" },
        writePage: {
          guard: "mayBeWritten",
          target: "doubleWriting",
          actions: ["choosePage", "sendDoubleWrite"],
        },
        alter: { target: "writingMetadata", actions: "sendMetadata" },
        tellBinlog: { actions: "sendCommits" },
        crash: { target: "recovered", actions: ["showCrash", "redo"] },
      },
    },
    writingRedo: { on: { done: { target: "writingBinlog", actions: "sendBinlog" } } },
    writingBinlog: { on: { done: { target: "idle", actions: ["ackGroup", "noteDurable"] } } },
    doubleWriting: { on: { done: { target: "writingPage", actions: "sendPage" } } },
    writingPage: { on: { done: { target: "idle", actions: "markClean" } } },
    writingMetadata: { on: { done: "idle" } },
    recovered: {},
  },
  meta: guardsSay({
    isNew: "A transaction commits once (a choice of the model).",
    hasWaiting: "A group commit needs a commit that waits (a choice of the model).",
    mayBeWritten: "A dirty page is written only after the log of its changes (S17 §3.1).",
  }),
});

/** The five kinds of data that MySQL writes to disk. Source: S17, Figure 2. */
type What = "redo" | "binlog" | "double-write" | "page" | "metadata";

interface Primary {
  /** The commits, by the LSN of their commit record. Each commit's change has the preceding LSN. */
  readonly log: readonly Logged[];
  /** The number of commits in the on-disk binlog. */
  readonly durable: number;
  /** For each dirty page, the LSN below its oldest change. */
  readonly dirty: Readonly<Record<PageId, Lsn>>;
  /** The page that is being written. */
  readonly page: PageId;
}

function rules() {
  return setup({
    types: typed<Primary>(),
    guards: {
      isNew: ({ context, event }) => context.log.every(({ txn }) => txn !== event.txn),
      hasWaiting: ({ context }) => context.log.length > context.durable,
      mayBeWritten: ({ context, event }) =>
        event.page in context.dirty && context.log.length === context.durable,
    },
    actions: {
      logCommit: assign(({ context: { log, dirty }, event: { txn, page } }) => ({
        log: [...log, { lsn: lastLsn(log) + 2n, txn, page }],
        dirty: { [page]: lastLsn(log), ...dirty },
      })),
      showRecords: show("log-append", ({ context: { log }, event: { txn, page } }) => [
        { lsn: lastLsn(log) - 1n, txn, page },
        { lsn: lastLsn(log), txn, commit: true },
      ]),
      sendRedo: emit(({ context }) => logWrite("redo", context)),
      sendBinlog: emit(({ context }) => logWrite("binlog", context)),
      sendMetadata: emit(({ context }) => logWrite("metadata", context)),
      sendDoubleWrite: emit(({ context }) => pageWrite("double-write", context)),
      sendPage: emit(({ context }) => pageWrite("page", context)),
      ackGroup: show("commit-acked", ({ context: { log, durable } }) => {
        return log.slice(durable).map(({ txn, lsn }) => ({ txn, scn: lsn }));
      }),
      noteDurable: assign(({ context }) => ({ durable: context.log.length })),
      choosePage: assign(({ event: { page } }) => ({ page })),
      markClean: assign(({ context }) => ({ dirty: omit(context.dirty, context.page), page: "" })),
      sendCommits: emit(({ context: { log, durable } }) => ({
        type: "receive",
        commits: log.slice(0, durable),
      })),
      showCrash: show("crash"),
      // The InnoDB checkpoint is the position of the oldest dirty page.
      redo: show("crash-redo", ({ context: { log, durable, dirty } }) => {
        const to = lastLsn(log.slice(0, durable));
        return { from: minLsn(to, ...Object.values(dirty)), to };
      }),
    },
  });
}

const lastLsn = (log: readonly Logged[]): Lsn => log.at(-1)?.lsn ?? NO_LSN;

function logWrite(what: What, { log }: Primary) {
  return { type: "write", write: { what, lsn: lastLsn(log) } };
}

/** The message that writes the current page, or the page's copy in the double-write buffer. */
export function pageWrite(what: What, { log, page }: Primary) {
  const lsn = lastLsn(log.filter((one) => one.page === page)) - 1n;
  return { type: "write", write: { what, lsn, page } };
}

/**
 * Aurora DSQL: a processor for each transaction, one adjudicator, the journal, and storage. Source:
 * AWS blog (DSQL, parts 3 and 4); Marc Bowes, "The Adjudicator".
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { ignoring } from "../bounded_system.ts";
import { type Lsn, NO_LSN } from "../terms.ts";
import type { Design, Update, Workload } from "./design.ts";
import { actorsOf, endOf, guardsSay, show, step, typed } from "./design.ts";
import { type Copies, type Entries, isDurable, journalGroup } from "./journal.ts";

/** The time of a snapshot, measured as the number of earlier commits. */
type AsOf = { at: Lsn };

/**
 * A query processor reads from its start snapshot, buffers its write, and requests a commit,
 * without locks.
 */
const processor = setup({
  types: typed<Update & AsOf, Entries & AsOf>(),
  guards: { isDurable },
  actions: {
    takeSnapshot: assign(({ event: { txn, page, at } }) => ({ txn, page, at })),
    showSnapshot: show("txn-snapshot", ({ context: { txn, at } }) => ({ txn, at })),
    sendRead: emit(({ context: { at }, event: { page } }) => ({ type: "read", page, at })),
    showRow: show("row-read", ({ context: { txn }, event: { page, lsn } }) => ({ txn, page, lsn })),
    sendWrite: emit(({ context }) => ({ type: "request", ...context })),
    showFailure: show("commit-failed", ({ context: { txn } }) => ({ txn, why: "SQLSTATE 40001" })),
    showAck: show("commit-acked", ({ context: { txn } }) => ({ txn })),
  },
}).createMachine({
  id: "processor",
  meta: guardsSay({
    isDurable: "A transaction is committed once it is in the journal (AWS blog: DSQL, part 3).",
  }),
  initial: "idle",
  context: { txn: "", page: "", at: NO_LSN },
  on: ignoring("begin askForRow row finish tellWrite conflict durable"),
  states: {
    idle: { on: { begin: { target: "open", actions: ["takeSnapshot", "showSnapshot"] } } },
    open: {
      on: { askForRow: { actions: "sendRead" }, row: { actions: "showRow" }, finish: "committing" },
    },
    // A conflict is reported in the same step as the commit request, so both states must emit the
    // conflict.
    committing: {
      initial: "asking",
      states: {
        asking: { on: { tellWrite: { target: "asked", actions: "sendWrite" } } },
        asked: {},
      },
      on: {
        conflict: { target: "aborted", actions: "showFailure" },
        durable: { guard: "isDurable", target: "committed", actions: "showAck" },
      },
    },
    committed: {},
    aborted: {},
  },
});

/**
 * The adjudicator lets the first of two conflicting writers commit. In this model, the adjudicator
 * also assigns snapshot times, which DSQL takes from synchronized clocks.
 */
export const adjudicator = setup({
  types: typed<{ commits: Update[] }, AsOf>(),
  guards: {
    isFirstCommitter: ({ context, event }) =>
      context.commits.slice(Number(event.at)).every(({ page }) => page !== event.page),
  },
  actions: {
    sendTime: emit(({ context, event }) => ({
      ...event,
      type: "begin",
      at: endOf(context.commits),
    })),
    noteWrite: assign(({ context, event: { txn, page } }) => ({
      commits: [...context.commits, { txn, page }],
    })),
    sendToJournal: emit(({ event: { txn, page } }) => ({ type: "commit", txn, page })),
    sendConflict: emit({ type: "conflict" }),
  },
}).createMachine({
  id: "adjudicator",
  meta: guardsSay({
    isFirstCommitter: "No commit has written the row since the snapshot (AWS blog: DSQL, part 3).",
  }),
  context: { commits: [] },
  on: {
    tellTime: { actions: "sendTime" },
    request: [
      { guard: "isFirstCommitter", actions: ["noteWrite", "sendToJournal"] },
      { actions: "sendConflict" },
    ],
  },
});

/** DSQL storage follows the journal, and does not need to be durable. */
export const storage = setup({
  types: typed<Entries, Entries & AsOf>(),
  guards: { isCaughtUp: ({ context, event }) => endOf(context.entries) >= event.at },
  actions: {
    showApplied: show("txn-replay", ({ context, event }) => {
      return event.entries.slice(context.entries.length).map(({ txn }) => ({ txn }));
    }),
    keepVersions: assign(({ event: { entries } }) => ({ entries })),
    sendRow: emit(({ context, event: { page, at } }) => {
      const version = context.entries.findLast((one) => one.page === page && one.lsn <= at);
      return { type: "row", page, lsn: version?.lsn ?? NO_LSN };
    }),
  },
}).createMachine({
  id: "storage",
  meta: guardsSay({
    isCaughtUp:
      "A read waits until storage has the journal up to its time (AWS blog: DSQL, part 4).",
  }),
  context: { entries: [] },
  on: {
    durable: { actions: ["showApplied", "keepVersions"] },
    read: { guard: "isCaughtUp", actions: "sendRow" },
  },
});

export function dsql({ updates, pages, inWords }: Workload, size: Copies): Design {
  const group = journalGroup("journal", size);
  const processors = actorsOf(updates.map(({ txn }) => txn), processor);
  const movesOf = ({ txn, page }: Update) => {
    const reading = { read: "storage", row: txn };
    const deciding = { request: "adjudicator", commit: "journal", conflict: txn };
    return [
      step(`${txn}.begins`, "adjudicator", { type: "tellTime", txn, page }, { begin: txn }),
      ...pages.map((page) =>
        step(`${txn}.reads.${page}`, txn, { type: "askForRow", page }, reading)
      ),
      step(`${txn}.asks.to.commit`, txn, "finish"),
      step(`adjudicator.decides.${txn}`, txn, "tellWrite", deciding),
      step(`${txn}.hears.of.its.commit`, "journal", "tellDurable", { durable: txn }),
    ];
  };
  return {
    size: `${inWords}, and each may read every row; ${group.size}`,
    header: group.header,
    shows: "txn-snapshot row-read log-append disk-write commit-acked commit-failed txn-replay",
    actors: { ...processors, adjudicator, ...group.actors, storage },
    moves: [
      ...updates.flatMap(movesOf),
      ...group.moves,
      step("storage.follows.the.journal", "journal", "tellDurable", { durable: "storage" }),
    ],
  };
}

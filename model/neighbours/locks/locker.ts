/**
 * A writer that locks a row before it changes the row.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import { show, typed, type Update } from "../design.ts";
import { type Entries, isDurable } from "../journal/journal.ts";

export const locker = rules().createMachine({
  id: "locker",
  initial: "idle",
  context: { txn: "", page: "" },
  on: ignoring("begin ask granted write durable"),
  states: {
    idle: { on: { begin: { target: "waiting", actions: "noteUpdate" } } },
    waiting: {
      on: { ask: { actions: "sendLock" }, granted: { target: "holding", actions: "showSnapshot" } },
    },
    holding: { on: { write: { target: "committing", actions: "sendCommit" } } },
    committing: {
      on: {
        durable: { guard: "isDurable", target: "committed", actions: ["showAck", "sendUnlock"] },
      },
    },
    committed: {},
  },
  meta: guardsSay({
    isDurable:
      "A lock is kept until the commit is durable (Gray and Reuter, Transaction Processing, chapter 7).",
  }),
});

function rules() {
  return setup({
    types: typed<Update, Entries>(),
    guards: { isDurable },
    actions: {
      noteUpdate: assign(({ event: { txn, page } }) => ({ txn, page })),
      sendLock: emit(({ context }) => ({ type: "lock", ...context })),
      showSnapshot: show("txn-snapshot", ({ context: { txn }, event }) => ({ txn, at: event.lsn })),
      sendCommit: emit(({ context }) => ({ type: "commit", ...context })),
      showAck: show("commit-acked", ({ context: { txn } }) => ({ txn })),
      sendUnlock: emit(({ context, event }) => ({
        type: "unlock",
        ...event.entries.find(({ txn }) => txn === context.txn),
      })),
    },
  });
}

/**
 * The query processor of Aurora DSQL. Source: AWS blog (DSQL, part 3).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import { type Lsn, NO_LSN } from "../../protocol/terms.ts";
import { show, typed, type Update } from "../design.ts";
import { type Entries, isDurable } from "../journal/journal.ts";

/**
 * A query processor reads from its start snapshot, buffers its write, and requests a commit,
 * without locks.
 */
export const processor = rules().createMachine({
  id: "processor",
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
  meta: guardsSay({
    isDurable: "A transaction is committed once it is in the journal (AWS blog: DSQL, part 3).",
  }),
});

/** The time of a snapshot, measured as the number of earlier commits. */
export type AsOf = { at: Lsn };

function rules() {
  return setup({
    types: typed<Update & AsOf, Entries & AsOf>(),
    guards: { isDurable },
    actions: {
      takeSnapshot: assign(({ event: { txn, page, at } }) => ({ txn, page, at })),
      showSnapshot: show("txn-snapshot", ({ context: { txn, at } }) => ({ txn, at })),
      sendRead: emit(({ context: { at }, event: { page } }) => ({ type: "read", page, at })),
      showRow: show(
        "row-read",
        ({ context: { txn }, event: { page, lsn } }) => ({ txn, page, lsn }),
      ),
      sendWrite: emit(({ context }) => ({ type: "request", ...context })),
      showFailure: show(
        "commit-failed",
        ({ context: { txn } }) => ({ txn, why: "SQLSTATE 40001" }),
      ),
      showAck: show("commit-acked", ({ context: { txn } }) => ({ txn })),
    },
  });
}

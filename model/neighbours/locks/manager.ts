/**
 * The lock manager of writers that share storage.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay } from "../../protocol/chart.ts";
import { type Lsn, maxLsn, NO_LSN, omit, type TxnId } from "../../protocol/terms.ts";
import { typed } from "../design.ts";

export const manager = rules().createMachine({
  id: "manager",
  context: { holders: {}, latest: NO_LSN },
  on: {
    // A blocked lock request waits, and waiting requests may be granted in any order.
    lock: { guard: "isFree", actions: ["handOut", "sendGrant"] },
    unlock: { actions: "release" },
  },
  meta: guardsSay({
    isFree: "A lock has one holder at a time (Gray and Reuter, Transaction Processing, chapter 8).",
  }),
});

function rules() {
  return setup({
    // `latest`: the last commit known to the lock manager.
    types: typed<{ holders: Record<string, TxnId>; latest: Lsn }>(),
    guards: { isFree: ({ context, event }) => !(event.page in context.holders) },
    actions: {
      handOut: assign(({ context: { holders }, event }) => ({
        holders: { ...holders, [event.page]: event.txn },
      })),
      sendGrant: emit(({ context }) => ({ type: "granted", lsn: context.latest })),
      release: assign(({ context: { holders, latest }, event: { page, lsn } }) => ({
        holders: omit(holders, page),
        latest: maxLsn(lsn, latest),
      })),
    },
  });
}

/**
 * The subscriber of logical replication, which applies each transaction once. Source: PostgreSQL
 * documentation (Replication Progress Tracking).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay } from "../../protocol/chart.ts";
import { type Lsn, NO_LSN } from "../../protocol/terms.ts";
import { show, typed } from "../design.ts";

export const subscriber = rules().createMachine({
  id: "subscriber",
  context: { applied: NO_LSN },
  on: {
    transaction: { guard: "isUnapplied", actions: ["showApplied", "noteProgress"] },
    tellProgress: { actions: "sendProgress" },
  },
  meta: guardsSay({
    isUnapplied:
      "A transaction that a slot resends is not applied again (PostgreSQL: Logical Decoding).",
  }),
});

function rules() {
  return setup({
    types: typed<{ applied: Lsn }, { changes: number }>(),
    guards: { isUnapplied: ({ context, event }) => event.lsn > context.applied },
    actions: {
      showApplied: show("txn-replay", ({ event: { txn, changes } }) => ({ txn, changes })),
      noteProgress: assign(({ event }) => ({ applied: event.lsn })),
      sendProgress: emit(({ context }) => ({ type: "confirm", lsn: context.applied })),
    },
  });
}

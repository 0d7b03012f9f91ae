/**
 * A shard with one row, which takes part in two-phase commit.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import type { TxnId } from "../../protocol/terms.ts";
import { show, typed } from "../design.ts";
import { type Entries, isDurable } from "../journal/journal.ts";

export const shard = rules().createMachine({
  id: "shard",
  initial: "free",
  context: { txn: "" },
  on: ignoring("durable tellVote decision timeOut"),
  states: {
    free: { on: { prepare: { target: "locked", actions: ["lockRow", "logVote"] } } },
    locked: {
      initial: "logging",
      on: {
        prepare: { actions: "refuse" },
        decision: { guard: "isHolder", target: "free", actions: ["showDecision", "unlockRow"] },
        timeOut: { guard: "mayAbortAlone", target: "free", actions: ["showDecision", "unlockRow"] },
      },
      states: {
        logging: {
          on: { durable: { guard: "isDurable", target: "prepared", actions: "showVote" } },
        },
        prepared: { on: { tellVote: { guard: "isHolder", actions: "sendVote" } } },
      },
    },
  },
  meta: guardsSay({
    isDurable: "A shard votes once its vote is durable (Gray and Lamport 2006, §3).",
    isHolder: "A shard answers for the transaction that holds its row (a choice of the model).",
    mayAbortAlone:
      "Never: a shard that has voted waits for the decision (Gray and Lamport 2006, §3).",
  }),
});

function rules() {
  return setup({
    // `txn`: the transaction that has locked the shard's row.
    types: typed<{ txn: TxnId }, Entries & { abort: boolean }>(),
    guards: {
      isDurable,
      isHolder: ({ context, event }) => context.txn === event.txn,
      mayAbortAlone: () => false,
    },
    actions: {
      lockRow: assign(({ event: { txn } }) => ({ txn })),
      logVote: emit(({ event: { txn } }) => ({ type: "note", txn })),
      refuse: emit(({ event: { txn } }) => ({ type: "refusal", txn })),
      showVote: show("vote", ({ context: { txn } }) => ({ txn, of: SHARDS })),
      sendVote: emit({ type: "vote" }),
      showDecision: show("decide", ({ context: { txn }, event: { abort } }) => ({ txn, abort })),
      unlockRow: assign({ txn: "" }),
    },
  });
}

/** The shards. Every transaction changes one row on each shard. */
export const SHARDS = ["s1", "s2"] as const;

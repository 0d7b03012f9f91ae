/**
 * The coordinator of one transaction in two-phase commit.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import { type NameSet, type TxnId, withNames } from "../../protocol/terms.ts";
import { show, typed } from "../design.ts";
import { type Entries, isDurable } from "../journal/journal.ts";
import { SHARDS } from "./shard.ts";

export const coordinator = rules().createMachine({
  id: "coordinator",
  initial: "preparing",
  context: { txn: "", asked: {}, votes: {} },
  on: ignoring("ask vote refusal giveUp decide durable tellDecision"),
  states: {
    preparing: {
      on: {
        ask: { guard: "isUnasked", actions: ["noteAsked", "sendPrepare"] },
        vote: { actions: "noteVote" },
        decide: { guard: "hasAllVotes", target: "deciding", actions: "logDecision" },
        refusal: { target: "aborted", actions: ["abort", "fail"] },
        giveUp: { target: "aborted", actions: ["abort", "fail"] },
      },
    },
    deciding: {
      on: { durable: { guard: "isDurable", target: "committed", actions: ["commit", "ack"] } },
    },
    committed: { on: { tellDecision: { actions: "sendCommit" } } },
    aborted: { on: { tellDecision: { actions: "sendAbort" } } },
  },
  meta: guardsSay({
    isUnasked: "Each shard is asked once (a choice of the model).",
    hasAllVotes: "A commit needs every shard to be prepared (Gray and Lamport 2006, §3).",
    isDurable:
      "A commit is announced only after the decision is durable (Gray and Lamport 2006, §3).",
  }),
});

function rules() {
  return setup({
    types: typed<{ txn: TxnId; asked: NameSet; votes: NameSet }, Entries & { shard: string }>(),
    guards: {
      isUnasked: ({ context, event }) => !(event.shard in context.asked),
      hasAllVotes: ({ context }) => SHARDS.every((shard) => shard in context.votes),
      isDurable,
    },
    actions: {
      noteAsked: assign(({ context: { asked }, event: { txn, shard } }) => {
        return { txn, asked: withNames(asked, shard) };
      }),
      sendPrepare: emit(({ event: { txn } }) => ({ type: "prepare", txn })),
      noteVote: assign(({ context, event }) => ({ votes: withNames(context.votes, event.from) })),
      logDecision: emit(({ context: { txn } }) => ({ type: "note", txn })),
      commit: show("decide", ({ context: { txn } }) => ({ txn })),
      ack: show("commit-acked", ({ context: { txn } }) => ({ txn })),
      abort: show("decide", ({ event: { txn } }) => ({ txn, abort: true })),
      fail: show("commit-failed", ({ event: { txn } }) => ({ txn })),
      sendCommit: emit(({ event: { txn } }) => ({ type: "decision", txn, abort: false })),
      sendAbort: emit(({ event: { txn } }) => ({ type: "decision", txn, abort: true })),
    },
  });
}

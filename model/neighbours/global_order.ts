/**
 * Several writers with a global order: a journal orders the transactions first, and then every
 * writer executes the transactions in that order. Source: Thomson and others, "Calvin" (SIGMOD
 * 2012), §3.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay } from "../protocol/chart.ts";
import type { TxnId } from "../protocol/terms.ts";
import { actorsOf, type Design, show, step, typed, type Workload } from "./design.ts";
import { type Copies, journalGroup } from "./journal/acceptor.ts";
import type { Entries } from "./journal/journal.ts";

export const executor = rules().createMachine({
  id: "executor",
  context: { own: [], executed: 0 },
  on: {
    submit: { guard: "isNew", actions: ["noteOwn", "sendToJournal"] },
    durable: { actions: ["executeInOrder", "ackOwn", "count"] },
  },
  meta: guardsSay({ isNew: "A transaction is submitted once (a choice of the model)." }),
});

type Executor = { own: TxnId[]; executed: number };

function rules() {
  return setup({
    types: typed<Executor, Entries>(),
    guards: { isNew: ({ context, event }) => !context.own.includes(event.txn) },
    actions: {
      noteOwn: assign(({ context, event }) => ({ own: [...context.own, event.txn] })),
      sendToJournal: emit(({ event: { txn, page } }) => ({ type: "commit", txn, page })),
      executeInOrder: show("txn-replay", (args) => dueIn(args)),
      ackOwn: show("commit-acked", (args) => {
        return dueIn(args).filter(({ txn }) => args.context.own.includes(txn));
      }),
      count: assign(({ event }) => ({ executed: event.entries.length })),
    },
  });
}

/** The transactions of the journal that a writer has yet to execute. */
export function dueIn({ context, event }: { context: Executor; event: Entries }) {
  return event.entries.slice(context.executed).map(({ txn }) => ({ txn }));
}

/** Assigns the n-th transaction (zero-based) to one of the two writers. */
export const writerOf = (nth: number): string => `w${nth % 2 + 1}`;

export function globalOrder({ updates, inWords }: Workload, size: Copies): Design {
  const group = journalGroup("journal", size);
  const writers = [0, 1].map(writerOf);
  const toJournal = { commit: "journal" };
  return {
    size: `${inWords}; two writers; ${group.size}`,
    header: group.header,
    shows: "log-append disk-write txn-replay commit-acked",
    actors: { ...actorsOf(writers, executor), ...group.actors },
    moves: [
      ...updates.map(({ txn, page }, nth) =>
        step(`${txn}.is.submitted`, writerOf(nth), { type: "submit", txn, page }, toJournal)
      ),
      ...group.moves,
      ...writers.map((one) => step(`${one}.executes`, "journal", "tellDurable", { durable: one })),
    ],
  };
}

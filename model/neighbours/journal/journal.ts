/**
 * A log replicated by a consensus group, without elections. The leader orders the entries, and an
 * entry is durable once a majority of the acceptors holds the entry. DSQL and the multi-writer
 * designs are built on this journal.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import type { Lsn, TxnId } from "../../protocol/terms.ts";
import { endOf, type Logged, show, typed } from "../design.ts";

/** The leader of a consensus group. An entry is appended by either a `commit` or a `note` event. */
export const journal = (quorum: number) =>
  rules(quorum).createMachine({
    id: "journal",
    context: { entries: [], held: {} },
    on: {
      commit: { actions: ["append", "showCommit"] },
      note: { actions: "append" },
      tellEntries: { actions: "sendEntries" },
      accepted: { actions: "noteHeld" },
      tellDurable: { actions: "sendDurable" },
    },
  });

/** A journal's message: all entries for an acceptor, or the durable entries for a waiting actor. */
export type Entries = { readonly entries: readonly Logged[] };

/** The state of a journal. `held` is the position that each acceptor has acknowledged. */
type Journal = Entries & { readonly held: Record<string, Lsn> };

function rules(quorum: number) {
  return setup({
    types: typed<Journal>(),
    actions: {
      append: assign(({ context: { entries }, event: { txn, page } }) => ({
        entries: [...entries, { lsn: endOf(entries) + 1n, txn, page }],
      })),
      showCommit: show(
        "log-append",
        ({ context }) => ({ ...context.entries.at(-1), commit: true }),
      ),
      sendEntries: emit(({ context: { entries } }) => ({ type: "accept", entries })),
      noteHeld: assign(({ context, event }) => ({
        held: { ...context.held, [event.from]: event.lsn },
      })),
      sendDurable: emit(({ context }) => ({
        type: "durable",
        entries: entriesOn(quorum, context),
      })),
    },
  });
}

/** The entries held by at least `copies` acceptors. */
export function entriesOn(copies: number, { entries, held }: Journal): Logged[] {
  const holders = (lsn: Lsn) => Object.values(held).filter((upto) => upto >= lsn);
  return entries.filter(({ lsn }) => holders(lsn).length >= copies);
}

/** A guard that checks whether the waiting actor's own entry is durable. */
export function isDurable({ context, event }: { context: { txn: TxnId }; event: Entries }) {
  return event.entries.some(({ txn }) => txn === context.txn);
}

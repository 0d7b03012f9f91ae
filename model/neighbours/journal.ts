/**
 * A log replicated by a consensus group, without elections. The leader orders the entries, and an
 * entry is durable once a majority of the acceptors holds the entry. DSQL and the multi-writer
 * designs are built on this journal.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { plural } from "../bounded_system.ts";
import { type Lsn, NO_LSN, type TxnId } from "../terms.ts";
import { actorsOf, endOf, guardsSay, type Logged, show, step, typed } from "./design.ts";

/** A journal's message: all entries for an acceptor, or the durable entries for a waiting actor. */
export type Entries = { readonly entries: readonly Logged[] };

/** The state of a journal. `held` is the position that each acceptor has acknowledged. */
type Journal = Entries & { readonly held: Record<string, Lsn> };

/** The entries held by at least `copies` acceptors. */
export function entriesOn(copies: number, { entries, held }: Journal): Logged[] {
  const holders = (lsn: Lsn) => Object.values(held).filter((upto) => upto >= lsn);
  return entries.filter(({ lsn }) => holders(lsn).length >= copies);
}

/** A guard that checks whether the waiting actor's own entry is durable. */
export function isDurable({ context, event }: { context: { txn: TxnId }; event: Entries }) {
  return event.entries.some(({ txn }) => txn === context.txn);
}

/** The leader of a consensus group. An entry is appended by either a `commit` or a `note` event. */
export const journal = (quorum: number) =>
  setup({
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
  }).createMachine({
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

/** An acceptor, which stores one replica of a journal. */
const acceptor = setup({
  types: typed<{ upto: Lsn }, Entries>(),
  guards: { isNews: ({ context, event }) => endOf(event.entries) > context.upto },
  actions: {
    keep: assign(({ event }) => ({ upto: endOf(event.entries) })),
    showWrite: show("disk-write", ({ context }) => ({ what: "redo", lsn: context.upto })),
    sendAccepted: emit(({ context }) => ({ type: "accepted", lsn: context.upto })),
  },
}).createMachine({
  id: "acceptor",
  meta: guardsSay({ isNews: "A copy writes only what it lacks (a choice of the model)." }),
  context: { upto: NO_LSN },
  on: { accept: { guard: "isNews", actions: ["keep", "showWrite", "sendAccepted"] } },
});

/** The number of acceptors in each journal of a design. */
export type Copies = { readonly copies: 1 | 3 };

/** The actors and moves of one journal. Acceptors are named after their AZ, as in `journal-a`. */
export function journalGroup(name: string, { copies }: Copies) {
  const nodes = ["a", "b", "c"].slice(0, copies).map((az) => `${name}-${az}`);
  const quorum = Math.floor(copies / 2) + 1;
  return {
    size: `a journal on ${plural(copies, "disk")}`,
    header: [{ kind: "disks", nodes, quorum }],
    actors: { [name]: journal(quorum), ...actorsOf(nodes, acceptor) },
    moves: nodes.map((copy) =>
      step(`${copy}.stores`, name, "tellEntries", { accept: copy, accepted: name })
    ),
  };
}

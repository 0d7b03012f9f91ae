/**
 * A log that a consensus group keeps, without its elections: the leader gives each entry its place,
 * and the entry is durable once a majority of the copies has it. DSQL and the designs with several
 * writers are built on it.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { plural } from "../bounded_system.ts";
import { type Lsn, NO_LSN, type TxnId } from "../terms.ts";
import { actorsOf, endOf, guardsSay, type Logged, show, step, typed } from "./design.ts";

/** What a journal sends: all its entries to a copy, and the durable ones to whoever waits. */
export type Entries = { readonly entries: readonly Logged[] };

/** `held`: up to where each copy has said that it holds the entries. */
type Journal = Entries & { readonly held: Record<string, Lsn> };

/** The entries that at least so many copies hold. */
export function entriesOn(copies: number, { entries, held }: Journal): Logged[] {
  const holders = (lsn: Lsn) => Object.values(held).filter((upto) => upto >= lsn);
  return entries.filter(({ lsn }) => holders(lsn).length >= copies);
}

/** The guard of whoever waits for its own entry: is it among those that are durable? */
export function isDurable({ context, event }: { context: { txn: TxnId }; event: Entries }) {
  return event.entries.some(({ txn }) => txn === context.txn);
}

/** The leader of a group. An entry is `commit`ted, or only `note`d. */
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

/** A copy of a journal. */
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

/** How many copies each journal of a design has. */
export type Copies = { readonly copies: 1 | 3 };

/** The part of a design that one journal is. Its copies are named after their AZ: `journal-a`. */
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

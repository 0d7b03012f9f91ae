/**
 * The acceptors of a journal, and the consensus group that they form with the leader.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { plural } from "../../search/bounded_system.ts";
import { guardsSay } from "../../protocol/chart.ts";
import { type Lsn, NO_LSN } from "../../protocol/terms.ts";
import { actorsOf, endOf, show, step, typed } from "../design.ts";
import { type Entries, journal } from "./journal.ts";

/** An acceptor, which stores one replica of a journal. */
export const acceptor = rules().createMachine({
  id: "acceptor",
  context: { upto: NO_LSN },
  on: { accept: { guard: "isNews", actions: ["keep", "showWrite", "sendAccepted"] } },
  meta: guardsSay({ isNews: "An acceptor writes only new entries (a choice of the model)." }),
});

/** The number of acceptors in each journal of a design. */
export type Copies = { readonly copies: 1 | 3 };

function rules() {
  return setup({
    types: typed<{ upto: Lsn }, Entries>(),
    guards: { isNews: ({ context, event }) => endOf(event.entries) > context.upto },
    actions: {
      keep: assign(({ event }) => ({ upto: endOf(event.entries) })),
      showWrite: show("disk-write", ({ context }) => ({ what: "redo", lsn: context.upto })),
      sendAccepted: emit(({ context }) => ({ type: "accepted", lsn: context.upto })),
    },
  });
}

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

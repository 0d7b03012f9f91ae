/**
 * Write forwarding in a global database. Source: User Guide (Write forwarding).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import { type Lsn, NO_LSN } from "../../protocol/terms.ts";
import { show, typed } from "../design.ts";

/** A client of a secondary Region that forwards its writes to the primary. */
export const session = rules().createMachine({
  id: "session",
  initial: "idle",
  context: { own: NO_LSN, needs: NO_LSN },
  on: ignoring("forward committed query applied"),
  states: {
    idle: {
      on: {
        forward: { actions: "sendToPrimary" },
        committed: { actions: "noteOwn" },
        query: { target: "waiting", actions: ["noteNeeds", "showQuery"] },
      },
    },
    waiting: { on: { applied: { guard: "hasEnough", target: "idle", actions: "answer" } } },
  },
  meta: guardsSay({
    hasEnough:
      "A query waits until its Region has every commit that the query must see (User Guide: Write forwarding).",
  }),
});

type Query = { session: string; consistency: "eventual" | "session" | "global" };

function rules() {
  return setup({
    // `own`: the session's last forwarded commit. `needs`: the LSN that the open query waits for.
    types: typed<{ own: Lsn; needs: Lsn }, Query>(),
    guards: { hasEnough: ({ context, event }) => event.lsn >= context.needs },
    actions: {
      sendToPrimary: emit(({ event }) => ({ ...event, type: "commit" })),
      noteOwn: assign(({ event }) => ({ own: event.lsn })),
      noteNeeds: assign(({ context, event }) => ({
        needs: { eventual: NO_LSN, session: context.own, global: event.lsn }[event.consistency],
      })),
      showQuery: show("query", ({ event: { session, consistency } }) => ({ session, consistency })),
      answer: show("query-answered", ({ event: { session, from } }) => ({ session, node: from })),
    },
  });
}

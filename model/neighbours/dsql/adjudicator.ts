/**
 * The adjudicator of Aurora DSQL. Source: AWS blog (DSQL, part 3); Marc Bowes, "The Adjudicator".
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay } from "../../protocol/chart.ts";
import { endOf, typed, type Update } from "../design.ts";
import type { AsOf } from "./processor.ts";

/**
 * The adjudicator lets the first of two conflicting writers commit. In this model, the adjudicator
 * also assigns snapshot times, which DSQL takes from synchronized clocks.
 */
export const adjudicator = rules().createMachine({
  id: "adjudicator",
  context: { commits: [] },
  on: {
    tellTime: { actions: "sendTime" },
    request: [
      { guard: "isFirstCommitter", actions: ["noteWrite", "sendToJournal"] },
      { actions: "sendConflict" },
    ],
  },
  meta: guardsSay({
    isFirstCommitter: "No commit has written the row since the snapshot (AWS blog: DSQL, part 3).",
  }),
});

function rules() {
  return setup({
    types: typed<{ commits: Update[] }, AsOf>(),
    guards: {
      isFirstCommitter: ({ context, event }) =>
        context.commits.slice(Number(event.at)).every(({ page }) => page !== event.page),
    },
    actions: {
      sendTime: emit(({ context, event }) => ({
        ...event,
        type: "begin",
        at: endOf(context.commits),
      })),
      noteWrite: assign(({ context, event: { txn, page } }) => ({
        commits: [...context.commits, { txn, page }],
      })),
      sendToJournal: emit(({ event: { txn, page } }) => ({ type: "commit", txn, page })),
      sendConflict: emit({ type: "conflict" }),
    },
  });
}

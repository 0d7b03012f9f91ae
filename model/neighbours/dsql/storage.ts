/**
 * The storage of Aurora DSQL. Source: AWS blog (DSQL, part 4).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay } from "../../protocol/chart.ts";
import { NO_LSN } from "../../protocol/terms.ts";
import { endOf, show, typed } from "../design.ts";
import type { Entries } from "../journal/journal.ts";
import type { AsOf } from "./processor.ts";

/** DSQL storage follows the journal, and does not need to be durable. */
export const storage = rules().createMachine({
  id: "storage",
  context: { entries: [] },
  on: {
    durable: { actions: ["showApplied", "keepVersions"] },
    read: { guard: "isCaughtUp", actions: "sendRow" },
  },
  meta: guardsSay({
    isCaughtUp:
      "A read waits until storage has the journal up to its time (AWS blog: DSQL, part 4).",
  }),
});

function rules() {
  return setup({
    types: typed<Entries, Entries & AsOf>(),
    guards: { isCaughtUp: ({ context, event }) => endOf(context.entries) >= event.at },
    actions: {
      showApplied: show("txn-replay", ({ context, event }) => {
        return event.entries.slice(context.entries.length).map(({ txn }) => ({ txn }));
      }),
      keepVersions: assign(({ event: { entries } }) => ({ entries })),
      sendRow: emit(({ context, event: { page, at } }) => {
        const version = context.entries.findLast((one) => one.page === page && one.lsn <= at);
        return { type: "row", page, lsn: version?.lsn ?? NO_LSN };
      }),
    },
  });
}

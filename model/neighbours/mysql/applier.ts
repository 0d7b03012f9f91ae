/**
 * A MySQL replica that follows the binlog. Source: S17 §6.1.4; MySQL documentation (Replication).
 *
 * @module
 */
import { assign, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import { type Lsn, omit, type PageId } from "../../protocol/terms.ts";
import { type Logged, show, typed } from "../design.ts";

/**
 * A binlog replica re-executes each commit with its own writes. No commit waits for the replica.
 */
export const applier = rules().createMachine({
  id: "applier",
  initial: "following",
  context: { relayed: [], done: 0, dirty: {} },
  on: ignoring("receive execute writePage promote"),
  states: {
    following: {
      on: {
        receive: { actions: "keepInRelayLog" },
        execute: { guard: "isBehind", actions: ["executeNext", "writeRedo", "changePage"] },
        writePage: { guard: "isDirty", actions: ["writeTwice", "markClean"] },
        promote: { guard: "isDrained", target: "promoted", actions: "showTakeover" },
      },
    },
    promoted: {},
  },
  meta: guardsSay({
    isBehind: "Only commits in the relay log are executed (MySQL: Replication).",
    isDirty: "Only a changed page is written (a choice of the model).",
    isDrained: "A replica executes its relay log before it takes over (MySQL: Replication).",
  }),
});

/**
 * A binlog replica's state. `relayed` is the relay log, and `dirty` has the LSN of each dirty page.
 */
type Replica = { relayed: Logged[]; done: number; dirty: Record<PageId, Lsn> };

function rules() {
  return setup({
    types: typed<Replica, { commits: Logged[] }>(),
    guards: {
      isBehind: ({ context }) => context.done < context.relayed.length,
      isDirty: ({ context, event }) => event.page in context.dirty,
      isDrained: ({ context }) => context.done === context.relayed.length,
    },
    actions: {
      keepInRelayLog: assign(({ event }) => ({ relayed: event.commits })),
      executeNext: show("txn-replay", ({ context }) => ({ txn: next(context).txn })),
      writeRedo: show("disk-write", ({ context }) => ({ what: "redo", lsn: next(context).lsn })),
      changePage: assign(({ context }) => ({
        done: context.done + 1,
        dirty: { ...context.dirty, [next(context).page]: next(context).lsn - 1n },
      })),
      writeTwice: show("disk-write", ({ context, event: { page } }) => {
        return ["double-write", "page"].map((what) => ({ what, lsn: context.dirty[page], page }));
      }),
      markClean: assign(({ context, event }) => ({ dirty: omit(context.dirty, event.page) })),
      showTakeover: show("takeover"),
    },
  });
}

const next = ({ relayed, done }: Replica) => relayed[done]!;

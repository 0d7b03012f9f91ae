/**
 * The versions of one row in PostgreSQL, modelled apart from the server. Source: PostgreSQL
 * documentation (Concurrency Control; Routine Vacuuming).
 *
 * @module
 */
import { assign, setup } from "xstate";
import { guardsSay } from "../../protocol/chart.ts";
import { type Lsn, NO_LSN, omit } from "../../protocol/terms.ts";
import { type Design, show, step, typed, type Workload } from "../design.ts";

/**
 * The versions of row x. An update adds a version, named by its commit LSN. A snapshot reads the
 * latest earlier version. Vacuum removes the oldest version once no snapshot can read that version.
 */
export const heap = rules().createMachine({
  id: "heap",
  context: { versions: [NO_LSN], snapshots: {} },
  on: {
    update: { guard: "isNext", actions: ["addVersion", "showCommit"] },
    begin: { guard: "isIdle", actions: ["takeSnapshot", "showSnapshot"] },
    read: { guard: "isOpen", actions: "showRow" },
    end: { guard: "isOpen", actions: "forget" },
    vacuum: { guard: "isDead", actions: ["showRemoval", "removeOldest"] },
  },
  meta: guardsSay({
    isNext: "Updates of the row commit one after the other (a choice of the model).",
    isIdle: "A reader has one transaction at a time (a choice of the model).",
    isOpen: "A transaction reads between its begin and its end (a choice of the model).",
    isDead:
      "A version is removed only when every snapshot sees a later one (PostgreSQL: Routine Vacuuming).",
  }),
});

function rules() {
  return setup({
    types: typed<{ versions: Lsn[]; snapshots: Record<string, Lsn> }>(),
    guards: {
      isNext: ({ context, event }) => event.lsn === context.versions.at(-1)! + 1n,
      isIdle: ({ context, event }) => !(event.txn in context.snapshots),
      isOpen: ({ context, event }) => event.txn in context.snapshots,
      isDead: ({ context: { versions: [, successor], snapshots } }) =>
        successor !== undefined && Object.values(snapshots).every((at) => at >= successor),
    },
    actions: {
      addVersion: assign(({ context, event }) => ({ versions: [...context.versions, event.lsn] })),
      showCommit: show(
        "log-append",
        ({ event: { txn, lsn } }) => ({ lsn, txn, page: "x", commit: true }),
      ),
      takeSnapshot: assign(({ context: { snapshots, versions }, event }) => ({
        snapshots: { ...snapshots, [event.txn]: versions.at(-1)! },
      })),
      showSnapshot: show("txn-snapshot", ({ context, event: { txn } }) => {
        return { txn, at: context.snapshots[txn] };
      }),
      showRow: show("row-read", ({ context: { versions, snapshots }, event: { txn } }) => {
        return { txn, page: "x", lsn: versions.findLast((version) => version <= snapshots[txn]!) };
      }),
      forget: assign(({ context, event }) => ({ snapshots: omit(context.snapshots, event.txn) })),
      showRemoval: show("vacuum", ({ context }) => ({ page: "x", lsn: context.versions[0] })),
      removeOldest: assign(({ context }) => ({ versions: context.versions.slice(1) })),
    },
  });
}

export const vacuum = ({ updates, inWords }: Workload): Design => ({
  size: `${inWords}; two readers that begin again and again`,
  shows: "log-append txn-snapshot row-read vacuum",
  actors: { heap },
  moves: [
    ...updates.map(({ txn }, nth) =>
      step(`${txn}.commits`, "heap", { type: "update", txn, lsn: BigInt(nth + 1) })
    ),
    ...["R1", "R2"].flatMap((txn) =>
      ["begin", "read", "end"].map((type) => step(`${txn}.${type}s`, "heap", { type, txn }))
    ),
    step("vacuum.removes.a.version", "heap", "vacuum"),
  ],
});

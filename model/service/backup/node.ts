/**
 * A simplified segment for the backup model. The segment stages its log in the backup store, and
 * then garbage-collects the log. Source: S17 §3.3 (steps 6 and 7), S18 §2.1.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay } from "../../protocol/chart.ts";
import { type Lsn, NO_LSN, type RedoRecord } from "../../protocol/terms.ts";

/** The machine of a segment. */
export const node = rules().createMachine({
  id: "node",
  context: { log: [], staged: NO_LSN, collected: NO_LSN },
  on: {
    store: { actions: "append" },
    stage: { guard: "isAhead", actions: ["sendLog", "noteStaged"] },
    collect: { guard: "isStaged", actions: "noteCollected" },
  },
  meta: guardsSay({
    isAhead: "Each record is staged once (a choice of the model).",
    isStaged: "A record is collected only once it is in the backup (S18 §2.1).",
  }),
});

/** The state of a segment in the backup model. */
export interface NodeContext {
  /** Every record received. Garbage collection only advances `collected`. */
  readonly log: readonly RedoRecord[];
  /** The log is staged up to this LSN. */
  readonly staged: Lsn;
  /** The log is garbage-collected up to this LSN. */
  readonly collected: Lsn;
}

/** A segment stores records of the writer, and stages or collects its whole log. */
export type NodeEvent =
  | { readonly type: "store"; readonly records: readonly RedoRecord[] }
  | { readonly type: "stage" | "collect" };

function rules() {
  return setup({
    types: { context: {} as NodeContext, events: {} as NodeEvent },
    guards: {
      isAhead: ({ context }) => endOf(context) > context.staged,
      isStaged: ({ context }) => endOf(context) <= context.staged,
    },
    actions: {
      append: assign(({ context: { log }, event }) =>
        event.type === "store" ? { log: [...log, ...event.records] } : {}
      ),
      sendLog: emit(({ context }) => ({
        type: "staged",
        pg: context.log[0]!.pg,
        upto: endOf(context),
        records: context.log.filter(({ lsn }) => lsn > context.staged && lsn > context.collected),
      })),
      noteStaged: assign(({ context }) => ({ staged: endOf(context) })),
      noteCollected: assign(({ context }) => ({ collected: endOf(context) })),
    },
  });
}

const endOf = ({ log }: NodeContext): Lsn => log.at(-1)?.lsn ?? NO_LSN;

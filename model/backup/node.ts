/**
 * A segment, as far as backups see it: it stages its log in the backup store, and collects it.
 * Source: S17 §3.3 (steps 6 and 7), S18 §2.1.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { type Lsn, NO_LSN, type RedoRecord } from "../terms.ts";

/** What a segment knows of its log: it holds all records of its group that it did not collect. */
export interface NodeContext {
  /** Its log is staged up to this LSN. */
  readonly staged: Lsn;
  /** Its log is collected up to this LSN. */
  readonly collected: Lsn;
}

/** What a segment does, up to the end of `log`: a write is on all segments of its group at once. */
export interface NodeEvent {
  readonly type: "stage" | "collect";
  readonly log: readonly RedoRecord[];
}

const endOf = ({ log }: NodeEvent): Lsn => log.at(-1)?.lsn ?? NO_LSN;

/** The machine of a segment. */
export const node = setup({
  types: { context: {} as NodeContext, events: {} as NodeEvent },
  guards: {
    isAhead: ({ context, event }) => endOf(event) > context.staged,
    isStaged: ({ context, event }) => endOf(event) <= context.staged,
  },
  actions: {
    sendLog: emit(({ context: { staged, collected }, event }) => ({
      type: "staged",
      pg: event.log[0]!.pg,
      upto: endOf(event),
      records: event.log.filter(({ lsn }) => lsn > staged && lsn > collected),
    })),
    noteStaged: assign(({ event }) => ({ staged: endOf(event) })),
    noteCollected: assign(({ event }) => ({ collected: endOf(event) })),
  },
}).createMachine({
  id: "node",
  meta: {
    guards: {
      isAhead: "Only what is not staged yet is staged (a choice of the model).",
      isStaged: "A record is collected only once it is in the backup (S18 §2.1).",
    },
  },
  context: { staged: NO_LSN, collected: NO_LSN },
  on: {
    stage: { guard: "isAhead", actions: ["sendLog", "noteStaged"] },
    collect: { guard: "isStaged", actions: "noteCollected" },
  },
});

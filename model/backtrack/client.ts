/**
 * A client: one transaction after the other, over a connection that a backtrack closes. Source: User
 * Guide (Backtracking an Aurora DB cluster).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import type { TxnId } from "../terms.ts";
import type { MtrPlan, TransactionPlan } from "./history.ts";

export interface ClientContext {
  /** Index of its transaction in the workload: of the open one, or of the next. */
  readonly at: number;
  /** How many mini-transactions of that are written. */
  readonly written: number;
  /** Is a transaction open? */
  readonly isOpen: boolean;
  /** The transaction that a backtrack cut off, until the client is connected again. */
  readonly dropped?: TxnId | undefined;
  /** The transactions whose commit was acknowledged. */
  readonly committed: readonly TxnId[];
}

type ClientEvent = { readonly type: "begin" | "write" | "disconnect" | "connect" };

/** The name of a transaction, by its index in the workload. */
function transactionName(at: number): TxnId {
  return `T${at + 1}`;
}

/** The transactions that a backtrack cuts off. The client may know of it before the volume is open. */
export function openTransactions({ at, isOpen, dropped }: ClientContext): TxnId[] {
  return dropped !== undefined ? [dropped] : isOpen ? [transactionName(at)] : [];
}

/** The next mini-transaction of the open transaction; undefined without one. */
export function nextMtrPlan(
  { at, written, isOpen }: ClientContext,
  workload: readonly TransactionPlan[],
): MtrPlan | undefined {
  const pages = workload[at]?.[written];
  if (!isOpen || pages === undefined) return undefined;
  return { txn: transactionName(at), pages, commits: written === workload[at]!.length - 1 };
}

/** The machine of a client with a workload. A transaction that is cut off is not begun again. */
export const client = (workload: readonly TransactionPlan[]) =>
  setup({
    types: { context: {} as ClientContext, events: {} as ClientEvent },
    guards: {
      isIdle: ({ context: { at, isOpen } }) => !isOpen && at < workload.length,
      isBusy: ({ context: { isOpen } }) => isOpen,
    },
    actions: {
      open: assign({ isOpen: true }),
      advance: assign(({ context }) => {
        const { at, written, committed } = context;
        return nextMtrPlan(context, workload)!.commits
          ? {
            at: at + 1,
            written: 0,
            isOpen: false,
            committed: [...committed, transactionName(at)],
          }
          : { written: written + 1 };
      }),
      drop: assign(({ context: { at, isOpen } }) =>
        isOpen ? { at: at + 1, written: 0, isOpen: false, dropped: transactionName(at) } : {}
      ),
      sendMtr: emit(({ context }) => ({ type: "write", batch: nextMtrPlan(context, workload) })),
      sendAbort: emit(({ context }) => ({ type: "abort", txns: openTransactions(context) })),
      forgetDropped: assign({ dropped: undefined }),
    },
  }).createMachine({
    id: "client",
    meta: {
      guards: {
        isIdle:
          "The client runs the transactions of the scope one at a time (a bound of the model).",
        isBusy: "The client must be in a transaction (a choice of the model).",
      },
    },
    context: { at: 0, written: 0, isOpen: false, committed: [] },
    on: {
      begin: { guard: "isIdle", actions: "open" },
      write: { guard: "isBusy", actions: ["sendMtr", "advance"] },
      disconnect: { actions: "drop" },
      connect: { actions: ["sendAbort", "forgetDropped"] },
    },
  });

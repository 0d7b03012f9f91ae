/**
 * The publisher of logical replication. Source: PostgreSQL documentation (Logical Decoding).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay } from "../../protocol/chart.ts";
import { type Lsn, maxLsn, minLsn, NO_LSN, type TxnId } from "../../protocol/terms.ts";
import { endOf, show, typed } from "../design.ts";

/**
 * The publisher decodes its WAL, buffers changes until commit, and retains the WAL that its slot
 * needs.
 */
export const publisher = rules().createMachine({
  id: "publisher",
  context: { wal: [], recycled: NO_LSN, decoded: NO_LSN, buffer: [], restart: NO_LSN },
  on: {
    change: { guard: "isNew", actions: ["log", "showRecord"] },
    commit: { guard: "isOpen", actions: ["log", "showRecord"] },
    decode: [
      { guard: "isAtChange", actions: "holdBack" },
      { guard: "isAtCommit", actions: ["sendTransaction", "dropSent"] },
    ],
    confirm: { actions: "advanceSlot" },
    reconnect: { actions: "beginAgain" },
    recycle: { actions: "recycleWal" },
  },
  meta: guardsSay({
    isNew: "A transaction changes one row, once (a choice of the model).",
    isOpen: "A transaction commits once, after its change (a choice of the model).",
    isAtChange: "A change is held back until its commit (PostgreSQL: Logical Decoding).",
    isAtCommit: "A transaction is sent at its commit record (PostgreSQL: Logical Decoding).",
  }),
});

interface Publisher {
  /** The WAL: changes, and commits (no `page`). Records up to `recycled` can no longer be read. */
  readonly wal: readonly { readonly txn: TxnId; readonly page?: string }[];
  readonly recycled: Lsn;
  readonly decoded: Lsn;
  /** The reorder buffer: the transaction of each change that was decoded and is not sent yet. */
  readonly buffer: readonly TxnId[];
  /** The restart LSN of the replication slot. Decoding resumes above this LSN. */
  readonly restart: Lsn;
}

function rules() {
  return setup({
    types: typed<Publisher>(),
    guards: {
      isNew: ({ context, event }) => recordsOf(context, event.txn).length === 0,
      isOpen: ({ context, event }) => recordsOf(context, event.txn).length === 1,
      isAtChange: ({ context }) => nextRecord(context)?.page !== undefined,
      isAtCommit: ({ context }) => nextRecord(context) !== undefined,
    },
    actions: {
      log: assign(({ context, event: { txn, page } }) => ({
        wal: [...context.wal, { txn, page }],
      })),
      showRecord: show("log-append", ({ context, event: { type, txn, page } }) => {
        return { lsn: endOf(context.wal), txn, page, commit: type === "commit" };
      }),
      holdBack: assign(({ context }) => ({
        buffer: [...context.buffer, nextRecord(context)!.txn],
        decoded: context.decoded + 1n,
      })),
      sendTransaction: emit(({ context }) => {
        const { txn } = nextRecord(context)!;
        const changes = context.buffer.filter((held) => held === txn).length;
        return { type: "transaction", txn, changes, lsn: context.decoded + 1n };
      }),
      dropSent: assign(({ context }) => ({
        buffer: context.buffer.filter((held) => held !== nextRecord(context)!.txn),
        decoded: context.decoded + 1n,
      })),
      advanceSlot: assign(({ context, event }) => ({ restart: restartPoint(context, event.lsn) })),
      beginAgain: assign(({ context: { restart, recycled } }) => ({
        decoded: maxLsn(restart, recycled),
        buffer: [],
      })),
      recycleWal: assign(({ context }) => ({ recycled: context.restart })),
    },
  });
}

const recordsOf = ({ wal }: Publisher, of: TxnId) => wal.filter(({ txn }) => txn === of);

const nextRecord = ({ wal, decoded }: Publisher) => wal[Number(decoded)];

/** The LSN below the first change of any transaction that has not committed up to `confirmed`. */
function restartPoint({ wal }: Publisher, confirmed: Lsn): Lsn {
  const sent = wal.slice(0, Number(confirmed));
  const isCommitted = (txn: TxnId) => sent.some((one) => one.txn === txn && !one.page);
  return minLsn(confirmed, ...sent.flatMap(({ txn }, nth) => isCommitted(txn) ? [] : BigInt(nth)));
}

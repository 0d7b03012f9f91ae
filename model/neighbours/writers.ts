/**
 * Three ways to have several writers: locks, two-phase commit, and a global order.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { ignoring, plural } from "../bounded_system.ts";
import { type Lsn, maxLsn, type NameSet, NO_LSN, omit, type TxnId, withNames } from "../terms.ts";
import type { Design, Update, Workload } from "./design.ts";
import { actorsOf, guardsSay, show, step, typed } from "./design.ts";
import { type Copies, type Entries, isDurable, journalGroup } from "./journal.ts";

// Shared storage with a lock manager. Before changing a row, a writer acquires the row's lock
// together with the latest version. The writer holds the lock until its commit is durable.

export const manager = setup({
  // `latest`: the last commit known to the lock manager.
  types: typed<{ holders: Record<string, TxnId>; latest: Lsn }>(),
  guards: { isFree: ({ context, event }) => !(event.page in context.holders) },
  actions: {
    handOut: assign(({ context: { holders }, event }) => ({
      holders: { ...holders, [event.page]: event.txn },
    })),
    sendGrant: emit(({ context }) => ({ type: "granted", lsn: context.latest })),
    release: assign(({ context: { holders, latest }, event: { page, lsn } }) => ({
      holders: omit(holders, page),
      latest: maxLsn(lsn, latest),
    })),
  },
}).createMachine({
  id: "manager",
  meta: guardsSay({
    isFree: "A lock has one holder at a time (Gray and Reuter, Transaction Processing, chapter 8).",
  }),
  context: { holders: {}, latest: NO_LSN },
  on: {
    // A blocked lock request waits, and waiting requests may be granted in any order.
    lock: { guard: "isFree", actions: ["handOut", "sendGrant"] },
    unlock: { actions: "release" },
  },
});

const locker = setup({
  types: typed<Update, Entries>(),
  guards: { isDurable },
  actions: {
    noteUpdate: assign(({ event: { txn, page } }) => ({ txn, page })),
    sendLock: emit(({ context }) => ({ type: "lock", ...context })),
    showSnapshot: show("txn-snapshot", ({ context: { txn }, event }) => ({ txn, at: event.lsn })),
    sendCommit: emit(({ context }) => ({ type: "commit", ...context })),
    showAck: show("commit-acked", ({ context: { txn } }) => ({ txn })),
    sendUnlock: emit(({ context, event }) => ({
      type: "unlock",
      ...event.entries.find(({ txn }) => txn === context.txn),
    })),
  },
}).createMachine({
  id: "locker",
  meta: guardsSay({
    isDurable:
      "A lock is kept until the commit is durable (Gray and Reuter, Transaction Processing, chapter 7).",
  }),
  initial: "idle",
  context: { txn: "", page: "" },
  on: ignoring("begin ask granted write durable"),
  states: {
    idle: { on: { begin: { target: "waiting", actions: "noteUpdate" } } },
    waiting: {
      on: { ask: { actions: "sendLock" }, granted: { target: "holding", actions: "showSnapshot" } },
    },
    holding: { on: { write: { target: "committing", actions: "sendCommit" } } },
    committing: {
      on: {
        durable: { guard: "isDurable", target: "committed", actions: ["showAck", "sendUnlock"] },
      },
    },
    committed: {},
  },
});

export function locks({ updates, inWords }: Workload, size: Copies): Design {
  const group = journalGroup("journal", size);
  return {
    size: `${inWords}, each on a writer of its own; ${group.size}`,
    header: group.header,
    shows: "txn-snapshot log-append disk-write commit-acked",
    actors: { ...actorsOf(updates.map(({ txn }) => txn), locker), manager, ...group.actors },
    moves: [
      ...updates.flatMap(({ txn, page }) => [
        step(`${txn}.asks.for.the.lock`, txn, { type: "begin", txn, page }),
        step(`${txn}.gets.the.lock`, txn, "ask", { lock: "manager", granted: txn }),
        step(`${txn}.writes`, txn, "write", { commit: "journal" }),
        step(`${txn}.hears.of.its.commit`, "journal", "tellDurable", {
          durable: txn,
          unlock: "manager",
        }),
      ]),
      ...group.moves,
    ],
  };
}

// Two-phase commit over consensus groups. Each shard makes its vote durable in its own journal, and
// the coordinator does the same with its decision. A shard whose row is locked votes no. Source:
// Gray and Lamport, "Consensus on Transaction Commit" (2006), §3.

/** The shards. Every transaction changes one row on each shard. */
export const SHARDS = ["s1", "s2"] as const;

export const coordinator = setup({
  types: typed<{ txn: TxnId; asked: NameSet; votes: NameSet }, Entries & { shard: string }>(),
  guards: {
    isUnasked: ({ context, event }) => !(event.shard in context.asked),
    hasAllVotes: ({ context }) => SHARDS.every((shard) => shard in context.votes),
    isDurable,
  },
  actions: {
    noteAsked: assign(({ context: { asked }, event: { txn, shard } }) => {
      return { txn, asked: withNames(asked, shard) };
    }),
    sendPrepare: emit(({ event: { txn } }) => ({ type: "prepare", txn })),
    noteVote: assign(({ context, event }) => ({ votes: withNames(context.votes, event.from) })),
    logDecision: emit(({ context: { txn } }) => ({ type: "note", txn })),
    commit: show("decide", ({ context: { txn } }) => ({ txn })),
    ack: show("commit-acked", ({ context: { txn } }) => ({ txn })),
    abort: show("decide", ({ event: { txn } }) => ({ txn, abort: true })),
    fail: show("commit-failed", ({ event: { txn } }) => ({ txn })),
    sendCommit: emit(({ event: { txn } }) => ({ type: "decision", txn, abort: false })),
    sendAbort: emit(({ event: { txn } }) => ({ type: "decision", txn, abort: true })),
  },
}).createMachine({
  id: "coordinator",
  meta: guardsSay({
    isUnasked: "Each shard is asked once (a choice of the model).",
    hasAllVotes: "A commit needs every shard to be prepared (Gray and Lamport 2006, §3).",
    isDurable: "Nobody hears of a commit before it is durable (Gray and Lamport 2006, §3).",
  }),
  initial: "preparing",
  context: { txn: "", asked: {}, votes: {} },
  on: ignoring("ask vote refusal giveUp decide durable tellDecision"),
  states: {
    preparing: {
      on: {
        ask: { guard: "isUnasked", actions: ["noteAsked", "sendPrepare"] },
        vote: { actions: "noteVote" },
        decide: { guard: "hasAllVotes", target: "deciding", actions: "logDecision" },
        refusal: { target: "aborted", actions: ["abort", "fail"] },
        giveUp: { target: "aborted", actions: ["abort", "fail"] },
      },
    },
    deciding: {
      on: { durable: { guard: "isDurable", target: "committed", actions: ["commit", "ack"] } },
    },
    committed: { on: { tellDecision: { actions: "sendCommit" } } },
    aborted: { on: { tellDecision: { actions: "sendAbort" } } },
  },
});

export const shard = setup({
  // `txn`: the transaction that has locked the shard's row.
  types: typed<{ txn: TxnId }, Entries & { abort: boolean }>(),
  guards: {
    isDurable,
    isHolder: ({ context, event }) => context.txn === event.txn,
    mayAbortAlone: () => false,
  },
  actions: {
    lockRow: assign(({ event: { txn } }) => ({ txn })),
    logVote: emit(({ event: { txn } }) => ({ type: "note", txn })),
    refuse: emit(({ event: { txn } }) => ({ type: "refusal", txn })),
    showVote: show("vote", ({ context: { txn } }) => ({ txn, of: SHARDS })),
    sendVote: emit({ type: "vote" }),
    showDecision: show("decide", ({ context: { txn }, event: { abort } }) => ({ txn, abort })),
    unlockRow: assign({ txn: "" }),
  },
}).createMachine({
  id: "shard",
  meta: guardsSay({
    isDurable: "A shard votes once its vote is durable (Gray and Lamport 2006, §3).",
    isHolder: "A shard answers for the transaction that holds its row (a choice of the model).",
    mayAbortAlone:
      "Never: a shard that has voted waits for the decision (Gray and Lamport 2006, §3).",
  }),
  initial: "free",
  context: { txn: "" },
  on: ignoring("durable tellVote decision timeOut"),
  states: {
    free: { on: { prepare: { target: "locked", actions: ["lockRow", "logVote"] } } },
    locked: {
      initial: "logging",
      on: {
        prepare: { actions: "refuse" },
        decision: { guard: "isHolder", target: "free", actions: ["showDecision", "unlockRow"] },
        timeOut: { guard: "mayAbortAlone", target: "free", actions: ["showDecision", "unlockRow"] },
      },
      states: {
        logging: {
          on: { durable: { guard: "isDurable", target: "prepared", actions: "showVote" } },
        },
        prepared: { on: { tellVote: { guard: "isHolder", actions: "sendVote" } } },
      },
    },
  },
});

function talksBetween(txn: TxnId, shard: string) {
  const preparing = { prepare: shard, note: `${shard}-log`, refusal: txn };
  return [
    step(`${txn}.prepares.${shard}`, txn, { type: "ask", txn, shard }, preparing),
    step(`${shard}.votes.for.${txn}`, shard, { type: "tellVote", txn }, { vote: txn }),
    step(`${shard}.hears.of.${txn}`, txn, { type: "tellDecision", txn }, { decision: shard }),
  ];
}

export function twoPhase({ updates }: Workload, size: Copies): Design {
  const txns = updates.map(({ txn }) => txn);
  const groups = ["decisions", "s1-log", "s2-log"].map((name) => journalGroup(name, size));
  const journals = Object.assign({}, ...groups.map(({ actors }) => actors));
  return {
    size: `${plural(txns.length, "transaction")} on two shards; three journals on ` +
      `${plural(size.copies, "disk")} each`,
    shows: "disk-write vote decide commit-acked commit-failed",
    actors: { ...actorsOf(txns, coordinator), ...actorsOf(SHARDS, shard), ...journals },
    moves: [
      ...txns.flatMap((txn) => [
        ...SHARDS.flatMap((shard) => talksBetween(txn, shard)),
        step(`${txn}.decides`, txn, "decide", { note: "decisions" }),
        step(`${txn}.hears.of.its.commit`, "decisions", "tellDurable", { durable: txn }),
        { ...step(`${txn}.gives.up`, txn, { type: "giveUp", txn }), fault: true },
      ]),
      ...SHARDS.flatMap((shard) => [
        step(`${shard}.is.prepared`, `${shard}-log`, "tellDurable", { durable: shard }),
        { ...step(`${shard}.times.out`, shard, { type: "timeOut", abort: true }), fault: true },
      ]),
      ...groups.flatMap(({ moves }) => moves),
    ],
  };
}

// A global order: a journal orders the transactions first, and then every writer executes the
// transactions in that order. Source: Thomson and others, "Calvin" (SIGMOD 2012), §3.

type Executor = { own: TxnId[]; executed: number };

/** The transactions of the journal that a writer has yet to execute. */
export function dueIn({ context, event }: { context: Executor; event: Entries }) {
  return event.entries.slice(context.executed).map(({ txn }) => ({ txn }));
}

export const executor = setup({
  types: typed<Executor, Entries>(),
  guards: { isNew: ({ context, event }) => !context.own.includes(event.txn) },
  actions: {
    noteOwn: assign(({ context, event }) => ({ own: [...context.own, event.txn] })),
    sendToJournal: emit(({ event: { txn, page } }) => ({ type: "commit", txn, page })),
    executeInOrder: show("txn-replay", (args) => dueIn(args)),
    ackOwn: show("commit-acked", (args) => {
      return dueIn(args).filter(({ txn }) => args.context.own.includes(txn));
    }),
    count: assign(({ event }) => ({ executed: event.entries.length })),
  },
}).createMachine({
  id: "executor",
  meta: guardsSay({ isNew: "A transaction is submitted once (a choice of the model)." }),
  context: { own: [], executed: 0 },
  on: {
    submit: { guard: "isNew", actions: ["noteOwn", "sendToJournal"] },
    durable: { actions: ["executeInOrder", "ackOwn", "count"] },
  },
});

/** Assigns the n-th transaction (zero-based) to one of the two writers. */
export const writerOf = (nth: number): string => `w${nth % 2 + 1}`;

export function globalOrder({ updates, inWords }: Workload, size: Copies): Design {
  const group = journalGroup("journal", size);
  const writers = [0, 1].map(writerOf);
  const toJournal = { commit: "journal" };
  return {
    size: `${inWords}; two writers; ${group.size}`,
    header: group.header,
    shows: "log-append disk-write txn-replay commit-acked",
    actors: { ...actorsOf(writers, executor), ...group.actors },
    moves: [
      ...updates.map(({ txn, page }, nth) =>
        step(`${txn}.is.submitted`, writerOf(nth), { type: "submit", txn, page }, toJournal)
      ),
      ...group.moves,
      ...writers.map((one) => step(`${one}.executes`, "journal", "tellDurable", { durable: one })),
    ],
  };
}

/**
 * Classic MySQL, mirrored to a standby in another AZ or followed by a binlog replica. Source: S17
 * §3.1 (Figure 2) and §6.1.4; MySQL documentation (Replication).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { ignoring } from "../bounded_system.ts";
import { type Lsn, minLsn, NO_LSN, omit, type PageId } from "../terms.ts";
import type { Design, Logged, Workload } from "./design.ts";
import { actorsOf, guardsSay, onlyIf, show, step, typed } from "./design.ts";

/** The five kinds of data that MySQL writes to disk. Source: S17, Figure 2. */
type What = "redo" | "binlog" | "double-write" | "page" | "metadata";

interface Primary {
  /** The commits, by the LSN of their commit record. Each commit's change has the preceding LSN. */
  readonly log: readonly Logged[];
  /** The number of commits in the on-disk binlog. */
  readonly durable: number;
  /** For each dirty page, the LSN below its oldest change. */
  readonly dirty: Readonly<Record<PageId, Lsn>>;
  /** The page that is being written. */
  readonly page: PageId;
}

const lastLsn = (log: readonly Logged[]): Lsn => log.at(-1)?.lsn ?? NO_LSN;

function logWrite(what: What, { log }: Primary) {
  return { type: "write", write: { what, lsn: lastLsn(log) } };
}

/** The message that writes the current page, or the page's copy in the double-write buffer. */
export function pageWrite(what: What, { log, page }: Primary) {
  const lsn = lastLsn(log.filter((one) => one.page === page)) - 1n;
  return { type: "write", write: { what, lsn, page } };
}

/** The MySQL primary, which waits for each write to finish before starting the next write. */
export const primary = setup({
  types: typed<Primary>(),
  guards: {
    isNew: ({ context, event }) => context.log.every(({ txn }) => txn !== event.txn),
    hasWaiting: ({ context }) => context.log.length > context.durable,
    mayBeWritten: ({ context, event }) =>
      event.page in context.dirty && context.log.length === context.durable,
  },
  actions: {
    logCommit: assign(({ context: { log, dirty }, event: { txn, page } }) => ({
      log: [...log, { lsn: lastLsn(log) + 2n, txn, page }],
      dirty: { [page]: lastLsn(log), ...dirty },
    })),
    showRecords: show("log-append", ({ context: { log }, event: { txn, page } }) => [
      { lsn: lastLsn(log) - 1n, txn, page },
      { lsn: lastLsn(log), txn, commit: true },
    ]),
    sendRedo: emit(({ context }) => logWrite("redo", context)),
    sendBinlog: emit(({ context }) => logWrite("binlog", context)),
    sendMetadata: emit(({ context }) => logWrite("metadata", context)),
    sendDoubleWrite: emit(({ context }) => pageWrite("double-write", context)),
    sendPage: emit(({ context }) => pageWrite("page", context)),
    ackGroup: show("commit-acked", ({ context: { log, durable } }) => {
      return log.slice(durable).map(({ txn, lsn }) => ({ txn, scn: lsn }));
    }),
    noteDurable: assign(({ context }) => ({ durable: context.log.length })),
    choosePage: assign(({ event: { page } }) => ({ page })),
    markClean: assign(({ context }) => ({ dirty: omit(context.dirty, context.page), page: "" })),
    sendCommits: emit(({ context: { log, durable } }) => ({
      type: "receive",
      commits: log.slice(0, durable),
    })),
    showCrash: show("crash"),
    // The InnoDB checkpoint is the position of the oldest dirty page.
    redo: show("crash-redo", ({ context: { log, durable, dirty } }) => {
      const to = lastLsn(log.slice(0, durable));
      return { from: minLsn(to, ...Object.values(dirty)), to };
    }),
  },
}).createMachine({
  id: "primary",
  meta: guardsSay({
    isNew: "A transaction commits once (a choice of the model).",
    hasWaiting: "A group commit needs a commit that waits (a choice of the model).",
    mayBeWritten: "A dirty page is written only after the log of its changes (S17 §3.1).",
  }),
  initial: "idle",
  context: { log: [], durable: 0, dirty: {}, page: "" },
  on: ignoring("commit flush writePage alter done tellBinlog crash"),
  states: {
    idle: {
      on: {
        commit: { guard: "isNew", actions: ["logCommit", "showRecords"] },
        flush: { guard: "hasWaiting", target: "writingRedo", actions: "sendRedo" },
        writePage: {
          guard: "mayBeWritten",
          target: "doubleWriting",
          actions: ["choosePage", "sendDoubleWrite"],
        },
        alter: { target: "writingMetadata", actions: "sendMetadata" },
        tellBinlog: { actions: "sendCommits" },
        crash: { target: "recovered", actions: ["showCrash", "redo"] },
      },
    },
    writingRedo: { on: { done: { target: "writingBinlog", actions: "sendBinlog" } } },
    writingBinlog: { on: { done: { target: "idle", actions: ["ackGroup", "noteDurable"] } } },
    doubleWriting: { on: { done: { target: "writingPage", actions: "sendPage" } } },
    writingPage: { on: { done: { target: "idle", actions: "markClean" } } },
    writingMetadata: { on: { done: "idle" } },
    recovered: {},
  },
});

/**
 * A link in a mirroring chain. A link accepts a write, forwards the write to each downstream link
 * in turn, and only then acknowledges the write.
 */
export const link = setup({
  // `as`: the event for the next link, `store` for a disk or `write` for an instance. `turn`: in
  // `pass`, the index of the receiving downstream link; in `report`, the number of downstream
  // links.
  types: typed<{ write: object; passed: number }, { write: object; turn: number; as: string }>(),
  guards: {
    isItsTurn: ({ context, event }) => context.passed === event.turn,
    isPassedOn: ({ context, event }) => context.passed === event.turn,
  },
  actions: {
    take: assign(({ event: { write } }) => ({ write })),
    showWrite: show("disk-write", ({ event }) => event.write),
    sendOn: emit(({ context: { write }, event }) => ({ type: event.as, write })),
    count: assign(({ context }) => ({ passed: context.passed + 1 })),
    sendDone: emit({ type: "done" }),
    forget: assign({ write: {}, passed: 0 }),
  },
}).createMachine({
  id: "link",
  meta: guardsSay({
    isItsTurn: "The standby gets a write only after the local mirror has it (S17 §3.1).",
    isPassedOn: "A write is done only when every link behind has it: 4 of 4 (S17 §3.1).",
  }),
  initial: "idle",
  context: { write: {}, passed: 0 },
  on: ignoring("write store pass done report"),
  states: {
    idle: {
      on: {
        write: { target: "holding", actions: "take" },
        store: { target: "holding", actions: ["take", "showWrite"] },
      },
    },
    holding: {
      on: {
        pass: { guard: "isItsTurn", target: "waiting", actions: "sendOn" },
        report: { guard: "isPassedOn", target: "idle", actions: ["sendDone", "forget"] },
      },
    },
    waiting: { on: { done: { target: "holding", actions: "count" } } },
  },
});

/**
 * A binlog replica's state. `relayed` is the relay log, and `dirty` has the LSN of each dirty page.
 */
type Replica = { relayed: Logged[]; done: number; dirty: Record<PageId, Lsn> };

const next = ({ relayed, done }: Replica) => relayed[done]!;

/**
 * A binlog replica re-executes each commit with its own writes. No commit waits for the replica.
 */
export const applier = setup({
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
}).createMachine({
  id: "applier",
  meta: guardsSay({
    isBehind: "Only what is in the relay log is executed (MySQL: Replication).",
    isDirty: "Only a changed page is written (a choice of the model).",
    isDrained: "A replica executes its relay log before it takes over (MySQL: Replication).",
  }),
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
});

/**
 * The downstream links of each link, in order. `host` and `standby` are instances, the rest are
 * disks.
 */
export const CHAINS: Record<"mirrored" | "binlog", Record<string, readonly string[]>> = {
  mirrored: { host: ["ebs1", "standby"], ebs1: ["mirror1"], standby: ["ebs2"], ebs2: ["mirror2"] },
  binlog: { host: ["ebs1"] },
};

const isDisk = (name: string) => name !== "host" && name !== "standby";

export function mysql({ updates, pages, inWords }: Workload, setUp: keyof typeof CHAINS): Design {
  const chain = CHAINS[setUp];
  const hasReplica = setUp === "binlog";
  const links = [...new Set(Object.entries(chain).flat(2))];
  const nodes = links.filter(isDisk);
  const toHost = { write: "host" };
  const report = (name: string) => ({ type: "report", turn: chain[name]?.length ?? 0 });
  const writePages = (actor: string) =>
    pages.map((page) =>
      step(`${actor}.writes.page.${page}`, actor, { type: "writePage", page }, toHost)
    );
  const ofTheChain = Object.entries(chain).flatMap(([parent, children]) =>
    children.flatMap((child, turn) => {
      const as = isDisk(child) ? "store" : "write";
      return [
        step(`${child}.gets.the.write`, parent, { type: "pass", turn, as }, { [as]: child }),
        step(`${child}.is.done`, child, report(child), { done: parent }),
      ];
    })
  );
  const ofTheReplica = [
    ...writePages("replica"),
    step("replica.fetches.the.binlog", "primary", "tellBinlog", { receive: "replica" }),
    step("replica.executes.a.commit", "replica", "execute"),
    onlyIf(
      (state) => state.local("primary").matches("recovered"),
      step("replica.takes.over", "replica", "promote"),
    ),
  ];
  return {
    size: `${inWords}; ${hasReplica ? "one disk, a replica" : "four disks"}` +
      "; a crash between two writes",
    header: [{ kind: "disks", nodes, quorum: nodes.length, binlog: true, doublewrite: true }],
    shows: "log-append disk-write commit-acked crash crash-redo" +
      (hasReplica ? " txn-replay takeover" : ""),
    actors: { primary, ...actorsOf(links, link), ...hasReplica && { replica: applier } },
    moves: [
      ...updates.map((one) => step(`${one.txn}.commits`, "primary", { type: "commit", ...one })),
      step("primary.flushes.its.logs", "primary", "flush", toHost),
      ...writePages("primary"),
      step("primary.alters.a.table", "primary", "alter", toHost),
      ...ofTheChain,
      step("host.is.done", "host", report("host"), { ...toHost, done: "primary" }),
      { ...step("primary.crashes", "primary", "crash"), fault: true },
      ...hasReplica ? ofTheReplica : [],
    ],
  };
}

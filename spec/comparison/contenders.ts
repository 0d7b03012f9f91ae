/**
 * The compared designs, each with the path that runs a workload through its machines. Before an
 * acknowledgement, a path has only the steps that the commit needs; other steps come afterwards.
 *
 * @module
 */
import { storageScopes, storageSystem } from "../../model/mod.ts";
import * as model from "../../model/neighbours/mod.ts";
import { observed } from "../refinement/neighbours.ts";
import type { ObservableSystem } from "../refinement/observable_system.ts";
import { observableStorage } from "../refinement/storage.ts";

type Updates = readonly model.Update[];

/** A design in the comparison. Its steps are given by the names of their moves. */
export interface Contender {
  readonly name: string;
  readonly summary: string;
  /** A scope in which the design is model-checked. */
  readonly scope: string;
  system(workload: model.Workload): ObservableSystem;
  readonly start?: readonly string[];
  /**
   * The moves that commit concurrent transactions on different pages, after `done` earlier ones.
   */
  commit(batch: Updates, done: number): string[];
  /** True if the model has so few rows that transactions must run one at a time. */
  readonly takesTurns?: true;
  /** True if the model has a log but no pages. */
  readonly isLogOnly?: true;
  checkpoint?(pages: readonly string[]): string[];
  readonly crash?: readonly string[];
  /** The moves in which T1 and T2 change one row concurrently. If T2 fails, T3 is its retry. */
  readonly conflict?: readonly string[];
  /** Matches the disks that the writer sends to directly; absent if the model has no disks. */
  readonly disks?: RegExp;
  /** Matches the nodes outside the writer's AZ that store commits. */
  readonly away?: RegExp;
  /** A node that answers reads from its own, possibly stale, state. */
  readonly reader?: string;
  /** Each pattern matches actors that share a node. Messages between them are not counted. */
  readonly colocated?: readonly RegExp[];
}

const systemOf = (design: model.Design) => observed("comparison", design);

/** Expands each space-separated move once per transaction, substituting `TXN` and `PAGE`. */
const each = (batch: Updates, moves: string) =>
  moves.split(" ").flatMap((move) =>
    batch.map(({ txn, page }) => move.replace("TXN", txn).replace("PAGE", page))
  );

const COPIES = ["a1", "a2", "b1", "b2", "c1", "c2"];

const aurora: Contender = {
  name: "Aurora",
  summary: "Log records go to six copies in three AZs; a replica follows the writer.",
  scope: "one-commit",
  system: (workload) =>
    observableStorage(storageSystem("comparison", {
      ...storageScopes["one-commit"]!.bounds,
      workload: workload.updates.map(({ txn, page }) => [{ pg: "p1", page, commits: txn }]),
      faults: { azs: 0, copies: 0 },
      replicas: { count: 1, pages: [], views: 0, crash: false },
      cluster: {
        instances: { w1: { az: "A", tier: 0, size: 1 }, r1: { az: "B", tier: 0, size: 1 } },
        writer: "w1",
        readersLost: 0,
        retiers: [],
      },
      recovery: { attempts: 1, writer: "dead", workload: [] },
    })),
  start: ["volume.creates"],
  commit(batch, done) {
    const lsns = batch.map((_, nth) => done + nth + 1);
    const replicate = (copies: string[]) =>
      ["stores", "acks"].flatMap((verb) =>
        copies.flatMap((copy) => lsns.map((lsn) => `${copy}.${verb}.${lsn}`))
      );
    return [
      ...each(batch, "writer.allocates"),
      ...replicate(COPIES.slice(0, 4)),
      ...replicate(COPIES.slice(4)),
      ...each(batch, "r1.receives.an.MTR"),
      `r1.is.told.VDL.${lsns.at(-1)}`,
      ...each(batch, "r1.notes.a.commit"),
    ];
  },
  crash: [
    "w1.is.lost",
    "r1.is.chosen",
    "recovery.starts",
    ...["enters.epoch.2", "answers"].flatMap((step) => COPIES.map((copy) => `${copy}.${step}`)),
    "recovery.computes",
    ...COPIES.map((copy) => `${copy}.truncates.at.epoch.2`),
    "recovery.opens",
  ],
  disks: /^[abc]\d$/,
  away: /^[bc]\d$/,
  reader: "r1",
};

/** Classic PostgreSQL. The same workload is also run against a real server. */
export const classicPostgres: Contender = {
  name: "PostgreSQL",
  summary: "WAL and pages go to one disk; commits that wait together share a flush.",
  scope: "postgres",
  system: (workload) => systemOf(model.postgres(workload, "on")),
  commit: (batch) => [
    ...each(batch, "TXN.changes.PAGE TXN.commits"),
    "server.begins.a.flush",
    "disk.flushes.the.WAL",
  ],
  checkpoint: (pages) => [
    "checkpoint.begins",
    ...pages.flatMap((page) => [`server.writes.page.${page}`, "disk.finishes.the.page"]),
    "checkpoint.ends",
  ],
  crash: ["server.crashes", "server.redoes.the.WAL"],
  disks: /^disk$/,
};

function classicMysql(setUp: "mirrored" | "binlog"): Omit<Contender, "name" | "summary"> {
  const through = (link: string): string[] => {
    const behind = model.CHAINS[setUp][link] ?? [];
    return [
      ...behind.flatMap((one) => [`${one}.gets.the.write`, ...through(one)]),
      `${link}.is.done`,
    ];
  };
  const twoWrites = [...through("host"), ...through("host")];
  const onReplica = (...moves: string[]) => setUp === "binlog" ? moves : [];
  return {
    scope: `mysql-${setUp}`,
    system: (workload) => systemOf(model.mysql(workload, setUp)),
    commit: (batch) => [
      ...each(batch, "TXN.commits"),
      "primary.flushes.its.logs",
      ...twoWrites,
      ...onReplica("replica.fetches.the.binlog", ...each(batch, "replica.executes.a.commit")),
    ],
    checkpoint: (pages) =>
      pages.map((page) => `writes.page.${page}`)
        .flatMap((does) => [`primary.${does}`, ...twoWrites, ...onReplica(`replica.${does}`)]),
    crash: ["primary.crashes"],
    disks: /^ebs1$/,
    away: /^(ebs2|mirror2|replica)$/,
    colocated: [/^(primary|host)$/],
  };
}

const LEADER = /^journal(-a)?$/;

/** The common fields of the designs that are built on journals with three replicas. */
const onJournals = (design: typeof model.dsql) => ({
  system: (workload: model.Workload) => systemOf(design(workload, { copies: 3 })),
  disks: /-[abc]$/,
  away: /^(journal|decisions)-[bc]$/,
  isLogOnly: true as const,
  colocated: [LEADER],
});

/** The moves that store a journal entry on a majority of the journal's replicas. */
const majority = (journal: string) => [`${journal}-a.stores`, `${journal}-b.stores`];

const stored = (batch: Updates) => [
  ...majority("journal"),
  ...each(batch, "TXN.hears.of.its.commit"),
];
const dsqlAsks = (batch: Updates) =>
  each(batch, "TXN.begins TXN.asks.to.commit adjudicator.decides.TXN");
const dsqlEnds = (batch: Updates) => [...stored(batch), "storage.follows.the.journal"];
const asksForLock = (batch: Updates) => each(batch, "TXN.asks.for.the.lock");
const locked = (batch: Updates) => [
  ...each(batch, "TXN.gets.the.lock TXN.writes"),
  ...stored(batch),
];
const ordered = (batch: Updates) => [...each(batch, "TXN.is.submitted"), ...majority("journal")];
const onShards = (...moves: string[]) =>
  moves.flatMap((move) => model.SHARDS.map((shard) => move.replace("SHARD", shard)));
const THIRD_COPIES = [...onShards("SHARD-log-c.stores"), "decisions-c.stores"];
const prepare = (txn: string) => onShards(`${txn}.prepares.SHARD`);
const decided = (txn: string) => [
  ...onShards(...majority("SHARD-log"), "SHARD.is.prepared", `SHARD.votes.for.${txn}`),
  `${txn}.decides`,
  ...majority("decisions"),
  `${txn}.hears.of.its.commit`,
  ...onShards(`SHARD.hears.of.${txn}`),
];

/** The workload for `conflict` paths: three transactions on the same row. */
export const ONE_ROW = model.workloadOf("x x x");

const [T1, T2, T3] = ONE_ROW.updates as [model.Update, model.Update, model.Update];

/** The designs, in the order of the table. */
export const contenders: readonly Contender[] = [
  aurora,
  classicPostgres,
  {
    name: "MySQL, mirrored",
    summary: "Every write goes through a chain of four disks in two AZs.",
    ...classicMysql("mirrored"),
  },
  {
    name: "MySQL, binlog",
    summary:
      "One disk; a replica in another AZ fetches the binlog, and executes each commit again.",
    ...classicMysql("binlog"),
    reader: "replica",
  },
  {
    name: "Logical",
    summary:
      "Logical replication: a subscriber gets each transaction at its commit. Storage is not in this model.",
    scope: "logical",
    system: (workload) => systemOf(model.logical(workload)),
    commit: (batch) =>
      each(
        batch,
        "TXN.changes.PAGE TXN.commits publisher.decodes.a.record publisher.decodes.a.record",
      ),
    reader: "subscriber",
  },
  {
    name: "Global",
    summary:
      "Global Database: another Region follows the log. Within a Region, storage is that of Aurora.",
    scope: "global",
    system: (workload) => systemOf(model.globalDatabase(workload, ["eu"])),
    start: ["us.becomes.the.primary"],
    commit: (batch) => each(batch, "us.commits.TXN eu.follows.us"),
    reader: "eu",
  },
  {
    name: "DSQL",
    summary:
      "Another engine: an adjudicator checks for conflicts, then two of three copies of a journal store the commit.",
    scope: "dsql-journal",
    ...onJournals(model.dsql),
    commit: (batch) => [...dsqlAsks(batch), ...dsqlEnds(batch), "journal-c.stores"],
    conflict: [...dsqlAsks([T1, T2]), ...dsqlAsks([T3]), ...dsqlEnds([T1, T3])],
    colocated: [LEADER, /^T[23]$/],
  },
  {
    name: "Lock manager",
    summary: "Several writers take locks from one manager, and commit to a shared journal.",
    scope: "writers-locks",
    ...onJournals(model.locks),
    commit: (batch) => [...asksForLock(batch), ...locked(batch), "journal-c.stores"],
    conflict: [...asksForLock([T1, T2]), ...locked([T1]), ...locked([T2])],
  },
  {
    name: "Two-phase",
    summary:
      "Two shards store their votes in journals of three copies, then the coordinator its decision.",
    scope: "writers-two-phase",
    ...onJournals(model.twoPhase),
    commit: (batch) =>
      batch.flatMap(({ txn }) => [...prepare(txn), ...decided(txn), ...THIRD_COPIES]),
    takesTurns: true,
    conflict: [prepare("T1"), "T2.prepares.s1", decided("T1"), prepare("T3"), decided("T3")].flat(),
    colocated: [/^(T\d+|decisions(-a)?)$/, /^s1(-log(-a)?)?$/, /^s2(-log(-a)?)?$/],
  },
  {
    name: "Global order",
    summary:
      "A journal on a node of its own orders all transactions; then two writers execute them.",
    scope: "writers-order",
    ...onJournals(model.globalOrder),
    commit: (batch, done) => [
      ...ordered(batch),
      ...[done, done + 1].map((nth) => `${model.writerOf(nth)}.executes`),
      "journal-c.stores",
    ],
    conflict: [...ordered([T1, T2]), "w1.executes", "w2.executes"],
    reader: "w2",
  },
];

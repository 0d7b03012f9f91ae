/**
 * The scopes in which the neighbouring designs are explored.
 *
 * @module
 */
import * as model from "../../model/neighbours/mod.ts";
import type { Scope } from "../refinement/observable_system.ts";
import { machinesOf, observed } from "../refinement/neighbours.ts";

const { workloadOf } = model;

const DESIGNS = {
  postgres: {
    summary: "Classic PostgreSQL: group commit, checkpoints, and a crash that may tear a page.",
    design: () => model.postgres(workloadOf("x x"), "on"),
  },
  "postgres-async": {
    summary: "Classic PostgreSQL acknowledges a commit without waiting for its flush.",
    design: () => model.postgres(workloadOf("x"), "off"),
  },
  "postgres-vacuum": {
    summary: "Vacuum removes old versions of a row while snapshots may still read them.",
    design: () => model.vacuum(workloadOf("x x")),
  },
  "mysql-mirrored": {
    summary: "Mirrored MySQL: five kinds of write, each through a chain of four disks.",
    design: () => model.mysql(workloadOf("x y"), "mirrored"),
  },
  "mysql-binlog": {
    summary: "A MySQL replica executes the binlog again, and takes over with what it has.",
    design: () => model.mysql(workloadOf("x x"), "binlog"),
  },
  logical: {
    summary: "Interleaved transactions reach a subscriber whole, once, and in commit order.",
    design: () => model.logical(workloadOf("x y")),
  },
  global: {
    summary: "A global database switches over, or loses its primary Region and fails over.",
    design: () => model.globalTakeover(workloadOf("x x"), ["eu", "asia"]),
  },
  "global-lag": {
    summary: "A limit on lag holds commits back once every secondary Region has reached it.",
    design: () => model.globalDatabase(workloadOf("x x x"), ["eu", "asia"], { limit: 2 }),
  },
  "global-forwarding": {
    summary: "A client in a secondary Region forwards a write, and reads at each consistency.",
    design: () => model.globalForwarding(workloadOf("x")),
  },
  serverless: {
    summary: "Instances scale, pause and resume; a reader of a low tier follows the writer.",
    design: () => model.serverless({ min: 0, max: 2 }),
  },
  "serverless-awake": {
    summary: "Instances scale within a range that does not let them pause.",
    design: () => model.serverless({ min: 2, max: 3 }),
  },
  keys: {
    summary: "Encryption keys are fixed at creation, are disabled, come back, or are gone.",
    design: () => model.keys(),
  },
  dsql: {
    summary: "DSQL: transactions read snapshots, take no lock, and conflict at their commit.",
    design: () => model.dsql(workloadOf("x x y"), { copies: 1 }),
  },
  "dsql-journal": {
    summary: "A DSQL commit waits for two of the three copies of the journal.",
    design: () => model.dsql(workloadOf("x"), { copies: 3 }),
  },
  "writers-locks": {
    summary: "Several writers share storage, and a lock manager lets one at a time change a row.",
    design: () => model.locks(workloadOf("x x y"), { copies: 1 }),
  },
  "writers-two-phase": {
    summary: "Two transactions meet on two shards, and commit in two phases or abort.",
    design: () => model.twoPhase(workloadOf("x x"), { copies: 1 }),
  },
  "writers-order": {
    summary: "Two writers execute all transactions in the order that one journal gives them.",
    design: () => model.globalOrder(workloadOf("x x"), { copies: 3 }),
  },
};

export const neighbourScopes: Readonly<Record<string, Scope>> = Object.fromEntries(
  Object.entries(DESIGNS).map(([name, { summary, design }]): [string, Scope] => [name, {
    summary,
    // A mutant applies to every scope that has the same machines as the mutant's own scope.
    kind: `neighbour ${Object.keys(machinesOf(design()))}`,
    isLarge: false,
    machines: () => machinesOf(design()),
    system: (mutant) => observed(name, design(), mutant),
  }]),
);

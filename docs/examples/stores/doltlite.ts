// DoltLite's binary needs glibc 2.38 or newer.
import { DatabaseSync } from "npm:@dolthub/doltlite@0.50.12";
import { defineStore } from "@redoubt/redoubt/drive";
import { SCHEMA, transact } from "./sql.ts";
import { takingTurns } from "./turns.ts";

/** Turns the working set into a Dolt commit, which a tag or a branch can refer to. */
const COMMIT = "SELECT dolt_commit('-A', '--allow-empty', '-m', 'commit')";

/** A volume is a branch, and a mark is a tag. Returns a function that runs SQL on a branch. */
function open(dir: string) {
  const db = new DatabaseSync(`${dir}/lists.db`);
  const query = (sql: string) => db.prepare(sql).all();
  query("PRAGMA synchronous = FULL");
  if (db.doltBranches().length === 1) db.exec(`${SCHEMA}; ${COMMIT}; SELECT dolt_branch('v1')`);
  return (branch: string, sql: string) => {
    if (db.doltActiveBranch() !== branch) db.doltCheckout(branch);
    // As in SQLite, a transaction that may write takes the lock at its start.
    return query(sql === "BEGIN" ? "BEGIN IMMEDIATE" : sql);
  };
}

export default defineStore(takingTurns({
  name: "DoltLite 0.50.12",
  inheritsMarks: true,
  reusesNames: true,
  open,
  transact: (run, operations, { volume }) => transact((sql) => run(volume, sql), operations),
  mark(run, { volume, mark }) {
    run(volume, COMMIT);
    run(volume, `SELECT dolt_tag('${mark}')`);
  },
  backtrack: (run, { volume, mark }) => run(volume, `SELECT dolt_reset('--hard', '${mark}')`),
  clone(run, { volume, as, mark }) {
    if (mark === undefined) run(volume, COMMIT);
    run(volume, `SELECT dolt_branch('${as}', '${mark ?? volume}')`);
  },
  delete: (run, { volume }) => run("main", `SELECT dolt_branch('-D', '${volume}')`),
  maintenance: {
    gc: (run, { volume }) => run(volume, "SELECT dolt_gc()"),
    vacuum: (run, { volume }) => run(volume, "VACUUM"),
    checkpoint: (run, { volume }) => run(volume, "PRAGMA wal_checkpoint"),
  },
}));

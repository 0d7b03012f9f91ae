// DoltLite's binary needs glibc 2.38 or newer.
import { DatabaseSync } from "npm:@dolthub/doltlite@0.50.12";
import { defineStore } from "@redoubt/redoubt/drive";
import { SCHEMA, transact } from "./sql.ts";

/** A volume is a branch, and a mark is a tag. Returns the queries of one connection on a branch. */
function open(dir: string) {
  const db = new DatabaseSync(`${dir}/lists.db`);
  const query = (sql: string) => db.prepare(sql).all();
  query("PRAGMA synchronous = FULL");
  if (query("SELECT name FROM dolt_branches WHERE name <> 'main'").length === 0) {
    query(SCHEMA);
    commit(query);
    query("SELECT dolt_branch('v1')");
  }
  return (branch: string) => {
    if (db.doltActiveBranch() !== branch) query(`SELECT dolt_checkout('${branch}')`);
    return query;
  };
}

/** Turns the working set into a Dolt commit, which a tag or a branch can refer to. */
function commit(query: (sql: string) => unknown) {
  query("SELECT dolt_commit('-A', '--allow-empty', '-m', 'commit')");
}

export default defineStore({
  name: "DoltLite 0.50.12",
  connections: true,
  open,
  transact: (on, operations, { volume }) => transact(on(volume), operations),
  mark(on, { volume, mark }) {
    commit(on(volume));
    on(volume)(`SELECT dolt_tag('${mark}')`);
  },
  backtrack: (on, { volume, mark }) => on(volume)(`SELECT dolt_reset('--hard', '${mark}')`),
  clone(on, { volume, as, mark }) {
    if (mark === undefined) commit(on(volume));
    on(volume)(`SELECT dolt_branch('${as}', '${mark ?? volume}')`);
  },
  delete: (on, { volume }) => on("main")(`SELECT dolt_branch('-D', '${volume}')`),
  maintenance: {
    gc: (on, { volume }) => on(volume)("SELECT dolt_gc()"),
    commit: (on, { volume }) => commit(on(volume)),
    vacuum: (on, { volume }) => on(volume)("VACUUM"),
  },
});

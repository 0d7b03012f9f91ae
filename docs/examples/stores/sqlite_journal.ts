import { DatabaseSync } from "node:sqlite";
import { defineStore } from "@redoubt/redoubt/drive";
import { type Query, SCHEMA, transact } from "./sql.ts";

/** SQLite with a rollback journal, whose deletion is the commit. Only `EXTRA` syncs that deletion. */
const withSynchronous = (synchronous: string) =>
  defineStore<Query>({
    name: `SQLite with a rollback journal and ${synchronous}`,
    open(dir) {
      const db = new DatabaseSync(`${dir}/lists.db`);
      db.exec(`PRAGMA journal_mode = DELETE; PRAGMA synchronous = ${synchronous}; ${SCHEMA}`);
      return (sql) => db.prepare(sql).all();
    },
    transact,
    maintenance: { vacuum: (query) => query("VACUUM") },
  });

export default withSynchronous("EXTRA");
export const full = withSynchronous("FULL");

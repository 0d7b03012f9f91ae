import { connect } from "npm:@tursodatabase/database@0.8.4";
import { defineStore } from "@redoubt/redoubt/drive";
import { type Query, SCHEMA, transact } from "./sql.ts";

export default defineStore<Query>({
  name: "Turso 0.8.4",
  connections: true,
  async open(dir) {
    const db = await connect(`${dir}/lists.db`);
    await db.exec(`PRAGMA synchronous = FULL; ${SCHEMA}`);
    return async (sql) => (await db.prepare(sql)).all();
  },
  transact,
  maintenance: {
    "checkpoint-passive": (query) => query("PRAGMA wal_checkpoint(PASSIVE)"),
    "checkpoint-restart": (query) => query("PRAGMA wal_checkpoint(RESTART)"),
    "checkpoint-truncate": (query) => query("PRAGMA wal_checkpoint(TRUNCATE)"),
  },
});

import { PGlite } from "npm:@electric-sql/pglite@0.6.4";
import { defineStore } from "@redoubt/redoubt/drive";
import { type Query, SCHEMA, transact } from "./sql.ts";

export default defineStore<Query>({
  name: "PGlite 0.6.4",
  recoverySeconds: 60,
  async open(dir) {
    const db = await PGlite.create(`${dir}/db`);
    await db.exec(SCHEMA);
    return async (sql) => (await db.query(sql)).rows;
  },
  transact,
  maintenance: {
    checkpoint: (query) => query("CHECKPOINT"),
    "vacuum-full": (query) => query("VACUUM FULL lists"),
  },
});

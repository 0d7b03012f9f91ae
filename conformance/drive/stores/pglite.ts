import { PGlite } from "npm:@electric-sql/pglite@0.6.4";
import { defineSqlStore } from "@redoubt/redoubt/drive";

export default defineSqlStore({
  name: "PGlite 0.6.4",
  recoverySeconds: 60,
  async connect(path) {
    const db = await PGlite.create(path);
    return { query: async (sql) => (await db.query(sql)).rows, close: () => db.close() };
  },
  dialect: { smallCache: false, upsert: "ON CONFLICT (id) DO UPDATE SET v = excluded.v" },
  maintenance: { checkpoint: "CHECKPOINT", "vacuum-full": "VACUUM FULL lists" },
});

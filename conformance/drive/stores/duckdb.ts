import { DuckDBInstance } from "npm:@duckdb/node-api@1.5.6-r.1";
import { defineSqlStore } from "@redoubt/redoubt/drive";

export default defineSqlStore({
  name: "DuckDB 1.5.6",
  async connect(path) {
    const instance = await DuckDBInstance.create(`${path}.db`);
    const connection = await instance.connect();
    return {
      query: async (sql) => (await connection.runAndReadAll(sql)).getRowObjects(),
      close() {
        connection.closeSync();
        instance.closeSync();
      },
    };
  },
  dialect: {
    savepoints: false,
    smallCache: false,
    upsert: "ON CONFLICT (id) DO UPDATE SET v = excluded.v",
  },
  maintenance: { checkpoint: "CHECKPOINT", "force-checkpoint": "FORCE CHECKPOINT" },
});

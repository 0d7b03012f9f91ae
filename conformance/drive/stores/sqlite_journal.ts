import { DatabaseSync } from "node:sqlite";
import { defineSqlStore } from "@redoubt/redoubt/drive";

/** SQLite with a rollback journal, whose deletion is the commit. Only `EXTRA` syncs that deletion. */
const withSynchronous = (synchronous: string) =>
  defineSqlStore({
    name: `SQLite with a rollback journal and ${synchronous}`,
    variants: { journal: ["delete", "truncate", "persist"] },
    connect(path, { journal }) {
      const db = new DatabaseSync(`${path}.db`);
      db.exec(`PRAGMA journal_mode = ${journal}; PRAGMA synchronous = ${synchronous}`);
      return { query: (sql) => db.prepare(sql).all(), close: () => db.close() };
    },
    maintenance: { vacuum: "VACUUM" },
  });

export default withSynchronous("EXTRA");
export const synchronousFull = withSynchronous("FULL");

import { connect } from "npm:@tursodatabase/database@0.8.4";
import { defineSqlStore, type SqlDatabases } from "@redoubt/redoubt/drive";
import { removeAll } from "./helpers/volume_files.ts";
import { withSerializedCalls } from "./helpers/serialize_calls.ts";

async function copy({ dir, on }: SqlDatabases, from: string, to: string) {
  removeAll(dir, `${to}.db`);
  await (await on(from)).query(`VACUUM INTO '${dir}/${to}.db'`);
}

/** Each volume and each mark is a database file. `VACUUM INTO` makes the copies. */
export default withSerializedCalls(defineSqlStore({
  name: "Turso 0.8.4",
  connections: "one-process",
  async connect(path) {
    const db = await connect(`${path}.db`);
    await db.exec("PRAGMA synchronous = FULL");
    return { query: async (sql) => (await db.prepare(sql)).all(), close: () => db.close() };
  },
  dialect: {
    upsert: "ON CONFLICT (id) DO UPDATE SET v = excluded.v",
    replace: "INSERT OR REPLACE",
  },
  mark: (files, { volume, mark }) => copy(files, volume, `${volume}.${mark}`),
  clone: (files, { volume, as, mark }) => copy(files, mark ? `${volume}.${mark}` : volume, as),
  maintenance: {
    "checkpoint-passive": "PRAGMA wal_checkpoint(PASSIVE)",
    "checkpoint-restart": "PRAGMA wal_checkpoint(RESTART)",
    "checkpoint-truncate": "PRAGMA wal_checkpoint(TRUNCATE)",
  },
}));

import { connect, type Table } from "npm:@lancedb/lancedb@0.40.0";
import { defineStore, Rejected } from "@redoubt/redoubt/drive";

/** A volume is a table, a mark is a tag, and a clone is a shallow clone. */
async function open(dir: string) {
  // An interval of 0 is LanceDB's strong consistency: every read looks for the latest version.
  const db = await connect(dir, { readConsistencyInterval: 0 });
  if ((await db.tableNames()).length === 0) {
    await db.createTable("v1", [{ key: -1, value: 0, time: 0 }]);
  }
  const tables = new Map<string, Table>();
  const table = async (name: string) => {
    if (!tables.has(name)) tables.set(name, await db.openTable(name));
    return tables.get(name)!;
  };
  return { db, dir, table };
}

const rejected = ({ message }: Error) => Promise.reject(new Rejected(message));

/** LanceDB rightly prunes nothing while an old version has a tag. */
const unlessTagged = (error: Error) => /tagged version/.test(error.message) || Promise.reject(error);

export default defineStore({
  name: "LanceDB 0.40.0",
  transactionSize: 1,
  connections: true,
  // On a local disk, LanceDB syncs nothing.
  survivesPowerCuts: false,
  open,
  async transact({ table }, [operation], { volume }) {
    const [kind, key, value] = operation!;
    const lists = await table(volume);
    if (kind === "append") {
      await lists.add([{ key, value, time: performance.timeOrigin + performance.now() }]);
      return [];
    }
    const rows = await lists.query().where(`key = ${key}`).toArray();
    return [rows.sort((a, b) => a.time - b.time).map((row) => row.value)];
  },
  async mark({ table }, { volume, mark }) {
    const lists = await table(volume);
    await (await lists.tags()).create(mark, await lists.version());
  },
  async backtrack({ table }, { volume, mark }) {
    const lists = await table(volume);
    await lists.checkout(mark).catch(rejected);
    await lists.restore();
  },
  clone: ({ db, dir }, { volume, as, mark }) =>
    db.cloneTable(as, `${dir}/${volume}.lance`, mark ? { sourceTag: mark } : {}),
  delete: ({ db }, { volume }) => db.dropTable(volume),
  maintenance: {
    optimize: async ({ table }, { volume }) => (await table(volume)).optimize(),
    "optimize-and-prune": async ({ table }, { volume }) =>
      (await table(volume)).optimize({ cleanupOlderThan: new Date() }).catch(unlessTagged),
  },
});

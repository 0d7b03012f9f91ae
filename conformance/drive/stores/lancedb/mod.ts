import { connect, type Table } from "npm:@lancedb/lancedb@0.40.0";
import { defineStore, type EmbeddedStore, Rejected } from "@redoubt/redoubt/drive";
import { withSerializedCalls } from "../helpers/serialize_calls.ts";

/** A connection, which keeps a handle for each volume that it has used. */
interface Handles {
  table(volume: string): Promise<Table>;
}

export const rejected = ({ message }: Error) => Promise.reject(new Rejected(message));

/** LanceDB rightly prunes nothing while an old version has a tag. */
const unlessTagged = (error: Error) => /tagged version/.test(error.message) || rejected(error);

/** The maintenance operation that compacts a table and prunes all of its old versions. */
function prune(deleteUnverified: boolean) {
  return async ({ table }: Handles, { volume }: { volume: string }) => {
    const lists = await table(volume);
    await lists.optimize({ cleanupOlderThan: new Date(), deleteUnverified }).catch(unlessTagged);
  };
}

/**
 * The requests on one volume, which `branches.ts` shares. A mark is a tag. Values are numbers,
 * so that a data file takes a single write. `upserts.ts` has large values.
 */
export const ON_TABLES: Omit<EmbeddedStore<Handles>, "name" | "open"> = {
  transactionSize: 1,
  reusesNames: true,
  async transact({ table }, [operation], { volume }) {
    const [kind, key, value] = operation!;
    const lists = await table(volume);
    if (kind === "append") {
      await lists.add([{ key, value, time: performance.timeOrigin + performance.now() }]);
      return [];
    }
    await lists.checkoutLatest();
    const rows = await lists.query().where(`key = ${key}`).toArray();
    return [rows.sort((a, b) => a.time - b.time).map((row) => row.value)];
  },
  async mark({ table }, { volume, mark }) {
    const lists = await table(volume);
    await lists.checkoutLatest();
    await (await lists.tags()).create(mark, await lists.version());
  },
  async backtrack({ table }, { volume, mark }) {
    const lists = await table(volume);
    await lists.checkout(mark).catch(rejected);
    await lists.restore();
  },
  maintenance: {
    optimize: async ({ table }, { volume }) => (await table(volume)).optimize().catch(rejected),
    prune: prune(false),
    // Deleting unverified files is safe while no other request is under way, as here.
    "prune-unverified": prune(true),
  },
};

/** A volume is a table, and a clone is a shallow clone. */
async function open(dir: string) {
  // An interval of 0 is LanceDB's strong consistency: every request looks for the latest version.
  const db = await connect(dir, { readConsistencyInterval: 0 });
  if ((await db.tableNames()).length === 0) {
    await db.createTable("v1", [{ key: -1, value: 0, time: 0 }]);
  }
  const tables = new Map<string, Table>();
  const table = async (name: string) => {
    if (!tables.has(name)) tables.set(name, await db.openTable(name));
    return tables.get(name)!;
  };
  return { db, dir, tables, table };
}

export default withSerializedCalls(defineStore<Awaited<ReturnType<typeof open>>>({
  ...ON_TABLES,
  name: "LanceDB 0.40.0",
  open,
  clone: ({ db, dir }, { volume, as, mark }) =>
    db.cloneTable(as, `${dir}/${volume}.lance`, mark ? { sourceTag: mark } : {}),
  async delete({ db, tables }, { volume }) {
    await db.dropTable(volume);
    tables.delete(volume);
  },
}));

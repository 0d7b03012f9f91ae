import { connect, type Table } from "npm:@lancedb/lancedb@0.40.0";
import { defineStore, Unsupported } from "@redoubt/redoubt/drive";
import { ON_TABLES, rejected } from "./mod.ts";
import { withSerializedCalls } from "../helpers/serialize_calls.ts";

/** A volume is a branch of one table. By default, a handle is refreshed only on request. */
async function open(dir: string) {
  const db = await connect(dir);
  const main = await db.createTable("lists", [{ key: -1, value: 0, time: 0 }], { existOk: true });
  const branches = await main.branches();
  if (Object.keys(await branches.list()).length === 0) await branches.create("v1");
  const tables = new Map<string, Table>();
  const table = async (name: string) => {
    if (!tables.has(name)) tables.set(name, await branches.checkout(name));
    return tables.get(name)!;
  };
  // LanceDB cannot delete a branch from which another was made, so such a branch stays unused.
  const isParent = async (name: string) =>
    Object.values(await branches.list()).some(({ parentBranch }) => parentBranch === name);
  return { branches, tables, table, isParent };
}

export default withSerializedCalls(defineStore<Awaited<ReturnType<typeof open>>>({
  ...ON_TABLES,
  name: "LanceDB 0.40.0 with branches",
  // `mod.ts` shows what a power cut does.
  survivesPowerCuts: false,
  open,
  async clone({ branches, tables, table, isParent }, { volume, as, mark }) {
    if (await isParent(as)) throw new Unsupported("the parent of a branch keeps its name");
    const tags = await (await table(volume)).tags();
    const version = mark === undefined ? undefined : await tags.getVersion(mark);
    tables.set(as, await branches.create(as, volume, version).catch(rejected));
  },
  async delete({ branches, tables, isParent }, { volume }) {
    if (!await isParent(volume)) await branches.delete(volume);
    tables.delete(volume);
  },
}));

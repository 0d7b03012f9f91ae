import { DuckDBInstance } from "@duckdb/node-api";
import { defineStore } from "@redoubt/redoubt/drive";
import { SCHEMA, transact } from "./sql.ts";
import { takingTurns } from "./turns.ts";

/** All connections to a folder share one instance, as DuckDB advises. */
const instances = new Map<string, DuckDBInstance>();

/** Each volume and each mark is a database file, attached to the instance. */
async function open(dir: string) {
  if (!instances.has(dir)) instances.set(dir, await DuckDBInstance.create());
  const connection = await instances.get(dir)!.connect();
  const query = async (sql: string) => (await connection.runAndReadAll(sql)).getRowObjects();
  async function attach(volume: string, mark?: string) {
    const name = mark ? `${volume}.${mark}` : volume;
    await query(`ATTACH IF NOT EXISTS '${dir}/${name}.db' AS "${name}"`);
    return `"${name}"`;
  }
  await query(`USE ${await attach("v1")}; ${SCHEMA}`);
  /** Replaces the table of a database, which an interrupted copy may have left. */
  const copy = (from: string, to: string) =>
    query(`CREATE OR REPLACE TABLE ${to}.lists AS FROM ${from}.lists`);
  return { query, attach, copy };
}

export default defineStore(takingTurns({
  name: "DuckDB 1.5.6",
  open,
  async transact({ query, attach }, operations, { volume }) {
    await query(`USE ${await attach(volume)}`);
    return transact(query, operations);
  },
  mark: async ({ copy, attach }, { volume, mark }) =>
    copy(await attach(volume), await attach(volume, mark)),
  backtrack: async ({ copy, attach }, { volume, mark }) =>
    copy(await attach(volume, mark), await attach(volume)),
  clone: async ({ copy, attach }, { volume, as, mark }) =>
    copy(await attach(volume, mark), await attach(as)),
  maintenance: {
    checkpoint: async ({ query, attach }, { volume }) =>
      query(`CHECKPOINT ${await attach(volume)}`),
    "force-checkpoint": async ({ query, attach }, { volume }) =>
      query(`FORCE CHECKPOINT ${await attach(volume)}`),
  },
}));

import { DuckDBInstance } from "@duckdb/node-api";
import { defineStore } from "@redoubt/redoubt/drive";
import { SCHEMA, transact } from "./sql.ts";

/** All connections of a process share one instance, as DuckDB advises. */
let instance: DuckDBInstance | undefined;

/** Each volume and each mark is a database file, attached to the instance. */
async function open(dir: string) {
  instance ??= await DuckDBInstance.create();
  const connection = await instance.connect();
  const query = async (sql: string) => (await connection.runAndReadAll(sql)).getRowObjects();
  async function attach(volume: string, mark?: string) {
    const name = mark ? `${volume}.${mark}` : volume;
    await query(`ATTACH IF NOT EXISTS '${dir}/${name}.db' AS "${name}"`);
    return `"${name}"`;
  }
  await query(`USE ${await attach("v1")}; ${SCHEMA}`);
  return { query, attach };
}

export default defineStore({
  name: "DuckDB 1.5.6",
  connections: true,
  open,
  async transact({ query, attach }, operations, { volume }) {
    await query(`USE ${await attach(volume)}`);
    return transact(query, operations);
  },
  mark: async ({ query, attach }, { volume, mark }) =>
    query(`COPY FROM DATABASE ${await attach(volume)} TO ${await attach(volume, mark)}`),
  async backtrack({ query, attach }, { volume, mark }) {
    const [target, source] = [await attach(volume), await attach(volume, mark)];
    await query(`CREATE OR REPLACE TABLE ${target}.lists AS FROM ${source}.lists`);
  },
  clone: async ({ query, attach }, { volume, as, mark }) =>
    query(`COPY FROM DATABASE ${await attach(volume, mark)} TO ${await attach(as)}`),
  maintenance: {
    checkpoint: async ({ query, attach }, { volume }) =>
      query(`CHECKPOINT ${await attach(volume)}`),
    "force-checkpoint": async ({ query, attach }, { volume }) =>
      query(`FORCE CHECKPOINT ${await attach(volume)}`),
  },
});

/** The list-append workload for the stores that speak SQL. */
import type { ListOperation } from "@redoubt/redoubt/drive";

/** Runs one statement, and returns its rows. */
export type Query = (sql: string) => unknown[] | Promise<unknown[]>;

export const SCHEMA = "CREATE TABLE IF NOT EXISTS lists (k INTEGER, n INTEGER, v TEXT)";

/** Runs the operations as one transaction. The column `n` is the place of a value in its list. */
export async function transact(query: Query, operations: readonly ListOperation[]) {
  const reads = [];
  await query("BEGIN");
  try {
    for (const [kind, key, value, padded] of operations) {
      const rows = await query(`SELECT v FROM lists WHERE k = ${key} ORDER BY n`);
      if (kind === "read") reads.push((rows as { v: string }[]).map(({ v }) => Number(v) || v));
      else await query(`INSERT INTO lists VALUES (${key}, ${rows.length}, '${padded ?? value}')`);
    }
    await query("COMMIT");
    return reads;
  } catch (error) {
    // After a disk error, the store may have rolled back by itself.
    await Promise.try(() => query("ROLLBACK")).catch(() => {});
    throw error;
  }
}

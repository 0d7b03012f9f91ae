/**
 * One query to an endpoint, with the npm client of PostgreSQL.
 *
 * @module
 */
import pg from "pg";

/** Runs statements on a new connection, and returns the rows of the last. */
export async function query(url: string, sql: string): Promise<unknown[][]> {
  const client = new pg.Client(url);
  // A lost connection also rejects the query.
  client.on("error", () => {});
  await client.connect();
  try {
    return [await client.query({ text: sql, rowMode: "array" })].flat().at(-1)!.rows;
  } finally {
    await client.end();
  }
}

/**
 * What the module for SQL stores needs of a database client.
 *
 * @module
 */
import type { Eventually } from "../define_store.ts";

/** One connection to a SQL database. Its statements come one at a time. */
export interface SqlSession {
  /** Runs one statement without parameters, and returns its rows as objects, if it has any. */
  query(sql: string): Eventually<unknown>;
  /** Closes the connection cleanly. It may return a promise. */
  close(): unknown;
}

/** Where a store's SQL differs from the common core. */
export interface SqlDialect {
  /** The statement that begins a transaction which will write. Default: `BEGIN`. */
  readonly beginWrite?: string;
  /** The type of a column for up to a megabyte of text. Default: `TEXT`. */
  readonly text?: string;
  /** False if the store has no savepoints. Default: true. */
  readonly savepoints?: boolean;
}

/** Runs a query, and returns the column `v` of each row. */
export async function columnOf(session: SqlSession, sql: string): Promise<string[]> {
  const rows = await session.query(sql);
  if (Array.isArray(rows) && rows.every((row) => "v" in Object(row))) {
    return rows.map(({ v }) => String(v));
  }
  throw new TypeError("`query` must return an array with an object for each row");
}

/** Runs a statement whose error is expected or harmless. Returns whether it has succeeded. */
export async function attempt(session: SqlSession, sql: string): Promise<boolean> {
  try {
    await session.query(sql);
    return true;
  } catch {
    return false;
  }
}

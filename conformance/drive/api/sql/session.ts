/**
 * What the module for SQL stores needs of a database client.
 *
 * @module
 */
import type { Eventually } from "../define_store.ts";

/** One connection to a SQL database. Its statements come one at a time. */
export interface SqlSession {
  /**
   * Runs one statement without parameters, and returns its rows as objects, if it has any. A `COMMIT`
   * that throws has an unknown outcome, unless it throws a `Rejected`.
   */
  query(sql: string): Eventually<unknown>;
  /** Closes the connection cleanly. It may return a promise. Also ends a statement that has timed out. */
  close(): unknown;
  /** False once the connection to a server is known to be lost. The session is then not used again. */
  isOpen?(): boolean;
}

/** Where a store's SQL differs from the common core. */
export interface SqlDialect {
  /** The statement that begins a transaction which will write. Default: `BEGIN`. */
  readonly beginWrite?: string;
  /**
   * Returns the statements that begin a client's transaction, for a store that needs locks for its
   * declared consistency level, or other statements on a replica. Default: `beginWrite` for a write,
   * else `BEGIN`.
   *
   * @param transaction The transaction's keys in ascending order, and whether it is a read on a
   *   replica.
   */
  begin?(transaction: { keys: readonly number[]; replica: boolean }): readonly string[];
  /** The type of a column for up to a megabyte of text. Default: `TEXT`. */
  readonly text?: string;
  /**
   * The clause that makes an `INSERT` an upsert, such as `ON CONFLICT (id) DO UPDATE SET v = excluded.v`.
   * Some writes then use it. Leave it out below snapshot isolation, where it would lose updates.
   */
  readonly upsert?: string;
  /** Like `upsert`, the words that take the place of `INSERT`, such as `INSERT OR REPLACE`. */
  readonly replace?: string;
  /**
   * The statement that makes a session's cache small, for the variant `cache=small`; or false for no
   * such variant. Default: false for a server. For a library, SQLite's pragma, whose error is ignored.
   */
  readonly smallCache?: string | false;
  /** False if the store has no savepoints. Default: true. */
  readonly savepoints?: boolean;
  /**
   * How a server prepares a transaction, if it can: with PostgreSQL's `PREPARE TRANSACTION`, or with
   * MySQL's `XA PREPARE`.
   */
  readonly twoPhase?: "postgresql" | "xa";
}

/** The default of `smallCache`: ten pages, in SQLite and in the libraries that follow it. */
export const SMALL_CACHE = "PRAGMA cache_size = 10";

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

/**
 * The transactions of `drive` on a session of the cluster's SQL engine.
 *
 * @module
 */
import type { SqliteSession } from "../../../cluster/sql/session.ts";
import { splitStatements } from "../../../cluster/sql/statements.ts";
import type { ListOperation } from "../../api/adapter.ts";
import { type Reads, Rejected } from "../../api/define_store.ts";
import { type Layout, LAYOUTS } from "../../api/sql/layouts.ts";
import { Lists } from "../../api/sql/lists.ts";
import type { SqlSession } from "../../api/sql/session.ts";
import { CLUSTER_DIALECT, CODES_OF_REJECTION } from "../cluster/operator.ts";

function insertOf(rows: readonly (readonly [key: number, value: string])[]): string {
  return `INSERT INTO lists (k, v) VALUES ${rows.map(([key, value]) => `(${key}, '${value}')`)}`;
}

/** SQLite numbers the rows, so that an append needs no read before it. */
const LAYOUT: Layout = {
  ...LAYOUTS.index,
  append: (_, { key, text }) => Promise.resolve([insertOf([[key, text]])]),
};

/** The table of lists on a session. */
export function listsOn(session: SqliteSession): Lists {
  const query: SqlSession["query"] = async (sql) => {
    try {
      const { columns, rows } = await session.run(splitStatements(sql)[0]!);
      return rows.map((row) => Object.fromEntries(columns.map((name, nth) => [name, row[nth]])));
    } catch (error) {
      const { code = "", message } = error as Error & { code?: string };
      throw CODES_OF_REJECTION.includes(code) ? new Rejected(message) : error;
    }
  };
  return new Lists({ query, close: () => session.close() }, LAYOUT, CLUSTER_DIALECT);
}

/**
 * Runs operations as one transaction. One that only appends is a single statement, because an explicit
 * transaction waits for all earlier commits, and no two would then be in flight.
 */
export async function transactOn(
  session: SqliteSession,
  operations: readonly ListOperation[],
  isOnReplica: boolean,
): Promise<Reads> {
  const lists = listsOn(session);
  // Freed pages then become empty, which storage nodes treat otherwise than all other pages.
  if (operations.some(([kind]) => kind === "delete")) {
    await lists.session.query("PRAGMA secure_delete = ON");
  }
  if (operations.some(([kind]) => kind !== "append")) {
    return await lists.transact(operations, isOnReplica);
  }
  const rows = operations.map(([, key, value, padded]) =>
    [key, JSON.stringify(padded ?? value)] as const
  );
  await lists.session.query(insertOf(rows));
  return [];
}

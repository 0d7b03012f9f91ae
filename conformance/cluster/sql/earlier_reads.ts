/**
 * What a transaction has read before its first write. If others have committed since, it takes the
 * write lock and reads all that again. With the same results and errors, it is as if it had begun only then.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { encodeBriefly } from "../encoding.ts";
import type { Result, SqliteConnection } from "./connection.ts";
import { SqlError } from "./errors.ts";

/** The work of one statement. It may be done again. */
export type Work<T = Result> = (connection: SqliteConnection) => Promise<T>;

/** The result of a statement, or its error. */
export async function outcomeOf(
  work: Work,
  connection: SqliteConnection,
): Promise<Result | SqlError> {
  try {
    return await work(connection);
  } catch (error) {
    if (error instanceof SqlError) return error;
    throw error;
  }
}

function digestOf(outcome: Result | SqlError): string {
  if (outcome instanceof SqlError) return `${outcome.code} ${outcome.message}`;
  const { columns, rows } = outcome;
  const hash = createHash("sha256").update(encodeBriefly(columns));
  for (const row of rows) hash.update(encodeBriefly(row));
  return hash.digest("base64");
}

/** The statements of one transaction so far, from its BEGIN. */
export class EarlierReads {
  #statements: { readonly work: Work; readonly digest: string }[] = [];

  add(work: Work, outcome: Result | SqlError): void {
    this.#statements.push({ work, digest: digestOf(outcome) });
  }

  clear(): void {
    this.#statements = [];
  }

  /** Begins the transaction again. After an error, the connection has no transaction. */
  async repeat(connection: SqliteConnection): Promise<void> {
    for (const { work, digest } of this.#statements) {
      if (digestOf(await outcomeOf(work, connection)) === digest) continue;
      if (connection.isInTransaction) await connection.execute("rollback");
      throw new SqlError("40001", "another transaction has changed what this one has read", {
        hint: "Run the transaction again. With BEGIN IMMEDIATE it waits, and never fails so.",
      });
    }
  }
}

/**
 * What a transaction has read before its first write. If others have committed since, it takes the
 * write lock and reads all that again. With the same results, it is as if it had begun only then.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { encodeBriefly } from "../encoding.ts";
import type { Result, SqliteConnection } from "./connection.ts";
import { SqlError } from "./errors.ts";

/** The work of one statement. It may be done again. */
export type Work<T = Result> = (connection: SqliteConnection) => Promise<T>;

function digestOf({ columns, rows }: Result): string {
  const hash = createHash("sha256").update(encodeBriefly(columns));
  for (const row of rows) hash.update(encodeBriefly(row));
  return hash.digest("base64");
}

/** The statements of one transaction so far, from its BEGIN. */
export class EarlierReads {
  #statements: { readonly work: Work; readonly digest: string }[] = [];

  add(work: Work, result: Result): void {
    this.#statements.push({ work, digest: digestOf(result) });
  }

  clear(): void {
    this.#statements = [];
  }

  /** Begins the transaction again. After an error, the connection has no transaction. */
  async repeat(connection: SqliteConnection): Promise<void> {
    try {
      for (const { work, digest } of this.#statements) {
        if (digestOf(await work(connection)) === digest) continue;
        throw new SqlError("40001", "another transaction has changed what this one has read", {
          hint: "Run the transaction again. With BEGIN IMMEDIATE it waits, and never fails so.",
        });
      }
    } catch (error) {
      if (error instanceof SqlError && connection.isInTransaction) {
        await connection.execute("rollback");
      }
      throw error;
    }
  }
}

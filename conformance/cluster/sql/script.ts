/**
 * The statements of one simple query. Several statements form an implicit transaction, which their own
 * BEGIN makes explicit, and which their own COMMIT or ROLLBACK ends. Source: PostgreSQL's manual,
 * "Multiple Statements in a Simple Query".
 *
 * @module
 */

import type { SqliteSession, StatementResult } from "./session.ts";
import type { Statement } from "./statements.ts";

const BEGIN: Statement = { text: "begin", command: "BEGIN" };
const COMMIT: Statement = { text: "commit", command: "COMMIT" };
const ROLLBACK: Statement = { text: "rollback", command: "ROLLBACK" };

/** Runs the statements of one query. */
export class Script {
  readonly #session: SqliteSession;
  readonly #statements: readonly Statement[];
  #isImplicit = false;

  constructor(session: SqliteSession, statements: readonly Statement[]) {
    this.#session = session;
    this.#statements = statements;
  }

  /** Runs the next statement. The last one commits the implicit transaction before it is answered. */
  async run(statement: Statement): Promise<StatementResult> {
    const session = this.#session;
    if (statement.command === "BEGIN") {
      if (!this.#isImplicit) return await session.run(statement);
      this.#isImplicit = false;
      return { command: "BEGIN", columns: [], rows: [], changes: 0 };
    }
    const isLast = statement === this.#statements.at(-1);
    if (session.status === "idle" && !isLast) {
      await session.run(BEGIN);
      this.#isImplicit = true;
    }
    try {
      const answer = await session.run(statement);
      if (session.status === "idle") this.#isImplicit = false;
      if (this.#isImplicit && isLast) await session.run(COMMIT);
      return answer;
    } catch (error) {
      if (this.#isImplicit && !session.ended.aborted) await session.run(ROLLBACK);
      throw error;
    }
  }
}

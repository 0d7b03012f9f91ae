/**
 * The transaction of a SQL store that stays open, or prepared.
 *
 * @module
 */
import type { ListOperation } from "../adapter.ts";
import { Rejected } from "../define_store.ts";
import type { Lists } from "./lists.ts";
import { attempt, type SqlDialect, type SqlSession } from "./session.ts";

/** The statements of a two-phase commit, for the quoted name of a transaction. */
const TWO_PHASE = {
  postgresql: (name: string) => ({
    begin: ["BEGIN"],
    prepare: [`PREPARE TRANSACTION ${name}`],
    commit: `COMMIT PREPARED ${name}`,
    rollBack: `ROLLBACK PREPARED ${name}`,
  }),
  xa: (name: string) => ({
    begin: [`XA START ${name}`],
    prepare: [`XA END ${name}`, `XA PREPARE ${name}`],
    commit: `XA COMMIT ${name}`,
    rollBack: `XA ROLLBACK ${name}`,
  }),
};

/** The values of a dialect's `twoPhase`. */
export const TWO_PHASE_NAMES: readonly string[] = Object.keys(TWO_PHASE);

/** Runs an open transaction's last statement. After an error, its session may have lost it. */
export async function finishOpen(session: SqlSession, commits: boolean): Promise<void> {
  try {
    await session.query(commits ? "COMMIT" : "ROLLBACK");
  } catch (error) {
    await attempt(session, "ROLLBACK");
    throw error;
  }
}

/** The coordinator of the prepared transactions of one run, of which one is pending at a time. */
export class Coordinator {
  readonly #dialect: SqlDialect;
  /** The number of transactions whose commit or rollback has succeeded. It names the pending one. */
  #ended = 0;

  constructor(dialect: SqlDialect) {
    this.#dialect = dialect;
  }

  #statementsOf(number: number) {
    return TWO_PHASE[this.#dialect.twoPhase!](`'held${number}'`);
  }

  /** Runs operations in a transaction, and prepares it. */
  async prepare(lists: Lists, operations: readonly ListOperation[]): Promise<void> {
    const statements = this.#statementsOf(this.#ended);
    await lists.hold(operations, statements.begin);
    for (const sql of statements.prepare) await lists.session.query(sql);
  }

  /**
   * Commits the pending transaction, or rolls it back.
   *
   * @throws {Rejected} If the store answers with an error, and the session goes on.
   */
  async finish(session: SqlSession, commits: boolean): Promise<void> {
    const { commit, rollBack } = this.#statementsOf(this.#ended);
    try {
      await session.query(commits ? commit : rollBack);
    } catch (error) {
      throw await attempt(session, "SELECT 1") ? new Rejected((error as Error).message) : error;
    }
    this.#ended++;
  }

  /**
   * Rolls back each ended transaction that is prepared again, and so holds its locks: in a restored backup,
   * or because a rollback need not be durable. Source: Mohan et al., "Transaction Management in the R*
   * Distributed Database Management System", TODS 1986, section 3 (presumed abort).
   */
  async recover(session: SqlSession): Promise<void> {
    for (let number = 0; number < this.#ended; number++) {
      await attempt(session, this.#statementsOf(number).rollBack);
    }
  }
}

/**
 * The work of a SQL store on one connection: its transactions, and the work that must change nothing.
 *
 * The undone work changes every row, so it is as large as the table. It reaches the disk once the table
 * has outgrown the store's cache.
 *
 * @module
 */
import type { ListOperation } from "../adapter.ts";
import { type Reads, Rejected } from "../define_store.ts";
import { createTable, type Layout, queryOfList, valuesIn } from "./layouts.ts";
import { attempt, columnOf, type SqlDialect, type SqlSession } from "./session.ts";

/** An expression that spoils nearly every value, and keeps its size. */
const SPOILED = "REPLACE(v, '1', '7')";

/** Updates, inserts and deletes rows all over the table. */
const CHANGES = [
  `UPDATE lists SET v = ${SPOILED}`,
  "INSERT INTO lists (id, k, v) SELECT -1 - id, -1, v FROM lists WHERE id % 2 = 0",
  "DELETE FROM lists WHERE k % 2 = 1",
];

/** A long default makes rows outgrow their pages when they are rewritten. */
const ADD_COLUMN = `ALTER TABLE lists ADD COLUMN spare3 VARCHAR(100) DEFAULT '${
  "spare".repeat(20)
}'`;

/**
 * Drops the first spare column, moves the names of the others up, writes half of the rows, and adds a
 * column. The new column comes last, because a later sync can hide that it is not durable. These
 * statements also work on whatever a crash among them has left. MySQL names the table of an index.
 */
const SCHEMA_CHANGES = [
  "DROP INDEX lists_spare",
  "DROP INDEX lists_spare ON lists",
  ADD_COLUMN,
  "ALTER TABLE lists DROP COLUMN spare1",
  "ALTER TABLE lists RENAME COLUMN spare2 TO spare1",
  "ALTER TABLE lists RENAME COLUMN spare3 TO spare2",
  "UPDATE lists SET spare2 = id WHERE k % 2 = 0",
  "CREATE INDEX lists_spare ON lists (spare2, k)",
  ADD_COLUMN,
];

/** The table of lists, on one connection. */
export class Lists {
  readonly #layout: Layout;
  readonly #dialect: SqlDialect;

  constructor(readonly session: SqlSession, layout: Layout, dialect: SqlDialect) {
    this.#layout = layout;
    this.#dialect = dialect;
  }

  /**
   * Creates the table, unless it exists.
   *
   * @throws {TypeError} If the session's rows are not objects with a property for each column. In a
   * transaction, that mistake would look like a failure of the store.
   */
  async create(): Promise<void> {
    await columnOf(this.session, "SELECT 1 AS v");
    await createTable(this.session, this.#layout, this.#dialect.text);
  }

  async #runAll(statements: readonly string[]): Promise<void> {
    for (const sql of statements) await this.session.query(sql);
  }

  /** Begins a transaction, by default one that will write. Throws a {@link Rejected} if that fails. */
  async #begin(statements: readonly string[] = [this.#dialect.beginWrite ?? "BEGIN"]) {
    try {
      await this.#runAll(statements);
    } catch (error) {
      await attempt(this.session, "ROLLBACK");
      throw new Rejected((error as Error).message);
    }
  }

  /**
   * Runs work in a transaction, and then a last statement.
   *
   * @throws {Rejected} If the transaction has not begun, or was rolled back after an error.
   */
  async #inTransaction<T>(work: () => Promise<T>, end: string, begin?: readonly string[]) {
    const { session } = this;
    await this.#begin(begin);
    let isEnding = false;
    try {
      const result = await work();
      isEnding = true;
      await session.query(end);
      return result;
    } catch (error) {
      // After a disk error, the store may have rolled back by itself.
      const isUndone = await attempt(session, "ROLLBACK");
      throw isUndone && !isEnding ? new Rejected((error as Error).message) : error;
    }
  }

  /** The statements that begin a client's transaction, if they differ from the default for a write. */
  #beginningOf(operations: readonly ListOperation[], replica: boolean) {
    const keys = [...new Set(operations.map(([, key]) => key))].sort((a, b) => a - b);
    const isRead = operations.every(([kind]) => kind === "read");
    return this.#dialect.begin?.({ keys, replica }) ?? (isRead ? ["BEGIN"] : undefined);
  }

  /** Runs operations as one transaction. Deletes come last in a transaction, and become one statement. */
  transact(operations: readonly ListOperation[], replica = false): Promise<Reads> {
    const { session } = this;
    const layout = this.#layout;
    const work = async () => {
      const reads = [];
      const doomed = [];
      for (const operation of operations) {
        const [kind, key] = operation;
        if (kind === "read") reads.push(await this.#read(queryOfList(layout, key)));
        else if (kind === "delete") doomed.push(key);
        else await this.#append(operation);
      }
      if (doomed.length > 0) {
        await session.query(`DELETE FROM lists WHERE ${layout.rowsOf(doomed)}`);
      }
      return reads;
    };
    return this.#inTransaction(work, "COMMIT", this.#beginningOf(operations, replica));
  }

  /**
   * Begins a transaction, runs appends in it, and leaves it open. The second append is in a savepoint
   * that is released, and each later one in a savepoint that stays.
   *
   * @throws {Rejected} After any error.
   */
  async hold(operations: readonly ListOperation[], begin?: readonly string[]): Promise<void> {
    const { savepoints = true } = this.#dialect;
    await this.#begin(begin ?? this.#beginningOf(operations, false));
    try {
      for (const [nth, operation] of operations.entries()) {
        if (savepoints && nth > 0) await this.session.query(`SAVEPOINT held${nth}`);
        await this.#append(operation);
        if (savepoints && nth === 1) await this.session.query("RELEASE SAVEPOINT held1");
      }
    } catch (error) {
      await attempt(this.session, "ROLLBACK");
      throw new Rejected((error as Error).message);
    }
  }

  async #read(query: string): Promise<(number | string)[]> {
    return valuesIn(await columnOf(this.session, query));
  }

  async #append([, key, value, padded]: ListOperation): Promise<void> {
    const append = { key, value: value!, text: JSON.stringify(padded ?? value) };
    await this.#runAll(await this.#layout.append(this.session, append, this.#dialect));
  }

  /** Runs appends and reads on the table `bystander`, in which each key gets one value. */
  async transactOnBystander(operations: readonly ListOperation[], replica = false): Promise<Reads> {
    const { session } = this;
    if (operations.some(([kind]) => kind !== "read")) {
      const columns = `k INTEGER PRIMARY KEY, v ${this.#dialect.text ?? "TEXT"} NOT NULL`;
      await session.query(`CREATE TABLE IF NOT EXISTS bystander (${columns})`);
    }
    const work = async () => {
      const reads = [];
      for (const [kind, key, value, padded] of operations) {
        const text = JSON.stringify(padded ?? value);
        if (kind === "read") {
          reads.push(await this.#read(`SELECT v FROM bystander WHERE k = ${key}`));
        } else await session.query(`INSERT INTO bystander VALUES (${key}, '${text}')`);
      }
      return reads;
    };
    return await this.#inTransaction(work, "COMMIT", this.#beginningOf(operations, replica));
  }

  /** Changes the whole table in a transaction, and rolls that back. */
  rollBack(): Promise<void> {
    return this.#inTransaction(() => this.#runAll(CHANGES), "ROLLBACK");
  }

  /**
   * Changes the whole table after a savepoint, goes back to that, and commits.
   *
   * @throws {Rejected} After any error, because the transaction changes nothing even if it commits.
   */
  async rollBackToSavepoint(): Promise<void> {
    const statements = ["SAVEPOINT undone", ...CHANGES, "ROLLBACK TO SAVEPOINT undone"];
    await this.#inTransaction(() => this.#runAll(statements), "COMMIT")
      .catch(({ message }) => Promise.reject(new Rejected(message)));
  }

  /** Runs an update and an insert that each fail at their last row, and commits what is left. */
  async failStatements(): Promise<void> {
    const [last] = await columnOf(this.session, "SELECT coalesce(max(id), 0) AS v FROM lists");
    const spoiled = `CASE WHEN id = ${last} THEN NULL ELSE ${SPOILED} END`;
    const update = `UPDATE lists SET v = ${spoiled}`;
    const insert = `INSERT INTO lists (id, k, v) SELECT -1 - id, -1, ${spoiled} FROM lists`;
    for (const sql of [update, insert]) {
      await this.#begin();
      // The statement succeeds if another transaction has just deleted the last row.
      const end = await attempt(this.session, sql) ? "ROLLBACK" : "COMMIT";
      // Some stores end the whole transaction at the error.
      if (!await attempt(this.session, end)) await attempt(this.session, "ROLLBACK");
    }
  }

  /**
   * Makes the schema changes that the store accepts. They are not undone.
   *
   * @throws The store's last error, if it accepts none.
   */
  async changeSchema(): Promise<void> {
    const errors: unknown[] = [];
    for (const sql of SCHEMA_CHANGES) {
      await this.#runAll([sql]).catch((error) => errors.push(error));
    }
    if (errors.length === SCHEMA_CHANGES.length) throw errors.at(-1);
  }
}

/** The work that must change nothing, by its name as maintenance. */
export function undoneWorkOf({ savepoints = true }: SqlDialect) {
  return {
    rollback: (lists: Lists) => lists.rollBack(),
    "failed-statement": (lists: Lists) => lists.failStatements(),
    ...savepoints && { savepoint: (lists: Lists) => lists.rollBackToSavepoint() },
    "schema-change": (lists: Lists) => lists.changeSchema(),
  };
}

/**
 * One client's transactions: when they hold the write lock, and when the client may hear of them.
 *
 * A statement runs in one turn of the instance, so no other session commits while it reads. An
 * explicit transaction spans several turns, so on the writer it holds the write lock throughout.
 * The wait for durability comes after the turn, which lets many commits be in flight at once.
 *
 * @module
 */

import { type Description, type Result, SqliteConnection, type SqliteValue } from "./connection.ts";
import { fatal, messageOf, SqlError } from "./errors.ts";
import type { SqliteInstance } from "./instance.ts";
import type { Statement } from "./statements.ts";
import type { Storage } from "./storage.ts";
import type { Caller } from "./vfs.ts";
import { VolumeFile } from "./volume_file.ts";
import { BUSY, OK, READONLY } from "./wasm.ts";
import type { WriteLock } from "./write_lock.ts";

/** A result, and the command that really ran: the COMMIT of a failed transaction is a ROLLBACK. */
export interface StatementResult extends Result {
  readonly command: string;
}

const NO_RESULT: Result = { columns: [], rows: [], changes: 0 };

function endsTransaction(command: string): boolean {
  return command === "COMMIT" || command === "ROLLBACK";
}

function outcomeUnknown(cause: unknown): SqlError {
  const message = "the outcome of the transaction is unknown: it may or may not have committed";
  return fatal("40003", `${message} (${messageOf(cause)})`);
}

/** A session. Its user must wait for one statement to end before starting the next. */
export class SqliteSession {
  readonly #storage: Storage;
  readonly #instance: SqliteInstance;
  readonly #lock: WriteLock;
  readonly #lockTimeout: number;
  readonly #connection: SqliteConnection;
  readonly #file: VolumeFile;
  readonly #caller: Caller;
  readonly #ended = new AbortController();
  #status: "idle" | "open" | "failed" = "idle";
  /** Why the running statement must stop. */
  #interruption: SqlError | undefined;
  /** True from when a transaction's pages go to storage until its view ends. */
  #hasWritten = false;
  #running: Promise<unknown> = Promise.resolve();

  /** @param lockTimeout The longest wait for the write lock. Unit: milliseconds. */
  constructor(storage: Storage, instance: SqliteInstance, lock: WriteLock, lockTimeout: number) {
    this.#storage = storage;
    this.#instance = instance;
    this.#lock = lock;
    this.#lockTimeout = lockTimeout;
    this.#connection = new SqliteConnection(instance.wasm);
    this.#file = new VolumeFile(storage);
    this.#caller = {
      file: this.#file,
      reserve: () => {
        if (storage.isReadOnly) return READONLY;
        return lock.tryAcquire(this) ? OK : BUSY;
      },
      isInterrupted: () => this.#interruption !== undefined,
    };
  }

  /** Whether an explicit transaction is open, and whether one of its statements has failed. */
  get status(): "idle" | "open" | "failed" {
    return this.#status;
  }

  /** Aborted, with a fatal `SqlError`, when the session ends. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  /** Opens the connection. Only the engine calls this. */
  async open(): Promise<void> {
    await this.#perform("OPEN", async () => {
      await this.#connection.open();
      this.#instance.supervise(this.#connection.handle);
    });
  }

  /** Runs a statement. Resolves, or rejects with a `SqlError`, when the client may hear of it. */
  async run(
    statement: Statement,
    parameters: readonly SqliteValue[] = [],
  ): Promise<StatementResult> {
    const isDoomed = this.#status === "failed" && statement.command === "COMMIT";
    const { text, command } = isDoomed ? { text: "rollback", command: "ROLLBACK" } : statement;
    const result = await this.#perform(command, async () => {
      if (command === "ATTACH") throw new SqlError("0A000", "ATTACH is refused");
      if (endsTransaction(command) && !this.#connection.isInTransaction) return NO_RESULT;
      return await this.#connection.execute(text, parameters);
    });
    return { ...result, command };
  }

  /** Finds the columns and parameters of a statement without running it. */
  async describe({ text, command }: Statement): Promise<Description> {
    const isControl = endsTransaction(command) || command === "ROLLBACK TO";
    if (isControl) return { columns: [], parameterCount: 0 };
    return await this.#perform(command, () => this.#connection.describe(text));
  }

  /** Fails the open transaction, if there is one, for an error that arose outside the session. */
  failTransaction(): void {
    if (this.#status === "open") this.#status = "failed";
  }

  /** Interrupts the running statement, unless the statement has already committed. */
  cancel(): void {
    if (this.ended.aborted) return;
    this.#interrupt(new SqlError("57014", "canceling statement due to user request"));
  }

  /** Ends the session, and rolls its transaction back. Never rejects. */
  async close(reason: SqlError = fatal("08003", "the session is closed")): Promise<void> {
    if (this.ended.aborted) return;
    this.#ended.abort(reason);
    this.#interrupt(reason);
    await this.#running;
    // The turn fails only if the instance has crashed, and then there is no connection to close.
    await this.#instance.turn(this.#caller, () => this.#connection.close()).catch(() => {});
    this.#lock.release(this);
    this.#file.takeView()?.abandon();
  }

  #interrupt(reason: SqlError): void {
    this.#interruption = reason;
    this.#lock.stopWaiting(this, reason);
  }

  /** Takes `work` through the life of a statement: the lock, a turn, and the wait for storage. */
  #perform<T>(command: string, work: () => Promise<T>): Promise<T> {
    this.ended.throwIfAborted();
    if (this.#status === "failed" && !command.startsWith("ROLLBACK")) {
      const message = "current transaction is aborted, commands ignored until end of transaction";
      throw new SqlError("25P02", `${message} block`);
    }
    this.#interruption = undefined;
    const result = this.#withLock(command, work)
      .catch((error) => this.#fail(error))
      .finally(() => this.#awaitStorage(command));
    this.#running = result.catch(() => {});
    return result;
  }

  /** An autocommit statement first tries without the lock, so that a read never waits for it. */
  async #withLock<T>(command: string, work: () => Promise<T>): Promise<T> {
    const turn = () => this.#instance.turn(this.#caller, () => this.#transact(command, work));
    const mustLock = this.#status === "open" && !this.#storage.isReadOnly;
    if (mustLock && !endsTransaction(command)) await this.#lock.acquire(this, this.#lockTimeout);
    try {
      return await turn();
    } catch (error) {
      const wasBusy = error instanceof SqlError && error.code === "55P03";
      if (!wasBusy || this.#interruption) throw error;
      await this.#lock.acquire(this, this.#lockTimeout);
      return await turn();
    }
  }

  /** Runs `work` in a turn, and logs what it has committed. */
  async #transact<T>(command: string, work: () => Promise<T>): Promise<T> {
    try {
      if (this.#interruption && !endsTransaction(command)) throw this.#interruption;
      const result = await work();
      await this.#logCommitted();
      this.#status = this.#connection.isInTransaction ? "open" : "idle";
      return result;
    } catch (error) {
      if (error instanceof SqlError) await this.#undo(command);
      throw error;
    } finally {
      if (!this.#connection.isInTransaction) this.#lock.release(this);
    }
  }

  async #logCommitted(): Promise<void> {
    if (!this.#file.hasCommitted) return;
    if (this.ended.aborted) throw this.ended.reason;
    this.#hasWritten = true;
    try {
      await this.#file.view!.write(this.#file.takeCommitted());
    } catch (error) {
      throw outcomeUnknown(error);
    }
  }

  /** Leaves no effect of a statement that has failed. */
  async #undo(command: string): Promise<void> {
    // INSERT OR FAIL commits the rows before the failing one. Those pages must leave SQLite's cache
    // too, because the next commit of another session will have the same change counter.
    if (this.#file.takeCommitted().size > 0) this.#connection.forgetPages();
    // SQLite keeps a transaction open when its COMMIT fails, and PostgreSQL does not.
    if (command === "COMMIT") this.#status = "idle";
    if (this.#status === "idle" && this.#connection.isInTransaction) {
      await this.#connection.execute("rollback");
    }
  }

  /** Throws the error that the client should hear. */
  #fail(error: SqlError): never {
    this.failTransaction();
    if (error.isFatal) void this.close(error);
    throw this.ended.aborted && !error.isFatal ? this.ended.reason : error;
  }

  /** Waits until all that the statement has read or written is durable. */
  async #awaitStorage(command: string): Promise<void> {
    const hasWritten = this.#hasWritten;
    this.#hasWritten = false;
    try {
      if (this.#connection.isInTransaction) await this.#file.view?.durable();
      else if (command === "ROLLBACK") this.#file.takeView()?.abandon();
      else await this.#file.takeView()?.commit();
    } catch (cause) {
      const error = hasWritten ? outcomeUnknown(cause) : fatal("57P01", messageOf(cause));
      void this.close(error);
      throw error;
    }
  }
}

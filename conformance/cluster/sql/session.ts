/**
 * One client's transactions: when they hold the write lock, and when the client may hear of them.
 *
 * A transaction reads a snapshot, and takes the write lock at its first write. The wait for durability
 * comes after the lock is released, which lets many commits be in flight at once.
 *
 * @module
 */

import type { CancelTimer } from "../platform/platform.ts";
import { type Result, type SqlFunctions, SqliteConnection } from "./connection.ts";
import { EarlierReads, outcomeOf, type Work } from "./earlier_reads.ts";
import { fatal, messageOf, SqlError } from "./errors.ts";
import type { InstancePool, SqliteInstance } from "./instance.ts";
import type { Statement } from "./statements.ts";
import type { Storage } from "./storage.ts";
import type { SqliteValue } from "./values.ts";
import type { Caller } from "./vfs.ts";
import { VolumeFile } from "./volume_file.ts";
import { BUSY, OK, READONLY } from "./wasm.ts";
import type { WriteLock } from "./write_lock.ts";

/** A result, and the command that really ran: the COMMIT of a failed transaction is a ROLLBACK. */
export interface StatementResult extends Result {
  readonly command: string;
}

/** The result of a statement that gives nothing. */
export const NO_RESULT: Result = { columns: [], rows: [], changes: 0 };

/** The time limits of a session, with the meanings of PostgreSQL. Unit: milliseconds, or 0 for none. */
export interface Timeouts {
  /**
   * The wait for the write lock. A client with a deadline should set it lower. Otherwise, under
   * overload, every transaction gets the lock just before its client gives up, and none commits.
   */
  lock: number;
  statement: number;
  idleInTransaction: number;
}

/** How long a session may be idle with the write lock, if another waits for it. Unit: milliseconds. */
const IDLE_WITH_LOCK = 5000;

/** How often an idle transaction is checked against its limits. Unit: milliseconds. */
const IDLE_CHECK = 100;

/** What the sessions of an engine share. */
interface Shared {
  readonly storage: Storage;
  readonly lock: WriteLock;
  readonly pool: InstancePool;
}

function endsTransaction(command: string): boolean {
  return command === "COMMIT" || command === "ROLLBACK";
}

function isBusy(error: unknown): boolean {
  return error instanceof SqlError && error.code === "55P03";
}

function outcomeUnknown(cause: unknown): SqlError {
  const message = "the outcome of the transaction is unknown: it may or may not have committed";
  return fatal("40003", `${message} (${messageOf(cause)})`);
}

/** A session. Its user must wait for one statement to end before starting the next. */
export class SqliteSession {
  readonly timeouts: Timeouts = { lock: 10_000, statement: 0, idleInTransaction: 0 };
  /** Whether the client has asked that transactions cannot write: all, or the open one. */
  readonly readOnly: { byDefault: boolean; transaction?: boolean | undefined } = {
    byDefault: false,
  };
  readonly #storage: Storage;
  readonly #pool: InstancePool;
  readonly #instance: SqliteInstance;
  readonly #lock: WriteLock;
  readonly #earlierReads = new EarlierReads();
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
  /** Why the running statement could not read a page. */
  #readError: SqlError | undefined;
  /** Stops the timer of the running statement, or of the idle transaction. */
  #cancelTimer: CancelTimer | undefined;

  constructor({ storage, lock, pool }: Shared, instance: SqliteInstance) {
    this.#storage = storage;
    this.#pool = pool;
    this.#instance = instance;
    this.#lock = lock;
    this.#connection = new SqliteConnection(instance.wasm);
    this.#file = new VolumeFile(storage);
    this.#caller = {
      file: this.#file,
      reserve: () => {
        if (this.isReadOnly) return READONLY;
        return this.#isLatest && lock.tryAcquire(this) ? OK : BUSY;
      },
      isInterrupted: () => this.#interruption !== undefined,
      onReadError: (error) => {
        this.#readError = error instanceof SqlError
          ? error
          : new SqlError("58030", messageOf(error));
      },
    };
  }

  get isOnReplica(): boolean {
    return this.#storage.isReadOnly;
  }

  get isReadOnly(): boolean {
    return this.isOnReplica || (this.readOnly.transaction ?? this.readOnly.byDefault);
  }

  get #isLatest(): boolean {
    return this.#file.view?.isLatest() ?? true;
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
  async open(functions: SqlFunctions): Promise<void> {
    await this.#perform("OPEN", async () => {
      await this.#connection.open(functions);
      this.#instance.supervise(this.#connection.handle);
    });
  }

  /** Runs a statement. Resolves, or rejects with a `SqlError`, when the client may hear of it. */
  run({ text, command }: Statement, parameters?: readonly SqliteValue[]): Promise<StatementResult> {
    return this.runWith(command, (connection) => connection.execute(text, parameters));
  }

  /** Runs the work of one statement as {@link run} does. If it throws, the statement has no effect. */
  async runWith(asked: string, work: Work): Promise<StatementResult> {
    const isDoomed = this.#status === "failed" && asked === "COMMIT";
    const command = isDoomed ? "ROLLBACK" : asked;
    const result = await this.#perform(command, async (connection) => {
      if (command === "ATTACH") throw new SqlError("0A000", "ATTACH is refused");
      if (endsTransaction(command) && !connection.isInTransaction) return NO_RESULT;
      if (isDoomed) return await connection.execute("rollback");
      const outcome = await outcomeOf(work, connection);
      if (this.#mustRepeat(outcome)) this.#earlierReads.add(work, outcome);
      if (outcome instanceof SqlError) throw outcome;
      return outcome;
    });
    return { ...result, command };
  }

  /**
   * Has a statement read something on which a later write may rest? An error such as an overflow also
   * tells the client of the data, and after ROLLBACK TO the transaction goes on.
   */
  #mustRepeat(outcome: Result | SqlError): boolean {
    const mayLockLater = !this.isOnReplica && !this.#lock.isHeldBy(this);
    if (!this.#connection.isInTransaction || !mayLockLater) return false;
    if (!(outcome instanceof SqlError)) return true;
    return !isBusy(outcome) && !this.#interruption && !this.#readError;
  }

  /** Runs work that only reads the schema. */
  async inspect<T>(work: Work<T>): Promise<T> {
    return await this.#perform("DESCRIBE", work);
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
    this.#cancelTimer?.();
    await this.#instance.run(this.#caller, () => this.#connection.close()).then(
      () => this.#pool.giveBack(this.#instance),
      // The instance has crashed, and has no connection to close.
      () => {},
    );
    this.#lock.release(this);
    this.#file.takeView()?.abandon();
  }

  #interrupt(reason: SqlError): void {
    this.#interruption = reason;
    this.#lock.stopWaiting(this, reason);
  }

  /** Takes `work` through the life of a statement: the lock, SQLite, and the wait for storage. */
  #perform<T>(command: string, work: Work<T>): Promise<T> {
    this.ended.throwIfAborted();
    if (this.#status === "failed" && !command.startsWith("ROLLBACK")) {
      const message = "current transaction is aborted, commands ignored until end of transaction";
      throw new SqlError("25P02", `${message} block`);
    }
    this.#interruption = undefined;
    this.#readError = undefined;
    this.#limitStatement();
    const result = this.#withLock(command, work)
      .catch((error) => this.#fail(error))
      .finally(() => this.#awaitStorage(command))
      .finally(() => this.#limitIdleness());
    this.#running = result.catch(() => {});
    return result;
  }

  #limitStatement(): void {
    const { statement } = this.timeouts;
    const expire = () =>
      this.#interrupt(new SqlError("57014", "canceling statement due to statement timeout"));
    this.#cancelTimer?.();
    this.#cancelTimer = statement > 0 ? this.#pool.clock.after(statement, expire) : undefined;
  }

  #limitIdleness(): void {
    this.#cancelTimer?.();
    if (this.#status === "idle") {
      this.readOnly.transaction = undefined;
      return;
    }
    const { clock } = this.#pool;
    const since = clock.now();
    this.#cancelTimer = clock.every(IDLE_CHECK, () => {
      const blocksOthers = this.#lock.isHeldBy(this) && this.#lock.isWanted;
      const limits = [this.timeouts.idleInTransaction, blocksOthers ? IDLE_WITH_LOCK : 0];
      if (!limits.some((limit) => limit > 0 && clock.now() - since >= limit)) return;
      const why = blocksOthers ? ", while another waited for its write lock" : "";
      void this.close(
        fatal("25P03", `the transaction was rolled back: it was idle for too long${why}`),
      );
    });
  }

  /** A statement first tries without the lock, so that a read never waits for it. */
  async #withLock<T>(command: string, work: Work<T>): Promise<T> {
    const attempt = (work: Work<T>) =>
      this.#instance.run(this.#caller, () => this.#transact(command, work));
    try {
      return await attempt(work);
    } catch (error) {
      if (!isBusy(error) || this.#interruption) throw error;
      if (!this.#connection.isInTransaction) this.#file.takeView()?.abandon();
      await this.#lock.acquire(this, this.timeouts.lock);
      return await attempt(async (connection) => {
        if (!this.#isLatest) await this.#beginAgain();
        return await work(connection);
      });
    }
  }

  /** Moves a transaction that has only read to the latest state. */
  async #beginAgain(): Promise<void> {
    await this.#connection.execute("rollback");
    this.#file.takeView()!.abandon();
    await this.#earlierReads.repeat(this.#connection);
  }

  /** Runs `work` in the instance, and logs what it has committed. */
  async #transact<T>(command: string, work: Work<T>): Promise<T> {
    try {
      if (this.#interruption && !endsTransaction(command)) throw this.#interruption;
      const result = await work(this.#connection);
      await this.#logCommitted();
      this.#status = this.#connection.isInTransaction ? "open" : "idle";
      return result;
    } catch (error) {
      if (error instanceof SqlError) await this.#undo(command);
      throw error;
    } finally {
      if (!this.#connection.isInTransaction) {
        this.#lock.release(this);
        this.#earlierReads.clear();
      }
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
    if (error.isFatal) throw error;
    throw this.ended.aborted ? this.ended.reason : this.#readError ?? this.#interruption ?? error;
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

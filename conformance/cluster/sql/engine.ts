/**
 * SQLite as an engine on a `Storage`, with a session for each client.
 *
 * @module
 */

import type { Clock } from "../platform/platform.ts";
import { fatal, messageOf, type SqlError } from "./errors.ts";
import { SqliteInstance } from "./instance.ts";
import { SqliteSession } from "./session.ts";
import { splitStatements } from "./statements.ts";
import { PAGE_SIZE, type PageSnapshot, type Storage } from "./storage.ts";
import { instantiate } from "./wasm.ts";
import { WriteLock } from "./write_lock.ts";

/** How long a writer waits for the write lock by default. Unit: milliseconds. */
const LOCK_TIMEOUT = 10_000;

/**
 * An engine. It serves one history and ends with its storage: SQLite's caches cannot tell two
 * histories apart, so a backtrack or a failover needs a new engine.
 */
export class SqlEngine {
  readonly #storage: Storage;
  readonly #clock: Clock;
  readonly #lock: WriteLock;
  readonly #sessions = new Set<SqliteSession>();
  #instance: Promise<SqliteInstance> | undefined;

  private constructor(storage: Storage, clock: Clock) {
    this.#clock = clock;
    this.#lock = new WriteLock(clock);
    this.#storage = storage;
    storage.closed.addEventListener("abort", () => this.#endSessions(this.#shutdownError()));
  }

  /** Opens an engine. No page is read until the first session connects. */
  static async open(storage: Storage, clock: Clock): Promise<SqlEngine> {
    const engine = new SqlEngine(storage, clock);
    await engine.#liveInstance();
    return engine;
  }

  /**
   * Begins a session, which the caller must close.
   *
   * @param lockTimeout The session's longest wait for the write lock. Unit: milliseconds.
   */
  async connect(lockTimeout = LOCK_TIMEOUT): Promise<SqliteSession> {
    const instance = await this.#liveInstance();
    if (this.#storage.closed.aborted) throw this.#shutdownError();
    const session = new SqliteSession(this.#storage, instance, this.#lock, lockTimeout);
    this.#sessions.add(session);
    session.ended.addEventListener("abort", () => this.#sessions.delete(session));
    try {
      await session.open();
      return session;
    } catch (error) {
      await session.close();
      throw error;
    }
  }

  /** An instance that crashes takes its sessions with it. Later sessions get a new instance. */
  #liveInstance(): Promise<SqliteInstance> {
    const onCrash = (error: SqlError) => {
      this.#instance = undefined;
      this.#endSessions(error);
    };
    this.#instance ??= instantiate().then((wasm) => new SqliteInstance(wasm, this.#clock, onCrash));
    return this.#instance;
  }

  #endSessions(reason: SqlError): void {
    for (const session of this.#sessions) void session.close(reason);
  }

  #shutdownError(): SqlError {
    return fatal("57P01", messageOf(this.#storage.closed.reason));
  }
}

/** A view of an empty volume that forgets what is written to it. */
const SCRATCH_VIEW: PageSnapshot = {
  page: () => new Uint8Array(PAGE_SIZE),
  write: () => Promise.resolve(),
  durable: () => Promise.resolve(),
  commit: () => Promise.resolve(),
  abandon() {},
};

/**
 * Compiles SQLite ahead of time, so that a failover does not wait for it. V8 compiles a function at
 * its first call, so this also runs a transaction.
 */
export async function warmUp(clock: Clock): Promise<void> {
  const closed = new AbortController().signal;
  const engine = await SqlEngine.open(
    { isReadOnly: false, closed, begin: () => SCRATCH_VIEW },
    clock,
  );
  const session = await engine.connect();
  const script = `begin; create table t (k integer primary key, v text unique);
    insert into t values (1, 'a'); update t set v = 'b' where k = 1; select * from t; commit`;
  for (const statement of splitStatements(script)) await session.run(statement);
  await session.close();
}

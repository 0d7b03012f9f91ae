/**
 * SQLite as an engine on a `Storage`, with a session for each client.
 *
 * @module
 */

import type { SqlFunctions } from "./connection.ts";
import { fatal, messageOf, type SqlError } from "./errors.ts";
import type { InstancePool } from "./instance.ts";
import { SqliteSession } from "./session.ts";
import { splitStatements } from "./statements.ts";
import { EMPTY_PAGE, type PageSnapshot, type Storage } from "./storage.ts";
import { WriteLock } from "./write_lock.ts";

/**
 * An engine. It serves one history and ends with its storage: SQLite's caches cannot tell two
 * histories apart, so a backtrack or a failover needs a new engine.
 */
export class SqlEngine {
  readonly #storage: Storage;
  readonly #pool: InstancePool;
  readonly #lock: WriteLock;
  readonly #sessions = new Set<SqliteSession>();

  /** No page is read until the first session connects. */
  constructor(storage: Storage, pool: InstancePool) {
    this.#pool = pool;
    this.#lock = new WriteLock(pool.clock);
    this.#storage = storage;
    storage.closed.addEventListener("abort", () => {
      for (const session of this.#sessions) void session.close(this.#shutdownError());
    });
  }

  /** Begins a session, which the caller must close. */
  async connect(functions: SqlFunctions = {}): Promise<SqliteSession> {
    const instance = await this.#pool.take();
    if (this.#storage.closed.aborted) throw this.#shutdownError();
    const shared = { storage: this.#storage, lock: this.#lock, pool: this.#pool };
    const session = new SqliteSession(shared, instance);
    this.#sessions.add(session);
    session.ended.addEventListener("abort", () => this.#sessions.delete(session));
    try {
      await session.open(functions);
      return session;
    } catch (error) {
      await session.close();
      throw error;
    }
  }

  #shutdownError(): SqlError {
    return fatal("57P01", messageOf(this.#storage.closed.reason));
  }
}

/** A view of an empty volume that forgets what is written to it. */
const SCRATCH_VIEW: PageSnapshot = {
  page: () => EMPTY_PAGE,
  isLatest: () => true,
  write: () => Promise.resolve(),
  durable: () => Promise.resolve(),
  commit: () => Promise.resolve(),
  abandon() {},
};

/**
 * Compiles SQLite ahead of time, so that a failover does not wait for it. V8 compiles a function at
 * its first call, so this also runs a transaction.
 */
export async function warmUp(pool: InstancePool): Promise<void> {
  const closed = new AbortController().signal;
  const engine = new SqlEngine({ isReadOnly: false, closed, begin: () => SCRATCH_VIEW }, pool);
  const session = await engine.connect();
  const script = `begin; create table t (k integer primary key, v text unique);
    insert into t values (1, 'a'); update t set v = 'b' where k = 1; select * from t; commit`;
  for (const statement of splitStatements(script)) await session.run(statement);
  await session.close();
}

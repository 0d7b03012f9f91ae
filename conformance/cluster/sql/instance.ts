/**
 * The WebAssembly instances of SQLite. An instance can suspend only one call, so each session has its
 * own, and a session that waits for a page stops no other.
 *
 * @module
 */

import type { Clock } from "../platform/platform.ts";
import { fatal, messageOf, SqlError } from "./errors.ts";
import { type Caller, registerVfs, type VfsHost } from "./vfs.ts";
import { instantiate, OK, type Wasm } from "./wasm.ts";

/** How long SQLite may keep the event loop from running. Unit: milliseconds. */
const TIME_SLICE = 20;
/** How often SQLite calls the progress handler. Unit: instructions of its virtual machine. */
const PROGRESS_INTERVAL = 1000;
/** About how long those instructions take. Unit: milliseconds. */
const PROGRESS_MS = 0.05;

/** The most instances that wait for a session, and the most memory that such an instance has, in bytes. */
const IDLE = { instances: 32, memory: 2 ** 25 };

const ACTION_PRAGMA = 19;
const ACTION_ATTACH = 24;
const DENY = 1;
/** Pragmas that can be read but not set, since they would damage the volume or other sessions. */
const FIXED_PRAGMAS =
  /^(encoding|journal_mode|locking_mode|page_size|temp_store|writable_schema|schema_version|hard_heap_limit|ignore_check_constraints)$/i;

/** The instances of one process. They are used again, because a new one takes some milliseconds. */
export class InstancePool {
  readonly clock: Clock;
  readonly #idle: SqliteInstance[] = [];
  /** When SQLite must let the event loop run. Absent if it has not run since the loop last did. */
  #sliceEnd: number | undefined;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  async take(): Promise<SqliteInstance> {
    return this.#idle.pop() ?? new SqliteInstance(await instantiate(), this);
  }

  /** Takes back an instance without a connection. Its memory never shrinks, so a large one is dropped. */
  giveBack(instance: SqliteInstance): void {
    const isSmall = instance.wasm.HEAPU8.length <= IDLE.memory;
    if (isSmall && this.#idle.length < IDLE.instances) this.#idle.push(instance);
  }

  /**
   * Lets the event loop run, if the instances together have used their time. Waits on a timer, because
   * Deno runs some 60 `setImmediate`s in a row before it polls sockets.
   */
  pauseIfDue(): Promise<void> | undefined {
    const { clock } = this;
    if (this.#sliceEnd !== undefined) {
      return clock.now() > this.#sliceEnd ? clock.sleep(0) : undefined;
    }
    this.#sliceEnd = clock.now() + TIME_SLICE;
    clock.after(0, () => this.#sliceEnd = undefined);
    return undefined;
  }
}

/** An instance. It is not re-entrant, so all calls into it are made inside `run`, one after the other. */
export class SqliteInstance implements VfsHost {
  readonly wasm: Wasm;
  readonly #pool: InstancePool;
  readonly #progressKey: number;
  readonly #authorizerKey: number;
  #caller: Caller | undefined;
  #crash: SqlError | undefined;
  #suspension: Promise<number> | undefined;

  constructor(wasm: Wasm, pool: InstancePool) {
    this.wasm = wasm;
    this.#pool = pool;
    registerVfs(this);
    this.#progressKey = this.#register(() => this.suspendFor(() => this.#progress()));
    this.#authorizerKey = this.#register((_, action, name, value) => {
      return this.#isAllowed(action, name, value) ? OK : DENY;
    });
  }

  get caller(): Caller {
    return this.#caller!;
  }

  /** Runs `work`. Any error but a `SqlError` is a trap, such as a stack overflow, and ends the instance. */
  async run<T>(caller: Caller, work: () => Promise<T>): Promise<T> {
    await this.#pool.pauseIfDue();
    if (this.#crash) throw this.#crash;
    this.#caller = caller;
    try {
      return await work();
    } catch (error) {
      if (error instanceof SqlError) throw error;
      this.#crash = fatal("XX000", `SQLite crashed: ${messageOf(error)}`);
      throw this.#crash;
    } finally {
      this.#caller = undefined;
    }
  }

  /** Asyncify resumes a suspended call by calling the same callback a second time. */
  suspendFor(work: () => number | Promise<number>): number {
    const resumed = this.#suspension;
    this.#suspension = undefined;
    if (resumed) return this.wasm.handleAsync(() => resumed);
    const result = this.#pool.pauseIfDue()?.then(work) ?? work();
    if (typeof result === "number") return result;
    this.#suspension = result;
    return this.wasm.handleAsync(() => result);
  }

  /** Gives a connection the progress handler and the authorizer. */
  supervise(db: number): void {
    this.wasm._libprogress_progress_handler(db, PROGRESS_INTERVAL, 1, this.#progressKey);
    this.wasm._libauthorizer_set_authorizer(db, 1, this.#authorizerKey);
  }

  /** The key of a callback is the address of a flag, which is 0 unless every call must suspend. */
  #register(callback: (...args: number[]) => number): number {
    const key = this.wasm._sqlite3_malloc(4);
    this.wasm.setValue(key, 0, "i32");
    this.wasm.setCallback(key, callback);
    return key;
  }

  /** Returns 1 to interrupt the statement. SQLite also asks after a commit, when it is too late. */
  #progress(): number {
    this.#pool.clock.spend(PROGRESS_MS);
    return this.caller.isInterrupted() && !this.caller.file.hasCommitted ? 1 : 0;
  }

  #isAllowed(action: number, name: number, value: number): boolean {
    // Plain VACUUM attaches a temporary database, whose name is empty.
    if (action === ACTION_ATTACH) return name !== 0 && this.wasm.UTF8ToString(name) === "";
    if (action !== ACTION_PRAGMA || value === 0) return true;
    return !FIXED_PRAGMAS.test(this.wasm.UTF8ToString(name));
  }
}

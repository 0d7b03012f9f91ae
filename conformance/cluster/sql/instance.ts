/**
 * One WebAssembly instance of SQLite, which the sessions of an engine use in turns.
 *
 * @module
 */

import type { Clock } from "../platform/platform.ts";
import { fatal, messageOf, SqlError } from "./errors.ts";
import { type Caller, registerVfs, type VfsHost } from "./vfs.ts";
import { OK, type Wasm } from "./wasm.ts";

/** How long SQLite may keep the event loop from running. Unit: milliseconds. */
const TIME_SLICE = 20;
/** How often SQLite calls the progress handler. Unit: instructions of its virtual machine. */
const PROGRESS_INTERVAL = 1000;
/** About how long those instructions take. Unit: milliseconds. */
const PROGRESS_MS = 0.05;

const ACTION_PRAGMA = 19;
const ACTION_ATTACH = 24;
const DENY = 1;
/** Pragmas that can be read but not set, since they would damage the volume or other sessions. */
const FIXED_PRAGMAS =
  /^(encoding|journal_mode|locking_mode|page_size|temp_store|writable_schema|schema_version|hard_heap_limit)$/i;

/** An instance is not re-entrant, so all calls into it are made inside `turn`. */
export class SqliteInstance implements VfsHost {
  readonly wasm: Wasm;
  readonly #clock: Clock;
  readonly #onCrash: (error: SqlError) => void;
  readonly #progressKey: number;
  readonly #authorizerKey: number;
  #caller: Caller | undefined;
  #queue: Promise<unknown> = Promise.resolve();
  #crash: SqlError | undefined;
  #suspension: Promise<number> | undefined;
  /** When SQLite must next yield. Only the time spent in turns counts against a slice. */
  #sliceEnd = TIME_SLICE;
  #lastTurnEnd = 0;

  /** `onCrash` is called if the instance traps, for example on a stack overflow. */
  constructor(wasm: Wasm, clock: Clock, onCrash: (error: SqlError) => void) {
    this.wasm = wasm;
    this.#clock = clock;
    this.#onCrash = onCrash;
    registerVfs(this);
    this.#progressKey = this.#register(() => this.suspendFor(() => this.#progress()));
    this.#authorizerKey = this.#register((_, action, name, value) => {
      return this.#isAllowed(action, name, value) ? OK : DENY;
    });
  }

  get caller(): Caller {
    return this.#caller!;
  }

  /** Runs `work` when all earlier turns have ended. `work` must throw only `SqlError`s. */
  turn<T>(caller: Caller, work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(async () => {
      this.#sliceEnd += this.#clock.now() - this.#lastTurnEnd;
      if (this.#clock.now() > this.#sliceEnd) await this.#yield();
      if (this.#crash) throw this.#crash;
      this.#caller = caller;
      try {
        return await work();
      } catch (error) {
        if (error instanceof SqlError) throw error;
        this.#crash = fatal("XX000", `SQLite crashed: ${messageOf(error)}`);
        this.#onCrash(this.#crash);
        throw this.#crash;
      } finally {
        this.#lastTurnEnd = this.#clock.now();
      }
    });
    this.#queue = result.catch(() => {});
    return result;
  }

  /** Asyncify resumes a suspended call by calling the same callback a second time. */
  suspendFor(work: () => number | Promise<number>): number {
    const resumed = this.#suspension;
    this.#suspension = undefined;
    if (resumed) return this.wasm.handleAsync(() => resumed);
    const result = work();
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

  /** Waits on a timer, because Deno runs some 60 `setImmediate`s in a row before it polls sockets. */
  async #yield(): Promise<void> {
    await this.#clock.sleep(0);
    this.#sliceEnd = this.#clock.now() + TIME_SLICE;
  }

  /** Returns 1 to interrupt the statement. SQLite also asks after a commit, when it is too late. */
  #progress(): number | Promise<number> {
    this.#clock.spend(PROGRESS_MS);
    const answer = () => this.caller.isInterrupted() && !this.caller.file.hasCommitted ? 1 : 0;
    return this.#clock.now() > this.#sliceEnd ? this.#yield().then(answer) : answer();
  }

  #isAllowed(action: number, name: number, value: number): boolean {
    // Plain VACUUM attaches a temporary database, whose name is empty.
    if (action === ACTION_ATTACH) return name !== 0 && this.wasm.UTF8ToString(name) === "";
    if (action !== ACTION_PRAGMA || value === 0) return true;
    return !FIXED_PRAGMAS.test(this.wasm.UTF8ToString(name));
  }
}

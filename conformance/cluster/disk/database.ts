/**
 * The disk of a storage node or of the control plane: a SQLite database with the saved state of each
 * actor. A turn of the process is one transaction.
 *
 * A transaction that finds the disk full is repeated until there is space. After any other error the
 * process must end. SQLite's own log is then written again before it is read,
 * because after a failed sync the kernel's cache holds bytes that the disk lacks (Rebello et al., ATC
 * 2020).
 *
 * @module
 */
import { Buffer } from "node:buffer";
import {
  closeSync,
  constants,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync, type SQLInputValue, type StatementSync } from "node:sqlite";
import { crc32 } from "node:zlib";
import { decode, encode } from "../encoding.ts";
import { tryLock } from "./lock.ts";

/** The disk holds something other than what was written to it. */
export class DiskDamage extends Error {
  override readonly name = "Damage";
}

/** SQLITE_CORRUPT and SQLITE_NOTADB, and SQLITE_ERROR, which a damaged schema gives. */
const CODES_OF_DAMAGE = [11, 26, 1];

/** Does an error mean that the disk is damaged, and not only full or failing? */
export function isDamage(error: unknown): boolean {
  const { errcode = 0 } = error as { errcode?: number };
  return error instanceof DiskDamage || CODES_OF_DAMAGE.includes(errcode % 256);
}

const SQLITE_FULL = 13;

/** Does an error mean that the disk has no space? */
export function isFull(error: unknown): boolean {
  const { code, errcode } = error as { code?: string; errcode?: number };
  return code === "ENOSPC" || errcode === SQLITE_FULL;
}

/** What a process does when a write fails. No caller of the database may go on by a `catch`. */
export interface WriteErrorHandlers {
  /** Blocks the process for a moment. `attempts` counts the failed attempts of one transaction. */
  readonly waitForSpace: (attempts: number) => void;
  /** Ends the process, with an error. */
  readonly fail: (error: unknown) => never;
}

/** A statement that writes, with its parameters. */
type Update = readonly [sql: string, ...values: SQLInputValue[]];

const SET_UP = [
  "pragma locking_mode = exclusive",
  "pragma journal_mode = wal",
  "pragma synchronous = full",
  "create table if not exists saved(name text primary key, bytes blob, sum integer)",
];

/** The name of the row that counts the transactions. */
const COMMITS = "commits";

/** One database. */
export class Database {
  readonly #sqlite: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();
  /** The saved bytes of each value, so that a value which has not changed is not written again. */
  readonly #saved = new Map<string, Buffer>();
  /**
   * A file with the number of the last transaction. SQLite takes a damaged log for one that a crash has
   * cut short, and silently goes back. The file is never synced, so it is never ahead of a sound log.
   */
  readonly #counter: number;
  readonly #unlock: () => void;
  readonly #handlers: WriteErrorHandlers;
  #commits = 0;
  /** The statements of the open transaction. */
  #updates: Update[] = [];

  /**
   * Opens or creates the database in a folder, and checks its structure.
   *
   * @throws An error for which {@link isDamage} is true, if the database is damaged.
   */
  constructor(dir: string, handlers: WriteErrorHandlers) {
    this.#handlers = handlers;
    mkdirSync(dir, { recursive: true });
    const unlock = tryLock(dir);
    if (unlock === undefined) throw new Error(`another process uses ${dir}`);
    this.#unlock = unlock;
    const path = join(dir, "database");
    if (existsSync(`${path}-wal`)) {
      writeFileSync(`${path}-wal`, readFileSync(`${path}-wal`), { flag: "r+", flush: true });
    }
    this.#counter = openSync(join(dir, COMMITS), constants.O_RDWR | constants.O_CREAT);
    this.#sqlite = new DatabaseSync(path);
    try {
      this.#load();
    } catch (error) {
      this.close();
      throw error;
    }
    for (const folder of [dir, dirname(dir)]) syncFolder(folder);
  }

  #load(): void {
    // Under Deno, the errors of `exec` lack their code.
    for (const sql of SET_UP) this.query(sql).all();
    const [problem] = Object.values(this.query("pragma integrity_check(1)").get()!);
    if (problem !== "ok") throw new DiskDamage(`${problem}`);
    for (const row of this.query("select * from saved").all()) {
      const { name, bytes, sum } = row as { name: string; bytes: Uint8Array; sum: number };
      if (!(bytes instanceof Uint8Array) || sum !== crc32(bytes, crc32(`${name}`))) {
        throw new DiskDamage(`${name} has a wrong checksum`);
      }
      this.#saved.set(name, Buffer.from(bytes));
    }
    this.#commits = this.load<number>(COMMITS) ?? 0;
    const [count = "", sum] = readFileSync(this.#counter, "latin1").trim().split(" ");
    if (Number(sum) === crc32(count) && Number(count) > this.#commits) {
      throw new DiskDamage(`it has ${this.#commits} transactions, but ${count} were committed`);
    }
  }

  /** A prepared statement that only reads. */
  query(sql: string): StatementSync {
    const statement = this.#statements.get(sql) ?? this.#sqlite.prepare(sql);
    this.#statements.set(sql, statement);
    return statement;
  }

  /** Runs a statement that writes, in the transaction of this turn. */
  update(...update: Update): void {
    let due: readonly Update[] = this.hasChanges ? [update] : [["begin"], update];
    this.#updates.push(...due);
    for (let attempts = 1; !this.#tryToRun(due); attempts++) {
      this.#handlers.waitForSpace(attempts);
      // SQLite may have undone the last statement only, or the whole transaction.
      if (this.#sqlite.isTransaction) this.#tryToRun([["rollback"]]);
      due = this.#updates;
    }
  }

  /** Returns false if the disk is full. */
  #tryToRun(updates: readonly Update[]): boolean {
    try {
      for (const [sql, ...values] of updates) this.query(sql).run(...values);
      return true;
    } catch (error) {
      return isFull(error) ? false : this.#handlers.fail(error);
    }
  }

  /** The names of the saved values. */
  get names(): string[] {
    return [...this.#saved.keys()];
  }

  load<Value>(name: string): Value | undefined {
    const bytes = this.#saved.get(name);
    return bytes && decode(bytes);
  }

  /** Saves plain data. */
  save(name: string, value: unknown): void {
    const bytes = encode(value);
    if (this.#saved.get(name)?.equals(bytes)) return;
    this.#saved.set(name, bytes);
    this.update(
      "insert into saved values (?1, ?2, ?3) on conflict do update set bytes = ?2, sum = ?3",
      name,
      bytes,
      crc32(bytes, crc32(name)),
    );
  }

  remove(name: string): void {
    if (this.#saved.delete(name)) this.update("delete from saved where name = ?", name);
  }

  /** True if this turn has written anything. */
  get hasChanges(): boolean {
    return this.#updates.length > 0;
  }

  /** Commits and syncs the transaction of this turn. */
  commit(): void {
    if (!this.hasChanges) return;
    this.#commits++;
    this.save(COMMITS, this.#commits);
    this.update("commit");
    this.#updates = [];
    // Deno ignores the position of a string.
    const line = Buffer.from(`${this.#commits} ${crc32(`${this.#commits}`)}`.padEnd(32));
    writeSync(this.#counter, line, 0, line.length, 0);
  }

  close(): void {
    this.#sqlite.close();
    closeSync(this.#counter);
    this.#unlock();
  }
}

/** Makes the names in a folder durable. */
export function syncFolder(path: string): void {
  const folder = openSync(path, "r");
  try {
    fsyncSync(folder);
  } finally {
    closeSync(folder);
  }
}

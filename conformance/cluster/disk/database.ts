/**
 * The disk of a storage node or of the control plane: a SQLite database with the saved state of each
 * actor. A turn of the process is one transaction.
 *
 * A transaction that finds the disk full is repeated until there is space. After any other error the
 * process must end.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import type { SQLInputValue, StatementSync } from "node:sqlite";
import type { HostContract } from "../contract.ts";
import { decode, encode } from "../encoding.ts";
import type { Platform, SqliteDisk } from "../platform/platform.ts";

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

/** Where a database is, and what it needs of its process. */
export interface DatabaseOptions extends WriteErrorHandlers {
  /** The folder of the database. */
  readonly dir: string;
  readonly platform: Platform;
  readonly contract: HostContract;
}

const SCHEMA = "create table if not exists saved(name text primary key, bytes blob, sum integer)";

/** The name of the row that counts the transactions. */
const COMMITS = "commits";

/** One database. */
export class Database {
  /** The sum that a row is stored with. */
  readonly checksumOf: HostContract["checksumOf"];
  readonly #disk: SqliteDisk;
  readonly #statements = new Map<string, StatementSync>();
  /** The saved bytes of each value, so that a value which has not changed is not written again. */
  readonly #saved = new Map<string, Buffer>();
  readonly #handlers: WriteErrorHandlers;
  #commits = 0;
  /** The writes of the open transaction. */
  #writes: (() => void)[] = [];

  /**
   * Opens or creates the database in a folder, and checks its structure.
   *
   * @throws An error for which {@link isDamage} is true, if the database is damaged.
   */
  constructor(options: DatabaseOptions) {
    this.#handlers = options;
    this.checksumOf = options.contract.checksumOf;
    this.#disk = options.platform.openDisk(options.dir);
    try {
      this.#load();
    } catch (error) {
      this.close();
      throw error;
    }
  }

  #load(): void {
    this.query(SCHEMA).run();
    const [problem] = Object.values(this.query("pragma integrity_check(1)").get()!);
    if (problem !== "ok") throw new DiskDamage(`${problem}`);
    for (const row of this.query("select * from saved").all()) {
      const { name, bytes, sum } = row as { name: string; bytes: Uint8Array; sum: number };
      if (!(bytes instanceof Uint8Array) || sum !== this.checksumOf(`${name}`, bytes)) {
        throw new DiskDamage(`${name} has a wrong checksum`);
      }
      this.#saved.set(name, Buffer.from(bytes));
    }
    this.#commits = this.load<number>(COMMITS) ?? 0;
    const { committed } = this.#disk;
    if (committed > this.#commits) {
      throw new DiskDamage(`it has ${this.#commits} transactions, but ${committed} were committed`);
    }
  }

  /** A prepared statement that only reads. */
  query(sql: string): StatementSync {
    const statement = this.#statements.get(sql) ?? this.#disk.prepare(sql);
    this.#statements.set(sql, statement);
    return statement;
  }

  /** Runs a statement that writes, in the transaction of this turn. */
  update(sql: string, ...values: SQLInputValue[]): void {
    this.#write(() => this.query(sql).run(...values));
  }

  /** Gives the free pages of the file back to the file system, but for some. */
  shrink(spare: number): void {
    const free = Number(this.query("pragma freelist_count").get()!["freelist_count"]);
    // The pragma frees one page for each row that is read.
    if (free > 2 * spare) {
      this.#write(() => this.#disk.prepare(`pragma incremental_vacuum(${free - spare})`).all());
    }
  }

  #write(write: () => void): void {
    let due = this.hasChanges ? [write] : [() => this.#disk.begin(), write];
    this.#writes.push(...due);
    for (let attempts = 1; !this.#tryToRun(due); attempts++) {
      this.#handlers.waitForSpace(attempts);
      // SQLite may have undone the last statement only, or the whole transaction.
      this.#tryToRun([() => this.#disk.rollBack()]);
      due = this.#writes;
    }
  }

  /** Returns false if the disk is full. */
  #tryToRun(writes: readonly (() => void)[]): boolean {
    try {
      for (const write of writes) write();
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
      this.checksumOf(name, bytes),
    );
  }

  remove(name: string): void {
    if (this.#saved.delete(name)) this.update("delete from saved where name = ?", name);
  }

  /** True if this turn has written anything. */
  get hasChanges(): boolean {
    return this.#writes.length > 0;
  }

  /** Commits and syncs the transaction of this turn. */
  commit(): void {
    if (!this.hasChanges) return;
    this.#commits++;
    this.save(COMMITS, this.#commits);
    this.#write(() => this.#disk.commit(this.#commits));
    this.#writes = [];
  }

  close(): void {
    this.#disk.close();
  }
}

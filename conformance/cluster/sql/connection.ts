/**
 * One SQLite connection: prepares statements, binds their parameters and reads their rows.
 *
 * @module
 */

import { Buffer } from "node:buffer";
import { fromSqlite, SqlError } from "./errors.ts";
import { DONE, OK, ROW, type Wasm } from "./wasm.ts";

/** A value of SQLite. An integer is always a bigint, and a real is always a number. */
export type SqliteValue = null | bigint | number | string | Uint8Array;

/** What a statement gave. */
export interface Result {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly SqliteValue[])[];
  /** The number of rows that an INSERT, UPDATE or DELETE changed. */
  readonly changes: number;
}

/** What is known of a statement before it runs. */
export interface Description {
  readonly columns: readonly string[];
  /** The N of each `$N`, in the order of SQLite's indexes. */
  readonly parameterNumbers: readonly number[];
}

const OPEN_READWRITE = 2;
const TYPE = { integer: 1, real: 2, text: 3, null: 5 };

/** A result is held in memory, so an endless one must fail before the process does. Unit: bytes. */
const MAX_RESULT_SIZE = 128 * 2 ** 20;
/** Roughly what a value takes in memory besides its contents. Unit: bytes. */
const VALUE_OVERHEAD = 100;

/** Makes SQLite notice that another connection has changed the schema. */
const REFRESH_SCHEMA = "select 1 from sqlite_schema limit 0";

/** A connection. Its methods must be called in `SqliteInstance.run`. */
export class SqliteConnection {
  readonly #wasm: Wasm;
  /** The address of SQLite's connection. */
  handle = 0;
  /** True from BEGIN until SQLite commits or rolls back. */
  isInTransaction = false;

  constructor(wasm: Wasm) {
    this.#wasm = wasm;
  }

  async open(): Promise<void> {
    const { code, address } = await this.#create("/volume", (name, result) => {
      return this.#call("sqlite3_open_v2", name, result, OPEN_READWRITE, 0);
    });
    this.handle = address;
    if (code !== OK) throw this.#error("");
    this.#wasm._RegisterExtensionFunctions(this.handle);
    await this.execute("pragma journal_mode = memory");
    await this.execute("pragma temp_store = memory");
    await this.execute("pragma foreign_keys = on");
  }

  /** Closes the connection, which rolls its transaction back. */
  async close(): Promise<void> {
    await this.#call("sqlite3_close", this.handle);
  }

  /** Runs one statement to its end, where an autocommit statement commits. */
  async execute(sql: string, parameters: readonly SqliteValue[] = []): Promise<Result> {
    return await this.#withStatement(sql, async (statement) => {
      this.#parameterNumbers(statement).forEach((number, index) => {
        const value = parameters[number - 1];
        if (value === undefined) throw new SqlError("42P02", `there is no parameter $${number}`);
        if (this.#bind(statement, index + 1, value) !== OK) throw this.#error(sql);
      });
      const rows = await this.#rows(statement, sql);
      const changes = this.#wasm._sqlite3_changes(this.handle);
      return { columns: this.#columns(statement), rows, changes };
    });
  }

  async describe(sql: string): Promise<Description> {
    await this.execute(REFRESH_SCHEMA);
    return await this.#withStatement(sql, (statement) => ({
      columns: this.#columns(statement),
      parameterNumbers: this.#parameterNumbers(statement),
    }));
  }

  /** Empties SQLite's page cache. */
  forgetPages(): void {
    this.#wasm._sqlite3_db_release_memory(this.handle);
  }

  async #withStatement<T>(sql: string, use: (statement: number) => T | Promise<T>): Promise<T> {
    const statement = await this.#prepare(sql).catch(async (error) => {
      // Some errors, such as a wrong number of values, do not make SQLite check its cached schema.
      if (!(error instanceof SqlError) || sql === REFRESH_SCHEMA) throw error;
      await this.execute(REFRESH_SCHEMA);
      return await this.#prepare(sql);
    });
    try {
      return await use(statement);
    } finally {
      await this.#call("sqlite3_finalize", statement);
      this.isInTransaction = this.#wasm._sqlite3_get_autocommit(this.handle) === 0;
    }
  }

  async #prepare(sql: string): Promise<number> {
    const { code, address } = await this.#create(sql, (text, result) => {
      return this.#call("sqlite3_prepare_v2", this.handle, text, -1, result, 0);
    });
    if (code !== OK) throw this.#error(sql);
    return address;
  }

  async #rows(statement: number, sql: string): Promise<SqliteValue[][]> {
    const rows: SqliteValue[][] = [];
    let size = 0;
    while (size <= MAX_RESULT_SIZE) {
      const code = await this.#call("sqlite3_step", statement);
      if (code === DONE) return rows;
      if (code !== ROW) throw this.#error(sql);
      const row: SqliteValue[] = [];
      const count = this.#wasm._sqlite3_column_count(statement);
      for (let column = 0; column < count; column++) {
        const value = this.#value(statement, column);
        const hasLength = typeof value === "string" || value instanceof Uint8Array;
        size += VALUE_OVERHEAD + (hasLength ? value.length : 0);
        row.push(value);
      }
      rows.push(row);
    }
    throw new SqlError("54000", "the result is too large", { hint: "Read it in parts." });
  }

  #value(statement: number, column: number): SqliteValue {
    const wasm = this.#wasm;
    const type = wasm._sqlite3_column_type(statement, column);
    if (type === TYPE.null) return null;
    if (type === TYPE.real) return wasm._sqlite3_column_double(statement, column);
    if (type === TYPE.integer) {
      const low = wasm._sqlite3_column_int64(statement, column);
      return BigInt(wasm.getTempRet0()) << 32n | BigInt(low >>> 0);
    }
    const address = wasm._sqlite3_column_blob(statement, column);
    const length = wasm._sqlite3_column_bytes(statement, column);
    if (type === TYPE.text) return Buffer.from(wasm.HEAPU8.buffer, address, length).toString();
    return wasm.HEAPU8.slice(address, address + length);
  }

  #columns(statement: number): string[] {
    const wasm = this.#wasm;
    return Array.from({ length: wasm._sqlite3_column_count(statement) }, (_, column) => {
      return wasm.UTF8ToString(wasm._sqlite3_column_name(statement, column));
    });
  }

  /** The N of each `$N`. SQLite takes `$2` for a name, and counts names in order of appearance. */
  #parameterNumbers(statement: number): number[] {
    const wasm = this.#wasm;
    return Array.from({ length: wasm._sqlite3_bind_parameter_count(statement) }, (_, index) => {
      const name = wasm.UTF8ToString(wasm._sqlite3_bind_parameter_name(statement, index + 1));
      if (/^\$[1-9]\d{0,4}$/.test(name)) return Number(name.slice(1));
      throw new SqlError("42601", `write parameters as $1, $2..., not as ${name || "?"}`);
    });
  }

  #bind(statement: number, index: number, value: SqliteValue): number {
    const wasm = this.#wasm;
    if (value === null) return OK;
    if (typeof value === "number") return wasm._sqlite3_bind_double(statement, index, value);
    if (typeof value === "bigint") {
      const low = Number(BigInt.asIntN(32, value));
      return wasm._sqlite3_bind_int64(statement, index, low, Number(value >> 32n));
    }
    const bytes = typeof value === "string" ? Buffer.from(value) : value;
    const bind = typeof value === "string" ? wasm._sqlite3_bind_text : wasm._sqlite3_bind_blob;
    return bind(statement, index, this.#copyIn(bytes), bytes.length, wasm._getSqliteFree());
  }

  /** Calls a C function that takes a string, and stores the address of what it creates. */
  async #create(text: string, call: (text: number, result: number) => number | Promise<number>) {
    const argument = this.#copyIn(Buffer.from(text));
    const result = this.#copyIn(new Uint8Array(4));
    const code = await call(argument, result);
    const address = this.#wasm.getValue(result, "i32");
    this.#wasm._sqlite3_free(argument);
    this.#wasm._sqlite3_free(result);
    return { code, address };
  }

  /** Copies bytes and a final zero into newly allocated memory of the instance. */
  #copyIn(bytes: Uint8Array): number {
    const address = this.#wasm._sqlite3_malloc(bytes.length + 1);
    if (address === 0) throw new SqlError("53200", "out of memory");
    this.#wasm.HEAPU8.set(bytes, address);
    this.#wasm.HEAPU8[address + bytes.length] = 0;
    return address;
  }

  /** Calls a C function that may have to wait for a page. */
  #call(name: string, ...args: number[]): number | Promise<number> {
    return this.#wasm.ccall(name, "number", [], args);
  }

  #error(sql: string): SqlError {
    const message = this.#wasm.UTF8ToString(this.#wasm._sqlite3_errmsg(this.handle));
    return fromSqlite(this.#wasm._sqlite3_extended_errcode(this.handle), message, sql);
  }
}

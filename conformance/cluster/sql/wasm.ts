/**
 * Loads SQLite's WebAssembly build, and gives types to the part of its C interface that we use.
 *
 * The JavaScript wrapper of wa-sqlite is not used. It keeps one authorizer and one progress handler
 * for a whole instance, and frees those of the first connection when a second sets its own.
 *
 * @module
 */

/// <reference types="@journeyapps/wa-sqlite" />

import { readFile } from "node:fs/promises";
import createModule from "@journeyapps/wa-sqlite/dist/wa-sqlite-async.mjs";
import { IS_BUNDLED } from "../../cli/installation.ts";

/** The C functions that never read a page. Their arguments and results are numbers or addresses. */
type CFunction =
  | "RegisterExtensionFunctions"
  | "getSqliteFree"
  | "libauthorizer_set_authorizer"
  | "libprogress_progress_handler"
  | `sqlite3_${"malloc" | "free" | "errmsg" | "extended_errcode"}`
  | `sqlite3_${"changes" | "get_autocommit" | "db_release_memory"}`
  | `sqlite3_bind_${"parameter_count" | "parameter_name"}`
  | `sqlite3_${"bind" | "result"}_${"int64" | "double" | "text" | "blob"}`
  | "sqlite3_result_error_code"
  | `sqlite3_column_${"count" | "name" | "value"}`
  | `sqlite3_value_${"type" | "bytes" | "int64" | "double" | "blob"}`;

/** An instance, as Emscripten presents it. */
export type Wasm = Record<`_${CFunction}`, (...args: number[]) => number> & {
  /** The memory. The array is replaced when the memory grows. */
  readonly HEAPU8: Uint8Array;
  getValue(address: number, type: "i32"): number;
  setValue(address: number, value: number, type: "i32"): void;
  UTF8ToString(address: number): string;
  /** The upper half of the last 64-bit result. */
  getTempRet0(): number;
  /** Calls a C function. Returns a promise only if a callback suspends the call. */
  ccall(name: string, result: "number", types: [], args: number[]): number | Promise<number>;
  /** Suspends the running C call. When the call resumes, this returns the promised number. */
  handleAsync(start: () => Promise<number>): number;
  setCallback(key: number, callback: (...args: number[]) => number): void;
  create_function(
    db: number,
    name: string,
    arity: number,
    flags: number,
    data: 0,
    call: (context: number, count: number, values: number) => void,
  ): number;
  vfs_register(vfs: object, makeDefault: boolean): number;
};

/** SQLite's result codes. */
export const OK = 0;
export const ERROR = 1;
export const BUSY = 5;
export const READONLY = 8;
export const IOERR = 10;
export const NOTFOUND = 12;
export const CANTOPEN = 14;
export const ROW = 100;
export const DONE = 101;

/** The name of SQLite's code in the npm package, where it lies beside the bundles. */
export const BUNDLED_WASM = "sqlite.wasm";

/** Where SQLite's code is, in this installation. */
export function wasmUrl(): URL {
  if (IS_BUNDLED) return new URL(BUNDLED_WASM, import.meta.url);
  return new URL(import.meta.resolve("@journeyapps/wa-sqlite/dist/wa-sqlite-async.wasm"));
}

let compiled: Promise<WebAssembly.Module> | undefined;

function compile(): Promise<WebAssembly.Module> {
  compiled ??= readFile(wasmUrl()).then((bytes) => WebAssembly.compile(new Uint8Array(bytes)));
  return compiled;
}

/** Makes an instance. The module is compiled once for the process. */
export async function instantiate(): Promise<Wasm> {
  const module = await compile();
  return await createModule({
    instantiateWasm(imports: WebAssembly.Imports, done: (instance: WebAssembly.Instance) => void) {
      done(new WebAssembly.Instance(module, imports));
    },
  });
}

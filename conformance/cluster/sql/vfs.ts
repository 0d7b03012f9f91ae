/**
 * SQLite's virtual file system (VFS): one database file, and no journal or temporary file.
 *
 * @module
 */

import { PAGE_SIZE } from "./storage.ts";
import type { VolumeFile } from "./volume_file.ts";
import { CANTOPEN, IOERR, NOTFOUND, OK, type Wasm } from "./wasm.ts";

const OPEN_MAIN_DB = 0x100;
const LOCK_RESERVED = 2;
/** Comes once for each commit and never for a rollback, which is not true of `xSync`. */
const FCNTL_COMMIT_PHASETWO = 22;

/** The session on whose behalf SQLite runs. */
export interface Caller {
  readonly file: VolumeFile;
  /** Asked before a transaction's first write. Returns OK, BUSY or READONLY. */
  reserve(): number;
  isInterrupted(): boolean;
  /** Told why a page cannot be read. SQLite hears only of an I/O error. */
  onReadError(error: unknown): void;
}

/** What the VFS needs of the instance that it serves. */
export interface VfsHost {
  readonly wasm: Wasm;
  readonly caller: Caller;
  /** Returns the result of `work` to SQLite, which is suspended for a promise, or to let others run. */
  suspendFor(work: () => number | Promise<number>): number;
}

/** A 64-bit argument arrives as two signed halves. */
function join(low: number, high: number): number {
  return high * 2 ** 32 + (low >>> 0);
}

/** Calls `use` with a page of the caller's file, and returns a result code. */
function withPage(host: VfsHost, number: number, use: (page: Uint8Array) => void): number {
  const finish = (page: Uint8Array) => {
    use(page);
    return OK;
  };
  const fail = (error: unknown) => {
    host.caller.onReadError(error);
    return IOERR;
  };
  return host.suspendFor(() => {
    try {
      const page = host.caller.file.page(number);
      return page instanceof Uint8Array ? finish(page) : page.then(finish, fail);
    } catch (error) {
      return fail(error);
    }
  });
}

/** The methods of an open file, which is always that of the caller. */
function fileMethods(host: VfsHost) {
  const { wasm } = host;
  return {
    xRead(_file: number, into: number, length: number, low: number, high: number) {
      const offset = join(low, high);
      const start = offset % PAGE_SIZE;
      return withPage(host, Math.floor(offset / PAGE_SIZE), (page) => {
        wasm.HEAPU8.set(page.subarray(start, start + length), into);
      });
    },
    xFileSize(_file: number, result: number) {
      return withPage(host, 0, (page) => {
        const bytes = host.caller.file.size(page) * PAGE_SIZE;
        wasm.setValue(result, bytes % 2 ** 32, "i32");
        wasm.setValue(result + 4, Math.floor(bytes / 2 ** 32), "i32");
      });
    },
    xWrite(_file: number, from: number, length: number, low: number, high: number) {
      if (length !== PAGE_SIZE) return IOERR;
      return host.suspendFor(() => {
        host.caller.file.write(join(low, high), wasm.HEAPU8.slice(from, from + length));
        return OK;
      });
    },
    xTruncate(_file: number, low: number, high: number) {
      host.caller.file.truncate(join(low, high));
      return OK;
    },
    xLock: (_file: number, level: number) => level >= LOCK_RESERVED ? host.caller.reserve() : OK,
    xUnlock() {
      host.caller.file.rollBack();
      return OK;
    },
    xFileControl(_file: number, operation: number) {
      if (operation === FCNTL_COMMIT_PHASETWO) host.caller.file.commit();
      return NOTFOUND;
    },
    xSync: () => OK,
    xClose: () => OK,
    xSectorSize: () => PAGE_SIZE,
    xDeviceCharacteristics: () => 0,
  };
}

/** Makes the volume the default file system of an instance. */
export function registerVfs(host: VfsHost): void {
  const { wasm } = host;
  const answer = (address: number, value: number) => {
    wasm.setValue(address, value, "i32");
    return OK;
  };
  wasm.vfs_register({
    name: "volume",
    mxPathname: 64,
    hasAsyncMethod: () => false,
    xOpen: (_vfs: number, _name: number, _file: number, flags: number, granted: number) =>
      flags & OPEN_MAIN_DB ? answer(granted, flags) : CANTOPEN,
    xAccess: (_vfs: number, _name: number, _flags: number, exists: number) => answer(exists, 0),
    xCheckReservedLock: (_file: number, isReserved: number) => answer(isReserved, 0),
    xDelete: () => OK,
    ...fileMethods(host),
  }, true);
}

/**
 * A lock on a folder, which the operating system releases when its process ends.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";

const SQLITE_BUSY = 5;

/** The locks that are held. A lock that nothing refers to would be released by garbage collection. */
const held = new Set<DatabaseSync>();

/** Locks a folder. Returns a function that releases the lock, or nothing if another process has it. */
export function tryLock(dir: string): (() => void) | undefined {
  // SQLite is the only file lock that both Deno and Node.js have.
  const lock = new DatabaseSync(join(dir, "lock"));
  try {
    // Under Deno, the errors of `exec` lack their code.
    for (const sql of ["pragma journal_mode = memory", "begin exclusive"]) lock.prepare(sql).get();
  } catch (error) {
    lock.close();
    if ((error as { errcode?: number }).errcode === SQLITE_BUSY) return undefined;
    throw error;
  }
  held.add(lock);
  return () => {
    held.delete(lock);
    lock.close();
  };
}

/** Does a process hold the lock of a folder? False if there is no such folder. */
export function isLocked(dir: string): boolean {
  if (!existsSync(join(dir, "lock"))) return false;
  const unlock = tryLock(dir);
  unlock?.();
  return unlock === undefined;
}

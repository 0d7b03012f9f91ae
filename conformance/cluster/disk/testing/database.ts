/**
 * A database for tests.
 *
 * @module
 */
import { Database } from "../database.ts";

function fail(error: unknown): never {
  throw error;
}

/** Opens a database whose failed writes throw, and end no process. */
export function openDatabase(
  dir: string,
  waitForSpace: () => void = () => fail(new Error("the disk is full")),
): Database {
  return new Database(dir, { fail, waitForSpace });
}

/**
 * A database for tests.
 *
 * @module
 */
import { Database } from "../database.ts";

/** Opens a database whose failed writes throw, and end no process. */
export function openDatabase(dir: string): Database {
  return new Database(dir, (error) => {
    throw error;
  });
}

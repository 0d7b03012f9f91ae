/**
 * A database for tests.
 *
 * @module
 */
import { HOST_CONTRACT } from "../../contract.ts";
import { REAL_PLATFORM } from "../../platform/real.ts";
import { Database } from "../database.ts";

function fail(error: unknown): never {
  throw error;
}

/** Opens a database whose failed writes throw, and end no process. */
export function openDatabase(
  dir: string,
  waitForSpace: () => void = () => fail(new Error("the disk is full")),
): Database {
  return new Database({
    dir,
    platform: REAL_PLATFORM,
    contract: HOST_CONTRACT,
    fail,
    waitForSpace,
  });
}

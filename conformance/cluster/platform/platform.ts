/**
 * All that a host takes from the world around it: clocks, timers, randomness, sockets and files. A host
 * uses no global and no `node:` module for those, so that a simulation can supply them from a seed.
 *
 * @module
 */
import type { Buffer } from "node:buffer";
import type { StatementSync } from "node:sqlite";
import type { ObjectStore } from "./object_store.ts";

/** Stops a timer. */
export type CancelTimer = () => void;

/** The clocks and timers of one process. Unit of all times: milliseconds. */
export interface Clock {
  /** A time that never goes back, and that means nothing to another process. */
  now(): number;
  /** The time since 1970. */
  wallTime(): number;
  after(ms: number, run: () => void): CancelTimer;
  every(ms: number, run: () => void): CancelTimer;
  sleep(ms: number): Promise<void>;
  /** Runs a function once the event loop has nothing more to read. */
  soon(run: () => void): void;
  /** Tells a virtual clock about how long a computation has taken. A real clock has counted that. */
  spend(ms: number): void;
}

/** Where a process listens. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** One end of a TCP connection, with the meanings of `node:net`. */
export interface PeerSocket {
  readonly writableLength: number;
  on(event: "data", listener: (chunk: Buffer) => void): unknown;
  on(event: "error", listener: (error: Error) => void): unknown;
  on(event: "close", listener: () => void): unknown;
  write(bytes: Buffer): unknown;
  end(text: string, done: () => void): unknown;
  destroy(): unknown;
}

/** A port that accepts connections. */
export interface OpenPort {
  readonly endpoint: Endpoint;
  close(): void;
}

/** A file that grows at its end, and is never synced. Unit of sizes: bytes. */
export interface AppendFile {
  size(): number;
  /** The last bytes of the file. */
  tail(length: number): Buffer;
  truncate(size: number): void;
  append(bytes: Buffer): void;
  close(): void;
}

/** The SQLite database of one process. Its methods throw SQLite's errors. */
export interface SqliteDisk {
  /** The database must have at least this many transactions, or it has silently gone back. */
  readonly committed: number;
  prepare(sql: string): StatementSync;
  begin(): void;
  /** Undoes the open transaction, unless SQLite has done that. */
  rollBack(): void;
  /** Commits and syncs the open transaction, which is the `nth` of the database. */
  commit(nth: number): void;
  close(): void;
}

/** The world of one process. */
export interface Platform {
  readonly clock: Clock;
  randomBytes(length: number): Buffer;
  connect(to: Endpoint): PeerSocket;
  /** Port 0 stands for any free port. */
  listen(at: Endpoint, accept: (socket: PeerSocket) => void): Promise<OpenPort>;
  /** Opens or creates a file. */
  openFile(path: string): AppendFile;
  /** The bytes of a file, if it exists. */
  readFile(path: string): Buffer | undefined;
  /** Renames a file, and replaces any file that had the new name. */
  moveFile(from: string, to: string): void;
  /** Opens or creates the database in a folder. Throws if another process has it open. */
  openDisk(dir: string): SqliteDisk;
  /**
   * Renames the folder of a damaged database, and removes any folder that had the new name. Throws if
   * one of its files cannot be read, because the damage may then be an error that passes.
   */
  setAside(from: string, to: string): void;
  /** Opens a folder, or `s3://BUCKET/PREFIX`. Throws a `Refusal` if that is malformed, or lacks its keys. */
  openBucket(location: string): ObjectStore;
  /** Lets work go on that nobody waits for. Its failure ends the process. */
  detach(work: Promise<unknown>): void;
}

/**
 * Serves an engine over PostgreSQL's wire protocol. The SQL dialect is SQLite's.
 *
 * @module
 */

import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import type { Socket } from "node:net";
import type { SqlEngine } from "./engine.ts";
import { fatal, messageOf, SqlError } from "./errors.ts";
import { cString, errorMessage, int32, message } from "./messages.ts";
import { Queries } from "./queries.ts";
import { authenticate } from "./scram.ts";
import type { SqliteSession } from "./session.ts";
import { readStartup, withLoginTimeout } from "./startup.ts";
import { Output, Reader } from "./streams.ts";

/** What a server needs to know. */
export interface PostgresOptions {
  /** The password of every user. */
  readonly password: string;
  /** Finds the engine for an authenticated client. An error's `code` may be a SQLSTATE. */
  open(database: string): Promise<SqlEngine>;
}

/** The settings that clients expect to be told. */
const SETTINGS = {
  server_version: "15.0 (Redoubt, with the SQL of SQLite)",
  server_encoding: "UTF8",
  client_encoding: "UTF8",
  DateStyle: "ISO, MDY",
  TimeZone: "UTC",
  integer_datetimes: "on",
  standard_conforming_strings: "on",
};

/** How long a client has to read its last message and hang up. Unit: milliseconds. */
const LINGER = 2000;

/** The sessions of this process by the secret, in hex, that lets a client cancel a statement. */
const sessionsByKey = new Map<string, SqliteSession>();

/** Serves one connection until it ends. Never throws. */
export function servePostgres(socket: Socket, options: PostgresOptions): void {
  // A socket's error also closes the socket, which is handled where the socket is read.
  socket.on("error", () => {});
  socket.setNoDelay(true);
  const output = new Output(socket);
  converse(socket, output, options).catch((error) => {
    const code = error instanceof SqlError ? error.code : "XX000";
    output.add(errorMessage(fatal(code, messageOf(error))));
  }).finally(() => hangUp(socket, output));
}

async function converse(socket: Socket, output: Output, options: PostgresOptions): Promise<void> {
  const startup = await readStartup(socket);
  if ("cancel" in startup) {
    sessionsByKey.get(Buffer.from(startup.cancel.subarray(8)).toString("hex"))?.cancel();
    return;
  }
  const reader = new Reader(socket);
  try {
    await withLoginTimeout(reader, () => authenticate(socket, reader, options.password));
    output.add(message("R", [int32(0)]));
    const { database, user, lock_timeout } = startup.parameters;
    const lockTimeout = lockTimeoutOf(lock_timeout);
    const engine = await openEngine(options, database || user || "");
    await serveSession(await engine.connect(lockTimeout), reader, output);
  } finally {
    reader.release();
  }
}

/**
 * Reads the startup parameter `lock_timeout`. A client with a deadline should set it lower. Otherwise,
 * under overload, every transaction gets the lock just before its client gives up, and none commits.
 */
function lockTimeoutOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw fatal("22023", `lock_timeout must be a number of milliseconds above 0, not "${text}"`);
}

async function openEngine(options: PostgresOptions, database: string): Promise<SqlEngine> {
  try {
    return await options.open(database);
  } catch (error) {
    // Node's errors have a code too, such as EPIPE, but no class of SQLSTATE begins with E.
    const code = String((error as { code?: unknown } | undefined)?.code);
    throw fatal(/^[\dFHPX][\dA-Z]{4}$/.test(code) ? code : "57P03", messageOf(error));
  }
}

async function serveSession(session: SqliteSession, reader: Reader, output: Output): Promise<void> {
  const key = randomBytes(8);
  key[0]! &= 0x7f; // Clients take the first four bytes for a process id, which is positive.
  sessionsByKey.set(key.toString("hex"), session);
  // A running statement reports the end of its session itself, since it may have committed.
  session.ended.addEventListener("abort", () => reader.fail(session.ended.reason));
  reader.onDisconnect = () => void session.close();
  try {
    session.ended.throwIfAborted();
    for (const setting of Object.entries(SETTINGS)) output.add(message("S", setting.map(cString)));
    output.add(message("K", [key]));
    await new Queries(session, reader, output).serve();
  } finally {
    sessionsByKey.delete(key.toString("hex"));
    void session.close();
  }
}

/** Unread input is drained, or closing would reset the connection and lose the last message. */
function hangUp(socket: Socket, output: Output): void {
  if (socket.destroyed) return;
  void output.flush();
  socket.end();
  socket.resume();
  const timer = setTimeout(() => socket.destroy(), LINGER);
  socket.once("close", () => clearTimeout(timer));
}

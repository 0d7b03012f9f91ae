/**
 * The first message of a PostgreSQL connection. A proxy can import this file without SQLite.
 *
 * @module
 */

import type { Socket } from "node:net";
import { fatal } from "../sql/errors.ts";
import { cString, errorMessage, type Fields, int32, message } from "./messages.ts";
import { Reader } from "./streams.ts";

const VERSION_3_0 = 0x30000;
const CANCEL_REQUEST = 80877102;
const SSL_REQUEST = 80877103;
const GSSENC_REQUEST = 80877104;

/** The longest message of a client that is not yet authenticated. Unit: bytes. */
export const MAX_LOGIN_MESSAGE = 10_000;
/** How long a client has for its startup message, and again for its password. Unit: milliseconds. */
const LOGIN_TIMEOUT = 10_000;

/** A request for a session, or a whole CancelRequest, which can be forwarded as it is. */
export type Startup = { parameters: Record<string, string> } | { cancel: Uint8Array };

/**
 * Reads the startup message, after declining any request for encryption. Leaves the socket paused,
 * with later bytes put back. Rejects with a `SqlError` on garbage, silence or a disconnect.
 */
export async function readStartup(socket: Socket): Promise<Startup> {
  const reader = new Reader(socket);
  try {
    return await withLoginTimeout(reader, () => negotiate(socket, reader));
  } finally {
    reader.release();
  }
}

/** Runs a step of the login, and fails `reader` if the client takes too long. */
export async function withLoginTimeout<T>(reader: Reader, step: () => Promise<T>): Promise<T> {
  const expire = () => reader.fail(fatal("08P01", "the client did not log in in time"));
  const timer = setTimeout(expire, LOGIN_TIMEOUT);
  try {
    return await step();
  } finally {
    clearTimeout(timer);
  }
}

async function negotiate(socket: Socket, reader: Reader): Promise<Startup> {
  const undeclined = new Set([SSL_REQUEST, GSSENC_REQUEST]);
  while (true) {
    const { fields } = await reader.message(MAX_LOGIN_MESSAGE, 0);
    const code = fields.int32();
    if (code === VERSION_3_0) return { parameters: parametersOf(fields) };
    if (code === CANCEL_REQUEST) return { cancel: message("", [int32(code), fields.bytes(8)]) };
    if (!undeclined.delete(code)) {
      throw fatal("0A000", `unsupported protocol ${code >>> 16}.${code & 0xffff}: use 3.0`);
    }
    socket.write("N");
  }
}

function parametersOf(fields: Fields): Record<string, string> {
  const parameters: [string, string][] = [];
  while (true) {
    const name = fields.cString();
    if (name === "") return Object.fromEntries(parameters);
    parameters.push([name, fields.cString()]);
  }
}

/** A StartupMessage. */
export function startupMessage(parameters: Readonly<Record<string, string>>): Uint8Array {
  const strings = [...Object.entries(parameters).flat(), ""];
  return message("", [int32(VERSION_3_0), ...strings.map(cString)]);
}

/** An ErrorResponse with the severity FATAL. `code` is a SQLSTATE. */
export function fatalMessage(code: string, text: string): Uint8Array {
  return errorMessage(fatal(code, text));
}

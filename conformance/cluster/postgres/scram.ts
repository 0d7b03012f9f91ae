/**
 * Password authentication by SCRAM-SHA-256 (RFC 5802 and 7677), without channel binding.
 *
 * @module
 */

import { Buffer } from "node:buffer";
import { createHash, createHmac, pbkdf2Sync, randomBytes, timingSafeEqual } from "node:crypto";
import type { Socket } from "node:net";
import { fatal } from "../sql/errors.ts";
import { type Fields, int32, message, violation } from "./messages.ts";
import { MAX_LOGIN_MESSAGE } from "./startup.ts";
import type { Reader } from "./streams.ts";

const MECHANISM = "SCRAM-SHA-256";
const ITERATIONS = 4096;
const REQUEST = { sasl: 10, saslContinue: 11, saslFinal: 12 };

const CLIENT_FIRST = /^(?<header>[ny],,)(?<bare>n=[^,]*,r=(?<nonce>[^,]+).*)$/;
const CLIENT_FINAL = /^(?<signed>c=(?<binding>[^,]*),r=(?<nonce>[^,]*).*),p=(?<proof>[^,]*)$/;

interface Keys {
  readonly salt: Buffer;
  readonly stored: Buffer;
  readonly server: Buffer;
}

/** Deriving keys is slow by design, so it is done once for each password. */
const keysByPassword = new Map<string, Keys>();

const hmac = (key: Buffer, text: string) => createHmac("sha256", key).update(text).digest();
const sha256 = (bytes: Uint8Array) => createHash("sha256").update(bytes).digest();

function keysOf(password: string): Keys {
  const known = keysByPassword.get(password);
  if (known) return known;
  const salt = randomBytes(16);
  const salted = pbkdf2Sync(password.normalize("NFKC"), salt, ITERATIONS, 32, "sha256");
  const stored = sha256(hmac(salted, "Client Key"));
  const keys = { salt, stored, server: hmac(salted, "Server Key") };
  keysByPassword.set(password, keys);
  return keys;
}

/** Resolves when the client has proved that it knows `password`. The user's name does not count. */
export async function authenticate(socket: Socket, reader: Reader, password: string) {
  const ask = async (request: number, data: string): Promise<Fields> => {
    socket.write(message("R", [int32(request), Buffer.from(data)]));
    const { type, fields } = await reader.message(MAX_LOGIN_MESSAGE);
    if (type !== "p") throw violation("expected a password message");
    return fields;
  };
  const keys = keysOf(password);

  const initial = await ask(REQUEST.sasl, `${MECHANISM}\0\0`);
  if (initial.cString() !== MECHANISM) throw violation(`expected ${MECHANISM}`);
  const first = CLIENT_FIRST.exec(initial.bytes(initial.int32()).toString())?.groups;
  if (!first) throw violation("the first SCRAM message is malformed");

  const nonce = first.nonce + randomBytes(18).toString("base64");
  const challenge = `r=${nonce},s=${keys.salt.toString("base64")},i=${ITERATIONS}`;
  const response = await ask(REQUEST.saslContinue, challenge);
  const final = CLIENT_FINAL.exec(response.bytes().toString())?.groups;
  if (final?.nonce !== nonce || final.binding !== btoa(first.header!)) {
    throw violation("the last SCRAM message is malformed");
  }

  const transcript = `${first.bare},${challenge},${final.signed}`;
  const signature = hmac(keys.stored, transcript);
  const clientKey = Buffer.from(final.proof!, "base64").map((byte, i) => byte ^ signature[i]!);
  if (!timingSafeEqual(sha256(clientKey), keys.stored)) {
    throw fatal("28P01", "password authentication failed");
  }
  const verifier = `v=${hmac(keys.server, transcript).toString("base64")}`;
  socket.write(message("R", [int32(REQUEST.saslFinal), Buffer.from(verifier)]));
}

/**
 * Calls of etcd's gRPC API. A call is sent at most once, because etcd would put a key twice.
 *
 * Through etcd's JSON gateway, a transaction takes a member four times as much processor time.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { once } from "node:events";
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  type IncomingHttpHeaders,
} from "node:http2";
import protobuf from "protobufjs";
import type { Node } from "../../api/define_store.ts";
import schema from "./api.proto" with { type: "text" };

/** Where a member listens. */
export type Address = Pick<Node, "host" | "port">;

const API = protobuf.parse(schema).root.resolveAll();

/** The prefix of a gRPC message: a flag for compression, and the length. Unit: bytes. */
const PREFIX = 5;

/** How much a member may send before it waits for the client. The default is 64 KiB. Unit: bytes. */
const WINDOW = 2 ** 24;

const CALL_MS = 1000;

/** The open connection to each member, by its URL. */
const sessions = new Map<string, ClientHttp2Session>();

/**
 * Calls a method of `api.proto`, such as `KV.Txn`. Fields are in camel case, and 64-bit integers are
 * strings. Rejects unless the call succeeds before the signal, by default in a second.
 */
export async function call<Answer>(
  member: Address,
  name: string,
  request = {},
  signal = AbortSignal.timeout(CALL_MS),
): Promise<Answer> {
  const stream = begin(member, name, signal);
  const chunks: Buffer[] = [];
  // gRPC's status is in the trailers, or in the headers if the answer has no message.
  let end: IncomingHttpHeaders = {};
  stream.on("response", (fields) => end = fields).on("trailers", (fields) => end = fields);
  stream.on("data", (chunk: Buffer) => chunks.push(chunk));
  await once(stream.end(encoded(name, request)), "close").catch(() => {});
  const { "grpc-status": status, "grpc-message": error = `gRPC status ${status}` } = end;
  if (status === undefined) throw new Error(signal.aborted ? "time-out" : "no connection");
  if (status !== "0") throw new Error(decodeURIComponent(`${error}`));
  return decoded(name, Buffer.concat(chunks));
}

/** Like {@link call}, for a method that keeps answering. Throws when the call ends. */
export async function* answersTo<Answer>(
  member: Address,
  name: string,
  request: object,
  signal: AbortSignal,
): AsyncGenerator<Answer> {
  const stream = begin(member, name, signal);
  stream.write(encoded(name, request));
  let rest = Buffer.alloc(0);
  for await (const chunk of stream) {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= PREFIX && rest.length >= PREFIX + rest.readUInt32BE(1)) {
      const end = PREFIX + rest.readUInt32BE(1);
      yield decoded(name, rest.subarray(0, end));
      rest = rest.subarray(end);
    }
  }
  throw new Error("no connection");
}

const methodOf = (name: string) => API.lookup(`etcdserverpb.${name}`) as protobuf.Method;

function begin(member: Address, name: string, signal: AbortSignal): ClientHttp2Stream {
  const path = `/etcdserverpb.${name.replace(".", "/")}`;
  const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
  return sessionOf(member).request({ ...headers, te: "trailers" }, { signal }).on(
    "error",
    () => {},
  );
}

function encoded(name: string, request: object): Buffer {
  const message = methodOf(name).resolvedRequestType!.encode(request).finish();
  const prefix = Buffer.alloc(PREFIX);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

function decoded<Answer>(name: string, message: Buffer): Answer {
  const type = methodOf(name).resolvedResponseType!;
  const fields = type.decode(message.subarray(PREFIX));
  return type.toObject(fields, { longs: String, defaults: true }) as Answer;
}

function sessionOf({ host, port }: Address): ClientHttp2Session {
  const url = `http://${host}:${port}`;
  const open = sessions.get(url);
  if (open !== undefined && !open.closed && !open.destroyed) return open;
  // An error of a connection also ends each of its calls.
  const session = connect(url, { settings: { initialWindowSize: WINDOW } }).on("error", () => {});
  session.on("connect", () => session.destroyed || session.setLocalWindowSize(WINDOW));
  sessions.set(url, session);
  return session;
}

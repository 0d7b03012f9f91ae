/**
 * Calls of etcd's gRPC API. A call is sent at most once, because etcd would put a key twice.
 *
 * Through etcd's JSON gateway, a transaction takes a member four times as much processor time.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { addAbortListener } from "node:events";
import { Client, connectivityState, credentials, type ServiceError } from "@grpc/grpc-js";
import protobuf from "protobufjs";
import type { Node } from "../../api/define_store.ts";
import schema from "./api.proto" with { type: "text" };

/** Where a member listens. */
export type Address = Pick<Node, "host" | "port">;

const API = protobuf.parse(schema).root.resolveAll();

/** Each client has its own direct connection, repeats no call, and takes answers of any size. */
const CHANNEL = {
  "grpc.enable_retries": 0,
  "grpc.enable_http_proxy": 0,
  "grpc.enable_channelz": 0,
  "grpc.use_local_subchannel_pool": 1,
  "grpc.max_receive_message_length": -1,
  "grpc-node.flow_control_window": 2 ** 24,
};

const CALL_MS = 1000;

/** The client of each member, by its address. */
const clients = new Map<string, Client>();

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
  const { promise, resolve, reject } = Promise.withResolvers<Answer>();
  const onEnd = (error: ServiceError | null, answer?: Answer) =>
    error ? reject(new Error(signal.aborted ? "time-out" : reasonOf(error))) : resolve(answer!);
  const sent = clientOf(member).makeUnaryRequest(...methodOf<Answer>(name), request, onEnd);
  using _ = addAbortListener(signal, () => sent.cancel());
  return await promise;
}

/** Like {@link call}, for a method that keeps answering. Throws when the call ends. */
export async function* answersTo<Answer>(
  member: Address,
  name: string,
  request: object,
  signal: AbortSignal,
): AsyncGenerator<Answer> {
  const stream = clientOf(member).makeBidiStreamRequest(...methodOf<Answer>(name));
  using _ = addAbortListener(signal, () => stream.cancel());
  try {
    stream.on("error", () => {}).write(request);
    yield* stream;
  } finally {
    stream.cancel();
  }
  throw new Error("no connection");
}

/** The message of etcd or of the connection, without the empty note that grpc-js appends. */
function reasonOf({ details }: ServiceError): string {
  return details.replace(/\. Resolution note: $/, "");
}

/** The path of a method, the encoder of its request, and the decoder of its answer. */
function methodOf<Answer>(name: string) {
  const method = API.lookup(`etcdserverpb.${name}`) as protobuf.Method;
  const type = method.resolvedResponseType!;
  return [
    `/etcdserverpb.${name.replace(".", "/")}`,
    (request: object) => Buffer.from(method.resolvedRequestType!.encode(request).finish()),
    (bytes: Buffer) =>
      type.toObject(type.decode(bytes), { longs: String, defaults: true }) as Answer,
  ] as const;
}

/** A client that has failed to connect is replaced, because its back-off would outlast the fault. */
function clientOf({ host, port }: Address): Client {
  const address = `ipv4:${host}:${port}`;
  const known = clients.get(address);
  const state = known?.getChannel().getConnectivityState(false);
  if (known !== undefined && state !== connectivityState.TRANSIENT_FAILURE) return known;
  known?.close();
  const client = new Client(address, credentials.createInsecure(), CHANNEL);
  clients.set(address, client);
  return client;
}

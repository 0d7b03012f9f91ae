/** Tests the gRPC calls against a server on loopback that breaks as etcd's members do. */
import { assertEquals, assertRejects } from "@std/assert";
import { Buffer } from "node:buffer";
import { once } from "node:events";
import {
  constants,
  createServer,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from "node:http2";
import type { AddressInfo } from "node:net";
import { call } from "./grpc.ts";

type Behaviour = (stream: ServerHttp2Stream) => void;

/** A server that treats its calls in the given ways, one after another. */
async function memberThat(behaviours: Behaviour[], port = 0) {
  const sessions: ServerHttp2Session[] = [];
  const server = createServer().on("session", (session) => sessions.push(session))
    .on("stream", (stream: ServerHttp2Stream) => behaviours.shift()!(stream.on("error", () => {})));
  await once(server.listen(port, "127.0.0.1"), "listening");
  return {
    host: "127.0.0.1",
    port: (server.address() as AddressInfo).port,
    async [Symbol.asyncDispose]() {
      for (const session of sessions) session.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

const failsWith = (message: string): Behaviour => (stream) =>
  stream.respond(
    { "grpc-status": "14", "grpc-message": encodeURIComponent(message) },
    { endStream: true },
  );

Deno.test("a call whose connection breaks is not sent again, and the next call connects anew", async () => {
  await using member = await memberThat([
    ({ session }) => session!.destroy(),
    failsWith("no leader"),
  ]);
  await assertRejects(() => call(member, "KV.Txn"), Error, "without gRPC status");
  await assertRejects(() => call(member, "KV.Txn"), Error, "no leader");
});

Deno.test("a call reaches a member as soon as it listens again, without a back-off", async () => {
  const stopped = await memberThat([]);
  await stopped[Symbol.asyncDispose]();
  await assertRejects(() => call(stopped, "KV.Txn"), Error, "ECONNREFUSED");
  await using member = await memberThat([failsWith("no leader")], stopped.port);
  await assertRejects(() => call(member, "KV.Txn"), Error, "no leader");
});

Deno.test("an answer without a status is no success", async () => {
  await using member = await memberThat([(stream) => {
    stream.respond();
    stream.end(Buffer.alloc(5));
  }]);
  await assertRejects(() => call(member, "KV.Txn"), Error, "without gRPC status");
});

Deno.test("a call that is not answered times out, and the member sees it cancelled", async () => {
  const closed = Promise.withResolvers<number>();
  await using member = await memberThat([
    (stream) => stream.on("close", () => closed.resolve(stream.rstCode)),
  ]);
  await assertRejects(() => call(member, "KV.Txn"), Error, "time-out");
  assertEquals(await closed.promise, constants.NGHTTP2_CANCEL);
});

/**
 * A TCP server that answers each line with a line. On Deno it uses Deno's own API, because loading
 * `node:net` there takes longer than all the rest of the process's start.
 *
 * @module
 */
import type { Place } from "./calls.ts";
import { splitLines } from "./lines.ts";
import { gathering } from "../gathering.ts";
import { Turns } from "../turns.ts";

/** Returns the answer to a line. Calls overlap, and never throw. */
type Answerer = (line: string) => Promise<string>;

/** Resolves once the server listens. It serves until its process is killed. */
export async function listen(place: Place, answer: Answerer): Promise<void> {
  if ("Deno" in globalThis) {
    acceptOnDeno(Deno.listen({ hostname: place.host, port: place.port }), answer);
  } else await listenOnNode(place, answer);
}

async function listenOnNode({ host, port }: Place, answer: Answerer): Promise<void> {
  const { createServer } = await import("node:net");
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => socket.destroy());
    const take = splitLines(async (line) => socket.write(`${await answer(line)}\n`));
    socket.setEncoding("utf8").on("data", take);
  });
  await new Promise<void>((resolve, reject) =>
    server.on("error", reject).listen(port, host, resolve)
  );
}

async function acceptOnDeno(listener: Deno.TcpListener, answer: Answerer): Promise<void> {
  for await (const socket of listener) serveOnDeno(socket, answer).catch(ignoreReset);
}

async function serveOnDeno(connection: Deno.TcpConn, answer: Answerer): Promise<void> {
  using socket = connection;
  socket.setNoDelay(true);
  const writes = new Turns();
  const encoder = new TextEncoder();
  const write = gathering((text) => {
    writes.take(() => writeAll(socket, encoder.encode(text))).catch(ignoreReset);
  });
  const take = splitLines(async (line) => write(`${await answer(line)}\n`));
  const decoder = new TextDecoder();
  const buffer = new Uint8Array(2 ** 16);
  for (;;) {
    const length = await socket.read(buffer);
    if (length === null) return;
    take(decoder.decode(buffer.subarray(0, length), { stream: true }));
  }
}

async function writeAll(socket: Deno.TcpConn, bytes: Uint8Array): Promise<void> {
  let written = 0;
  while (written < bytes.length) written += await socket.write(bytes.subarray(written));
}

/** A peer that has gone needs no answer. */
function ignoreReset(): void {}

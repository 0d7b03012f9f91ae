/**
 * A TCP server that answers each line with a line. On Deno it uses Deno's own API, because loading
 * `node:net` there takes longer than all the rest of the process's start.
 *
 * @module
 */
import { bufferWrites, splitLines } from "../protocol/json_lines.ts";
import { SerialQueue } from "../protocol/serial_queue.ts";
import type { ServingPlace } from "./calls.ts";

/** Returns the answer to a line. Calls overlap, and never throw. */
type Answerer = (line: string) => Promise<string>;

/** Resolves once the server listens. It serves until its process is killed. */
export async function serveLines({ host, port }: ServingPlace, answer: Answerer): Promise<void> {
  if ("Deno" in globalThis) {
    acceptOnDeno(Deno.listen({ hostname: host, port }), answer);
    return;
  }
  const { createServer } = await import("node:net");
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => socket.destroy());
    socket.on("data", splitLines(async (line) => socket.write(`${await answer(line)}\n`)));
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
  const writes = new SerialQueue();
  const encoder = new TextEncoder();
  // Answers are gathered until the previous write has ended. A timer would make Deno load the timers
  // of Node.js, which slows the start of the process.
  const write = bufferWrites(
    (text) => writeAll(socket, encoder.encode(text)),
    (flush) => writes.take(flush).catch(ignoreReset),
  );
  const take = splitLines(async (line) => write(`${await answer(line)}\n`));
  const buffer = new Uint8Array(2 ** 16);
  for (;;) {
    const length = await socket.read(buffer);
    if (length === null) return;
    take(buffer.subarray(0, length));
  }
}

async function writeAll(socket: Deno.TcpConn, bytes: Uint8Array): Promise<void> {
  let written = 0;
  while (written < bytes.length) written += await socket.write(bytes.subarray(written));
}

/** A peer that has disconnected needs no answer. */
function ignoreReset(): void {}

/**
 * The adapter's end of the protocol: answers the requests on standard input with an adapter object.
 *
 * @module
 */
import { Socket } from "node:net";
import type { Adapter } from "../api/adapter.ts";
import { bufferWrites, splitLines, stringifyWithBigints } from "./json_lines.ts";

/**
 * Answers requests until standard input, which must be a pipe, ends. The adapter is not closed.
 *
 * @param write Writes to standard output.
 * @throws The first exception of a handler.
 */
export function serveAdapter(adapter: Adapter, write: (text: string) => void): Promise<void> {
  const handlers = adapter as unknown as Record<string, (fields: object) => object>;
  const send = bufferWrites(write);
  const answer = async (line: string) => {
    const { id, op, ...fields } = JSON.parse(line);
    send(`${stringifyWithBigints({ id, ...await handlers[op]!(fields) })}\n`);
  };
  return new Promise((resolve, reject) => {
    // On Deno, `process.stdin` reads on another thread, which takes twice the processor time.
    const input = new Socket({ fd: 0, writable: false });
    input.on("data", splitLines((line) => answer(line).catch(reject))).on("end", resolve);
  });
}

/**
 * The adapter's end of the protocol: answers the requests on standard input with an adapter object.
 *
 * @module
 */
import process from "node:process";
import type { Adapter } from "../api/adapter.ts";
import { bufferWrites, splitLines, stringifyWithBigints } from "./json_lines.ts";

/**
 * Answers requests until standard input ends. The adapter is not closed.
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
    process.stdin.on("data", splitLines((line) => answer(line).catch(reject))).on("end", resolve);
  });
}

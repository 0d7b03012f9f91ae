/**
 * Splits a stream into lines. Unlike `node:readline`, it drops an unfinished last line, which a
 * killed process may leave, and it adds little to the start of a process.
 *
 * @module
 */
import type { Readable } from "node:stream";

/** Calls a function with each complete line of a stream. */
export function onLines(stream: Readable, onLine: (line: string) => void): void {
  let rest = "";
  stream.setEncoding("utf8").on("data", (text: string) => {
    const lines = text.split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    for (const line of lines) onLine(line);
  });
}

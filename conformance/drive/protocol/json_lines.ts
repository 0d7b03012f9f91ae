/**
 * Splits UTF-8 text into lines. Unlike `node:readline`, it drops an unfinished last line, which a
 * killed process may leave, and it adds nothing to the start of a process.
 *
 * @module
 */

/**
 * Returns a function that takes bytes piece by piece, passes on each complete line, and returns the
 * line that is still unfinished.
 */
export function splitLines(onLine: (line: string) => void): (bytes: Uint8Array) => string {
  // On Deno, this decoder is ten times as fast as the one behind a stream's `setEncoding`.
  const decoder = new TextDecoder();
  let rest = "";
  return (bytes) => {
    const lines = decoder.decode(bytes, { stream: true }).split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    for (const line of lines) onLine(line);
    return rest;
  };
}

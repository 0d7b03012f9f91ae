/**
 * JSON Lines on a pipe or a socket: splitting, buffering and encoding. The process of an embedded
 * store loads this module at every start, so it imports nothing.
 *
 * @module
 */

/**
 * Returns a function that takes UTF-8 piece by piece, passes on each complete line, and returns the
 * line that is still unfinished. Unlike `node:readline`, it never passes on an unfinished last line,
 * which a killed process may leave.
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

/**
 * Returns a function that collects text, and passes all of it on in one call of `write`. With many
 * requests under way, a system call for each line would cost more than the requests do.
 *
 * @param schedule Chooses the moment of that call. Default: the end of this turn of the event loop.
 */
export function bufferWrites(
  write: (text: string) => unknown,
  schedule: (flush: () => unknown) => unknown = setImmediate,
): (text: string) => void {
  let unsent = "";
  const flush = () => {
    const text = unsent;
    unsent = "";
    return write(text);
  };
  return (text) => {
    if (unsent === "") schedule(flush);
    unsent += text;
  };
}

/**
 * Like `JSON.stringify`, but a `bigint`, which database drivers often return, becomes a number.
 *
 * @throws {TypeError} If the value is circular.
 */
export function stringifyWithBigints(value: object): string {
  try {
    return JSON.stringify(value);
  } catch {
    // With a replacer, `JSON.stringify` takes four times as long on large values.
    return JSON.stringify(value, (_, one) => typeof one === "bigint" ? Number(one) : one);
  }
}

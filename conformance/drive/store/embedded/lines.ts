/**
 * Splits text into lines. Unlike `node:readline`, it drops an unfinished last line, which a killed
 * process may leave, and it adds nothing to the start of a process.
 *
 * @module
 */

/** Returns a function that takes text piece by piece, and passes on each complete line. */
export function splitLines(onLine: (line: string) => void): (text: string) => void {
  let rest = "";
  return (text) => {
    const lines = text.split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    for (const line of lines) onLine(line);
  };
}

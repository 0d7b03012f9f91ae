/**
 * Reads the logs of nodes, which the testbed writes to the `logs` of a run.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { closeSync, fstatSync, openSync, readdirSync, readFileSync, readSync } from "node:fs";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";

/** The beginning of the testbed's own lines. */
export const TESTBED_NOTE = "== testbed: ";

const PANIC = /\b(panic(ked)?|fatal error|assertion\b.*\bfailed|segmentation fault)\b/i;
const FATAL = /\bfatal\b/i;
const ERROR = /(error|exception)\b|\b(err|failed|cannot|corrupt\w*)\b/i;
const NOTICE =
  /^.{0,60}\b(debug|info|note|notice|warn|warning)\b|\bis (starting up|shutting down)\b/i;

/** How many of a server's last lines may hold the error that has ended it. */
const LAST_WORDS = 6;

/** The lines that a node's programs have printed in a part of its log. */
export function printedLines(text: string): string[] {
  return text.split("\n").filter((line) => line.trim() !== "" && !line.startsWith(TESTBED_NOTE));
}

/** Does a line report an error, at a level above that of a warning? */
export function isErrorLine(line: string): boolean {
  return [PANIC, FATAL, ERROR].some((words) => words.test(line)) && !NOTICE.test(line);
}

/**
 * The line that says why a server has exited, among all that it has printed. A server survives most
 * errors, so before its last lines only a panic counts. Later errors often follow from the first.
 */
export function reasonOfExitIn(lines: readonly string[]): string | undefined {
  const isStackFrame = (line: string) => /^\s/.test(line);
  const messages = lines.filter((line, i) => !isStackFrame(line) && line !== lines[i - 1]);
  const errors = messages.slice(-LAST_WORDS).filter(isErrorLine);
  const endsInError = messages.slice(-2).some(isErrorLine);
  return lines.find((line) => PANIC.test(line) && isErrorLine(line)) ??
    errors.findLast((line) => FATAL.test(line)) ?? (endsInError ? errors[0] : undefined);
}

/** Has a program of a run printed a text? `folder` has the logs of the nodes. */
export function isInLogs(folder: string, text: string): boolean {
  return readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFile())
    .map(({ name }) => readFileSync(join(folder, name), "utf8"))
    .some((log) => printedLines(log).some((line) => line.includes(text)));
}

/** At most `length` bytes of a file: from the offset `start`, or else from its end. */
export function bytesOf(path: string, length: number, start?: number): Buffer {
  const file = openSync(path, "r");
  try {
    const { size } = fstatSync(file);
    const from = start ?? Math.max(0, size - length);
    const part = Buffer.alloc(Math.max(0, Math.min(length, size - from)));
    readSync(file, part, 0, part.length, from);
    return part;
  } finally {
    closeSync(file);
  }
}

/** The text of {@link bytesOf}, without colours. */
export function partOf(path: string, length: number, start?: number): string {
  return stripVTControlCharacters(bytesOf(path, length, start).toString());
}

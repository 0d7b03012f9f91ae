/**
 * Reads the output of `strace`, with the options of `../testbed/strace.ts`. Those options print every
 * string and path in hexadecimal, so that no data looks like punctuation.
 *
 * @module
 */
import { Buffer } from "node:buffer";

/** One system call that has not failed. */
export interface SystemCall {
  /** The number of the program's output file, and the id of the thread. */
  readonly program: number;
  readonly thread: number;
  readonly name: string;
  /** The arguments, as `strace` prints them. */
  readonly args: readonly string[];
  /** The result, as `strace` prints it. Absent if the thread was killed during the call. */
  readonly result?: string;
  /** Unit: microseconds since 1970. */
  readonly began: number;
  readonly ended: number;
  /** The size of the output file once the call's result was in it. Unit: bytes. */
  readonly position: number;
}

const PREFIX = /^(?<thread>\d+) +(?<seconds>\d+)\.(?<micros>\d{6}) /;
const ENDING = /\) += (?<result>[^=]+?)(?: <(?<duration>[\d.]+)>)?$/;
const UNFINISHED = " <unfinished ...>";
const RESUMED = /^<\.\.\. \w+ resumed>/;

const ESCAPE_LENGTH = "\\x00".length;
const DIGIT_0 = "0".charCodeAt(0);
const LETTER_A = "a".charCodeAt(0);

/** The calls in the output for one program, in the order of their ends. */
export function parseCalls(output: Buffer, program: number): SystemCall[] {
  const calls: SystemCall[] = [];
  const unfinished = new Map<number, { readonly text: string; readonly began: number }>();
  let position = 0;
  // The order of the lines decides, even if the machine's clock is set back.
  let now = 0;
  const add = (thread: number, text: string, began: number) => {
    const call = callOf(text, began);
    if (call === undefined) return;
    if (call.result !== undefined) now = Math.max(now, call.ended);
    calls.push({ ...call, ended: now, program, thread, position });
  };
  while (position < output.length) {
    const newline = output.indexOf("\n", position);
    const end = newline < 0 ? output.length : newline;
    const line = output.toString("latin1", position, end);
    position = end + 1;
    const prefix = PREFIX.exec(line);
    if (prefix === null) continue;
    const { thread: id, seconds, micros } = prefix.groups!;
    const thread = Number(id);
    now = Math.max(now, Number(seconds! + micros!));
    const text = line.slice(prefix[0].length);
    const start = unfinished.get(thread);
    unfinished.delete(thread);
    if (text.endsWith(UNFINISHED)) {
      unfinished.set(thread, { text: text.slice(0, -UNFINISHED.length), began: now });
    } else if (!RESUMED.test(text)) add(thread, text, now);
    else if (start !== undefined) add(thread, start.text + text.replace(RESUMED, ""), start.began);
  }
  for (const [thread, { text, began }] of unfinished) add(thread, text, began);
  return calls;
}

function callOf(text: string, began: number) {
  const open = text.indexOf("(");
  if (open < 0) return undefined;
  const name = text.slice(0, open);
  const close = text.lastIndexOf(")", text.lastIndexOf(" = "));
  const { result = "?", duration } = ENDING.exec(text.slice(close))?.groups ?? {};
  if (result.startsWith("-") || result.startsWith("? E")) return undefined;
  if (duration === undefined) {
    return { name, args: argumentsOf(text.slice(open + 1)), began, ended: began };
  }
  const ended = began + Math.round(Number(duration) * 1e6);
  return { name, args: argumentsOf(text.slice(open + 1, close)), result, began, ended };
}

/** Splits a list at the commas that are outside of all brackets. */
function argumentsOf(list: string): string[] {
  const args = [];
  let start = 0;
  let depth = 0;
  for (const { 0: mark, index } of list.matchAll(/[,[\]{}()]/g)) {
    if (mark !== ",") depth += "[{(".includes(mark) ? 1 : -1;
    else if (depth === 0) {
      args.push(list.slice(start, index).trim());
      start = index + 1;
    }
  }
  return [...args, list.slice(start).trim()];
}

/** The bytes of a text such as `\x0a\xff`. A loop is much faster than removing each `\x` first. */
function decode(escapes: string): Buffer {
  const bytes = Buffer.allocUnsafe(Math.floor(escapes.length / ESCAPE_LENGTH));
  for (let i = 0; i < bytes.length; i++) {
    const at = ESCAPE_LENGTH * i;
    bytes[i] = 16 * digitAt(escapes, at + 2) + digitAt(escapes, at + 3);
  }
  return bytes;
}

/** The value of a hexadecimal digit in lower case. */
function digitAt(text: string, index: number): number {
  const code = text.charCodeAt(index);
  return code < LETTER_A ? code - DIGIT_0 : code - LETTER_A + 10;
}

/** The bytes of all strings in an argument, such as the buffers of `writev`. */
export function bytesIn(argument: string): Buffer {
  return decode(argument.split('"').filter((_, i) => i % 2 === 1).join(""));
}

/** The path that `strace` has noted beside a file descriptor. */
export function pathOfDescriptor(argument: string): string | undefined {
  const path = /<(?<path>[\\x\da-f]+)>/.exec(argument)?.groups?.path;
  return path && decode(path).toString();
}

/** The number with which an argument or a result begins, also inside brackets as in `[4096]`. */
export function numberIn(argument: string): number {
  return Number.parseInt(argument.replace(/^\[/, ""));
}

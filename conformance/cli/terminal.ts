/**
 * Where a command writes and reads: the terminal, or a record of what it would have written.
 *
 * @module
 */
import { writeSync } from "node:fs";
import process from "node:process";
import { isatty } from "node:tty";

/** The world as a command sees it. */
export interface Io {
  /** Writes to standard output, as it stands: no newline is added. */
  readonly out: (text: string) => void;
  /** Writes to standard error, as it stands. */
  readonly err: (text: string) => void;
  /** Writes the file that is named `-`; `out` does if absent. */
  readonly file?: (text: string) => void;
  /** Standard input. */
  readonly stdin: () => ReadableStream<Uint8Array>;
  /** May standard output be coloured? False for a file, a pipe and under `NO_COLOR`. */
  readonly color: boolean;
  /** Is standard error a terminal, so that a line on it may be overwritten? */
  readonly terminal: boolean;
  /** Width of the terminal; 80 where there is none. Unit: characters. */
  readonly columns: number;
  /**
   * Absent on one machine. Under `merge` it gives the result of each job; under `--shard` it runs
   * some jobs and ends the command. So a command calls it once, before it prints anything.
   */
  readonly distribute?: <Job, Result>(jobs: Jobs<Job, Result>) => Promise<Result[]>;
}

/** The work of a command, in parts that different machines can do. */
export interface Jobs<Job, Result> {
  /** In the same order on every machine. */
  readonly all: readonly Job[];
  readonly name: (job: Job) => string;
  /** The path of the file that a job reads. */
  readonly file?: (job: Job) => string;
  /** A result for each of these jobs: plain JSON, and the same whichever jobs run beside it. */
  readonly run: (some: readonly Job[]) => readonly Result[] | Promise<readonly Result[]>;
}

const [STDOUT, STDERR] = [1, 2];

/** The real terminal. Needs no permission. */
export function realIo(): Io {
  return {
    out: (text) => writeAll(STDOUT, text),
    err(text) {
      try {
        writeAll(STDERR, text);
      } catch {
        // The error cannot be reported, and must not change the exit code.
      }
    },
    stdin: () => ReadableStream.from(process.stdin),
    color: isatty(STDOUT) && !process.env.NO_COLOR,
    terminal: isatty(STDERR),
    columns: terminalWidth(),
  };
}

/** What a command wrote. */
export interface CapturedOutput {
  /** All of standard output so far. */
  readonly out: string;
  /** All of standard error so far. */
  readonly err: string;
}

/** An {@link Io} that keeps what is written, for tests: plain text, 80 columns unless told. */
export function capturedIo(
  { stdin = "", ...rest }: Partial<Omit<Io, "stdin" | "out" | "err">> & { stdin?: string } = {},
): { io: Io; written: CapturedOutput } {
  const written = { out: "", err: "" };
  const io: Io = {
    out: (text) => void (written.out += text),
    err: (text) => void (written.err += text),
    stdin: () => ReadableStream.from([new TextEncoder().encode(stdin)]),
    color: false,
    terminal: false,
    columns: 80,
    ...rest,
  };
  return { io, written };
}

/** Writes all of it: a pipe may take less than all at once. A reader that has left misses the rest. */
function writeAll(descriptor: number, text: string): void {
  let bytes = new TextEncoder().encode(text);
  while (bytes.length > 0) {
    try {
      bytes = bytes.subarray(writeSync(descriptor, bytes));
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (code === "EPIPE") return; // `check ... | head` must still exit with the verdict
      if (code !== "EAGAIN") throw new OutputError(message);
      // The pipe is full and does not block: its reader gets a millisecond.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
    }
  }
}

/** Writing to standard output failed, such as on a full disk. */
export class OutputError extends Error {
  override readonly name = "OutputError";
}

/** Control characters as one visible character each: a file cannot drive the terminal. */
export function printable(text: string): string {
  return text.replace(/[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu, (c) => {
    if (c === "\t") return " ";
    return c < " " ? String.fromCharCode(0x2400 + c.charCodeAt(0)) : "\ufffd";
  });
}

/** The same for a text of several lines. */
export function printableLines(text: string): string {
  return text.split("\n").map(printable).join("\n");
}

function terminalWidth(): number {
  return isatty(STDOUT) && process.stdout.columns || isatty(STDERR) && process.stderr.columns || 80;
}

// How words look: colour where it is wanted, numbers that can be read.

/** Colours by what they mean. Each takes a text and gives it back, coloured or not. */
export interface Style {
  /** Something is wrong. */
  readonly bad: (text: string) => string;
  /** Something holds. */
  readonly good: (text: string) => string;
  /** Something is not known. */
  readonly unsure: (text: string) => string;
  /** What the eye should find first. */
  readonly strong: (text: string) => string;
  /** What the eye may skip. */
  readonly faint: (text: string) => string;
}

/** What a text is drawn on. */
export interface Page {
  /** Coloured or plain. */
  readonly style: Style;
  /** Unit: characters. */
  readonly width: number;
}

const ansi = (on: number, off: number) => (text: string) => `\x1b[${on}m${text}\x1b[${off}m`;
const unchanged = (text: string) => text;

/** Text as it is. */
export const PLAIN: Style = {
  bad: unchanged,
  good: unchanged,
  unsure: unchanged,
  strong: unchanged,
  faint: unchanged,
};

/** Text in the colours of the terminal. */
export const COLORED: Style = {
  bad: (text) => ansi(1, 22)(ansi(31, 39)(text)),
  good: ansi(32, 39),
  unsure: ansi(33, 39),
  strong: ansi(1, 22),
  faint: ansi(2, 22),
};

/** The page of a terminal, at most 100 characters wide: longer lines are hard to read. */
export function pageFor({ color, columns }: Io): Page {
  return { style: styleFor(color), width: Math.max(40, Math.min(columns, 100)) };
}

/** The style for an output that takes colours or does not. */
export function styleFor(color: boolean): Style {
  return color ? COLORED : PLAIN;
}

/** `1234567` as `1,234,567`, whatever the locale. */
export function formatCount(count: number | bigint): string {
  return `${count}`.replace(/\B(?=(\d{3})+$)/g, ",");
}

/** `1 event`, `1,234 events`. */
export function countOf(count: number, one: string, many = `${one}s`): string {
  return `${formatCount(count)} ${count === 1 ? one : many}`;
}

/** Words of a sentence on lines of at most `width` characters. */
export function wrap(text: string, width: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(" ")) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + 1 + word.length <= width) {
      lines[lines.length - 1] = `${last} ${word}`;
    } else lines.push(word);
  }
  return lines;
}

/**
 * A text behind its label, in a column of its own. Of several statements, each begins a line, and
 * what does not fit stands further in.
 */
export function labelled(
  label: string,
  says: string | readonly string[],
  { style, width }: Page,
  look: keyof Style = "strong",
): string[] {
  const lines = typeof says === "string"
    ? wrap(says, width - 12)
    : says.flatMap((line) => wrap(line, width - 14).map((part, i) => i === 0 ? part : `  ${part}`));
  return lines.map((line, i) =>
    `  ${i === 0 ? style[look](label) : ""}${" ".repeat(10 - (i === 0 ? label.length : 0))}${line}`
  );
}

// One line on standard error that says how far something is, overwritten as it goes.

/** A line that is drawn now and then. */
export interface StatusLine {
  /** Draws what it is given, unless it was drawn just now. */
  readonly show: (text: () => string) => void;
  /** Clears it. */
  readonly done: () => void;
}

/** How often the line is drawn. Unit: milliseconds. */
const REDRAW_MS = 200;

/** A line; silent where standard error is no terminal. */
export function statusLine(io: Io, now: () => number = () => performance.now()): StatusLine {
  if (!io.terminal) return { show: () => {}, done: () => {} };
  let drawn = now();
  let width = 0;
  return {
    show(text) {
      if (now() - drawn < REDRAW_MS) return;
      drawn = now();
      const shown = printable(text()).slice(0, io.columns - 1);
      io.err(`\r${shown.padEnd(width)}`);
      width = shown.length;
    },
    done: () => void (width > 0 && io.err(`\r${" ".repeat(width)}\r`)),
  };
}

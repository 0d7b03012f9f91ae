/**
 * The input and output of a command: the real terminal, or a capture for tests.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { writeSync } from "node:fs";
import { clearLine, cursorTo } from "node:readline";
import { isatty } from "node:tty";
import { styleText } from "node:util";
import process from "node:process";
import wrapAnsi from "wrap-ansi";

/** The standard streams and terminal properties that a command uses. */
export interface Io {
  /** Writes to standard output, without adding a newline. */
  readonly out: (text: string) => void;
  /** Writes to standard error, without adding a newline. */
  readonly err: (text: string) => void;
  /** Writes the contents of the output file `-`. Default: `out`. */
  readonly file?: (text: string) => void;
  /** Standard input. */
  readonly stdin: () => ReadableStream<Uint8Array>;
  /** May standard output be coloured? False for a file, a pipe and under `NO_COLOR`. */
  readonly color: boolean;
  /** Whether standard error is a terminal, where a progress line can be overwritten. */
  readonly terminal: boolean;
  /** The width of the terminal, or 80 without a terminal. Unit: characters. */
  readonly columns: number;
}

const STDOUT = 1;
const STDERR = 2;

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

/** Creates an {@link Io} that captures output, for tests. Default: no colour, 80 columns. */
export function capturedIo(
  { stdin = "", ...rest }: Partial<Omit<Io, "stdin" | "out" | "err">> & { stdin?: string } = {},
): { io: Io; written: CapturedOutput } {
  const written = { out: "", err: "" };
  const io: Io = {
    out(text) {
      written.out += text;
    },
    err(text) {
      written.err += text;
    },
    stdin: () => ReadableStream.from([new TextEncoder().encode(stdin)]),
    color: false,
    terminal: false,
    columns: 80,
    ...rest,
  };
  return { io, written };
}

/** Writes the whole text, retrying after partial writes. Stops silently if the pipe is closed. */
function writeAll(descriptor: number, text: string): void {
  let bytes = new TextEncoder().encode(text);
  while (bytes.length > 0) {
    try {
      bytes = bytes.subarray(writeSync(descriptor, bytes));
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (code === "EPIPE") return; // `check ... | head` must still exit with the verdict
      if (code !== "EAGAIN") throw new OutputError(message);
      // The non-blocking pipe is full. Wait a millisecond for its reader.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
    }
  }
}

/** Writing to standard output failed, such as on a full disk. */
export class OutputError extends Error {
  override readonly name = "OutputError";
}

/** Replaces control characters with visible ones, so that input cannot send terminal escapes. */
export function printable(text: string): string {
  return text.replace(/[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu, (c) => {
    if (c === "\t") return " ";
    return c < " " ? String.fromCharCode(0x2400 + c.charCodeAt(0)) : "\ufffd";
  });
}

/** Applies {@link printable} to each line of a text. */
export function printableLines(text: string): string {
  return text.split("\n").map(printable).join("\n");
}

/** Quotes a path for the shell. */
export function shellQuoted(path: string): string {
  if (/^[\w@%+=:,./-]+$/.test(path)) return path;
  if (printable(path) === path) return `'${path.replaceAll("'", "'\\''")}'`;
  // Escape control characters, so that they reach the shell without affecting the terminal.
  const escaped = (text: string) => Buffer.from(text).toString("hex").replace(/../g, "\\x$&");
  return `$'${path.replace(/[^\w ./-]+/g, escaped)}'`;
}

function terminalWidth(): number {
  return isatty(STDOUT) && process.stdout.columns || isatty(STDERR) && process.stderr.columns || 80;
}

// Colours and number formatting.

/** Text styles by meaning. Each function returns its argument, coloured if colour is enabled. */
export interface Style {
  /** For violations and errors. */
  readonly bad: (text: string) => string;
  /** For invariants that hold. */
  readonly good: (text: string) => string;
  /** For unknown results. */
  readonly unsure: (text: string) => string;
  /** For emphasis. */
  readonly strong: (text: string) => string;
  /** For secondary details. */
  readonly faint: (text: string) => string;
}

/** The style and width in which a report is formatted. */
export interface Page {
  /** Coloured or plain. */
  readonly style: Style;
  /** The maximum line width. Unit: characters. */
  readonly width: number;
}

const styled = (format: Parameters<typeof styleText>[0]) => (text: string) =>
  styleText(format, text, { validateStream: false });
const unchanged = (text: string) => text;

/** The style without colours. */
export const PLAIN: Style = {
  bad: unchanged,
  good: unchanged,
  unsure: unchanged,
  strong: unchanged,
  faint: unchanged,
};

/** The page for text that is saved, and not shown on a terminal. */
export const PLAIN_PAGE: Page = { style: PLAIN, width: 80 };

/** The style with terminal colours. */
export const COLORED: Style = {
  bad: styled(["bold", "red"]),
  good: styled("green"),
  unsure: styled("yellow"),
  strong: styled("bold"),
  faint: styled("dim"),
};

/** Returns the style and width for reports. The width is kept between 40 and 100 characters. */
export function pageFor({ color, columns }: Io): Page {
  return { style: styleFor(color), width: Math.max(40, Math.min(columns, 100)) };
}

/** Returns the coloured or the plain style. */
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

/** Wraps text into lines of at most `width` characters. */
export function wrap(text: string, width: number): string[] {
  return wrapAnsi(text, width).split("\n");
}

/**
 * Formats text in a column next to a label. Each of several statements starts a new line and wraps
 * with a hanging indent.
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

/** A label and its text, as {@link labelled} takes them. An empty list prints nothing. */
export type Row = readonly [label: string, says: string | readonly string[]];

/** Formats several rows with {@link labelled}. */
export function labelledRows(rows: readonly Row[], page: Page): string[] {
  return rows.flatMap(([label, says]) => labelled(label, says, page));
}

/** Formats a command or a path next to a label, on one line so that it can be copied. */
export function unwrappedRow(label: string, text: string, { style }: Page): string {
  return `  ${style.strong(label)}${" ".repeat(10 - label.length)}${text}`;
}

/** Wraps a paragraph, and indents it by two spaces. */
export function indented(text: string, { width }: Page): string[] {
  return wrap(text, width - 2).map((line) => `  ${line}`);
}

/** Joins lines into a text, and ends each with a newline. */
export function textOf(lines: readonly string[]): string {
  return lines.map((line) => `${line.trimEnd()}\n`).join("");
}

/** A progress line on standard error that is overwritten in place. */
export interface StatusLine {
  /** Redraws the line, unless it was redrawn very recently. */
  readonly show: (text: () => string) => void;
  /** Clears the line. */
  readonly done: () => void;
}

/** The minimum time between two redraws of the progress line. Unit: milliseconds. */
const REDRAW_MS = 200;

/** The time between two lines of progress in a pipe. Unit: milliseconds. */
const PIPE_MS = 10_000;

/** Creates a progress line that a pipe gets too, as a new line now and then. */
export function progressLine(io: Io, now: () => number = () => performance.now()): StatusLine {
  if (io.terminal) return statusLine(io, now);
  let printed = now();
  return {
    show(text) {
      if (now() - printed < PIPE_MS) return;
      printed = now();
      io.err(`${printable(text())}\n`);
    },
    done: () => {},
  };
}

/** Creates a progress line, which prints nothing unless standard error is a terminal. */
export function statusLine(io: Io, now: () => number = () => performance.now()): StatusLine {
  if (!io.terminal) return { show: () => {}, done: () => {} };
  let drawn = now();
  const stream = { write: io.err } as NodeJS.WritableStream;
  const clear = () => {
    cursorTo(stream, 0);
    clearLine(stream, 0);
  };
  return {
    show(text) {
      if (now() - drawn < REDRAW_MS) return;
      drawn = now();
      clear();
      io.err(printable(text()).slice(0, io.columns - 1));
    },
    done: clear,
  };
}

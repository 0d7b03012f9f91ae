/**
 * Explains a violation: the invariant, the offending line, the facts, and the conclusion.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import type { InvariantStatement } from "../../spec/mod.ts";
import type { FileReport, InvariantReport, TraceLine } from "../check/report.ts";
import { MERGED } from "../runtime/files.ts";
import { labelled, type Page, printable, type Style, wrap } from "../cli/terminal.ts";

/** The name of an invariant, then its code: `acked-commit-survives (D1a)`. */
export function titleOf({ id, code }: Pick<InvariantStatement, "id" | "code">): string {
  return id === code ? id : `${id} (${code})`;
}

/** The statement of an invariant and its source, indented. */
export function statementLines(
  { statement, source }: InvariantStatement,
  { style, width }: Page,
): string[] {
  return [
    ...wrap(statement, width - 2),
    ...source === "" ? [] : wrap(`Source: ${source}`, width - 2).map(style.faint),
  ].map((line) => `  ${line}`);
}

/** Explains the violation of an invariant, line by line; empty if it is not violated. */
export function explain(file: FileReport, invariant: InvariantReport, page: Page): string[] {
  const { violation } = invariant;
  if (violation === undefined) return [];
  const argument = [
    ...labelled("Given", violation.given.map(printable), page),
    ...labelled("Then", violation.so.map(printable), page),
    ...labelled("Clocks", file.clock === "wall" ? WALL_CLOCKS : [], page),
  ];
  return [
    `${page.style.bad("VIOLATED")}  ${page.style.strong(titleOf(invariant))}`,
    ...statementLines(invariant, page),
    "",
    `  ${violation.origin ?? `${printable(file.file)}:${violation.line}`}`,
    ...excerpt(violation, page, { isMerged: file.file === MERGED }),
    ...argument.length > 0 ? ["", ...argument] : [],
  ];
}

const WALL_CLOCKS = "violated in every order of events that the clock error allows";

/** Quotes a path for the shell. */
export function shellQuoted(path: string): string {
  if (/^[\w@%+=:,./-]+$/.test(path)) return path;
  if (printable(path) === path) return `'${path.replaceAll("'", "'\\''")}'`;
  // Escape control characters, so that they reach the shell without affecting the terminal.
  const escaped = (text: string) => Buffer.from(text).toString("hex").replace(/../g, "\\x$&");
  return `$'${path.replace(/[^\w ./-]+/g, escaped)}'`;
}

// The lines around a finding, and the caret under the word that is wrong.

/** The position of a field in a line. Unit: characters, from 0. */
export interface TextRange {
  readonly start: number;
  readonly length: number;
}

/**
 * Finds `field` and its value in a text or JSON line. Falls back to the range of the whole event.
 */
export function fieldRange(text: string, field?: string): TextRange {
  const whole = /\S(?:.*?\S)??(?=\s+#|\s*$)/.exec(text);
  const event = { start: whole?.index ?? 0, length: whole?.[0].length ?? 0 };
  if (field === undefined) return event;
  const value = '(?:"(?:[^"\\\\]|\\\\.)*"|\\[[^\\]]*\\]|[^\\s,"}\\]]+)';
  const name = field.replace(/[^\w-]/g, "\\$&");
  const found = text.trimStart().startsWith("{")
    ? new RegExp(`"${name}":\\s*${value}`).exec(text)
    : new RegExp(`(?<=\\s)${name}(?:=(?:[^\\s"]|"(?:[^"\\\\]|\\\\.)*")*)?(?=\\s|$)`).exec(text);
  return found === null ? event : { start: found.index, length: found[0].length };
}

/** A line of a trace with its context, and a note about one of its fields. */
export interface MarkedLine extends TraceLine {
  readonly before: readonly TraceLine[];
  readonly after: readonly TraceLine[];
  /** The field that is marked; the whole event if absent. */
  readonly field?: string;
  /** The note that is printed next to the marked field. */
  readonly why: string;
}

/** The minimum number of characters to show of a line, however narrow the terminal is. */
const MIN_ROOM = 40;

/**
 * Formats a line with its context, and underlines and annotates the marked field. Long lines are
 * truncated, but the marked field and the source comment of merged logs stay visible.
 */
export function excerpt(
  { line, text, before, after, field, why }: MarkedLine,
  page: Page,
  { isMerged = false } = {},
): string[] {
  const { style, width } = page;
  const gutter = `${after.at(-1)?.line ?? line}`.length;
  const room = Math.max(MIN_ROOM, width - gutter - 7);
  const number = (line: number) => `${line}`.padStart(gutter);
  const cut = (text: string, { start, length }: TextRange = { start: 0, length: 0 }) => {
    const [, event = text, origin = ""] = isMerged && /^(.*)( {2}# .*)$/.exec(text) || [];
    // Prefer exceeding the width to cutting off the line's first word.
    const left = Math.max(MIN_ROOM, room - origin.length, Math.min(room, start + length + 6));
    return { ...cutLine(event, start + Math.min(length, left), left), origin };
  };
  const row = (at: TraceLine) => {
    const { text, origin } = cut(at.text);
    return style.faint(`    ${number(at.line)} | ${text}${origin}`);
  };
  const span = fieldRange(text, field);
  const shown = cut(text, span);
  const start = Math.max(0, span.start - shown.skipped);
  const mark = "^".padEnd(Math.min(span.length, shown.text.length - start), "~");
  return [
    ...before.map(row),
    `  ${style.bad(">")} ${style.strong(number(line))} | ${shown.text}${shown.origin}`,
    ...markWithNote(mark, printable(why), start, room)
      .map((note) => `${" ".repeat(gutter + 7)}${colored(note, style)}`),
    ...after.map(row),
  ];
}

/** Formats the underline with the note after it, or below it if the note does not fit. */
function markWithNote(mark: string, note: string, start: number, room: number): string[] {
  const marked = " ".repeat(start) + mark;
  const beside = `${marked} ${note}`;
  return beside.length <= room ? [beside] : [marked, ...wrap(note, room)];
}

const colored = (note: string, style: Style) => note.replace(/\S.*/, style.bad);

/** Truncates a line to `room` characters, keeping position `upto` visible. */
function cutLine(text: string, upto: number, room: number): { text: string; skipped: number } {
  const plain = printable(text).trimEnd();
  if (plain.length <= room) return { text: plain, skipped: 0 };
  const from = Math.max(0, Math.min(upto - room + 6, plain.length - room + 3));
  const head = from === 0 ? "" : "...";
  const tail = from + room >= plain.length + head.length ? "" : "...";
  const part = plain.slice(from, from + room - head.length - tail.length);
  return { text: `${head}${part}${tail}`, skipped: from - head.length };
}

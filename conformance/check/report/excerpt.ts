/**
 * The lines around a violation in a trace, with a caret under the field that is wrong.
 *
 * @module
 */
import type { TraceLine } from "./report.ts";
import { type Page, printable, type Style, wrap } from "../../cli/terminal.ts";

/** The position of a field in a line. Unit: characters, from 0. */
interface TextRange {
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
  const name = RegExp.escape(field);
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
  /** True in merged logs, where each line ends in a comment that names its source. */
  readonly isMerged?: boolean;
}

/** The minimum number of characters to show of a line, however narrow the terminal is. */
const MIN_ROOM = 40;

/**
 * Formats a line with its context, and underlines and annotates the marked field. Long lines are
 * truncated, but the marked field and the source comment of merged logs stay visible.
 */
export function excerpt(
  { line, text, before, after, field, why, isMerged = false }: MarkedLine,
  { style, width }: Page,
): string[] {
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

/**
 * Syntax errors of a trace, with their locations.
 *
 * @module
 */
import { findNodeAtLocation, parseTree } from "jsonc-parser";
import { closestMatch } from "leven";

/** A line of a file. */
export interface Place {
  /** The file name, as the user gave it. */
  readonly file: string;
  /** The line number, from 1. */
  readonly line: number;
  /** The text of the line. */
  readonly text: string;
}

/** Where in a line the mistake is, and what was expected. */
export interface Misread {
  /** The expected input, in words. */
  readonly expected: string;
  /** The column, from 1, in UTF-16 units as editors count. */
  readonly column: number;
  /** How many characters the caret marks; 1 if absent. */
  readonly length?: number;
  /** A suggestion for fixing the error. */
  readonly hint?: string | undefined;
}

/**
 * A line that is malformed or out of place. The message is complete: location, line, caret, and the
 * expected input.
 */
export class TraceError extends SyntaxError {
  /** Distinguishes a trace error from other syntax errors. */
  override readonly name = "TraceError";
  /** The file, as the user named it. */
  readonly file: string;
  /** The line number, from 1. */
  readonly line: number;
  /** The column, from 1, in UTF-16 units as editors count. */
  readonly column: number;
  /** The expected input, in words. */
  readonly expected: string;

  /** An error in the line at `place`. */
  constructor(place: Place, misread: Misread) {
    super(message(place, misread));
    this.file = place.file;
    this.line = place.line;
    this.column = misread.column;
    this.expected = misread.expected;
  }
}

/**
 * An error about one field of a well-formed line, in either encoding. The caret marks the value of
 * the field, or the end of the line if `field` is undefined or absent from the line.
 */
export function errorAt(
  place: Place,
  field: string | undefined,
  expected: string,
  hint?: string,
): TraceError {
  return new TraceError(place, { ...spotOf(place.text, field), expected, hint });
}

/** As {@link errorAt}, with the caret under one name in the value of the field. */
export function errorAtName(
  place: Place,
  [field, name]: readonly [field: string, name: string],
  expected: string,
  hint?: string,
): TraceError {
  const value = spotOf(place.text, field);
  const word = new RegExp(`(?<![\\w.:/+-])${RegExp.escape(name)}(?![\\w.:/+-])`);
  const at = place.text.slice(value.column - 1).search(word);
  const spot = at < 0 ? value : { column: value.column + at, length: name.length };
  return new TraceError(place, { ...spot, expected, hint });
}

/** A word of a line with the quoted strings in it, such as `why="no quorum"`. */
const TOKEN = /(?:[^ \t"]|"(?:[^"\\]|\\.)*"?)+/g;

/** The part of a line that the caret marks. */
export type Spot = Pick<Misread, "column" | "length">;

/** The position of a part of a line of JSON. */
export function spotOfJson({ offset, length }: { offset: number; length: number }): Spot {
  return { column: offset + 1, length };
}

/** The position of a field's value. The field `kind` is the kind of the event. */
function spotOf(text: string, field: string | undefined): Spot {
  if (/^[ \t]*\{/.test(text)) return spotInJson(text, field);
  let end = 0;
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    if (token.startsWith("#")) break;
    if ((end === 0 ? "kind" : token.split("=")[0]) === field) {
      const skipped = token.indexOf("=") + 1;
      return { column: index + skipped + 1, length: token.length - skipped };
    }
    end = index + token.length;
  }
  return { column: end + 1 };
}

function spotInJson(text: string, field: string | undefined): Spot {
  const value = field && findNodeAtLocation(parseTree(text)!, [field]);
  return value ? spotOfJson(value) : { column: text.trimEnd().length };
}

const WIDTH = 96;
const LEAD = 60;

function message(place: Place, misread: Misread): string {
  const { expected, hint } = misread;
  const excerpt = place.text === "" ? [] : excerptOf(place, misread);
  return [
    `${place.file}:${place.line}:${misread.column}`,
    ...excerpt,
    `Expected ${expected}${hint === undefined ? "" : `; ${hint}`}`,
  ].join("\n");
}

/** The line, or the relevant part of a long line, with the caret below. */
function excerptOf(place: Place, { column, length = 1 }: Misread): string[] {
  const number = `${place.line}`;
  const cut = column > WIDTH - 10 ? column - LEAD : 0;
  const part = visible(place.text.slice(cut, cut + WIDTH));
  const before = cut > 0 ? "..." : "";
  const after = cut + WIDTH < place.text.length ? "..." : "";
  const indent = " ".repeat(number.length + 5 + before.length + column - 1 - cut);
  const marked = Math.max(1, Math.min(length, cut + WIDTH - column + 1));
  return [
    `> ${number} | ${before}${part}${after}`.trimEnd(),
    `${indent}^${"~".repeat(marked - 1)}`,
  ];
}

/** Replaces each control character by one visible character, so that the caret stays aligned. */
function visible(text: string): string {
  return text.replace(
    // deno-lint-ignore no-control-regex
    /[\u0000-\u001f\u007f-\u009f\u2028\u2029\u202a-\u202e\u2066-\u2069]/g,
    (c) => c === "\t" ? " " : c < " " ? String.fromCharCode(0x2400 + c.charCodeAt(0)) : "\ufffd",
  );
}

/** The hint for an unknown kind or field: the word that was probably meant, or how to add one. */
export function suggestion(word: string, words: readonly string[], what: string): string {
  const meant = nearest(word, words);
  return meant === undefined ? `${what} of your own starts with x-` : `did you mean "${meant}"?`;
}

/**
 * The candidate that a misspelled `word` most likely means, ignoring case. Undefined if every
 * candidate needs more than one edit for each three letters, rounded up.
 */
export function nearest(word: string, candidates: readonly string[]): string | undefined {
  const asked = word.slice(0, 40).toLowerCase();
  const maxDistance = Math.min(asked.length - 1, Math.ceil(asked.length / 3));
  const lowered = candidates.map((one) => one.toLowerCase());
  return candidates[lowered.indexOf(closestMatch(asked, lowered, { maxDistance })!)];
}

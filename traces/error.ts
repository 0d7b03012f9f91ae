/**
 * Syntax errors of a trace, with their locations.
 *
 * @module
 */

/** A line of a file. */
export interface Place {
  /** As the user named it. */
  readonly file: string;
  /** From 1. */
  readonly line: number;
  readonly text: string;
}

/** Where in a line the mistake is, and what was expected. */
export interface Misread {
  /** The expected input, in words. */
  readonly expected: string;
  /** From 1, in UTF-16 units as editors count. */
  readonly column: number;
  /** How many characters the caret marks; 1 if absent. */
  readonly length?: number;
  /** What to do about it. */
  readonly hint?: string;
}

/**
 * A line that is malformed or out of place. The message is complete: location, line, caret, and the
 * expected input.
 */
export class TraceError extends SyntaxError {
  /** Distinguishes it from other syntax errors. */
  override readonly name = "TraceError";
  /** The file, as the user named it. */
  readonly file: string;
  /** From 1. */
  readonly line: number;
  /** From 1, in UTF-16 units as editors count. */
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

const WIDTH = 96;
const LEAD = 60;

function message(place: Place, misread: Misread): string {
  const { expected, hint } = misread;
  const excerpt = place.text === "" ? [] : shown(place, misread);
  return [
    `${place.file}:${place.line}:${misread.column}`,
    ...excerpt,
    `Expected ${expected}${hint === undefined ? "" : `; ${hint}`}`,
  ].join("\n");
}

/** The line, or the relevant part of a long line, with the caret below. */
function shown(place: Place, { column, length = 1 }: Misread): string[] {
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

/** The edit distance between two words, where a swap of neighbouring letters counts as one edit. */
function distance(a: string, b: string): number {
  let two: number[] = [];
  let one: number[] = [];
  let row = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 1; i <= a.length; i++) {
    [two, one, row] = [one, row, [i]];
    for (let j = 1; j <= b.length; j++) {
      const same = a[i - 1] === b[j - 1] ? 0 : 1;
      row[j] = Math.min(one[j]! + 1, row[j - 1]! + 1, one[j - 1]! + same);
      const swapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      if (swapped) row[j] = Math.min(row[j]!, two[j - 2]! + 1);
    }
  }
  return row[b.length]!;
}

/**
 * The one of `words` that was probably meant by `word`, or undefined if none is close enough: at most
 * one edit for every three letters, ignoring case. Of equally close words it is the first.
 */
export function nearest(word: string, words: readonly string[]): string | undefined {
  const asked = word.slice(0, 40).toLowerCase();
  let best: string | undefined;
  let least = Math.min(asked.length, Math.max(1, Math.floor(asked.length / 3)) + 1);
  for (const candidate of words) {
    const edits = distance(asked, candidate);
    if (edits < least) [best, least] = [candidate, edits];
  }
  return best;
}

/** The column of `word` in a line, searched from index `from`; 1 if the line spells it in another way. */
export function columnOf(text: string, word: string, from = 0): number {
  const isName = (at: number) => /[A-Za-z0-9_.:/+-]/.test(text.charAt(at));
  for (let at = text.indexOf(word, from); at >= 0; at = text.indexOf(word, at + 1)) {
    if (!isName(at - 1) && !isName(at + word.length)) return at + 1;
  }
  return 1;
}

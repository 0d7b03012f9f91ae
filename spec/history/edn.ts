/**
 * Reads the events of a history from EDN or JSON: one event a line, or one list of events. The
 * library `edn-data` is not used, because it drops and changes values without an error.
 *
 * @module
 */
import { HistoryError, type HistoryEvent } from "./event.ts";

/** Matches whitespace, commas, comments, and the colon after a JSON key. */
const SPACE = /(?:[\s,]+|;.*|(?<="\s*):)*/y;
const STRING = /"(?:[^"\\]+|\\.)*"/y;
const WORD = /\\.[^\s,()[\]{}";]*|[^\s,()[\]{}";]+/y;
const CLOSERS: Readonly<Record<string, string>> = { "[": "]", "(": ")", "{": "}" };
const CONSTANTS = new Map([["nil", null], ["null", null], ["true", true], ["false", false]]);

/** The nesting limit. No event is this deep, and deeper values could overflow the stack. */
const MAX_DEPTH = 200;

/**
 * Calls `take` with each event and the line that it begins on. Keywords become strings, and tags
 * such as `#jepsen.history.Op` are left out.
 *
 * @throws {HistoryError} If the text is neither EDN nor JSON, or is cut off.
 */
export function readEvents(text: string, take: (event: HistoryEvent, line: number) => void): void {
  const reader = new Reader(text);
  const first = reader.peek();
  const isList = first === "[" || first === "(";
  const closer = isList ? CLOSERS[first]! : "";
  if (isList) reader.next();
  while (reader.peek() !== closer) {
    const line = reader.line;
    take((reader.jsonLine() ?? reader.value(0)) as HistoryEvent, line);
  }
  reader.next();
  if (reader.peek() !== "") throw reader.error("expected nothing after the list of events");
}

class Reader {
  readonly #text: string;
  #at = 0;
  #line = 1;
  #lineEnd: number;

  constructor(text: string) {
    this.#text = text;
    this.#lineEnd = this.#endOfLine(0);
  }

  #endOfLine(from: number): number {
    const end = this.#text.indexOf("\n", from);
    return end < 0 ? this.#text.length : end;
  }

  /** The line of the current position, from 1. */
  get line(): number {
    while (this.#lineEnd < this.#at && this.#lineEnd < this.#text.length) {
      this.#line++;
      this.#lineEnd = this.#endOfLine(this.#lineEnd + 1);
    }
    return this.#line;
  }

  error(message: string): HistoryError {
    return new HistoryError(this.line, message);
  }

  #match(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0];
    this.#at += found?.length ?? 0;
    return found;
  }

  /** The first character of the next token; empty at the end. */
  peek(): string {
    if (this.#text[this.#at] !== "{") this.#match(SPACE);
    return this.#text[this.#at] ?? "";
  }

  /** Skips one character. */
  next(): void {
    this.#at++;
  }

  /** Parses the rest of the line as one JSON object, if possible. Much faster than `value`. */
  jsonLine(): unknown {
    if (!this.#text.startsWith('{"', this.#at) || this.#text[this.#lineEnd - 1] !== "}") return;
    try {
      const value = JSON.parse(this.#text.slice(this.#at, this.#lineEnd));
      this.#at = this.#lineEnd + 1;
      return value;
    } catch {
      return undefined; // `value` reads several objects on a line, and locates an error.
    }
  }

  value(depth: number): unknown {
    const first = this.peek();
    if (first === "") throw this.error("the history ends in the middle of a value: is it cut off?");
    if (depth > MAX_DEPTH) throw this.error(`a value is nested more than ${MAX_DEPTH} deep`);
    if (first in CLOSERS) return this.#collection(depth);
    if (first === '"') return this.#string();
    const word = this.#match(WORD);
    if (word === undefined) throw this.error(`unexpected ${first}`);
    if (word === "#") return this.#items(depth); // a set
    if (word.startsWith("#_")) throw this.error("expected a value, not #_");
    if (/^#[^#]/.test(word)) return this.value(depth + 1);
    if (/^[+-]?\d+(\.\d*)?(e[+-]?\d+)?[NM]?$/i.test(word)) return parseFloat(word);
    return CONSTANTS.has(word) ? CONSTANTS.get(word) : word.replace(/^:/, "");
  }

  #string(): string {
    const literal = this.#match(STRING);
    if (literal === undefined) throw this.error("a string does not end: is the history cut off?");
    try {
      return JSON.parse(literal);
    } catch {
      return literal.slice(1, -1); // EDN allows line breaks in a string.
    }
  }

  #items(depth: number): unknown[] {
    const closer = CLOSERS[this.peek()];
    if (closer === undefined) throw this.error("expected { after #");
    const items = [];
    this.next();
    while (this.peek() !== closer) items.push(this.value(depth + 1));
    this.next();
    return items;
  }

  #collection(depth: number): unknown {
    const isMap = this.peek() === "{";
    const items = this.#items(depth);
    if (!isMap) return items;
    if (items.length % 2 > 0) throw this.error("a map has a key without a value");
    return Object.fromEntries(items.flatMap((key, i) => i % 2 ? [] : [[`${key}`, items[i + 1]]]));
  }
}

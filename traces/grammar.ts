/**
 * Parses a line with the grammar `trace.ohm`, or explains its syntax error. The grammar defines the
 * language, and reads the lines that the scanner cannot.
 *
 * @module
 */
import * as ohm from "ohm-js";
import source from "./trace.ohm" with { type: "text" };
import type { Member, QuorumRule } from "../model/basics.ts";
import { type Misread, nearest, type Place, TraceError } from "./error.ts";
import { allFieldsOf, type Field, isKind, kindOf, KINDS, type TraceEvent } from "./events.ts";
import { DEPTH_MAX, depthOf, lsnOf, numberOf, wholeOf } from "./values.ts";
import { VENDOR_NAME } from "./vocabulary.ts";

/** Returns a function that calls `make` when it is called first, and gives the same value each time. */
export function once<T extends object>(make: () => T): () => T {
  let made: T | undefined;
  return () => made ??= make();
}

/** The text of `trace.ohm`, examples included. */
export const grammarSource: string = source;

/** The grammar in `trace.ohm`; its start rule is `line`. */
export const grammar: () => ohm.Grammar = once(() => ohm.grammar(source));

function matchLine(text: string): ohm.MatchResult {
  return grammar().match(text, "line");
}

/**
 * The event that the line holds, or undefined if it is blank or a comment. Throws a
 * {@link TraceError} for anything else.
 */
export function readWithGrammar(place: Place): TraceEvent | undefined {
  const match = matched(place);
  if (match.failed()) throw new TraceError(place, explain(place.text, match));
  try {
    return eventOf(match);
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    const { startIdx, endIdx } = error.at;
    const length = endIdx - startIdx;
    throw new TraceError(place, { column: startIdx + 1, length, expected: error.expected });
  }
}

/** Matches the line. A quorum rule that is nested thousands deep overflows the stack of Ohm. */
function matched(place: Place): ohm.MatchResult {
  try {
    return matchLine(place.text);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    const column = place.text.indexOf("(") + 1;
    throw new TraceError(place, { column, expected: "a rule with fewer parentheses" });
  }
}

/** A value that the grammar accepts, but that is too large, nested too deeply or repeated. */
class Refused extends Error {
  readonly at: ohm.Interval;
  readonly expected: string;

  constructor(node: ohm.Node, expected: string) {
    super(expected);
    this.at = node.source;
    this.expected = expected;
  }
}

const SAFE = "a number of at most 9007199254740991 (2^53-1)";
const BITS_64 = "of at most 18446744073709551615 (2^64-1)";

function fits<T>(node: ohm.Node, read: (text: string) => T | undefined, expected: string): T {
  const value = read(node.sourceString);
  if (value === undefined) throw new Refused(node, expected);
  return value;
}

const all = (first: ohm.Node, rest: ohm.Node) =>
  [first, ...rest.children].map((node) => node["value"]());

/** The semantics of values: numbers, names, members and quorum rules. */
const VALUE: ohm.ActionDict<unknown> = {
  position(_) {
    return fits(this, lsnOf, `an LSN ${BITS_64}`);
  },
  whole(_) {
    return fits(this, numberOf, SAFE);
  },
  bare: (characters) => characters.sourceString,
  barePlace: (characters) => characters.sourceString,
  quoted(_open, _characters, _close) {
    return JSON.parse(this.sourceString);
  },
  phrase: (written) => written.isTerminal() ? "" : written["value"](),
  member: (segment, _at, az, _colon, kind): Member => ({
    segment: segment["value"](),
    ...az.numChildren > 0 && { az: az.children[0]!["value"]() },
    kind: (kind.children[0]?.sourceString ?? "full") as Member["kind"],
  }),
  either(first, _or, rest): QuorumRule {
    return rest.numChildren === 0 ? first["value"]() : { or: all(first, rest) };
  },
  both(first, _and, rest): QuorumRule {
    return rest.numChildren === 0 ? first["value"]() : { and: all(first, rest) };
  },
  one_nested: (_open, rule, _close) => rule["value"](),
  one_count: (count, _slash, of): QuorumRule => ({ count: count["value"](), of: of["value"]() }),
  copies_kind: (word) => word.sourceString,
  copies_list: (_open, first, _comma, rest, _close) => all(first, rest),
};

type Fields = Record<string, unknown>;

const own = (node: ohm.Node): Fields => node["args"].event;
const nameOf = (key: ohm.Node): string => key.sourceString.slice(0, -1);

function one(this: ohm.Node, _gap: ohm.Node, key: ohm.Node, value: ohm.Node): void {
  own(this)[nameOf(key)] = value["value"]();
}

function many(
  this: ohm.Node,
  _gap: ohm.Node,
  key: ohm.Node,
  first: ohm.Node,
  _comma: ohm.Node,
  rest: ohm.Node,
): void {
  own(this)[nameOf(key)] = all(first, rest);
}

function below(this: ohm.Node, ...children: ohm.Node[]): void {
  for (const child of children) child["read"](own(this));
}

/** The semantics of fields: each sets a property of the event that the operation is given. */
const READ: ohm.ActionDict<void> = {
  _terminal() {},
  _nonterminal: below,
  _iter: below,
  line_event(_blank, event, tail, _gap, _comment, _end) {
    own(this)["kind"] = kindOf(/^[^ \t]+/.exec(event.sourceString)![0]);
    event["read"](own(this));
    tail["read"](own(this));
  },
  lsn: one,
  number: one,
  name: one,
  text: one,
  quorum(_gap, key, value) {
    const rule: QuorumRule = value["value"]();
    if (depthOf(rule) > DEPTH_MAX) throw new Refused(value, "a rule that is nested less");
    own(this)[nameOf(key)] = rule;
  },
  names: many,
  members: many,
  micros(_gap, key, value) {
    own(this)[nameOf(key)] = fits(value, wholeOf, `a number ${BITS_64}`);
  },
  oneOf(_gap, key, word) {
    own(this)[nameOf(key)] = word.sourceString;
  },
  flag(_gap, word) {
    own(this)[word.sourceString] = true;
  },
  vendor(_gap, name, _equals, value) {
    const x = (own(this)["x"] ??= {}) as Fields;
    if (Object.hasOwn(x, name.sourceString)) {
      throw new Refused(name, `"${name.sourceString}" once only`);
    }
    x[name.sourceString] = value["value"]();
  },
};

const semantics = once(() =>
  grammar().createSemantics()
    .addOperation<unknown>("value", VALUE)
    .addOperation<void>("read(event)", READ)
);

/** The event of a match, or undefined for a blank line or a comment. */
function eventOf(match: ohm.MatchResult): TraceEvent | undefined {
  const event: Fields = {};
  semantics()(match)["read"](event);
  return event["kind"] === undefined ? undefined : event as unknown as TraceEvent;
}

/** A `key=value` token of a line, well-formed or not. */
interface Token {
  readonly start: number;
  readonly end: number;
  /** Up to the equals sign, or all of it. */
  readonly key: string;
}

/**
 * Explains a failed match: Ohm knows the position and the expected input, the vocabulary the likely
 * intent.
 */
function explain(text: string, match: ohm.FailedMatchResult): Misread {
  const start = /^[ \t]*/.exec(text)![0].length;
  const word = /^[^ \t=]*/.exec(text.slice(start))![0];
  const kind = kindOf(word);
  const at = match.getRightmostFailurePosition();
  const control = controlCharacter(text, at);
  if (control !== undefined) return control;
  if (!isKind(kind) && !VENDOR_NAME.test(kind)) return unknownKind(text, start, word);
  if (at === text.length) {
    const longer = matchLine(`${text} `);
    if (longer.failed() && longer.getRightmostFailurePosition() > at) match = longer;
  }
  const fields = allFieldsOf(kind);
  const plain = { column: at + 1, expected: expectations(match) };
  const until = LACKING.includes(plain.expected) ? at : at + 1;
  const token = tokens(text, start + word.length).find((t) => t.start <= at && until <= t.end);
  if (token === undefined) return plain;
  if (token.start === at) return misplaced(plain, text, token, kind, fields);
  const field = fields.find(({ name }) => name === token.key) ??
    (VENDOR_NAME.test(token.key) ? { type: "text" as const, words: [] } : undefined);
  return field === undefined ? plain : wrongValue(plain, text, token, field);
}

/** Reports a control character at the failure, in the kind or in a comment line. */
function controlCharacter(text: string, at: number): Misread | undefined {
  // deno-lint-ignore no-control-regex
  const found = /[\u0000-\u0008\u000a-\u001f]/.exec(text)?.index;
  if (found === undefined) return undefined;
  const firstWord = /^[ \t]*(#.*|[^ \t]*)/s.exec(text)![0].length;
  if (found !== at && found >= firstWord) return undefined;
  const code = text.charCodeAt(found).toString(16).padStart(4, "0");
  const hint = `in quotes this control character is written \\u${code}`;
  return { column: found + 1, expected: "a character that can be seen", hint };
}

function unknownKind(text: string, start: number, word: string): Misread {
  const meant = nearest(word, KINDS);
  const hint = word.startsWith("{")
    ? "one file is either JSON Lines or lines such as `vdl lsn=17`"
    : meant !== undefined
    ? `did you mean "${meant}"?`
    : "a kind of your own starts with x-";
  const end = /^[^ \t]*/.exec(text.slice(start))![0].length;
  return { column: start + 1, length: word.length || end, expected: "an event kind", hint };
}

function tokens(text: string, from: number): Token[] {
  const found: Token[] = [];
  for (const match of text.slice(from).matchAll(/(?:[^ \t"]|"(?:[^"\\]|\\.)*"?)+/g)) {
    const start = from + match.index;
    const key = /^[^=]*/.exec(match[0])![0];
    found.push({ start, end: start + match[0].length, key });
  }
  return found;
}

/** Explains a field that is unknown, repeated or out of order. */
function misplaced(
  plain: Misread,
  text: string,
  { start, end, key }: Token,
  kind: string,
  fields: readonly Field[],
): Misread {
  const known = fields.find((field) => field.name === key);
  const wrong = { ...plain, length: Math.min(end - start, key.length) };
  const stands = (name: string) => new RegExp(`[ \\t]${name}(=|[ \\t])`).test(text.slice(0, start));
  if (known === undefined) {
    const meant = nearest(key, fields.map((field) => field.name).filter((name) => !stands(name)));
    if (meant === undefined || key.startsWith("x-")) {
      return { ...wrong, hint: "a field of your own starts with x- and stands last" };
    }
    const word = `"${written(fields, meant)}"`;
    return word === plain.expected ? wrong : { ...wrong, hint: `did you mean ${word}?` };
  }
  if (stands(key)) return { ...wrong, hint: `"${key}" stands there already` };
  if (known.type !== "flag" && key.length === end - start) {
    return { ...wrong, hint: "no space may stand before or after =" };
  }
  const order = fields.map((field) => field.name).join(" ");
  return { ...wrong, hint: `the fields of ${kind} stand in this order: ${order}` };
}

function written(fields: readonly Field[], name: string): string {
  return fields.some((field) => field.name === name && field.type === "flag") ? name : `${name}=`;
}

const FORM: Partial<Record<Field["type"], string>> = {
  lsn: "an LSN such as 17 or 0/15232A8",
  number: "a whole number",
  micros: "a whole number",
};

/** What Ohm expects after an incomplete quorum rule, such as `write=2`. */
const LACKING: readonly string[] = ['"/"', '"(" or a whole number'];

const QUOTABLE: ReadonlySet<Field["type"]> = new Set(["name", "text", "names"]);

/** Explains a value that does not have the form of its field. */
function wrongValue(
  plain: Misread,
  text: string,
  { start, end, key }: Token,
  field: Pick<Field, "type" | "words">,
): Misread {
  const whole = { column: start + key.length + 2, length: end - start - key.length - 1 };
  const form = field.type === "oneOf"
    ? either(field.words.map((word) => `"${word}"`))
    : FORM[field.type];
  if (form !== undefined) return { ...whole, expected: form };
  if (field.type === "flag") return { ...plain, expected: `"${key}" without a value` };
  if (field.type === "quorum" && LACKING.includes(plain.expected)) {
    return { ...plain, expected: "a rule such as 2/all" };
  }
  const next = text[plain.column - 1];
  if (next === "\\") return { ...plain, expected: "an escape of JSON such as \\n or \\u00e9" };
  if (!/a space|the end of the line/.test(plain.expected)) return plain;
  const quotable = QUOTABLE.has(field.type) && next !== '"';
  const hint = quotable ? { hint: "other characters stand in quotes" } : {};
  return { ...plain, expected: "a space or the end of the line", ...hint };
}

/** Part of Ohm's match results that its types leave out. */
interface Failures {
  getRightmostFailures(): { toString(): string; isFluffy(): boolean }[];
}

const PLAIN: Readonly<Record<string, string>> = {
  "end of input": "the end of the line",
  '"\\""': 'a quote (")',
};

/** The expected input where the match failed, in the order of the grammar. */
export function expectations(match: ohm.FailedMatchResult): string {
  const failures = (match as ohm.FailedMatchResult & Failures).getRightmostFailures();
  const words = failures.filter((failure) => !failure.isFluffy()).map(String).reverse()
    .map((word) => PLAIN[word] ?? word);
  return words.length === 0 ? "another character" : either(words);
}

/** `a, b or c`. */
function either(words: readonly string[]): string {
  return words.length < 2 ? words.join() : `${words.slice(0, -1).join(", ")} or ${words.at(-1)}`;
}

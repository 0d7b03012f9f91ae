/**
 * The little of PostgreSQL's dialect that is translated to SQLite's: what drivers write into statements
 * by themselves, and the types that SQLite would silently take for something else.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { SqlError } from "../sql/errors.ts";
import { type Statement, TOKEN } from "../sql/statements.ts";
import { CAST_MARK, literalName } from "./inference.ts";
import { JSON_TEXT, type PgType, TEXT, TYPE_LIST, typeNamed, type Value } from "./types.ts";

/** A statement for SQLite. */
export interface Translation extends Statement {
  /** The same with its casts marked and its string literals named, for EXPLAIN. */
  readonly forTypes: string;
}

/** The type that each string literal is stored in or compared with, by the literal's name. */
export type Meetings = ReadonlyMap<string, PgType>;

/** A token, or all between two parentheses. */
interface Part {
  /** The white space and the comments before the part. */
  readonly space: string;
  readonly text: string;
  readonly forTypes: string;
  /** The parts inside the parentheses. */
  readonly inner?: readonly Part[];
  /** For a string literal: its value, and the type that it meets. */
  readonly literal?: { readonly value: string; readonly meets: PgType | undefined };
}

const TYPE_SUFFIX = /\s+(?:precision|varying|with(?:out)?\s+time\s+zone)\b|\s*\([\d\s,]*\)|\[\]/;
const PART = new RegExp(`::\\s*\\w+(?:${TYPE_SUFFIX.source})*|${TOKEN.source}`, "gi");

/** The words that end the type of a column, or that begin a constraint in place of a column. */
const CONSTRAINT =
  /^(constraint|primary|not|null|unique|check|default|collate|references|generated|as|foreign)$/i;

/** What `now()` becomes. */
const NOW = "(current_timestamp)";

const partOf = (space: string, text: string): Part => ({ space, text, forTypes: text });

const is = (part: Part | undefined, word: string) => part?.text.toLowerCase() === word;

function joined(parts: readonly Part[], form: "text" | "forTypes" = "text"): string {
  return parts.map((part) => part.space + part[form]).join("");
}

/** The commands whose literals meet columns. Those of a view or a trigger stay as they are written. */
const ON_ROWS = /^(SELECT|INSERT|UPDATE|DELETE)$/;

/**
 * @param meetings What is known of the literals, from the shape of an earlier translation.
 * @throws {SqlError} If SQLite cannot give a type its meaning, or a literal does not fit its type.
 */
export function translate(statement: Statement, meetings: Meetings = new Map()): Translation {
  const { text, command } = statement;
  const definesColumns = command === "CREATE TABLE" || command === "ALTER TABLE";
  if (!definesColumns && !/::|'|\b(cast|now)\b/i.test(text)) {
    return { ...statement, forTypes: text };
  }
  const all = partsOf(text, ON_ROWS.test(command) ? meetings : undefined);
  const parts = definesColumns ? withColumnsTranslated(all) : all;
  return { ...statement, text: joined(parts), forTypes: joined(parts, "forTypes") };
}

/** The parts of a statement, translated. Literals get names only if `meetings` is given. */
function partsOf(sql: string, meetings: Meetings | undefined): Part[] {
  const levels: Part[][] = [[]];
  let end = 0;
  let literals = 0;
  // The target of ON CONFLICT must be the text of its index, with the literals of that text.
  let isInTarget = false;
  for (const { 0: token, index } of sql.matchAll(PART)) {
    if (token.startsWith("--") || token.startsWith("/*")) continue;
    const space = sql.slice(end, index);
    end = index + token.length;
    if (/^(conflict|do)$/i.test(token)) isInTarget = token.length > "do".length;
    if (token === "(") levels.push([]);
    const parts = levels.at(-1)!;
    if (token === ")" && levels.length > 1) addGroup(levels.pop()!, space, levels.at(-1)!);
    else if (token.startsWith("::")) parts.push(cast(takeOperand(parts), token.slice(2)));
    else if (/^e?'[^]*'$/i.test(token) && !(space === "" && is(parts.at(-1), "x"))) {
      const name = meetings && !isInTarget ? literalName(literals) : undefined;
      literals++;
      parts.push(literalPart(space, token, name, meetings?.get(name!)));
    } else parts.push(partOf(space, token));
  }
  return levels.flat();
}

function literalPart(space: string, token: string, name?: string, meets?: PgType): Part {
  const value = token.startsWith("'") ? token.slice(1, -1).replaceAll("''", "'") : unescaped(token);
  const text = textLiteral(converted(value, meets));
  return { space, text, forTypes: name ? `'${name}'` : text, literal: { value, meets } };
}

function groupOf(space: string, inner: readonly Part[], end = ""): Part {
  const [text, forTypes] = [joined(inner), joined(inner, "forTypes")];
  return { space, text: `(${text}${end})`, forTypes: `(${forTypes}${end})`, inner };
}

function addGroup([opening, ...inner]: readonly Part[], end: string, parts: Part[]): void {
  if (inner.length === 0 && is(parts.at(-1), "now")) {
    parts.push(partOf(parts.pop()!.space, NOW));
    return;
  }
  const as = inner.findLastIndex((part) => is(part, "as"));
  if (!is(parts.at(-1), "cast") || as < 1) {
    parts.push(groupOf(opening!.space, inner, end));
    return;
  }
  const { space } = parts.pop()!;
  parts.push({ ...cast(inner.slice(0, as), joined(inner.slice(as + 1))), space });
}

/** Takes the operand of `::` off some parts: all that touches it, such as `t.a` or `count(*)`. */
function takeOperand(parts: Part[]): Part[] {
  const isInOperand = ({ text, inner }: Part) => inner || /^[\w$.'"\x80-\uffff]/.test(text);
  let first = parts.length;
  while (first > 0 && isInOperand(parts[first - 1]!) && !parts[first]?.space) first--;
  return parts.splice(first);
}

function knownType(name: string): PgType {
  const type = typeNamed(name);
  if (type !== undefined) return type;
  const hint = /^\s*(numeric|decimal|money)/i.test(name)
    ? "SQLite has no exact decimals. Use bigint for the smallest unit, double precision, or text."
    : `The types are ${TYPE_LIST}.`;
  throw new SqlError("42704", `the type ${name.trim()} is not supported`, { hint });
}

/** A string is converted here. SQLite converts other values, but only to its own four types. */
function cast(operand: readonly Part[], name: string): Part {
  const type = knownType(name);
  const source = joined(operand).trim();
  const mark = `'${CAST_MARK.prefix}${type.name}'`;
  const forTypes = `${CAST_MARK.function}(${joined(operand, "forTypes")}, ${mark})`;
  const part = (text: string) => ({ space: operand[0]?.space || " ", text, forTypes });
  const { literal } = operand.length === 1 ? operand[0]! : {};
  if (literal) return part(textLiteral(converted(converted(literal.value, type), literal.meets)));
  if (type.castAs) return part(`cast(${joined(operand).trimStart()} as ${type.castAs})`);
  if (/^(\$\d+|null)$/i.test(source)) return part(source);
  throw new SqlError("42846", `only a string or a parameter can be cast to ${type.name}`, {
    hint: "Use a function of SQLite, such as date(x), datetime(x) or json(x).",
  });
}

/** Writes a value as a literal of SQLite. */
export function textLiteral(value: Value): string {
  if (typeof value === "string") return `'${value.replaceAll("'", "''")}'`;
  if (value instanceof Uint8Array) return `x'${Buffer.from(value).toString("hex")}'`;
  if (typeof value === "bigint") return `(${value})`;
  return `(${value.toExponential().replace("Infinity", "1e999")})`;
}

/**
 * A text in the form in which a type stores it. Any other value stays as it is.
 *
 * @throws {SqlError} If the text is no value of the type.
 */
export function converted(value: Value, type: PgType = TEXT): Value {
  const result = typeof value === "string" ? type.parse(value) : value;
  if (result !== undefined) return result;
  const shown = textLiteral(value).slice(0, 80);
  throw new SqlError("22P02", `${shown} is no value of the type ${type.name}`);
}

const ESCAPES: Readonly<Record<string, string>> = {
  "\\\\": "\\",
  "\\'": "'",
  "''": "'",
  "\\n": "\n",
  "\\r": "\r",
  "\\t": "\t",
};

/** The value of a string with escapes, `E'...'`. */
function unescaped(token: string): string {
  const replace = (escape: string) => {
    if (escape in ESCAPES) return ESCAPES[escape]!;
    throw new SqlError("0A000", `the escape ${escape} is not supported`);
  };
  return token.slice(2, -1).replace(/\\[^]|''/g, replace);
}

/** The name that PostgreSQL gives to a column, which SQLite names by the text of its expression. */
export function columnNameOf(text: string): string {
  if (text === NOW) return "now";
  const [, name, inner] = /^(\w+)\(([^]*)\)$/.exec(text) ?? [];
  if (name === undefined || !isBalanced(inner!)) return text;
  if (name.toLowerCase() !== "cast") return name.toLowerCase();
  return columnNameOf(inner!.replace(/ as \w+$/, "")).replace(/^\w+\.(\w+)$/, "$1");
}

function isBalanced(text: string): boolean {
  let depth = 0;
  for (const [token] of text.matchAll(TOKEN)) {
    depth += Number(token === "(") - Number(token === ")");
    if (depth < 0) return false;
  }
  return true;
}

// The columns of CREATE TABLE and ALTER TABLE.

function withColumnsTranslated(parts: readonly Part[]): Part[] {
  if (is(parts[0], "alter")) {
    const add = parts.findIndex((part) => is(part, "add"));
    const name = add + (is(parts[add + 1], "column") ? 2 : 1);
    if (add < 0) return [...parts];
    return [...parts.slice(0, name), ...translatedColumns(parts.slice(name))];
  }
  const list = parts.findIndex((part) => part.inner || is(part, "as") || is(part, "virtual"));
  const { space, inner } = parts[list] ?? {};
  return inner ? parts.with(list, groupOf(space!, translatedColumns(inner))) : [...parts];
}

function translatedColumns(list: readonly Part[]): Part[] {
  const parts = [...list];
  for (const [name, part] of list.entries()) {
    if (name > 0 && !is(list[name - 1], ",") || CONSTRAINT.test(part.text)) continue;
    let end = name + 1;
    while (end < list.length && !is(list[end], ",") && !CONSTRAINT.test(list[end]!.text)) end++;
    const type = joined(list.slice(name + 1, end)).trim();
    if (/^(small|big)?serial[248]?$/i.test(type)) makeCounter(parts, name);
    // Without "text" in its type, SQLite would store a document such as 1.10 as a number.
    else if (knownType(type) === JSON_TEXT && end === name + 2) {
      parts[name + 1] = partOf(" ", `${type} text`);
    }
    convertDefault(parts, end, typeNamed(type));
  }
  return parts;
}

/** Converts the literal that is the default of a column, whose constraints begin at `first`. */
function convertDefault(parts: Part[], first: number, type: PgType | undefined): void {
  for (let nth = first; nth < parts.length && !is(parts[nth], ","); nth++) {
    const { literal } = parts[nth]!;
    if (!literal || !is(parts[nth - 1], "default") || type?.oid === TEXT.oid) continue;
    parts[nth] = partOf(" ", textLiteral(converted(literal.value, type)));
  }
}

/** Turns a `serial` column into the one kind that SQLite counts in: an `integer primary key`. */
function makeCounter(parts: Part[], name: number): void {
  const key = parts.findIndex((part, nth) => is(part, "key") && is(parts[nth - 1], "primary"));
  const columns = parts[key + 1]?.inner;
  const bare = ({ text }: Part) => text.replaceAll('"', "").toLowerCase();
  if (key > 0 && columns?.length === 1 && bare(columns[0]!) === bare(parts[name]!)) {
    parts[key + 1] = groupOf(" ", [columns[0]!, partOf(" ", "autoincrement")]);
  } else if (key > name && !parts.slice(name, key).some((part) => is(part, ","))) {
    parts[key] = partOf(" ", "key autoincrement");
  } else {
    throw new SqlError("0A000", `${parts[name]!.text} is serial, but not the primary key`, {
      hint: "SQLite counts only in a column that is the whole primary key of its table.",
    });
  }
  parts[name + 1] = partOf(" ", "integer");
}

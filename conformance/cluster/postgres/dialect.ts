/**
 * The little of PostgreSQL's dialect that is translated to SQLite's: what drivers write into statements
 * by themselves, and the types that SQLite would silently take for something else.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { SqlError } from "../sql/errors.ts";
import { type Statement, TOKEN } from "../sql/statements.ts";
import { CAST_MARK } from "./inference.ts";
import { JSON_TEXT, type PgType, TYPE_LIST, typeNamed, type Value } from "./types.ts";

/** A statement for SQLite. */
export interface Translation extends Statement {
  /** The same with its casts marked, for EXPLAIN. */
  readonly forTypes: string;
}

/** A token, or all between two parentheses. */
interface Part {
  /** The white space and the comments before the part. */
  readonly space: string;
  readonly text: string;
  readonly forTypes: string;
  /** The parts inside the parentheses. */
  readonly inner?: readonly Part[];
}

const TYPE_SUFFIX = /\s+(?:precision|varying|with(?:out)?\s+time\s+zone)\b|\s*\([\d\s,]*\)|\[\]/;
const PART = new RegExp(`::\\s*\\w+(?:${TYPE_SUFFIX.source})*|${TOKEN.source}`, "gi");

/** The words that end the type of a column, or that begin a constraint in place of a column. */
const CONSTRAINT =
  /^(constraint|primary|not|null|unique|check|default|collate|references|generated|as|foreign)$/i;

const partOf = (space: string, text: string): Part => ({ space, text, forTypes: text });

const is = (part: Part | undefined, word: string) => part?.text.toLowerCase() === word;

function joined(parts: readonly Part[], form: "text" | "forTypes" = "text"): string {
  return parts.map((part) => part.space + part[form]).join("");
}

/** @throws {SqlError} If the statement has a type that SQLite cannot give its meaning. */
export function translate(statement: Statement): Translation {
  const { text, command } = statement;
  const definesColumns = command === "CREATE TABLE" || command === "ALTER TABLE";
  if (!definesColumns && !/::|\bcast\b|\be'/i.test(text)) return { ...statement, forTypes: text };
  const parts = definesColumns ? withColumnsTranslated(partsOf(text)) : partsOf(text);
  return { ...statement, text: joined(parts), forTypes: joined(parts, "forTypes") };
}

/** The parts of a statement, with its casts and its strings translated. */
function partsOf(sql: string): Part[] {
  const levels: Part[][] = [[]];
  let end = 0;
  for (const { 0: token, index } of sql.matchAll(PART)) {
    if (token.startsWith("--") || token.startsWith("/*")) continue;
    const space = sql.slice(end, index);
    end = index + token.length;
    if (token === "(") levels.push([]);
    const parts = levels.at(-1)!;
    if (token === ")" && levels.length > 1) addGroup(levels.pop()!, space, levels.at(-1)!);
    else if (token.startsWith("::")) parts.push(cast(takeOperand(parts), token.slice(2)));
    else parts.push(partOf(space, /^e'/i.test(token) ? unescaped(token) : token));
  }
  return levels.flat();
}

function groupOf(space: string, inner: readonly Part[], end = ""): Part {
  const [text, forTypes] = [joined(inner), joined(inner, "forTypes")];
  return { space, text: `(${text}${end})`, forTypes: `(${forTypes}${end})`, inner };
}

function addGroup([opening, ...inner]: readonly Part[], end: string, parts: Part[]): void {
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
  if (operand.length === 1 && source.startsWith("'")) return part(literalOf(source, type));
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

function literalOf(source: string, type: PgType): string {
  const value = type.parse(source.slice(1, -1).replaceAll("''", "'"));
  if (value !== undefined) return textLiteral(value);
  throw new SqlError("22P02", `${source.slice(0, 80)} is no value of the type ${type.name}`);
}

const ESCAPES: Readonly<Record<string, string>> = {
  "\\\\": "\\",
  "\\'": "'",
  "''": "'",
  "\\n": "\n",
  "\\r": "\r",
  "\\t": "\t",
};

/** A string with escapes, `E'...'`, as an ordinary string. */
function unescaped(token: string): string {
  const replace = (escape: string) => {
    if (escape in ESCAPES) return ESCAPES[escape]!;
    throw new SqlError("0A000", `the escape ${escape} is not supported`);
  };
  return textLiteral(token.slice(2, -1).replace(/\\[^]|''/g, replace));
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
  }
  return parts;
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

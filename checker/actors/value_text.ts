/**
 * Converts a machine's data to readable text. Equal texts imply equal values.
 *
 * @module
 */
import { isPlain, UNKNOWN } from "./unknown.ts";

/** Thrown for a value with hidden state that cannot be compared, such as a function or a socket. */
export class IncomparableError extends Error {
  /** The path of fields to the value, outermost first. */
  readonly fields: string[] = [];
}

/** Options for converting a value to text. */
export interface TextOptions {
  /** Keeps the order within objects, maps and sets. */
  readonly ordered?: boolean | undefined;
  /** Writes a function as its source, and an instance as its public fields. */
  readonly structural?: boolean | undefined;
  /** Leaves out some spaces, which takes much less time. */
  readonly isCompact?: boolean;
  /** The text of a value that is not data, such as an actor; undefined if it has none. */
  readonly other?: (value: unknown) => string | undefined;
  /** Called with the items of a map or set, or the keys of an object, before they are sorted. */
  readonly onOrder?: (parts: readonly string[]) => void;
  /** Called with each object and its nesting depth. */
  readonly onObject?: (object: unknown, depth: number) => void;
}

/**
 * Converts a whole value to text.
 *
 * @throws {IncomparableError} for a function, a symbol, or an instance of a class other than `Map`,
 * `Set`, `Date`, `RegExp`, `URL`, `Error`, typed arrays and snapshots.
 */
export function textOf(value: unknown, options: TextOptions = {}, above: unknown[] = []): string {
  if (value === UNKNOWN) return "unknown";
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "bigint") return `${value}n`;
  if (isScalar(value)) return Object.is(value, -0) ? "-0" : String(value);
  if (options.isCompact && isJsonList(value)) {
    options.onObject?.(value, above.length + 1);
    return JSON.stringify(value);
  }
  if (above.includes(value)) return `cycle(${above.indexOf(value)})`;
  above.push(value);
  options.onObject?.(value, above.length);
  const text = objectText(value, options, above) ?? options.other?.(value) ??
    (options.structural ? structureOf(value, options, above) : undefined);
  above.pop();
  if (text !== undefined) return text;
  throw new IncomparableError(`a ${kindOf(value)}`.replace(/^a(?= [AEIO])/i, "an"));
}

/** The text of any value, for display only. A value that cannot be compared shows as its type. */
export function displayed(value: unknown): string {
  return textOf(value, { ordered: true, other: kindOf });
}

/** Whether a value is `UNKNOWN` or a primitive other than a symbol. */
export function isScalar(value: unknown): boolean {
  const type = typeof value;
  return value === null || value === UNKNOWN ||
    type !== "object" && type !== "function" && type !== "symbol";
}

/** The instances already written in each text, so that each instance is written only once. */
const instancesOfText = new WeakMap<unknown[], Map<unknown, number>>();

function structureOf(value: unknown, options: TextOptions, above: unknown[]): string {
  if (typeof value !== "object") return String(value);
  const written = instancesOfText.get(above) ?? new Map();
  if (written.has(value)) return `instance(${written.get(value)})`;
  instancesOfText.set(above, written.set(value, written.size));
  return `${kindOf(value)}(${textOf({ ...value }, options, above)})`;
}

function kindOf(value: unknown): string {
  return typeof value === "object" && value?.constructor?.name || typeof value;
}

/** Whether a value is a list of primitives that JSON represents exactly. */
function isJsonList(list: unknown): boolean {
  if (!Array.isArray(list)) return false;
  for (const item of list) {
    const isNumber = Number.isFinite(item) && !Object.is(item, -0);
    if (typeof item !== "string" && typeof item !== "boolean" && !isNumber) return false;
  }
  return !("toJSON" in list);
}

function objectText(value: unknown, options: TextOptions, above: unknown[]): string | undefined {
  const part = (item: unknown, field: string | number) => {
    try {
      return textOf(item, options, above);
    } catch (error) {
      if (error instanceof IncomparableError) error.fields.unshift(`${field}`);
      throw error;
    }
  };
  if (Array.isArray(value)) return `[${value.map(part).join(", ")}]`;
  if (isPlain(value) && "_nodes" in value && "machine" in value) {
    const { value: state, status, context, output, children } = value as Record<string, unknown>;
    return `Snapshot(${
      textOf({ value: state, status, context, output, children }, options, above)
    })`;
  }
  if (isPlain(value)) {
    Object.getOwnPropertySymbols(value).forEach((symbol) => part(symbol, symbol.toString()));
    const fields = Object.entries(value).map(([name, item]) =>
      `${/^\w+$/.test(name) ? name : JSON.stringify(name)}: ${part(item, name)}`
    );
    if (!options.ordered) options.onOrder?.(Object.keys(value));
    return `{${(options.ordered ? fields : fields.sort()).join(", ")}}`;
  }
  if (value instanceof Map || value instanceof Set) {
    const items = [...value].map(part);
    if (!options.ordered) options.onOrder?.(items);
    return `${kindOf(value)}(${(options.ordered ? items : items.sort()).join(", ")})`;
  }
  if (value instanceof Date) return `Date(${value.toJSON()})`;
  if (value instanceof RegExp) return `RegExp(${value}, ${value.lastIndex})`;
  if (value instanceof URL) return `URL(${part(value.href, "href")})`;
  if (ArrayBuffer.isView(value) && "length" in value) {
    return `${kindOf(value)}(${Array.from(value as Uint8Array)})`;
  }
  if (!(value instanceof Error)) return undefined;
  const { message, cause } = value;
  const fields = { ...value, message, ...cause !== undefined && { cause } };
  return `${kindOf(value)}(${textOf(fields, options, above)})`;
}

/**
 * Keys, freezing and interning of plain values: primitives, and records and arrays of them.
 *
 * @module
 */
import { doubled, PairTable } from "./state_compression.ts";

/**
 * Writes all of a plain value as one string. A state is recognised by the key of the whole state,
 * never by fields picked by hand.
 *
 * A field that is undefined differs from one that is absent, and -0 from 0: rules can tell them
 * apart. Only the order of fields is left out: see `field_order.ts`.
 *
 * @throws {TypeError} for a value that a key cannot represent: a Map, a Set, a function, a symbol,
 * an instance of a class, an array with holes.
 */
export function keyOf(value: unknown): string {
  switch (typeof value) {
    case "bigint":
      return `${value}n`;
    case "string":
      return JSON.stringify(value);
    case "number":
      return Object.is(value, -0) ? "-0" : String(value);
    case "object":
      return value === null ? "null" : keysOfFrozen.get(value) ?? keyOfObject(value);
    default:
      assertPlain(value);
      return String(value);
  }
}

function keyOfObject(value: object): string {
  if (Array.isArray(value)) {
    assertPlain(value);
    return `[${value.map(keyOf).join()}]`;
  }
  const names = Object.keys(value).sort();
  assertPlain(value, names.length);
  const fields = value as Record<string, unknown>;
  return `{${names.map((name) => `${JSON.stringify(name)}:${keyOf(fields[name])}`).join()}}`;
}

/**
 * Rejects a value with content that its key would omit. Does not check nested values.
 *
 * @param fields The number of enumerable own fields, if the value is a record.
 * @throws {TypeError} if the value is not plain.
 */
function assertPlain(value: unknown, fields = 0): void {
  if (typeof value === "function" || typeof value === "symbol") {
    throw new TypeError(`Cannot make a key of a ${typeof value}: states hold plain values only`);
  }
  if (typeof value !== "object" || value === null) return;
  const isArray = Array.isArray(value);
  assertNoClass(value, isArray ? Array.prototype : Object.prototype);
  if (isArray) assertNoHoles(value);
  // An array's own properties are its items and `length`.
  const inSight = isArray ? value.length + 1 : fields;
  if (
    Object.getOwnPropertyNames(value).length > inSight ||
    Object.getOwnPropertySymbols(value).length > 0
  ) {
    throw new TypeError(
      "Cannot make a key of fields that are symbols, hidden, or beside an array",
    );
  }
}

function assertNoClass(value: object, plain: object): void {
  const prototype = Object.getPrototypeOf(value);
  if (prototype === plain || prototype === null) return;
  const name = prototype.constructor?.name ?? "nameless class";
  throw new TypeError(
    `Cannot make a key of a ${name}: states hold plain records and arrays only`,
  );
}

function assertNoHoles(items: readonly unknown[]): void {
  for (let i = 0; i < items.length; i++) {
    if (items[i] === undefined && !Object.hasOwn(items, i)) {
      throw new TypeError("Cannot make a key of an array with holes: fill them with undefined");
    }
  }
}

/** Cached keys of frozen objects. States share most of their objects. */
const keysOfFrozen = new WeakMap<object, string>();

/** Freezes a plain value and all it holds, so that a rule that changes an old state throws. */
export function deepFreeze<T>(value: T): T {
  if (typeof value === "object" && value !== null && !keysOfFrozen.has(value)) {
    Object.values(value).forEach(deepFreeze);
    const key = keyOfObject(value);
    Object.freeze(value);
    keysOfFrozen.set(value, key);
  }
  return value;
}

// Interning of plain values: equal values get the same number and share one instance.

/** A trie node for the field names of an object, in the object's own order. */
interface FieldOrder {
  readonly names: readonly string[];
  readonly next: Map<string, FieldOrder>;
  /** The order-independent shape of these fields, computed on first use. */
  shape: RecordShape | undefined;
}

/** The fields of a record, whatever their order. */
interface RecordShape {
  readonly names: readonly string[];
  /** The id of the sequence that records of this shape start with. */
  readonly start: number;
}

/** Distinct start markers, so that a record never equals an array. */
const RECORD_START = -1;
const ARRAY_START = -2;

const ZERO = 0;
const MINUS_ZERO = 1;

/**
 * Interns plain values exactly, without lossy hashing or serialization. A record is the sequence of
 * its fields in name order, and an array is the sequence of its items. A sequence is stored as a
 * pair: its prefix and the number of its last element.
 *
 * New values are frozen. A nested value is replaced by its interned equal, so states share memory,
 * unless that would change the order of any fields. Equal values whose fields are in different
 * orders are variants of one value.
 */
export class ValueTable {
  /** The number of variants recorded, not counting the first of each value. */
  variantCount = 0;
  readonly #variants = new Map<number, unknown[]>();
  readonly #values: unknown[] = [0, -0];
  readonly #numbers = new Map<unknown, number>();
  readonly #sequences = new PairTable();
  /** For each sequence, 1 plus the number of the value that it encodes; 0 if there is none. */
  #ends = new Int32Array(1 << 8);
  readonly #noNames: FieldOrder = { names: [], next: new Map(), shape: undefined };
  readonly #shapes = new Map<string, RecordShape>();

  /** The deeply frozen value with the given number. */
  at(number: number): unknown {
    return this.#values[number];
  }

  /**
   * The number of a value.
   *
   * @throws {TypeError} if the value is not plain.
   */
  of(value: unknown): number {
    if (value === 0) return Object.is(value, -0) ? MINUS_ZERO : ZERO;
    const known = this.#numbers.get(value);
    if (known !== undefined) return known;
    let number: number;
    if (typeof value === "object" && value !== null) {
      number = this.#object(value);
      // Cache only the interned instance by identity, so that duplicates can be garbage collected.
      if (this.#values[number] !== value) return number;
    } else {
      assertPlain(value);
      number = this.#values.length;
      this.#values.push(value);
    }
    this.#numbers.set(value, number);
    return number;
  }

  /** Like `of`, but skips the lookup by identity. Use it for a newly created value. */
  whole(value: unknown): number {
    return typeof value === "object" && value !== null ? this.#object(value) : this.of(value);
  }

  /** The number of a value. Also records the value as a variant, if its order of fields is new. */
  record(value: unknown, number: number = this.of(value)): number {
    if (hasSameOrder(value, this.#values[number])) return number;
    const variants = this.variants(number);
    if (variants.some((known) => hasSameOrder(value, known))) return number;
    this.#variants.set(number, [...variants, Object.freeze(value)]);
    this.variantCount++;
    return number;
  }

  /** The recorded variants of the value with this number, beginning with `at(number)`. */
  variants(number: number): readonly unknown[] {
    return this.#variants.get(number) ?? [this.#values[number]];
  }

  #object(value: object): number {
    const end = Array.isArray(value) ? this.#array(value) : this.#record(value);
    while (end >= this.#ends.length) this.#ends = doubled(this.#ends);
    const known = this.#ends[end]!;
    if (known > 0) return known - 1;
    this.#values.push(Object.freeze(value));
    this.#ends[end] = this.#values.length;
    return this.#values.length - 1;
  }

  #array(items: unknown[]): number {
    assertPlain(items);
    let end = this.#sequences.intern(ARRAY_START, items.length);
    for (let i = 0; i < items.length; i++) end = this.#then(end, items, i);
    return end;
  }

  #record(record: object): number {
    let names = this.#noNames;
    for (const name in record) names = names.next.get(name) ?? withField(names, name);
    assertPlain(record, names.names.length);
    names.shape ??= this.#shapeOf(names.names);
    const { shape } = names;
    let end = shape.start;
    for (let i = 0; i < shape.names.length; i++) end = this.#then(end, record, shape.names[i]!);
    return end;
  }

  /**
   * Returns `sequence` extended by `whole[name]`. Unless `whole` is frozen, also replaces that
   * field by its interned equal.
   */
  #then(sequence: number, whole: object, name: string | number): number {
    const parts = whole as Record<string | number, unknown>;
    const part = parts[name];
    let number: number;
    try {
      number = this.of(part);
    } catch (error) {
      throw error instanceof TypeError ? inField(error, name) : error;
    }
    const interned = this.#values[number];
    if (typeof part === "object" && part !== interned) {
      if (!Object.isFrozen(whole) && hasSameOrder(part, interned)) parts[name] = interned;
      else Object.freeze(part);
    }
    return this.#sequences.intern(sequence, number);
  }

  #shapeOf(names: readonly string[]): RecordShape {
    const sorted = [...names].sort();
    const key = JSON.stringify(sorted);
    let shape = this.#shapes.get(key);
    if (shape === undefined) {
      shape = { names: sorted, start: this.#sequences.intern(RECORD_START, this.#shapes.size) };
      this.#shapes.set(key, shape);
    }
    return shape;
  }
}

/** Whether two equal values have their fields in the same order, at every depth. */
function hasSameOrder(one: unknown, other: unknown): boolean {
  if (one === other || typeof one !== "object") return true;
  if (Array.isArray(one)) {
    return one.every((item, i) => hasSameOrder(item, (other as unknown[])[i]));
  }
  const names = Object.keys(other as object);
  let i = 0;
  for (const name in one) {
    if (name !== names[i] || !hasSameOrder(one[name as never], (other as never)[name])) {
      return false;
    }
    i++;
  }
  return true;
}

/** Copies an error, prepending `name` to the field path in its message. */
function inField({ message }: TypeError, name: string | number): TypeError {
  const [what, inner] = message.split(", in the field ");
  return new TypeError(`${what}, in the field ${name}${inner ? `.${inner}` : ""}`);
}

function withField({ names, next }: FieldOrder, name: string): FieldOrder {
  const longer = { names: [...names, name], next: new Map(), shape: undefined };
  next.set(name, longer);
  return longer;
}

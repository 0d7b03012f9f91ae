/**
 * Pairs of numbers, numbered in the order in which they are met, and kept in few bytes.
 *
 * @module
 */

/** Entries of a table of hashes up to which time counts more than memory: 16 MB. */
const SMALL_TABLE = 1 << 22;

/** An exact set of pairs: nothing is hashed away. In a large one a pair takes at most 17 bytes. */
export class PairTable {
  size = 0;
  /** The pairs, by number. There is room for three quarters of the entries of the table. */
  #pairs = new Int32Array(2 * 48);
  /** Open addressing. 0 is free; else the number plus one, and above it bits of the hash. */
  #table = new Int32Array(64);
  /** Bits of an entry that hold the number. */
  #numberBits = 8;

  /** Memory in use. */
  get bytes(): number {
    return this.#pairs.byteLength + this.#table.byteLength;
  }

  /** The first number of a pair. */
  left(at: number): number {
    return this.#pairs[2 * at]!;
  }

  /** The second number of a pair. */
  right(at: number): number {
    return this.#pairs[2 * at + 1]!;
  }

  /** The number of a pair. One that was not known gets the next number: the size before. */
  intern(left: number, right: number): number {
    const place = this.#find(left, right);
    if (place >= 0) return (this.#table[place]! & ((1 << this.#numberBits) - 1)) - 1;
    if (2 * this.size === this.#pairs.length) {
      this.#grow();
      return this.intern(left, right);
    }
    const at = this.size++;
    this.#pairs[2 * at] = left;
    this.#pairs[2 * at + 1] = right;
    this.#table[~place] = this.#entry(hashPair(left, right), at);
    return at;
  }

  /** The number of a pair, or -1. */
  find(left: number, right: number): number {
    const place = this.#find(left, right);
    return place < 0 ? -1 : (this.#table[place]! & ((1 << this.#numberBits) - 1)) - 1;
  }

  /** The place of a pair in the table; the complement of a free place if there is none. */
  #find(left: number, right: number): number {
    const table = this.#table;
    const bits = this.#numberBits;
    const mask = (1 << bits) - 1;
    const h = hashPair(left, right);
    const tag = h << bits;
    let place = tableIndexOf(h, table.length);
    for (let entry = table[place]!; entry !== 0; entry = table[place]!) {
      if ((entry & ~mask) === tag) {
        const at = (entry & mask) - 1;
        if (this.left(at) === left && this.right(at) === right) return place;
      }
      if (++place === table.length) place = 0;
    }
    return ~place;
  }

  #entry(h: number, at: number): number {
    return (h << this.#numberBits) | (at + 1);
  }

  /** A small table grows fourfold, to save time; a large one grows by a quarter, to save memory. */
  #grow(): void {
    const { length } = this.#table;
    const table = this.#table = new Int32Array(
      Math.ceil(length * (length < SMALL_TABLE ? 4 : 1.25)),
    );
    const room = Math.floor(table.length * 3 / 4);
    const pairs = this.#pairs;
    (this.#pairs = new Int32Array(2 * room)).set(pairs);
    this.#numberBits = 32 - Math.clz32(room + 1);
    for (let at = 0; at < this.size; at++) {
      const h = hashPair(this.left(at), this.right(at));
      let place = tableIndexOf(h, table.length);
      while (table[place] !== 0) if (++place === table.length) place = 0;
      table[place] = this.#entry(h, at);
    }
  }
}

/** Spreads hashes over a table of any length: its tag is made of other bits than its place. */
function tableIndexOf(hash: number, length: number): number {
  return (hash >>> 0) * length * 2 ** -32 | 0;
}

/** A copy of twice the length. */
export function doubled(array: Int32Array): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(array.length * 2);
  larger.set(array);
  return larger;
}

/** Spreads pairs over the numbers of 32 bits. */
function hashPair(left: number, right: number): number {
  let h = Math.imul(left, 0x9e3779b1) ^ Math.imul(right + 0x7f4a7c15, 0x85ebca77);
  h = Math.imul(h ^ (h >>> 15), 0xc2b2ae3d);
  return h ^ (h >>> 13);
}

// State vectors, numbered: a state vector is a pair of half vectors, which are numbered themselves.
// State vectors of a search share most of their halves, so a state vector costs little more than
// one pair. Source: Blom, Lisser, van de Pol, Weber, "A Database Approach to Distributed State
// Space Generation", PDMC 2007 (tree compression).

/** The numbered state vectors of some variables. */
export interface StateCompression {
  /** The variables of a state vector that belong to the block. */
  readonly variables: readonly number[];
  /** Memory in use. */
  readonly bytes: number;
  /** The id of the values that a state vector has in these variables. */
  intern(vector: Int32Array): number;
  /** Writes the values with this id into these variables of a state vector. */
  read(id: number, vector: Int32Array): void;
  /** The number of vector `id` with one variable set to another value. */
  with(id: number, variable: number, value: number): number;
}

/** The compression of a list of variables, which may be empty. */
export function compressionOf(variables: readonly number[]): StateCompression {
  if (variables.length === 0) return new NoVariables();
  if (variables.length === 1) return new OneVariable(variables[0]!);
  const middle = variables.length >> 1;
  return new VariableTree(
    compressionOf(variables.slice(0, middle)),
    compressionOf(variables.slice(middle)),
  );
}

class NoVariables implements StateCompression {
  readonly variables: readonly number[] = [];
  readonly bytes = 0;

  intern(): number {
    return 0;
  }

  read(): void {}

  with(id: number): number {
    return id;
  }
}

class OneVariable implements StateCompression {
  readonly variables: readonly number[];
  readonly bytes = 0;
  readonly #variable: number;

  constructor(variable: number) {
    this.variables = [variable];
    this.#variable = variable;
  }

  intern(vector: Int32Array): number {
    return vector[this.#variable]!;
  }

  read(id: number, vector: Int32Array): void {
    vector[this.#variable] = id;
  }

  with(_id: number, _variable: number, value: number): number {
    return value;
  }
}

/** Where actors have few states, a step is one lookup in an array, not a hash for each level. */
const MAX_REMEMBERED_ID = 1 << 13, MAX_REMEMBERED_VALUE = 8;

class VariableTree implements StateCompression {
  readonly variables: readonly number[];
  readonly #first: StateCompression;
  readonly #second: StateCompression;
  readonly #pairs = new PairTable();
  /** The half of each variable: is it the first one? */
  readonly #isFirst: boolean[] = [];
  /** The results of `with` plus one, by variable and value, then by id. */
  readonly #results: Int32Array[] = [];

  constructor(first: StateCompression, second: StateCompression) {
    this.#first = first;
    this.#second = second;
    this.variables = [...first.variables, ...second.variables];
    for (const variable of this.variables) {
      this.#isFirst[variable] = first.variables.includes(variable);
    }
  }

  get bytes(): number {
    return this.#first.bytes + this.#second.bytes + this.#pairs.bytes;
  }

  intern(vector: Int32Array): number {
    return this.#pairs.intern(this.#first.intern(vector), this.#second.intern(vector));
  }

  read(id: number, vector: Int32Array): void {
    this.#first.read(this.#pairs.left(id), vector);
    this.#second.read(this.#pairs.right(id), vector);
  }

  with(id: number, variable: number, value: number): number {
    if (id >= MAX_REMEMBERED_ID || value >= MAX_REMEMBERED_VALUE) {
      return this.#with(id, variable, value);
    }
    const results = this.#results[variable * MAX_REMEMBERED_VALUE + value] ??= new Int32Array(
      MAX_REMEMBERED_ID,
    );
    return (results[id] ||= this.#with(id, variable, value) + 1) - 1;
  }

  #with(id: number, variable: number, value: number): number {
    const left = this.#pairs.left(id), right = this.#pairs.right(id);
    return this.#isFirst[variable]
      ? this.#pairs.intern(this.#first.with(left, variable, value), right)
      : this.#pairs.intern(left, this.#second.with(right, variable, value));
  }
}

/**
 * Compact interning of pairs of numbers, and of state vectors built from such pairs.
 *
 * @module
 */

/** The hash table size (16 MB) up to which growth favours speed over memory. */
const SMALL_TABLE = 1 << 22;

/** Interns pairs exactly, without lossy hashing. A large table uses at most 17 bytes a pair. */
export class PairTable {
  size = 0;
  /** The pairs, by number. The capacity is three quarters of the length of `#table`. */
  #pairs = new Int32Array(2 * 48);
  /**
   * An open-addressing table. An entry is 0 if free, or hash bits above the pair's number plus 1.
   */
  #table = new Int32Array(64);
  /** How many low bits of a `#table` entry hold the pair's number. */
  #numberBits = 8;

  /** Memory in use, in bytes. */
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

  /** The number of a pair. A new pair is added and gets the next number. */
  intern(left: number, right: number): number {
    const place = this.#find(left, right);
    if (place >= 0) return (this.#table[place]! & ((1 << this.#numberBits) - 1)) - 1;
    if (2 * this.size === this.#pairs.length) {
      this.#grow();
      return this.intern(left, right);
    }
    const at = this.size;
    this.size++;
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

  /** The table index of a pair, or the complement of a free index if the pair is absent. */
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
      place++;
      if (place === table.length) place = 0;
    }
    return ~place;
  }

  #entry(h: number, at: number): number {
    return (h << this.#numberBits) | (at + 1);
  }

  /** A small table grows fourfold, to save time; a large one grows by a quarter, to save memory. */
  #grow(): void {
    const { length } = this.#table;
    const table = new Int32Array(Math.ceil(length * (length < SMALL_TABLE ? 4 : 1.25)));
    this.#table = table;
    const room = Math.floor(table.length * 3 / 4);
    const pairs = this.#pairs;
    this.#pairs = new Int32Array(2 * room);
    this.#pairs.set(pairs);
    this.#numberBits = 32 - Math.clz32(room + 1);
    for (let at = 0; at < this.size; at++) {
      const h = hashPair(this.left(at), this.right(at));
      let place = tableIndexOf(h, table.length);
      while (table[place] !== 0) place = place + 1 === table.length ? 0 : place + 1;
      table[place] = this.#entry(h, at);
    }
  }
}

/** Maps a hash to a table index by its high bits. The low bits are stored in the table entry. */
function tableIndexOf(hash: number, length: number): number {
  return (hash >>> 0) * length * 2 ** -32 | 0;
}

/** Copies an array into a new array of twice the length. */
export function doubled(array: Int32Array): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(array.length * 2);
  larger.set(array);
  return larger;
}

/** Hashes a pair to 32 bits. */
function hashPair(left: number, right: number): number {
  let h = Math.imul(left, 0x9e3779b1) ^ Math.imul(right + 0x7f4a7c15, 0x85ebca77);
  h = Math.imul(h ^ (h >>> 15), 0xc2b2ae3d);
  return h ^ (h >>> 13);
}

// A state vector is interned as a pair of half vectors, which are interned in the same way. State
// vectors of a search share most of their halves, so a state vector costs little more than one
// pair. Source: Blom, Lisser, van de Pol, Weber, "A Database Approach to Distributed State Space
// Generation", PDMC 2007 (tree compression). Small values are packed directly into the id.

/** Assigns ids to the combined values of a subset of the variables. */
export interface StateCompression {
  /** The variables of a state vector that this compression covers. */
  readonly variables: readonly number[];
  /** Memory in use, in bytes. */
  readonly bytes: number;
  /** The id of the values that a state vector has in these variables. */
  intern(vector: Int32Array): number;
  /** Writes the values with this id into these variables of a state vector. */
  read(id: number, vector: Int32Array): void;
  /** The id that results from setting `variable` to `value` in the values with this `id`. */
  with(id: number, variable: number, value: number): number;
}

/** The number of id bits available for packing small values directly. */
const PACKED_BITS = 30;

/**
 * The compression of a list of variables, which may be empty.
 *
 * @param bits Values that all fit in this many bits are packed into the id, and need no table. With
 * 0, ids have no gaps.
 */
export function compressionOf(
  variables: readonly number[],
  bits: number = Math.floor(PACKED_BITS / variables.length),
): StateCompression {
  if (variables.length === 0) return new NoVariables();
  if (variables.length === 1) return new OneVariable(variables[0]!);
  return new VariableTree(variables, bits);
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

class VariableTree implements StateCompression {
  readonly variables: readonly number[];
  readonly #first: StateCompression;
  readonly #second: StateCompression;
  readonly #pairs = new PairTable();
  /** The index of each variable in `variables`. `#middle` is where the second half starts. */
  readonly #places: number[] = [];
  readonly #middle: number;
  readonly #bits: number;
  /** Lower ids are packed values, first variable in the low bits. Ids from here on are pairs. */
  readonly #firstPair: number;

  constructor(variables: readonly number[], bits: number) {
    this.variables = variables;
    variables.forEach((variable, place) => this.#places[variable] = place);
    this.#middle = variables.length >> 1;
    this.#first = compressionOf(variables.slice(0, this.#middle), bits);
    this.#second = compressionOf(variables.slice(this.#middle), bits);
    this.#bits = bits;
    this.#firstPair = 1 << bits * variables.length;
  }

  get bytes(): number {
    return this.#first.bytes + this.#second.bytes + this.#pairs.bytes;
  }

  intern(vector: Int32Array): number {
    return this.#idOf(this.#first.intern(vector), this.#second.intern(vector));
  }

  read(id: number, vector: Int32Array): void {
    if (id >= this.#firstPair) {
      this.#first.read(this.#left(id), vector);
      this.#second.read(this.#right(id), vector);
      return;
    }
    const { variables } = this;
    const bits = this.#bits;
    const mask = (1 << bits) - 1;
    for (let i = 0; i < variables.length; i++) {
      vector[variables[i]!] = id & mask;
      id >>= bits;
    }
  }

  with(id: number, variable: number, value: number): number {
    const place = this.#places[variable]!;
    const bits = this.#bits;
    if (id < this.#firstPair && value >> bits === 0) {
      return id & ~((1 << bits) - 1 << bits * place) | value << bits * place;
    }
    const left = this.#left(id);
    const right = this.#right(id);
    return place < this.#middle
      ? this.#idOf(this.#first.with(left, variable, value), right)
      : this.#idOf(left, this.#second.with(right, variable, value));
  }

  #idOf(left: number, right: number): number {
    const shift = this.#bits * this.#middle;
    const fits = left >> shift === 0 && right < this.#firstPair >> shift;
    return fits ? right << shift | left : this.#firstPair + this.#pairs.intern(left, right);
  }

  #left(id: number): number {
    const pair = id - this.#firstPair;
    return pair < 0 ? id & (1 << this.#bits * this.#middle) - 1 : this.#pairs.left(pair);
  }

  #right(id: number): number {
    const pair = id - this.#firstPair;
    return pair < 0 ? id >> this.#bits * this.#middle : this.#pairs.right(pair);
  }
}

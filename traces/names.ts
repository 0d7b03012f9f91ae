/**
 * Compact add-only sets of names. Most systems number their transactions and segments, so names
 * that end in consecutive numbers are stored as one range.
 *
 * @module
 */

/** The first names of a set, up to this count, are stored individually in insertion order. */
const FEW_NAMES = 64;

/** A number is inserted only among this many trailing ranges, to bound the cost of shifting. */
const OPEN_RANGES = 256;

/** Below this, a JavaScript number is exact. */
const MAX_NUMBER = 1e15;

const ZERO = "0".charCodeAt(0);

/** A name as a stem and the number at its end, without leading zeros; 0 if there is none. */
interface CountedName {
  readonly name: string;
  readonly stem: string;
  readonly number: number;
}

/** The last name split, cached because several sets often look up the same name in a row. */
let last: CountedName = { name: "", stem: "", number: 0 };

function split(name: string): CountedName {
  if (name === last.name) return last;
  let start = name.length;
  let number = 0;
  let unit = 1;
  for (let at = start - 1; at >= 0 && unit < MAX_NUMBER; at--) {
    const digit = name.charCodeAt(at) - ZERO;
    if (digit < 0 || digit > 9) break;
    if (digit > 0) start = at;
    number += digit * unit;
    unit *= 10;
  }
  last = { name, stem: name.slice(0, start), number };
  return last;
}

/** Counts the sorted `bounds` that are at most `number`. The count is odd inside a range. */
function countUpto(bounds: readonly number[], number: number): number {
  let low = 0;
  let high = bounds.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (bounds[middle]! <= number) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** A set of names that only grows. */
export class Names {
  #listed: Set<string> | undefined;
  /** For each stem, the sorted ranges of numbers, as pairs of start and exclusive end. */
  #bounds: Map<string, number[]> | undefined;
  /** The number of names in the set. */
  size = 0;
  /** The number of individually stored names and ranges. */
  entries = 0;

  /** Whether the set contains `name`. */
  has(name: string): boolean {
    if (this.#listed?.has(name)) return true;
    if (this.#bounds === undefined) return false;
    const { stem, number } = split(name);
    const bounds = this.#bounds.get(stem);
    return bounds !== undefined && countUpto(bounds, number) % 2 === 1;
  }

  /** Adds a name. */
  add(name: string): void {
    if (this.has(name)) return;
    this.size++;
    const isInRange = this.size > FEW_NAMES && this.#addToRanges(name);
    if (isInRange) return;
    this.#listed ??= new Set();
    this.#listed.add(name);
    this.entries++;
  }

  /** Yields the individually stored names, then the names in ranges. */
  *[Symbol.iterator](): Generator<string> {
    yield* this.#listed ?? [];
    for (const [stem, bounds] of this.#bounds ?? []) {
      for (let at = 0; at < bounds.length; at += 2) {
        for (let number = bounds[at]!; number < bounds[at + 1]!; number++) yield stem + number;
      }
    }
  }

  /** Adds a name to the ranges. Returns false if the name should be stored individually. */
  #addToRanges(name: string): boolean {
    const { stem, number } = split(name);
    if (number === 0) return false;
    let bounds = this.#bounds?.get(stem);
    if (bounds === undefined) {
      // Start a range only if the preceding number is present: random names may end in digits too.
      if (!this.#listed!.has(stem + (number - 1))) return false;
      bounds = [];
      this.#bounds ??= new Map();
      this.#bounds.set(stem, bounds);
    }
    const at = countUpto(bounds, number);
    if (at < bounds.length - 2 * OPEN_RANGES) return false;
    const { length } = bounds;
    const extendsLower = bounds[at - 1] === number;
    const extendsHigher = bounds[at] === number + 1;
    if (extendsLower && extendsHigher) bounds.splice(at - 1, 2);
    else if (extendsLower) bounds[at - 1]!++;
    else if (extendsHigher) bounds[at]!--;
    else bounds.splice(at, 0, number, number + 1);
    this.entries += (bounds.length - length) / 2;
    return true;
  }
}

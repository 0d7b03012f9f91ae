/**
 * Sets of epochs or LSNs, as the bits of an integer. `|`, `&` and `& ~` are union, intersection and
 * difference.
 *
 * @module
 */
import type { Annulment, Lsn } from "../../model/mod.ts";

/** A set of natural numbers. Bit `n` is set if the set contains `n`. */
export type Bits = bigint;

/** The set of one number. */
export const bit = (value: number | bigint): Bits => 1n << BigInt(value);

/** The set of some numbers. */
export function bitsOf(values: readonly (number | bigint)[]): Bits {
  let bits = 0n;
  for (const value of values) bits |= bit(value);
  return bits;
}

/** The set of the LSNs of some records or acks. */
export function lsnsOf(items: readonly { readonly lsn: Lsn }[]): Bits {
  let bits = 0n;
  for (const { lsn } of items) bits |= 1n << lsn;
  return bits;
}

/** The set of the numbers from `first` to `last`, inclusive. */
export function bitsFromTo(first: number | bigint, last: number | bigint): Bits {
  return last < first ? 0n : (bit(last) << 1n) - bit(first);
}

/** The set of the LSNs in some annulled ranges. */
export function bitsOfRanges(ranges: readonly Annulment[]): Bits {
  let bits = 0n;
  for (const { from, to } of ranges) bits |= bitsFromTo(from + 1n, to);
  return bits;
}

export const hasBit = (bits: Bits, value: number): boolean => (bits & bit(value)) !== 0n;

/** The numbers in a set, in ascending order. */
export function valuesIn(bits: Bits): number[] {
  const digits = bits.toString(2);
  const values: number[] = [];
  for (let value = 0; value < digits.length; value++) {
    if (digits[digits.length - 1 - value] === "1") values.push(value);
  }
  return values;
}

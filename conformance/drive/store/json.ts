/**
 * What a store returns, as JSON.
 *
 * @module
 */

/** A replacer for `JSON.stringify`. Database drivers often return integers as `bigint`, which JSON lacks. */
export function asNumbers(_key: string, value: unknown): unknown {
  return typeof value === "bigint" ? Number(value) : value;
}

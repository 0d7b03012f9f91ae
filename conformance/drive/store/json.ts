/**
 * What a store returns, as JSON.
 *
 * @module
 */

/** Like `JSON.stringify`, but a `bigint` becomes a number. Database drivers often return integers so. */
export function toJson(value: object): string {
  try {
    return JSON.stringify(value);
  } catch {
    // A replacer is only the fallback, because it makes long texts four times as slow.
    return JSON.stringify(value, (_, one) => typeof one === "bigint" ? Number(one) : one);
  }
}

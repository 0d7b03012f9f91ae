/**
 * What a store returns, as JSON.
 *
 * @module
 */

/**
 * Like `JSON.stringify`, but a `bigint`, which database drivers often return, becomes a number.
 *
 * @throws {TypeError} If the value is circular.
 */
export function stringifyWithBigints(value: object): string {
  try {
    return JSON.stringify(value);
  } catch {
    // With a replacer, `JSON.stringify` takes four times as long on large values.
    return JSON.stringify(value, (_, one) => typeof one === "bigint" ? Number(one) : one);
  }
}

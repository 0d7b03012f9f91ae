/**
 * A stand-in for the part of `@std/assert` in use, for machines that cannot reach JSR. It is not
 * the standard library's code: a thin layer over `node:assert/strict`, and stricter where the two
 * differ (`-0` is not `0`, prototypes count), so what passes here passes there. To use the real
 * one, delete the `links` line of `deno.json`.
 *
 * @module
 */
import strict from "node:assert/strict";

/** Fails unless `value` is truthy. */
export function assert(value: unknown, msg = ""): asserts value {
  if (!value) throw new AssertionError(msg);
}

/** Fails unless `value` is falsy. */
export function assertFalse(value: unknown, msg = ""): void {
  assert(!value, msg || `expected a falsy value, got ${Deno.inspect(value)}`);
}

/** Fails unless `actual` is an instance of `expected`. */
// deno-lint-ignore no-explicit-any -- only `any` accepts the constructor of every class
export function assertInstanceOf<T extends abstract new (...args: any[]) => any>(
  actual: unknown,
  expected: T,
  msg?: string,
): asserts actual is InstanceType<T> {
  const is = actual instanceof expected;
  assert(is, msg ?? `expected an instance of ${expected.name}, got ${Deno.inspect(actual)}`);
}

/** Fails always. */
export function fail(msg?: string): never {
  throw new AssertionError(msg ? `Failed: ${msg}` : "Failed");
}

/** Fails unless the two are deeply equal. */
export function assertEquals<T>(actual: T, expected: T, msg?: string): void {
  rethrowAsAssertion(() => strict.deepStrictEqual(actual, expected), msg);
}

/** Fails if the two are deeply equal. */
export function assertNotEquals<T>(actual: T, expected: T, msg?: string): void {
  rethrowAsAssertion(() => strict.notDeepStrictEqual(actual, expected), msg);
}

/** Fails unless the two are the same value or the same object. */
export function assertStrictEquals<T>(
  actual: unknown,
  expected: T,
  msg?: string,
): asserts actual is T {
  rethrowAsAssertion(() => strict.strictEqual(actual, expected), msg);
}

/** Fails unless the text matches. */
export function assertMatch(actual: string, expected: RegExp, msg?: string): void {
  rethrowAsAssertion(() => strict.match(actual, expected), msg);
}

/** Fails unless the text has `expected` in it. */
export function assertStringIncludes(actual: string, expected: string, msg?: string): void {
  const found = actual.includes(expected);
  assert(found, msg ?? `expected ${Deno.inspect(actual)} to contain ${Deno.inspect(expected)}`);
}

/** Fails unless `actual > expected`. */
export function assertGreater<T>(actual: T, expected: T, msg?: string): void {
  assert(actual > expected, msg ?? `expected ${actual} > ${expected}`);
}

/** Fails unless `actual < expected`. */
export function assertLess<T>(actual: T, expected: T, msg?: string): void {
  assert(actual < expected, msg ?? `expected ${actual} < ${expected}`);
}

// deno-lint-ignore no-explicit-any -- only `any` accepts the constructor of every error class
type ErrorClass<E extends Error> = abstract new (...args: any[]) => E;

/** Fails unless `fn` throws an error of the given class and message, if any. Returns the error. */
export function assertThrows(fn: () => unknown, msg?: string): unknown;
export function assertThrows<E extends Error = Error>(
  fn: () => unknown,
  expected: ErrorClass<E>,
  msgIncludes?: string,
  msg?: string,
): E;
export function assertThrows(
  fn: () => unknown,
  expected?: ErrorClass<Error> | string,
  msgIncludes?: string,
  msg?: string,
): unknown {
  const label = typeof expected === "string" ? expected : msg;
  let error: unknown;
  try {
    fn();
  } catch (thrown) {
    error = thrown;
    if (typeof expected === "function") assertErrorIs(error, expected, msgIncludes, label);
    return error;
  }
  throw new AssertionError(prefix(label) + "expected the function to throw");
}

/** Fails unless the promise of `fn` rejects, as `assertThrows` does for a call. */
export function assertRejects(fn: () => PromiseLike<unknown>, msg?: string): Promise<unknown>;
export function assertRejects<E extends Error = Error>(
  fn: () => PromiseLike<unknown>,
  expected: ErrorClass<E>,
  msgIncludes?: string,
  msg?: string,
): Promise<E>;
export async function assertRejects(
  fn: () => PromiseLike<unknown>,
  expected?: ErrorClass<Error> | string,
  msgIncludes?: string,
  msg?: string,
): Promise<unknown> {
  const label = typeof expected === "string" ? expected : msg;
  let promise: PromiseLike<unknown>;
  try {
    promise = fn();
  } catch (error) {
    throw new AssertionError(prefix(label) + `expected a rejected promise, but it threw: ${error}`);
  }
  try {
    await promise;
  } catch (error) {
    if (typeof expected === "function") assertErrorIs(error, expected, msgIncludes, label);
    return error;
  }
  throw new AssertionError(prefix(label) + "expected the promise to reject");
}

function assertErrorIs(
  error: unknown,
  expected: ErrorClass<Error>,
  msgIncludes: string | undefined,
  label: string | undefined,
): void {
  if (!(error instanceof expected)) {
    throw new AssertionError(`${prefix(label)}expected ${expected.name}, got ${error}`);
  }
  if (msgIncludes !== undefined && !error.message.includes(msgIncludes)) {
    const [got, want] = [error.message, msgIncludes].map((text) => JSON.stringify(text));
    throw new AssertionError(`${prefix(label)}expected an error that says ${want}, got ${got}`);
  }
}

function prefix(label: string | undefined): string {
  return label === undefined ? "" : `${label}: `;
}

/** Thrown when an assertion does not hold. */
export class AssertionError extends Error {
  override name = "AssertionError";
}

/** Runs a check of `node:assert` and throws what it throws as our `AssertionError`. */
function rethrowAsAssertion(check: () => void, msg: string | undefined): void {
  try {
    check();
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new AssertionError(msg === undefined ? why : `${msg}: ${why}`);
  }
}

/**
 * Three-valued logic. A fact is true, false, or unknown with a reason that says what to record.
 * Kleene's connectives carry that reason up to the verdict.
 *
 * @module
 */
import { Violation } from "./violation.ts";

/** A value that the trace does not determine. */
export class Unknown<T = unknown> {
  /** Makes an unknown value from the advice on what to record. */
  constructor(
    /** What the trace would have to record to determine the value. */
    readonly unknown: string,
    /** The values that fit the trace, where they can be listed. */
    readonly candidates?: readonly T[],
    /** True if the trace declares no event that bears on the question. */
    readonly isUndeclared: boolean = false,
  ) {}

  /** Comparing an unknown with a number would silently give `false`, so it throws a TypeError. */
  valueOf(): never {
    throw new TypeError(`an unknown fact was used as a value; wrap it in given(): ${this.unknown}`);
  }
}

/** A value, unless the trace does not determine it. */
export type Known<T> = T | Unknown<T>;

/** True, false or unknown. */
export type Truth = boolean | Unknown;

/**
 * The result of a check: a `Truth`, a violation (an explained `false`), or `undefined` if the check
 * was not triggered.
 */
export type Finding = Truth | Violation | undefined;

/** True for `false` and for a violation. */
export function isFalse(finding: Finding): finding is false | Violation {
  return typeof finding === "object" ? finding instanceof Violation : finding === false;
}

function conjunction<F extends Finding>(a: F, b: F): F {
  if (a === true) return b ?? a;
  if (isFalse(a) || b === undefined) return a;
  if (isFalse(b) || !(a instanceof Unknown)) return b;
  return b instanceof Unknown && b.isUndeclared ? b : a;
}

/**
 * Conjunction: the first false finding, else an unknown finding, else `true`. Returns `undefined`
 * if all findings are `undefined` (not triggered).
 */
export function and<F extends Finding[]>(...findings: F): F[number] {
  let result = findings[0];
  for (let i = 1; i < findings.length; i++) result = conjunction(result, findings[i]);
  return result;
}

/** Disjunction: true if any argument is true, false if all are false, and otherwise unknown. */
export function or(...truths: Truth[]): Truth {
  return some(truths, (truth) => truth);
}

/** The negation; an unknown stays unknown. */
export function not(truth: Truth): Truth {
  return truth instanceof Unknown ? truth : !truth;
}

/** Checks every item, up to the first violation. `undefined` if no item triggers the check. */
export function each<T, F extends Finding>(
  items: Iterable<T>,
  check: (item: T) => F,
): F | undefined {
  let result: F | undefined;
  for (const item of items) {
    result = conjunction(result, check(item));
    if (isFalse(result)) break;
  }
  return result;
}

/** Is the test true of every item? True if there are none. */
export function all<T>(items: Iterable<T>, test: (item: T) => Truth): Truth {
  return each(items, test) ?? true;
}

/** Is the test true of at least one item? */
export function some<T>(items: Iterable<T>, test: (item: T) => Truth): Truth {
  let result: Truth = false;
  for (const item of items) {
    const truth = test(item);
    if (truth === true) return true;
    if (truth !== false && (result === false || result.isUndeclared)) result = truth;
  }
  return result;
}

/**
 * Checks a value that may be unknown. If the trace allows several values, the result is unknown
 * unless all values give the same result.
 */
export function given<T, F extends Finding>(value: Known<T>, check: (value: T) => F): F | Unknown {
  return value instanceof Unknown ? givenAny(value, check) : check(value);
}

function givenAny<T, F extends Finding>(value: Unknown<T>, check: (value: T) => F): F | Unknown {
  if (value.candidates === undefined) return value;
  let result: F | undefined;
  for (const [i, candidate] of value.candidates.entries()) {
    const finding = check(candidate);
    if (i > 0 && isFalse(finding) !== isFalse(result)) return new Unknown(value.unknown);
    result = conjunction(result, finding);
  }
  return result as F;
}

/** Computes a value from another value that may be unknown. */
export function derive<T, U>(value: Known<T>, compute: (value: T) => Known<U>): Known<U> {
  if (!(value instanceof Unknown)) return compute(value);
  const results = new Set<U>();
  for (const result of value.candidates?.map(compute) ?? [value as Unknown<never>]) {
    if (result instanceof Unknown) {
      return new Unknown(result.unknown, undefined, result.isUndeclared);
    }
    results.add(result);
  }
  return results.size === 1 ? [...results][0]! : new Unknown(value.unknown, [...results]);
}

/** Replaces `false` with the violation that `explain` returns. */
export function must(truth: Truth, explain: () => Violation): Finding {
  return truth === false ? explain() : truth;
}

/** Runs a check unless the premise is false. If the premise is unknown, a violation is too. */
export function when(premise: Truth, check: () => Finding): Finding {
  if (premise === false) return undefined;
  const finding = check();
  return premise !== true && isFalse(finding) ? premise : finding;
}

/**
 * Discards a violation or an unknown finding if the excuse is true. If the excuse depends on
 * undeclared events, the result is unknown rather than not applicable, because the trace shows
 * something suspicious.
 */
export function unless(excuse: () => Truth, finding: Finding): Finding {
  if (finding === true || finding === undefined) return finding;
  const isExcused = excuse();
  if (isExcused === true) return undefined;
  return isExcused === false || !isFalse(finding) ? finding : new Unknown(isExcused.unknown);
}

/**
 * Describes XState guards and actions by the names that they have in `setup()`.
 *
 * @module
 */

/** Describes a guard, for example as `isNew and not (isFull or isOld)`. */
export function guardText(guard: unknown): string {
  const { operator, parts } = guardPartsOf(guard);
  if (operator === undefined) return ruleText(guard);
  const texts = parts.map((part) =>
    guardPartsOf(part).parts.length > 1 ? `(${guardText(part)})` : guardText(part)
  );
  return operator === "not" ? `not ${texts[0]}` : texts.join(` ${operator} `);
}

/** A guard as data: its name, or an operator with its operands. */
export type GuardParts =
  | string
  | { readonly and: readonly GuardParts[] }
  | { readonly or: readonly GuardParts[] }
  | { readonly not: GuardParts };

/** Converts a guard to data, for example `{ and: ["isNew", { not: "isFull" }] }`. */
export function guardParts(guard: unknown): GuardParts {
  const { operator, parts } = guardPartsOf(guard);
  if (operator === undefined) return ruleText(guard);
  const operands = parts.map(guardParts);
  if (operator === "not") return { not: operands[0]! };
  return operator === "and" ? { and: operands } : { or: operands };
}

type Operator = "and" | "or" | "not";

/** XState's combined guards differ only in the name of their `check` function. */
const OPERATORS: Readonly<Record<string, Operator>> = {
  checkAnd: "and",
  checkOr: "or",
  checkNot: "not",
};

/** Splits a combined guard into its operator and operands. Any other guard has neither. */
export function guardPartsOf(guard: unknown): { operator: Operator | undefined; parts: unknown[] } {
  const { check, guards = [] } = Object(guard);
  return { operator: OPERATORS[check?.name], parts: guards };
}

/** Returns the name of a guard or an action, or `(inline)` for a function without one. */
export function ruleText(rule: unknown): string {
  return typeof rule === "string" ? rule : Object(rule).type ?? "(inline)";
}

/**
 * A search merges values that differ only in the order of their fields, and runs each rule on one
 * of these variants. That is sound only if no rule can tell the variants apart. After the search,
 * each rule therefore runs again on every variant that occurred, and must give an equal result.
 *
 * @module
 */
import { asModelError, ModelError } from "./model_error.ts";

/** Selects one of some variants. In one run of a rule, equal keys select the same position. */
export type PickVariant = <T>(variants: readonly T[], key?: unknown) => T;

/**
 * Runs `rule` for every combination of the variants that it picks.
 *
 * @param what Names the rule in an error.
 * @throws {ModelError} if two results are not identical.
 */
export function assertSameInEveryOrder(
  what: () => string,
  rule: (pick: PickVariant) => unknown,
): void {
  const results = new Set<unknown>();
  const waiting: number[][] = [[]];
  while (waiting.length > 0) {
    const prefix = waiting.pop()!;
    const picked = new Map<unknown, number>();
    const pick: PickVariant = (variants, key = variants) => {
      if (variants.length > 1 && !picked.has(key)) {
        const given = prefix[picked.size];
        if (given === undefined) {
          for (let i = 1; i < variants.length; i++) waiting.push([...picked.values(), i]);
        }
        picked.set(key, given ?? 0);
      }
      return variants[picked.get(key) ?? 0]!;
    };
    results.add(asModelError(() => `${what()} fails`, () => rule(pick)));
    if (results.size === 1) continue;
    throw new ModelError(
      `${what()} gives a result that depends on the order of an object's fields: ` +
        "sort the keys, or keep their order in an array",
    );
  }
}

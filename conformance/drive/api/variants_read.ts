/**
 * Notes which of its variants a store's file reads. A variant that it never reads was not tested.
 *
 * @module
 */
import type { Variant } from "./adapter.ts";

/** The names of the variants that were read in this process, or in those that have reported to it. */
export const variantsRead = new Set<string>();

/** A copy of a variant that notes each read of a value. */
export function watched(variant: Variant): Variant {
  const properties = Object.entries(variant).map(([name, value]) => {
    const get = () => {
      variantsRead.add(name);
      return value;
    };
    return [name, { get, enumerable: true }];
  });
  return Object.defineProperties({}, Object.fromEntries(properties));
}

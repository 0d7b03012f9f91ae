/**
 * The invariants in a user's module, for the option `--invariants`.
 *
 * @module
 */
import type { Invariant } from "../../spec/mod.ts";
import { UsageError } from "../cli/command.ts";
import { importFile } from "./user_module.ts";
import { isInvariant } from "./selection.ts";

/**
 * The invariants that the modules export, singly or in arrays.
 *
 * @throws {UsageError} If a module cannot be imported or exports no invariant.
 */
export async function loadInvariants(paths: readonly string[]): Promise<Invariant[]> {
  const all: Invariant[] = [];
  for (const path of paths) {
    const found = Object.values(await importFile(path)).flat().filter(isInvariant);
    if (found.length === 0) {
      throw new UsageError(
        `${path} exports no invariant; expected: export const mine = defineInvariant(...)`,
      );
    }
    all.push(...found);
  }
  return [...new Set(all)];
}

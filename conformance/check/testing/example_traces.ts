/**
 * The two example traces of each invariant: `traces/satisfying/` and `traces/violating/`.
 *
 * @module
 */
import type { InvariantStatement } from "../../../spec/monitor/mod.ts";

/** The traces in a folder, by file name. */
function tracesIn(folder: string): ReadonlyMap<string, string> {
  const url = new URL(`../../../traces/${folder}/`, import.meta.url);
  const names = [...Deno.readDirSync(url)].map(({ name }) => name).sort();
  return new Map(names.map((name) => [name, Deno.readTextFileSync(new URL(name, url))]));
}

/** The traces that trigger an invariant and satisfy it. */
export const satisfying = tracesIn("satisfying");

/** The traces that violate an invariant on their last line. */
export const violating = tracesIn("violating");

/** The longer traces in which every invariant holds. */
export const conforming = tracesIn("conforming");

/** The name of the example of an invariant, in either folder. */
export function fileNameOf({ code, id }: InvariantStatement): string {
  return `${code}-${id}.trace`.toLowerCase().replaceAll("-", "_");
}

/** Both examples of an invariant. */
export function examplesOf(invariant: InvariantStatement) {
  const name = fileNameOf(invariant);
  return { validTrace: satisfying.get(name) ?? "", violatingTrace: violating.get(name) ?? "" };
}

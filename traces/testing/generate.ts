/**
 * The generated files of `traces/`. After a change to `trace.ohm` or the vocabulary, rewrite them:
 *
 *     deno run --allow-write traces/testing/generate.ts
 *
 * @module
 */
import * as ohm from "ohm-js";
import source from "../trace.ohm" with { type: "text" };
import { schemaText } from "../reference.ts";

/** The message of a test that finds a generated file out of date. */
export const OUT_OF_DATE = "out of date: deno run --allow-write traces/testing/generate.ts";

/** The text of `trace.ohm.recipe`: `trace.ohm` as compiled by Ohm. */
export function recipeText(): string {
  const grammar = ohm.grammar(source.replace(/^ *\/\/.*\n/gm, ""));
  return `${(grammar as ohm.Grammar & { toRecipe(): string }).toRecipe()}\n`;
}

if (import.meta.main) {
  Deno.writeTextFileSync(new URL("../trace.ohm.recipe", import.meta.url), recipeText());
  Deno.writeTextFileSync(new URL("../trace.schema.json", import.meta.url), schemaText());
}

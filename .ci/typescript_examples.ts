/**
 * The TypeScript examples of the pages. Deno itself finds the blocks that are fenced with `ts`. A block
 * with `ts ignore` is a test, and becomes a file, because tests cannot be registered inside a test.
 *
 * @module
 */
import { codeBlocks, pages } from "./console_blocks.ts";
import { ROOT } from "./text_rules.ts";

const blocksOf = (text: string, fence: string) =>
  codeBlocks(text).filter(({ words }) => words.join(" ") === fence);

/** The pages that have examples for `deno test --doc`. */
export const pagesWithExamples: readonly string[] = pages
  .filter(({ text }) => blocksOf(text, "ts").length > 0).map(({ path }) => path);

/** Writes each example test to a file at the top of the repository, until the result is disposed. */
export function writeExampleTests(): Disposable & { readonly files: readonly string[] } {
  const files = pages.flatMap(({ text }) => blocksOf(text, "ts ignore")).map(({ lines }) => {
    const file = Deno.makeTempFileSync({ dir: ROOT.pathname, suffix: "_test.ts" });
    Deno.writeTextFileSync(file, lines.join("\n"));
    return file;
  });
  return { files, [Symbol.dispose]: () => files.forEach((file) => Deno.removeSync(file)) };
}

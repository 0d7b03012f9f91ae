/**
 * Prints a JSON array with the hash of the code of each file on the command line. The hash covers
 * the syntax tree, so comments and layout do not affect it. This program uses Stryker's parser,
 * Babel, and so runs with `stryker.lock`.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import process from "node:process";

const PARSER = "npm:@babel/parser@8.1.9";

/** The fields of a Babel node that describe layout: positions, quotes, parentheses and commas. */
const LAYOUT = new Set(["start", "end", "loc", "extra"]);

function withoutLayout(key: string, value: unknown): unknown {
  if (LAYOUT.has(key)) return undefined;
  return typeof value === "bigint" ? `${value}` : value;
}

const { parse } = await import(PARSER);
const options = { sourceType: "module", plugins: ["typescript"], attachComment: false };
const hashes = process.argv.slice(2).map((file) => {
  const { program } = parse(readFileSync(file, "utf8"), options);
  const tree = JSON.stringify(program, withoutLayout);
  return createHash("sha256").update(tree).digest("hex").slice(0, 12);
});
console.log(JSON.stringify(hashes));

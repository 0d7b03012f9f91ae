import { assertEquals, assertNotEquals } from "@std/assert";
import { writeFileSync } from "node:fs";
import { temporaryFolder } from "../runtime/file_system.ts";
import { codeHashes } from "../mutation/instrument.ts";

Deno.test("the hash of a model file covers its code, but not its comments or layout", async () => {
  await using folder = await temporaryFolder();
  const files = [
    `const a = [1n < b, "// x"];`,
    `/** A comment. */\nconst a = [\n  (1n < b), // Another comment.\n  '// x',\n]\n`,
    `const a = [1n <= b, "// x"];`,
    `const a = [2n < b, "// x"];`,
    `const a = [1n < b, "// y"];`,
  ].map((code, i) => {
    writeFileSync(`${folder.path}/${i}.ts`, code);
    return `${folder.path}/${i}.ts`;
  });
  const [original, reformatted, ...changed] = (await codeHashes(files)).values();
  assertEquals(reformatted, original);
  for (const hash of changed) assertNotEquals(hash, original);
});

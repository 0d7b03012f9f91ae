import { assertEquals } from "@std/assert";
import { checkTrace } from "../../conformance/check/check_trace.ts";
import { currentPages } from "./reference.ts";

Deno.test("the generated documentation is up to date (run `deno task docs` otherwise)", async () => {
  for (const [path, text] of await currentPages()) {
    assertEquals(await Deno.readTextFile(new URL(`../../${path}`, import.meta.url)), text, path);
  }
});

for (const language of ["trace", "jsonl"]) {
  Deno.test(`the first ${language} example in traces/README.md violates no invariant`, async () => {
    const text = await Deno.readTextFile(new URL("../../traces/README.md", import.meta.url));
    const [, trace] = new RegExp(`\`\`\`${language}\\n([^]*?)\`\`\``).exec(text)!;
    assertEquals((await checkTrace(trace!)).verdict, "holds");
  });
}

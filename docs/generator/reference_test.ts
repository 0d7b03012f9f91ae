import { assert, assertEquals } from "@std/assert";
import { checkTrace } from "../../conformance/check/check_trace.ts";
import { currentPages, withCurrentDiagrams } from "./reference.ts";

Deno.test("the generated documentation is up to date (run `deno task docs` otherwise)", async () => {
  for (const [path, text] of await currentPages()) {
    assertEquals(await Deno.readTextFile(new URL(`../../${path}`, import.meta.url)), text, path);
  }
});

Deno.test("generating the documentation redraws a sequence diagram that is out of date", () => {
  const old = "<!-- diagram tiny/volume.creates -->\n\nold\n\n<!-- /diagram -->";
  assert(withCurrentDiagrams(old).includes("p1 has 3 segments"));
});

for (const language of ["trace", "jsonl"]) {
  Deno.test(`the first ${language} example in traces/README.md violates no invariant`, async () => {
    const text = await Deno.readTextFile(new URL("../../traces/README.md", import.meta.url));
    const [, trace] = new RegExp(`\`\`\`${language}\\n([^]*?)\`\`\``).exec(text)!;
    assertEquals((await checkTrace(trace!)).verdict, "holds");
  });
}

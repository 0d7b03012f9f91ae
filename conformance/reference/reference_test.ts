import { assert, assertEquals } from "@std/assert";
import { checkTrace } from "../check/check_trace.ts";
import { currentPages, withCurrentDiagrams } from "./reference.ts";

Deno.test("generated pages and parts of pages are current (else: deno task docs)", async () => {
  for (const [path, text] of await currentPages()) {
    assertEquals(await Deno.readTextFile(new URL(`../../${path}`, import.meta.url)), text, path);
  }
});

Deno.test("a diagram that is out of date is drawn again", () => {
  const old = "<!-- diagram tiny/volume.creates -->\n\nold\n\n<!-- /diagram -->";
  assert(withCurrentDiagrams(old).includes("p1 has 3 segments"));
});

for (const language of ["trace", "jsonl"]) {
  Deno.test(`the first ${language} that a reader of traces/ meets violates nothing`, async () => {
    const text = await Deno.readTextFile(new URL("../../traces/README.md", import.meta.url));
    const [, trace] = new RegExp(`\`\`\`${language}\\n([^]*?)\`\`\``).exec(text)!;
    assertEquals((await checkTrace(trace!)).verdict, "holds");
  });
}

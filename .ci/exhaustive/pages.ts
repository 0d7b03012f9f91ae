import { assert, assertEquals } from "@std/assert";
import { checkTrace } from "../../package/judge.ts";
import { assertRunsAsShown, codeBlocks, consoleBlocks, pages, runDeno } from "../console_blocks.ts";
import { ROOT } from "../text_rules.ts";

for (const { path, text } of pages) {
  for (const block of consoleBlocks(text).filter(({ slow }) => slow)) {
    Deno.test(`${path}:${block.at} shows what its slow commands print`, async () => {
      await assertRunsAsShown(block);
    });
  }
}

Deno.test("every TypeScript example runs", async () => {
  const examples = pages.filter(({ text }) =>
    codeBlocks(text).some(({ words }) => words.join(" ") === "ts")
  );
  if (examples.length === 0) return;
  const paths = examples.map(({ path }) => path);
  const { status, out, err } = await runDeno(["test", "--doc", "--allow-read", ...paths]);
  assertEquals(status, 0, out + err);
});

// An example that registers tests of its own cannot run inside one: it is a test file.
Deno.test("every example of a test passes", async () => {
  const examples = pages.flatMap(({ text }) =>
    codeBlocks(text).filter(({ words }) => words.join(" ") === "ts ignore")
  );
  assert(examples.length > 0);
  // One run for all: each run checks the types of the whole library.
  const files = examples.map(() =>
    Deno.makeTempFileSync({ dir: ROOT.pathname, suffix: "_test.ts" })
  );
  try {
    examples.forEach(({ lines }, nth) => Deno.writeTextFileSync(files[nth]!, lines.join("\n")));
    const { status, out, err } = await runDeno(["test", "--allow-read", ...files]);
    assertEquals(status, 0, out + err);
    assertEquals(out.match(/^running [1-9]/gm)?.length, files.length, out);
  } finally {
    for (const file of files) Deno.removeSync(file);
  }
});

Deno.test("the converter of the first tutorial prints a trace that holds", async () => {
  const { text } = pages.find(({ path }) => path === "docs/judge_your_first_log.md")!;
  const { lines } = codeBlocks(text).find(({ words }) => words.join(" ") === "ts")!;
  const { out } = await runDeno(["eval", lines.join("\n")]);
  assertEquals((await checkTrace(out, { only: ["D1"] })).verdict, "holds");
});

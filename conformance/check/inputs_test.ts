import { assertEquals, assertRejects } from "@std/assert";
import { UsageError } from "../cli/command.ts";
import { capturedIo } from "../cli/terminal.ts";
import { findTraces } from "./inputs.ts";

const root = new URL("../..", import.meta.url).pathname.replace(/\/$/, "");
const names = async (...paths: string[]) =>
  (await findTraces(paths, capturedIo().io)).map(({ name }) => name);

Deno.test("the search for traces in a folder is recursive and sorted, and skips other files", async () => {
  const found = await names(`${root}/conformance/cli/testdata/folder`);
  assertEquals(
    found.map((name) => name.slice(`${root}/conformance/cli/testdata/folder/`.length)),
    ["a.trace", "deeper/b.jsonl", "z.trace"],
  );
});

Deno.test("a trace that is named on the command line may have any extension, and is checked once", async () => {
  const readme = `${root}/conformance/cli/testdata/folder/README.md`;
  assertEquals(await names(readme, readme), [readme]);
});

Deno.test("the search for traces rejects a missing path and a folder without traces", async () => {
  await assertRejects(() => names("no/such.trace"), UsageError, "there is no file no/such.trace");
  await assertRejects(() => names(`${root}/.ci/std-assert`), UsageError, "holds no trace");
});

Deno.test("the file name `-` on the command line means that the trace is read from standard input", async () => {
  const [source] = await findTraces(["-"], capturedIo({ stdin: "end\n" }).io);
  assertEquals(source!.name, "standard input");
  assertEquals(await new Response(await source!.open()).text(), "end\n");
});

Deno.test("the search for traces in a folder names a broken symbolic link in its error", async () => {
  const folder = await Deno.makeTempDir();
  try {
    await Deno.symlink(`${folder}/gone`, `${folder}/a.trace`);
    await assertRejects(() => names(folder), UsageError, `there is no file ${folder}/a.trace`);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { it } from "@std/testing/bdd";
import { inTempFolder } from "../cli/testing/commands.ts";
import { importFile } from "./user_module.ts";

const CLI = new URL("../cli.ts", import.meta.url).pathname;
const TRACE = "traces/conforming/first_commit.trace";

/** Runs `check --json --invariants` in a process of its own, with a module of this source. */
async function checkWith(folder: string, source: string): Promise<Deno.CommandOutput> {
  const file = `${folder}/mine.js`;
  await Deno.writeTextFile(file, source);
  const args = ["run", "--allow-read", CLI, "check", TRACE, "--json", "--invariants", file];
  return await new Deno.Command(Deno.execPath(), { args }).output();
}

it("prints and late errors from a user's file of custom invariants do not change the report of `check`", () =>
  inTempFolder(async (folder) => {
    const { code, stdout, stderr } = await checkWith(
      folder,
      `export * from "${import.meta.resolve("../../docs/examples/own_invariants.ts")}";
      console.table(["hello"]); process.stdout.write("hello");
      setInterval(() => { throw new Error("late"); }, 1); Promise.reject(new Error("lost"));
      await new Promise((resolve) => setTimeout(resolve, 5));`,
    );
    assertEquals([code, (await new Response(stdout).json()).verdict], [0, "holds"]);
    assertStringIncludes(await new Response(stderr).text(), "has failed: late");
  }));

it("`check` exits with 3 if a user's file of custom invariants calls exit(0) while it loads", () =>
  inTempFolder(async (folder) => assertEquals((await checkWith(folder, "Deno.exit(0)")).code, 3)));

it("the import of a user's module times out if its top-level await takes too long", () =>
  inTempFolder(async (folder) => {
    await Deno.writeTextFile(`${folder}/mine.js`, "await new Promise((go) => setTimeout(go, 50));");
    await assertRejects(() => importFile(`${folder}/mine.js`, 0.01), Error, "still loading");
  }));

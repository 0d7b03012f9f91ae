/**
 * Runs the how-tos for real servers end to end. A page's shell blocks run in an empty folder, then
 * its console blocks run on the resulting logs instead of the shipped logs. Blocks marked `live`
 * record into an empty folder instead of `recordings/`.
 */
import { assertEquals } from "@std/assert";
import { inTempFolder } from "../conformance/cli/testing/commands.ts";
import {
  assertRunsAsShown,
  codeBlocks,
  type ConsoleBlock,
  consoleBlocks,
  pages,
  sectionOf,
} from "./console_blocks.ts";
import { ROOT } from "./text_rules.ts";

const IMPORT_PAGE = "docs/check_any_log.md";

/** For each section of that page on a real server, the folder with its mapping and its shipped logs. */
const SECTIONS = {
  Redis: "docs/examples/redis/",
  ZooKeeper: "docs/examples/zookeeper_ensemble/",
};

for (const [section, examples] of Object.entries(SECTIONS)) {
  Deno.test(`the steps for ${section} in ${IMPORT_PAGE} work with a live server`, () =>
    follow(section, examples));
}

Deno.test("the steps of the tutorial docs/cluster.md work with psql", async () => {
  const { text } = pages.find(({ path }) => path === "docs/cluster.md")!;
  // The page's commands are typed in the clone, and this test must not write there. A task
  // would otherwise inherit the folder from the task that runs this test.
  const task = `deno() { INIT_CWD=$PWD command "${Deno.execPath()}" task -q --config "${
    new URL("deno.json", ROOT).pathname
  }" "\${@:2}"; }`;
  const blocks = codeBlocks(text).filter(({ words }) => words[0] === "sh");
  const lastCheck = { lines: ["test -s data/secret"] };
  await inTempFolder((folder) => runShell([{ lines: [task] }, ...blocks, lastCheck], folder));
});

for (const { path, text } of pages) {
  const blocks = consoleBlocks(text).filter(({ live }) => live);
  if (blocks.length === 0) continue;
  Deno.test(`the commands in ${path} record a trace from a live server, with the output that the page shows`, async () => {
    await inTempFolder((folder) => runConsole(blocks, "recordings/", folder));
  });
}

async function follow(section: string, examples: string): Promise<void> {
  const text = sectionOf(pages.find(({ path }) => path === IMPORT_PAGE)!.text, section);
  await inTempFolder(async (folder) => {
    await runShell(codeBlocks(text).filter(({ words }) => words[0] === "sh"), folder);
    await Deno.copyFile(new URL(`${examples}mapping.sql`, ROOT), `${folder}/mapping.sql`);
    await runConsole(consoleBlocks(text), examples, folder);
  });
}

/** Runs console blocks, with the path `shown` in their commands replaced by `folder`. */
async function runConsole(blocks: ConsoleBlock[], shown: string, folder: string): Promise<void> {
  for (const block of blocks) {
    const commands = block.commands.map((command) => ({
      ...command,
      line: command.line.replaceAll(shown, `${folder}/`),
    }));
    await assertRunsAsShown({ ...block, commands });
  }
}

/** Runs the blocks one after the other in one shell; servers that they leave running are killed. */
async function runShell(
  blocks: readonly { readonly lines: readonly string[] }[],
  cwd: string,
): Promise<void> {
  const script = [
    "trap 'kill -9 $(jobs -p) || true; wait' EXIT",
    ...blocks.flatMap(({ lines }) => lines),
  ].join("\n");
  const args = ["180", "bash", "-e", "-c", script];
  const { code, stdout, stderr } = await new Deno.Command("timeout", { args, cwd }).output();
  const [out, err] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
  assertEquals(code, 0, `${out}${err}`);
}

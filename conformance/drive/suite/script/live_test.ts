/** Tests the scripts that `drive` writes for failures, in a folder without Redoubt. Needs root. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { cpSync, readFileSync, rmSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { temporaryFolder } from "../../../cli/file_system.ts";
import { runCli } from "../../../cli/testing/commands.ts";

const pathOf = (file: string) => fileURLToPath(new URL(file, import.meta.url));

/** Fails a store, and copies the folder of its script. Returns the text of its report. */
async function copyScript(store: string, scenario: string, copy: string): Promise<string> {
  await using out = await temporaryFolder();
  const options = ["--only", scenario, "--shrink", "0", "--fail-fast", "--out", out.path, "--json"];
  const { code, out: json, err } = await runCli("drive", store, ...options);
  assertEquals(code, 1, err);
  const [{ folder }] = JSON.parse(json).scenarios;
  cpSync(`${folder}/reproduce`, copy, { recursive: true });
  return readFileSync(`${folder}/report.md`, "utf8");
}

async function runScript(cwd: string, env: Record<string, string> = {}) {
  const args = ["run", "-A", "--no-config", "reproduce.mjs"];
  const { code, stderr } = await new Deno.Command(Deno.execPath(), { args, cwd, env }).output();
  return { code, errors: new TextDecoder().decode(stderr) };
}

for (const name of ["library", "sqlLibrary", "server", "sqlServer"]) {
  Deno.test(`the script for a ${name} that loses commits in a kill exits with 1, and with 0 after the fix`, async () => {
    await using copy = await temporaryFolder();
    const store = `${pathOf("testing/stores.ts")}#${name}`;
    const report = await copyScript(store, "all-nodes-crash", copy.path);
    assertStringIncludes(report, "deno run -A reproduce/reproduce.mjs");
    assertStringIncludes(report, "own copy of the store's file, `reproduce/store/stores.ts`");
    const { code, errors } = await runScript(copy.path);
    assertMatch(errors, /The bug: key \d+ of v1 should have/);
    assertEquals(code, 1);
    assertEquals(await runScript(copy.path, { FIXED: "1" }), { code: 0, errors: "" });
  });
}

Deno.test("the script for a crash state opens the files that the crash has left", async () => {
  await using copy = await temporaryFolder();
  const store = `${pathOf("../../host/testing/log_file.ts")}#unsynced-log`;
  assertMatch(await copyScript(store, "crash-states-sample", copy.path), /was not synced/);
  assertMatch((await runScript(copy.path)).errors, /The bug: key \d+ of v1 should have/);
});

Deno.test("the script for a failed call repeats it with strace, and exits with 0 after the fix", async () => {
  await using copy = await temporaryFolder();
  const report = await copyScript(
    `${pathOf("../../host/testing/log_file.ts")}#unreadable-log-is-empty`,
    "failed-calls-sample",
    copy.path,
  );
  assertMatch(report, /during recovery, \w+\(log\) failed once with EIO[^]*only ENOENT means/);
  const { code, errors } = await runScript(copy.path);
  assertMatch(errors, /With strace -e inject=\w+:error=EIO[^]*The bug: key \d+ of v1/);
  assertEquals([code, (await runScript(copy.path, { FIXED: "1" })).code], [1, 0]);
});

Deno.test("a script exits with 2, and not with 1, if its store does not load", async () => {
  await using copy = await temporaryFolder();
  await copyScript(`${pathOf("testing/stores.ts")}#library`, "all-nodes-crash", copy.path);
  rmSync(`${copy.path}/store`, { recursive: true });
  const { code, errors } = await runScript(copy.path);
  assertEquals(code, 2);
  assertStringIncludes(errors, "The store does not load");
});

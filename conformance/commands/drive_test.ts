import { assertEquals, assertMatch } from "@std/assert";
import { inTempFolder, runCli } from "../testing/commands.ts";

Deno.test("fault injection on the simulated cluster passes the scenario in which an AZ goes down", async () => {
  const { code, out, err } = await runCli("drive", "model", "--only", "az-down");
  assertEquals([code, err], [0, ""]);
  assertMatch(out, /^ {2}passed +az-down +\d+ commits$/m);
});

Deno.test("the fault injector writes its JSON and JUnit reports even if the adapter does not start", () =>
  inTempFolder(async (folder) => {
    const args = ["--json", "--junit", `${folder}/junit.xml`, "--only", "az-down"];
    const { code, out } = await runCli("drive", ...args, "--", "sh", "-c", "exit 7");
    const { verdict, error, notRun } = JSON.parse(out);
    assertEquals([code, verdict, notRun], [3, "error", ["az-down"]]);
    assertMatch(error, /exit code 7/);
    assertMatch(Deno.readTextFileSync(`${folder}/junit.xml`), /<error [^>]*exit code 7/);
  }));

Deno.test("the fault injector shows an adapter's error output without its colour codes", async () => {
  const script = String.raw`printf '\033[31merror\033[0m: no module' >&2; exit 1`;
  assertMatch((await runCli("drive", "--", "sh", "-c", script)).err, /^ +error: no module$/m);
});

Deno.test("`--expect` rejects a line that is no chain of faults, and names the line", () =>
  inTempFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/expected`, "# known bugs\naz-down\n");
    const { code, err } = await runCli("drive", "model", "--expect", `${folder}/expected`);
    assertEquals(code, 3);
    assertMatch(err, /expected:2: expected a line such as "loss after /);
  }));

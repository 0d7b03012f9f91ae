import { assertEquals, assertMatch } from "@std/assert";
import { runCli } from "../testing/commands.ts";

Deno.test("`drive model` passes the scenario in which an AZ goes down, and exits with 0", async () => {
  const { code, out, err } = await runCli("drive", "model", "--only", "az-down");
  assertEquals([code, err], [0, ""]);
  assertMatch(out, /^ {2}passed +az-down +\d+ commits$/m);
});

import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { runCli } from "../testing/commands.ts";

Deno.test("`simulate full` reports its steps, commits and faults, and exits with 0", async () => {
  const { code, out, err } = await runCli("simulate", "full", "--steps", "1000");
  assertEquals([code, err], [0, ""]);
  assertMatch(out, /Run +seed 1, [\d,]+ steps and \d+ commits/);
  assertMatch(out, /Injected +drop \d+, duplicate \d+/);
  assertStringIncludes(out, "No invariant and no rule of the proof was violated");
});

import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { runCli } from "../../cli/testing/commands.ts";

Deno.test("`simulate full` reports its steps, commits and faults, and exits with 0", async () => {
  const { code, out, err } = await runCli("simulate", "full", "--steps", "1000");
  assertEquals([code, err], [0, ""]);
  assertMatch(out, /Run +seed 1, [\d,]+ steps and \d+ commits/);
  assertMatch(out, /Injected +drop \d+, duplicate \d+/);
  assertStringIncludes(out, "No invariant and no rule of the proof was violated");
});

Deno.test("`simulate` counts the transitions of each machine, and names the others only with --json", async () => {
  const args = ["simulate", "full", "--steps", "100"];
  const row = /Charts +transitions taken:(\s+\w+\s+\d+\/\d+,?)+\n +Rules/;
  assertMatch((await runCli(...args)).out, row);
  const { neverTaken } = JSON.parse((await runCli(...args, "--json")).out);
  assert(neverTaken.writer.length > 0);
});

Deno.test("`simulate --only` checks no other invariant and no rule of the proof, and claims no more", async () => {
  const args = ["simulate", "full", "--steps", "100", "--only", "C1"];
  const { code, out } = await runCli(...args);
  assertEquals(code, 0);
  assertStringIncludes(out, "No selected invariant (C1) was violated.");
  assertEquals(out.match(/Rules|proof/), null);
  const { checks, ruleChecks } = JSON.parse((await runCli(...args, "--json")).out);
  assertEquals(Object.keys(checks), ["C1"]);
  assertEquals(Object.values(ruleChecks).filter(Boolean), []);
});

Deno.test("`simulate --only` rejects a name that is no invariant with exit code 3", async () => {
  const { code, err } = await runCli("simulate", "--swarm", "--only", "C99");
  assertEquals(code, 3);
  assertStringIncludes(err, "there is no invariant C99");
});

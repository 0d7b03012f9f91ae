import { assert, assertEquals, assertMatch } from "@std/assert";
import { runCli } from "../cli/testing/commands.ts";

Deno.test("`explore --out -` prints an HTML page that opens at the given scope", async () => {
  const { code, out } = await runCli("explore", "two-groups", "--out", "-");
  assertEquals(code, 0);
  assertMatch(out, /^<!doctype html>/);
  assert(out.includes('"start":"two-groups/"'));
});

import { assertEquals, assertMatch } from "@std/assert";
import { runCli } from "../../cli/testing/commands.ts";

Deno.test("`prove` exits with 2 and claims no theorem if the solver runs out of time", async () => {
  const { code, out } = await runCli("prove", "--seconds", "0.001");
  assertEquals([code, out.includes("Theorems")], [2, false]);
  assertMatch(out, /unknown +step[^]*Nothing is proved/);
});

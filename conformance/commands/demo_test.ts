import { assertEquals } from "@std/assert";
import { runCli } from "../testing/commands.ts";

Deno.test("the `demo` command runs its four steps, explains one invariant violation, and exits with 0", async () => {
  const { code, out } = await runCli("demo");
  assertEquals(code, 0);
  assertEquals(out.match(/^--- \d|^VIOLATED/gm), ["--- 1", "--- 2", "--- 3", "VIOLATED", "--- 4"]);
});

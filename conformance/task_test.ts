import { assertEquals, assertStringIncludes } from "@std/assert";

Deno.test("a task that is started in a subfolder reads paths relative to that folder, and prints no warning", async () => {
  // A nested task would inherit INIT_CWD from the task that runs this test.
  const { INIT_CWD: _, ...env } = Deno.env.toObject();
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["task", "--quiet", "check", "first_commit.trace"],
    cwd: new URL("../traces/conforming/", import.meta.url),
    env,
    clearEnv: true,
  }).output();
  const decoder = new TextDecoder();
  assertEquals([code, decoder.decode(stderr)], [0, ""]);
  assertStringIncludes(decoder.decode(stdout), "No invariant is violated.");
});

import { assertEquals, assertStringIncludes } from "@std/assert";
import { inTempFolder, runCli } from "../cli/testing/commands.ts";

Deno.test("`check` exits with 0 for a trace that violates no invariant", async () => {
  const { code, out, err } = await runCli("check", "docs/examples/first.trace");
  assertEquals([code, err], [0, ""]);
  assertStringIncludes(out, "No invariant is violated.");
});

Deno.test("`check --junit` prints a violation, also writes it as JUnit XML, and exits with 1", () =>
  inTempFolder(async (folder) => {
    const trace = "conformance/cli/testdata/acked_at_three.trace";
    const { code, out } = await runCli("check", trace, "--only=C2", "--junit", `${folder}/a/b.xml`);
    assertEquals(code, 1);
    assertStringIncludes(out, "VIOLATED  ack-leaves-no-lower-record-behind (C2)");
    assertStringIncludes(await Deno.readTextFile(`${folder}/a/b.xml`), 'failures="1"');
  }));

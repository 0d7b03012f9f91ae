import { assert, assertEquals, assertMatch } from "@std/assert";
import { inTempFolder, runCli } from "../cli/testing/commands.ts";

Deno.test("`verify` summarizes a scope without violations in a few lines, and exits with 0", async () => {
  const { code, out, err } = await runCli("verify", "tiny");
  assertEquals([code, err], [0, ""]);
  assertMatch(out, /holds +\d+ invariants, [\d,]+ checks\n/);
  assertMatch(out, /Every state within these bounds was reached, and no invariant is violated/);
  assert(out.split("\n").length <= 15, out);
  const { out: both } = await runCli("verify", "tiny", "mtr");
  assertMatch(both, /^holds +tiny +210 states +1,706 steps\nholds +mtr +429 states/);
});

Deno.test("`verify --mutant` explains the violation once, with its path, and exits with 1", () =>
  inTempFolder(async (folder) => {
    const file = `${folder}/found.trace`;
    const { code, out } = await runCli("verify", "--mutant", "lal-ignored", "--out", file);
    assertEquals([code, out.match(/VIOLATED/g)?.length], [1, 1]);
    assertMatch(
      out,
      /\(L6\)\n[^]+found.trace:\d+\n[^]+Path +\d steps: [^]+Replay +deno task verify/,
    );
  }));

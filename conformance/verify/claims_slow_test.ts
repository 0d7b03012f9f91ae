import { assertEquals, assertStringIncludes } from "@std/assert";
import { recordedClaims } from "../../spec/trial.ts";
import { EXIT } from "../cli/command.ts";
import { runCli } from "../cli/testing/commands.ts";

Deno.test("the `claims` command explains why a published claim about Aurora is false, and how to replay it", async () => {
  const { code, out } = await runCli("claims", "1-7");
  assertEquals(code, EXIT.holds);
  assertStringIncludes(out, "FALSE  1-7");
  assertStringIncludes(out, "Only a2, c1 and c2 are up");
  assertStringIncludes(out, "explore 1-7");
  const again = await runCli("verify", "--replay", /--replay (\S+)/.exec(out)![1]!);
  assertStringIncludes(again.out, "az-down az=B");
});

Deno.test("the `claims` command gives a claim about Aurora the same verdict alone as together with all others", async () => {
  const { out } = await runCli("claims", "0-13", "4-5", "--json");
  assertEquals(
    JSON.parse(out),
    recordedClaims.filter(({ id }) => ["0-13", "4-5"].includes(id)),
  );
});

Deno.test("`claims`, `compare` and `explore` exit with 3 for unknown claims and wrong arguments", async () => {
  for (
    const [args, message] of [
      [["claims", "1-99"], "there is no claim 1-99; the claims are\n    0-1 to 0-16, 1-1 to 1-13"],
      [["claims", "1-7", "--ledger", "some.json"], "--ledger records all claims"],
      [["explore", "1-99"], "there is no claim 1-99"],
      [["claims", "blockchain"], "no claim speaks of blockchain"],
      [["compare", "aurora"], "compare takes all designs"],
    ] as const
  ) {
    const { code, err } = await runCli(...args);
    assertEquals(code, EXIT.unreadable);
    assertStringIncludes(err, message);
  }
});

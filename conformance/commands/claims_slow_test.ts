import { assertEquals, assertStringIncludes } from "@std/assert";
import { recordedClaims } from "../../spec/trial.ts";
import { EXIT } from "../cli/command.ts";
import { runCli } from "../testing/commands.ts";

Deno.test("a false claim is argued, is no violation, and its command plays the path", async () => {
  const { code, out } = await runCli("claims", "1-7");
  assertEquals(code, EXIT.holds);
  assertStringIncludes(out, "FALSE  1-7");
  assertStringIncludes(out, "Only a2, c1 and c2 are up");
  assertStringIncludes(out, "explore 1-7");
  const again = await runCli("verify", "--replay", /--replay (\S+)/.exec(out)![1]!);
  assertStringIncludes(again.out, "az-down az=B");
});

Deno.test("a claim gets the same verdict alone as in the whole trial", async () => {
  const { out } = await runCli("claims", "0-13", "4-5", "--json");
  assertEquals(
    JSON.parse(out),
    recordedClaims.filter(({ id }) => ["0-13", "4-5"].includes(id)),
  );
});

Deno.test("words find the claims that have them", async () => {
  const { out } = await runCli("claims", "Volume", "64");
  assertEquals([...out.matchAll(/^ {2}(\w-\d+) /gm)].map(([, id]) => id), ["4-5"]);
});

Deno.test("claims and compare refuse what they do not have", async () => {
  for (
    const [args, message] of [
      [["claims", "1-99"], "there is no claim 1-99; the claims are\n    0-1 to 0-16, 1-1 to 1-13"],
      [["claims", "1-7", "--ledger", "some.json"], "--ledger records all claims"],
      [["explore", "1-99"], "there is no claim 1-99"],
      [["compare", "--postgres", "--out", "some.svg"], "--out draws the models"],
      [["claims", "blockchain"], "no claim speaks of blockchain"],
      [["compare", "aurora"], "compare takes all designs"],
    ] as const
  ) {
    const { code, err } = await runCli(...args);
    assertEquals(code, EXIT.unreadable);
    assertStringIncludes(err, message);
  }
});

Deno.test("compare --out draws the chart of the reference, over an older one", async () => {
  const chart = await Deno.readTextFile(
    new URL("../../docs/reference/comparison.svg", import.meta.url),
  );
  const file = await Deno.makeTempFile({ suffix: ".svg" });
  try {
    await Deno.writeTextFile(file, chart.slice(0, 200));
    await runCli("compare", "--out", file);
    assertEquals(await Deno.readTextFile(file), chart);
  } finally {
    await Deno.remove(file);
  }
});

Deno.test("docs/surprising_claims.md states the recorded verdicts of its ten claims", async () => {
  const page = await Deno.readTextFile(new URL("../../docs/surprising_claims.md", import.meta.url));
  const told = [...page.matchAll(/^- `(\d-\d+)` .*\*\*(.+)\*\*/gm)].map(([, id, is]) => [id, is]);
  const found = told.map(([id]) => [id, recordedClaims.find((one) => one.id === id)?.verdict]);
  assertEquals([told.length, told], [10, found]);
});

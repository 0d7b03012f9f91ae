import { assertEquals } from "@std/assert";
import { recordedClaims } from "../../spec/trial.ts";
import { runCli } from "../cli/testing/commands.ts";

Deno.test("`claims WORD...` lists the published claims about Aurora that contain all the given words", async () => {
  const { code, out } = await runCli("claims", "Volume", "64");
  assertEquals([...out.matchAll(/^ {2}(\w-\d+) /gm)].map(([, id]) => id), ["4-5"]);
  assertEquals(code, 0);
});

Deno.test("the true/false verdicts on ten claims about Aurora in docs/refuted_designs.md match the saved results", async () => {
  const page = await Deno.readTextFile(
    new URL("../../docs/refuted_designs.md", import.meta.url),
  );
  const stated = [...page.matchAll(/^- `(\d-\d+)` .*\*\*(.+)\*\*/gm)].map(([, id, is]) => [id, is]);
  const found = stated.map(([id]) => [id, recordedClaims.find((one) => one.id === id)?.verdict]);
  assertEquals([stated.length, stated], [10, found]);
});

import { assertEquals, assertGreater, assertMatch } from "@std/assert";
import { obligations } from "../../../spec/proof/mod.ts";
import { runCli } from "../../cli/testing/commands.ts";
import { proofToJson } from "./report.ts";

Deno.test("`prove` exits with 2 and claims no theorem if the solver runs out of time", async () => {
  const { code, out } = await runCli("prove", "--seconds", "0.001");
  assertEquals([code, out.includes("Theorems")], [2, false]);
  assertMatch(out, /unknown +step[^]*Nothing is proved/);
});

Deno.test("the JSON of a finished proof names its theorems, and what is not proved", () => {
  const results = obligations().map((one) => ({ ...one, result: "proved" as const, seconds: 1 }));
  const { verdict, theorems, notProved } = proofToJson(results, "Z3");
  assertEquals([verdict, theorems[0]!.name], ["proved", "commit-survives-recovery"]);
  assertGreater(notProved.length, 0);
});

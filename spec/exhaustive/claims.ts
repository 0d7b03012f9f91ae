import { assertEquals } from "@std/assert";
import { allClaims, recordedClaims, trial } from "../trial.ts";

Deno.test("checking all published claims about Aurora gives the verdicts recorded in verdicts.json", () => {
  const hint = "it is recorded by deno task claims --ledger spec/claims/verdicts.json";
  assertEquals(trial(allClaims), recordedClaims, hint);
});

import { assertEquals } from "@std/assert";
import { allClaims, recordedClaims, trial } from "../trial.ts";

Deno.test("the trial of all claims finds what is on record", () => {
  const hint = "it is recorded by deno task claims --ledger spec/claims/verdicts.json";
  assertEquals(trial(allClaims), recordedClaims, hint);
});

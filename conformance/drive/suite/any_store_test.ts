import { assertGreater } from "@std/assert";
import { it } from "@std/testing/bdd";
import { checkCorrectStores } from "../testing/any_store.ts";

it("no correct store of a small sample makes `drive` crash, blame the adapter or accuse the store", async () => {
  const verdicts = await checkCorrectStores({ seed: 1, numRuns: 60 });
  assertGreater(verdicts.get("passed")!, 60);
});

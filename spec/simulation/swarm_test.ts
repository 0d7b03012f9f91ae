import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { mutantNamed } from "../mutants/catalogue.ts";
import { examples } from "../testing/runs.ts";
import { runSeed } from "./swarm.ts";

it("swarm testing finds no violation in the correct model", () => {
  for (let seed = 1; seed <= examples(15, 3); seed++) {
    assertEquals(runSeed(seed)!.failure, undefined, `seed ${seed}`);
  }
});

it("swarm testing finds a truncated commit if a recovery reads only one segment", () => {
  const { failure } = runSeed(6, { mutant: mutantNamed("recovery-from-one-copy") })!;
  assertEquals(failure?.property, "D1e");
});

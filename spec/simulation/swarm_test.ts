import { assert, assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { mutantNamed } from "../mutants/catalogue.ts";
import { examples } from "../testing/runs.ts";
import { runSeed } from "./swarm.ts";

it("random simulation with varied fault mixes (swarm testing) finds no violation in the correct model", () => {
  for (let seed = 1; seed <= examples(15, 3); seed++) {
    assertEquals(runSeed(seed)!.failure, undefined, `seed ${seed}`);
  }
});

it("random simulation finds a violation if crash recovery is broken to read only one storage copy", () => {
  const mutant = mutantNamed("recovery-from-one-copy");
  const seeds = Array.from({ length: 20 }, (_, nth) => nth + 1);
  assert(seeds.some((seed) => runSeed(seed, { mutant })?.failure));
});

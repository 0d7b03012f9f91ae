import { assert, assertEquals } from "@std/assert";
import * as fc from "fast-check";
import { randomWalk } from "../../model/checker/mod.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import { tieOfScope } from "./tie_of_scopes.ts";

Deno.test("the proof's rules give a step the same results, whichever runs they have checked before", async () => {
  // With this mutant, whether an actor's step breaks a rule depends on what other actors have decided.
  const tie = () => tieOfScope("recovery", mutantNamed("annulled-up-to-what-was-seen"));
  const all = () => true;
  const { system, properties: used } = tie();
  const choices = fc.array(fc.nat(), { minLength: 60, maxLength: 60 });
  let isBroken = false;
  for (const walk of await fc.sample(choices, { seed: 1, numRuns: 20 })) {
    const { properties: fresh } = tie();
    for (const step of randomWalk(system, walk)) {
      const results = fresh.onTransition(step, all, all);
      assertEquals(used.onTransition(step, all, all), results, step.move.name);
      isBroken ||= results.violation !== undefined;
    }
  }
  assert(isBroken, "no walk breaks a rule");
});

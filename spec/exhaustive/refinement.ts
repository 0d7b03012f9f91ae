import { assertGreater } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import fc from "fast-check";
import { randomWalk } from "../../checker/mod.ts";
import { scopes, systemOfScope } from "../scopes.ts";
import { assertEventsTellEachStep, quicklyRefined, scopesUpTo } from "../testing/searches.ts";
import { refinementCheck } from "../testing/view_dump.ts";

/** Two whole views are compared at each step, so larger scopes are only walked. */
const small = scopesUpTo(25_000);
const searched = small.filter((scope) => !quicklyRefined.includes(scope));

describe("the events of a step tell all that it changes", () => {
  for (const scope of searched) {
    it(`on every step of ${scope}`, () => assertEventsTellEachStep(scope));
  }

  for (const scope of Object.keys(scopes).filter((scope) => !small.includes(scope))) {
    it(`on random walks of ${scope}`, () => {
      const system = systemOfScope(scope);
      const assertRefines = refinementCheck(system);
      let steps = 0;
      const choices = fc.array(fc.nat(), { minLength: 40, maxLength: 40 });
      fc.assert(
        fc.property(choices, (choices) => {
          for (const transition of randomWalk(system, choices)) {
            assertRefines(transition);
            steps++;
          }
        }),
        { seed: 20171, numRuns: 30 },
      );
      assertGreater(steps, 500);
    });
  }
});

import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { mutants } from "../mutants.ts";
import { scopes, systemOfScope } from "../scopes.ts";
import { agreedAlarmsOnWalks } from "../testing/refinement.ts";

describe("a state and the trace that leads to it give the same findings", () => {
  for (const scope of Object.keys(scopes)) {
    it(`on random walks of ${scope}`, () => {
      assertEquals(agreedAlarmsOnWalks(systemOfScope(scope), 30), []);
    });
  }

  for (const mutant of mutants) {
    it(`on random walks of the mutant ${mutant.name}`, () => {
      agreedAlarmsOnWalks(systemOfScope(mutant.scope, mutant), 10);
    });
  }
});

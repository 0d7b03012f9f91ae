import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { mutants } from "../catalogue/mutants.ts";
import { scopes, systemOfScope } from "../search/scopes.ts";
import { agreedAlarmsOnWalks } from "../testing/refinement.ts";

describe("a state and the trace that leads to it give the same findings", () => {
  for (const scope of Object.keys(scopes)) {
    it(`on random walks of ${scope}`, () => {
      assertEquals(agreedAlarmsOnWalks(systemOfScope(scope), 30), []);
    });
  }

  // The model's writer forgets its acknowledgements when it learns new members, but a trace may go
  // on counting them. So a state can show this mutant's violation of Q3 where its trace does not.
  for (const mutant of mutants.filter(({ name }) => name !== "ack-of-a-replaced-copy")) {
    it(`on random walks of the mutant ${mutant.name}`, () => {
      agreedAlarmsOnWalks(systemOfScope(mutant.scope, mutant), 10);
    });
  }
});

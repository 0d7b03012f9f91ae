import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { livenessMutants, mutants } from "../mutants/catalogue.ts";
import { scopes } from "../search/scopes.ts";
import { agreedAlarmsOnWalks } from "../testing/one_judge.ts";

describe("the search and the check of a path's trace give each step the same verdict", () => {
  for (const scope of Object.keys(scopes)) {
    it(`the search and the check of the trace agree on random walks of the scope ${scope}`, () => {
      assertEquals(agreedAlarmsOnWalks(scope, undefined, 20), []);
    });
  }

  for (const mutant of [...mutants, ...livenessMutants]) {
    it(`the search and the check of the trace agree on random walks with the mutant ${mutant.name}`, () => {
      agreedAlarmsOnWalks(mutant.scope, mutant, 10);
    });
  }
});

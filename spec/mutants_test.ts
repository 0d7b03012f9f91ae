import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { counterexampleLengths, livenessMutants, mutants } from "./mutants.ts";
import { checkableInvariants } from "./properties.ts";
import { assertMutantIsCaught, quickMutants } from "./testing/searches.ts";

const all = [...mutants, ...livenessMutants];

describe("mutants", () => {
  for (const mutant of quickMutants) {
    it(`${mutant.name} is caught by ${mutant.caughtBy}, in the model and in its trace`, () => {
      assertMutantIsCaught(mutant);
    });
  }

  it("cover every invariant that the model can be asked", () => {
    const by = new Set(mutants.map(({ caughtBy }) => caughtBy));
    assertEquals(checkableInvariants.map(({ code }) => code).filter((code) => !by.has(code)), []);
  });

  it("are those of the catalogue of which there are machines, but for one", () => {
    const numbers = new Set(all.map(({ number }) => number));
    const missing = Array.from({ length: 106 }, (_, at) => at + 1).filter((no) => !numbers.has(no));
    // 26: no one rule makes it, `fenced_test.ts` needs four.
    assertEquals(missing, [26]);
  });

  it("have names of their own, and each a number of steps on record", () => {
    const names = all.map(({ name }) => name);
    assertEquals(new Set(names).size, names.length);
    const hint = "they are recorded by deno task mutants --ledger spec/caught.json";
    assertEquals(Object.keys(counterexampleLengths).sort(), names.sort(), hint);
  });
});

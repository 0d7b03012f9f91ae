import { assert, assertEquals } from "@std/assert";
import { instrument } from "../mutation/instrument.ts";

/** The files to mutate: rules, plans and move generation. The invariants do not call this code. */
const FILES = [
  "model/writer/writer.ts",
  "model/recovery/recovery_moves.ts",
  "model/growth/geometry.ts",
];
const SCOPES = ["growth", "recovery-collected-twice"];

Deno.test("the shared search kills the mutants that a search of their own kills", async () => {
  await using copy = await instrument(FILES);
  const searches: typeof import("../mutation/testing/plain_search.ts") = await import(
    `file://${copy.path}/conformance/mutation/testing/plain_search.ts`
  );
  const seen = new Set<string>();
  for (const run of searches.mutationScopes.filter(({ scope }) => SCOPES.includes(scope))) {
    const mutants = [...searches.reachedIn(run)].filter((number) => number % 3 === 0);
    for (const [number, outcome] of searches.runModelMutants(mutants, undefined, [run])) {
      const { name } = copy.mutants[number]!;
      const plain = searches.plainOutcome(number, run);
      assertEquals(outcome.kind === "killed", plain === "killed", name);
      seen.add(`${outcome.kind}: ${plain}`);
      if (outcome.kind !== "killed" || outcome.path === undefined) continue;
      assert(searches.violatedBy(number, run.scope, outcome.path).includes(outcome.by), name);
      seen.add("replayed");
    }
  }
  for (const one of ["replayed", "equivalent: same counts", "survived: other counts"]) {
    assert(seen.has(one), one);
  }
});

Deno.test("a mutant of the data in a rule is searched, though no call runs it", async () => {
  await using copy = await instrument(["model/neighbours/global.ts"]);
  const searches: typeof import("../mutation/testing/plain_search.ts") = await import(
    `file://${copy.path}/conformance/mutation/testing/plain_search.ts`
  );
  // This mutant makes `showSwitchover` record a takeover that is not `planned`.
  const { number } = copy.mutants.find(({ name }) => name.endsWith(":region:1"))!;
  const runs = searches.mutationScopes.filter(({ scope }) => scope === "global");
  const [outcome] = searches.runModelMutants([number], undefined, runs);
  assertEquals(outcome![1].kind, "killed");
});

import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type EventOf, locate, parse } from "../../traces/mod.ts";
import { allInvariants, invariantsFor } from "../../spec/invariants/catalogue.ts";
import { examplesOf, fileNameOf, satisfying, violating } from "./testing/example_traces.ts";
import { unbreakable } from "../../spec/testing/one_line_changes.ts";
import { verdictsOn } from "../../spec/testing/verdicts.ts";

const verdictsOf = (trace: string) =>
  verdictsOn(trace, invariantsFor(parse(trace)[0] as EventOf<"trace">));

describe("every invariant has a unique name, a statement, a source and two example traces", () => {
  it("no two invariants share a name or a short ID", () => {
    assertEquals(new Set(allInvariants.map(({ id }) => id)).size, allInvariants.length);
    assertEquals(new Set(allInvariants.map(({ code }) => code)).size, allInvariants.length);
  });

  it("every invariant has one satisfying and one violating example trace, and there are no others", () => {
    const names = allInvariants.map(fileNameOf).sort();
    assertEquals([[...satisfying.keys()], [...violating.keys()]], [names, names]);
  });

  it("every invariant is described in one sentence and cites the source that it comes from", () => {
    for (const { code, id, statement, source } of allInvariants) {
      assert(
        /^[A-Z].*[^.]\.$/.test(statement) && !statement.includes(". "),
        `${code}: ${statement}`,
      );
      assert(source.trim() !== "", `${code} names no source`);
      assert(/^[a-z]+(-[a-z]+)*$/.test(id), id);
    }
  });
});

for (const invariant of allInvariants) {
  const name = `${invariant.id} (${invariant.code})`;
  const { validTrace, violatingTrace } = examplesOf(invariant);
  describe(`the invariant ${name} holds on its good example trace, and fails on its bad one`, () => {
    it(`the good example trace of the invariant ${name} satisfies it, and violates no other`, () => {
      const verdicts = verdictsOf(validTrace);
      assertEquals(verdicts.flatMap(({ found }) => found?.invariant.code ?? []), []);
      assertEquals(verdicts.find((one) => one.invariant === invariant)!.verdict, "holds");
    });

    it(`changing one line of its good example trace is enough to violate the invariant ${name}`, () => {
      assertEquals(unbreakable(parse(validTrace), [invariant]), []);
    });

    it(`the bad example trace of the invariant ${name} violates it on the last line, not earlier`, () => {
      const last = locate(violatingTrace).at(-1)!.line;
      const all = verdictsOf(violatingTrace).flatMap(({ found }) => found ?? []);
      assertEquals(all.filter(({ line }) => line < last).map((one) => one.invariant.code), []);
      const own = all.find((one) => one.invariant === invariant);
      assertEquals(own?.line, last);
      const { why, given, so, field } = own!.violation;
      assert(why.length > 0 && !why.endsWith("."), why);
      assert(given.length > 0 && so.length > 0, "the argument has no `given` or no `so`");
      if (field !== undefined) assert(field in own!.event, field);
    });
  });
}

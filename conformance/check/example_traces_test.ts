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
  it("no two invariants share a name or a code", () => {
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
  describe(`the invariant ${name} holds on its satisfying trace, and fails on its violating trace`, () => {
    it(`the invariant ${name} holds on its satisfying trace, which violates no other`, () => {
      const verdicts = verdictsOf(validTrace);
      assertEquals(verdicts.flatMap(({ found }) => found?.invariant.code ?? []), []);
      assertEquals(verdicts.find((one) => one.invariant === invariant)!.verdict, "holds");
    });

    it(`changing one line of its satisfying trace is enough to violate the invariant ${name}`, () => {
      assertEquals(unbreakable(parse(validTrace), [invariant]), []);
    });

    it(`the invariant ${name} fails on the last line of its violating trace, not earlier`, () => {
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

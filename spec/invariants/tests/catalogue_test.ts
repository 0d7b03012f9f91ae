import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type EventOf, locate, parse } from "../../../traces/mod.ts";
import { allInvariants, invariantsFor } from "../catalogue.ts";
import { examplesOf, fileNameOf, satisfying, violating } from "../../testing/examples.ts";
import { unbreakable } from "../../testing/one_line_changes.ts";
import { verdictsOn } from "../../testing/verdicts.ts";

const verdictsOf = (trace: string) =>
  verdictsOn(trace, invariantsFor(parse(trace)[0] as EventOf<"trace">));

describe("the catalogue of invariants", () => {
  it("has an id and a code of its own for each", () => {
    assertEquals(new Set(allInvariants.map(({ id }) => id)).size, allInvariants.length);
    assertEquals(new Set(allInvariants.map(({ code }) => code)).size, allInvariants.length);
  });

  it("has a satisfying and a violating trace for each, and no others", () => {
    const names = allInvariants.map(fileNameOf).sort();
    assertEquals([[...satisfying.keys()], [...violating.keys()]], [names, names]);
  });

  it("states each in one sentence with a source", () => {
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
  const { code, id } = invariant;
  const { validTrace, violatingTrace } = examplesOf(invariant);
  describe(`${code} ${id}`, () => {
    it("holds on its valid trace, which violates nothing", () => {
      const verdicts = verdictsOf(validTrace);
      assertEquals(verdicts.flatMap(({ found }) => found?.invariant.code ?? []), []);
      assertEquals(verdicts.find((one) => one.invariant === invariant)!.verdict, "holds");
    });

    it("is violated by a change of one line of that trace", () => {
      assertEquals(unbreakable(parse(validTrace), [invariant]), []);
    });

    it("is violated by the last line of the other trace, which violates nothing earlier", () => {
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

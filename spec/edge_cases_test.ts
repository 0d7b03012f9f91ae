import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { invariants } from "./invariants.ts";
import cases from "./testing/edge_cases.txt" with { type: "text" };
import { checkText } from "./testing/verdicts.ts";

/**
 * Short traces that tell an invariant from a generated mutant of it. Each begins with a comment:
 * the invariant, its verdict, the number of checks if it holds, and what the trace is about.
 */

describe("at the edge of an invariant", () => {
  for (const text of cases.split("\n\n")) {
    const [, title, code, expected] = /^# ((\w+) (.+?): .+)/.exec(text)!;
    it(title!, () => {
      const header = /^trace /m.test(text) ? "" : "trace version=1 clock=order\n";
      const asked = invariants.filter((invariant) => invariant.code === code);
      const { verdict, checks } = checkText(`${header}${text}\n`, asked).finish()[0]!;
      assertEquals(verdict === "holds" ? `holds ${checks}` : verdict, expected);
    });
  }
});

import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { checkTrace } from "./judge.ts";
import cases from "./testdata/verdicts.txt" with { type: "text" };

/**
 * Short traces of what real systems do, each judged by all invariants. The first comment says what
 * happens, the second gives verdicts: no other invariant may be violated. `# says:` is a part of
 * the report.
 */

describe("the verdicts where", () => {
  for (const text of cases.split("\n\n")) {
    const [, title, verdicts] = /^# (.+)\n# (.+)/.exec(text)!;
    const [, says = ""] = /^# says: (.+)/m.exec(text) ?? [];
    it(title!, async () => {
      const expected = Object.fromEntries(
        verdicts!.split("; ").flatMap((part) => {
          const [verdict, ...codes] = part.split(" ");
          return codes.map((code) => [code, verdict]);
        }),
      );
      const { invariants } = (await checkTrace(text.replaceAll(/^#.*\n/gm, "") + "\n")).files[0]!;
      const found = invariants.filter(({ code, violation }) => code in expected || violation);
      assertEquals(Object.fromEntries(found.map(({ code, verdict }) => [code, verdict])), expected);
      assertStringIncludes(JSON.stringify(found), says);
    });
  }
});

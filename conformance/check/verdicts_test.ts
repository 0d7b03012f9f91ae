import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { allInvariants } from "../../spec/mod.ts";
import { checkTrace } from "./check_trace.ts";
import cases from "../cli/testdata/verdicts.txt" with { type: "text" };

/**
 * Checks short traces of real systems' behaviour against all invariants. In each case, the first
 * comment describes the situation and the second lists the expected verdicts; no other invariant may be
 * violated or unknown. A `# says:` comment gives text that the report must contain.
 */

describe("the monitor reports exactly the expected violations in short hand-written traces", () => {
  for (const text of cases.split("\n\n")) {
    const [, title, verdicts] = /^# (.+)\n# (.+)/.exec(text)!;
    const [, says = ""] = /^# says: (.+)/m.exec(text) ?? [];
    const expected = Object.fromEntries(
      verdicts!.split("; ").flatMap((part) =>
        (part.match(/[A-Z]\d+[a-z]?/g) ?? []).map((code) => [code, part.split(" ")[0]])
      ),
    );
    const outcome = allInvariants.filter(({ code }) => code in expected)
      .map(({ id, code }) => `${id} as "${expected[code]}"`).join(", ");
    it(`the monitor reports ${outcome || "no violation"} in this situation: ${title}`, async () => {
      const { invariants, error } = (await checkTrace(`${text}\n`)).files[0]!;
      assertEquals(error, undefined);
      const found = invariants.filter(({ code, verdict }) =>
        code in expected || verdict === "violated" || verdict === "unknown"
      );
      assertEquals(Object.fromEntries(found.map(({ code, verdict }) => [code, verdict])), expected);
      assertStringIncludes(JSON.stringify(found), says);
    });
  }
});

import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { OLD_RECORDS, ONLY_OLD_RECORDS } from "./forgetting.ts";
import { invariants } from "./invariants.ts";
import cases from "./testing/edge_cases.txt" with { type: "text" };
import neighbourCases from "./testing/neighbour_cases.txt" with { type: "text" };
import { checkText } from "./testing/verdicts.ts";
import { View } from "./view.ts";

/**
 * Short traces that tell an invariant from a generated mutant of it. Each begins with a comment: the
 * invariant, its verdict, the number of checks if it holds or of violations if they are several, and
 * what the trace is about. `# says:` gives a part of the explanation or of its hint, and `# forgets` makes the view
 * treat a short trace as it does a long one. `# admits` marks a verdict that needed a forgotten record.
 */

describe("at the edge of an invariant", () => {
  for (const text of [cases, neighbourCases].flatMap((file) => file.split("\n\n"))) {
    const [, title, code, expected] = /^# ((\w+) (.+?): .+)/.exec(text)!;
    const [, says = ""] = /^# says: (.+)/m.exec(text) ?? [];
    it(title!, () => {
      const header = /^trace /m.test(text) ? "" : "trace version=1 clock=order\n";
      const asked = invariants.filter((invariant) => invariant.code === code);
      const view = new View(undefined, /^# forgets /m.test(text) ? { recent: 0 } : {});
      const { verdict, checks, violations, found, unjudged, leansOn } = checkText(
        `${header}${text}\n`,
        asked,
        view,
      ).finish()[0]!;
      const count = verdict === "holds" ? ` ${checks}` : violations > 1 ? ` ${violations}` : "";
      assertEquals(`${verdict}${count}`, expected);
      const admits = leansOn?.includes(OLD_RECORDS) || unjudged === ONLY_OLD_RECORDS;
      assertEquals(admits, /^# admits /m.test(text), "does it admit to have forgotten?");
      assertStringIncludes(unjudged ?? JSON.stringify([found?.violation, found?.unless]), says);
    });
  }
});

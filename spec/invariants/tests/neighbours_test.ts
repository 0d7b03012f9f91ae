import { assertEquals, assertStringIncludes } from "@std/assert";
import { neighbourInvariants } from "../catalogue.ts";
import cases from "../../testing/neighbour_cases.txt" with { type: "text" };
import { describeVerdict } from "../../testing/case_table.ts";
import { traceOf, verdictsOn } from "../../testing/verdicts.ts";

const HEADER = "trace version=2 clock=order profile=neighbours";

// Each case begins with a comment that gives the invariant, the verdict, a count (of checks if the
// invariant holds, of violations if there are several) and a situation. A `# says:` line gives a
// part of the expected explanation.
for (const text of cases.split("\n\n")) {
  const [, code, expected, situation] = /^# (\w+) (.+?): (.+)/.exec(text)!;
  const [, says = ""] = /^# says: (.+)/m.exec(text) ?? [];
  Deno.test(`${describeVerdict(code!, expected!.split(" ")[0]!)} if ${situation}`, () => {
    const asked = neighbourInvariants.filter((invariant) => invariant.code === code);
    const { verdict, checks, violations, found } = verdictsOn(`${HEADER}\n${text}\n`, asked)[0]!;
    const count = verdict === "holds" ? ` ${checks}` : violations > 1 ? ` ${violations}` : "";
    assertEquals(`${verdict}${count}`, expected);
    assertStringIncludes(JSON.stringify(found?.violation ?? ""), says);
  });
}

Deno.test("invariants for other database designs, such as a classic WAL, do not apply to an Aurora-style trace", () => {
  const trace = traceOf("commit-acked,crash", "commit-acked txn=t1 scn=1", "crash node=w", "end");
  const verdicts = verdictsOn(trace, neighbourInvariants).map(({ verdict }) => verdict);
  assertEquals(new Set(verdicts), new Set(["not-applicable"]));
});

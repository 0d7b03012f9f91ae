import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { exampleTrace, THREE_COPIES } from "../example_traces.ts";
import { checkText, forEachSegment } from "../testing/verdicts.ts";
import { View } from "../view.ts";
import { MIN_REMEMBERED } from "../writer/acked_commits.ts";
import { ackedCommitSurvives } from "../writer/commit_invariants.ts";

function verdictOn(kinds: string, lines: readonly string[], view = new View()) {
  const text = exampleTrace(kinds, THREE_COPIES, ...lines);
  return checkText(text, [ackedCommitSurvives], view).finish()[0]!;
}

describe("D1, where commits are too old to be remembered,", () => {
  const annul = (copies: string, range: string) =>
    forEachSegment("truncate", copies, `vepoch=3 ${range}`);
  const history = [
    ...forEachSegment("scl", "a1 b1 c1", "lsn=5"),
    "commit-acked txn=first scn=5",
    "recovery vepoch=2 responders=a1,b1 vcl=5 vdl=5 from=5 to=10",
    ...forEachSegment("scl", "a1 b1 c1", "lsn=100000"),
    ...Array.from({ length: 2 * MIN_REMEMBERED }, (_, i) => `commit-acked txn=t${i} scn=${11 + i}`),
  ];
  for (
    const [expected, what, ...lines] of [
      ["unjudged", "a read quorum annuls their LSNs", ...annul("a1 b1", "from=4 to=10")],
      ["unjudged", "a recovery does", "recovery vepoch=3 responders=a1,b1 vcl=4 vdl=4 from=4 to=9"],
      ["holds", "one segment does", ...annul("a1", "from=4 to=10")],
      ["holds", "the range lies below them", ...annul("a1 b1", "from=1 to=4")],
      ["holds", "the range of an old recovery is sent again", ...annul("a1 b1", "from=5 to=10")],
    ]
  ) {
    it(`${expected === "holds" ? expected : "is unjudged"} if ${what}`, () => {
      const { verdict } = verdictOn("scl,commit-acked,truncate,recovery", [...history, ...lines]);
      assertEquals(verdict, expected);
    });
  }
});

describe("D1, where the log has given up on records that members lack,", () => {
  it("is violated once the last complete member is lost", () => {
    const lines = Array.from({ length: 12 }, (_, i) => [
      `write lsn=${i + 1} pg=p0 prev=${i} txn=t${i} cpl commit`,
      ...forEachSegment("store", i === 1 ? "a1 b1" : "a1 b1 c1", `lsn=${i + 1}`),
      `commit-acked txn=t${i}`,
    ]).flat();
    const after = (...lost: string[]) =>
      verdictOn(
        "write,store,commit-acked,disk-loss",
        [...lines, ...lost.map((node) => `disk-loss node=${node}`)],
        new View(undefined, { recent: 0, most: 2 }),
      );
    assertEquals(after("a1").verdict, "holds");
    assertStringIncludes(after("a1", "b1").found!.violation.why, "was the last with LSN 2");
  });
});

import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { judgeScenarios, traceOf } from "../testing/scenarios.ts";
import { checkText } from "../testing/verdicts.ts";

/** LSN 1 is one record on a, and another on c. */
const TWINS = "commit 1 0 t; hold a 1; epoch b,c 2; commit 1 0 u; hold c 1";
const ACKED = `${TWINS}; hold b 1; acked u 1; epoch a,b 3`;
const ELECTED = "recovery vepoch=3 responders=a,b vcl=1 vdl=1 from=1 to=1";
const keptTwice = (to: number) =>
  `record 1 0; hold a 1; recover a,b 2 1 ${to}; open instance=v role=writer; ` +
  `recover a,b 3 1 ${to}; open instance=w role=writer`;

function judge(code: string, steps: string) {
  return checkText(traceOf(steps.split("; "), "scl")).finish().find(({ invariant }) =>
    invariant.code === code
  )!;
}

describe("a new leader goes on from an LSN that two records have", () => {
  judgeScenarios(`
    and may lack the acknowledged one: no violation, D1 unjudged, C2 holds
      terms; ${ACKED}; record 2 1

    in a trace without the word: no violation, D1 unjudged
      ${ACKED}; record 2 1

    and its voters have both: no violation, D1 unjudged, R7 unjudged
      terms; ${ACKED}; ${ELECTED}

    and is named, with the acknowledged one: no violation, D1 holds
      terms; ${ACKED}; ${ELECTED} by=b; record 2 1

    and is named, with the other: D1 violated
      terms; ${ACKED}; ${ELECTED} by=a; record 2 1

    but no member has the older one any more: no violation, D1 holds: store scl
      terms; ${TWINS}; epoch a 2; hold a,b 1; acked u 1; epoch a,b 3; record 2 1

    and a copy is complete in one reading: no violation, L2 unjudged: store
      terms; ${TWINS}; epoch a,b 3; record 2 1; store seg=a lsn=2; scl seg=a lsn=2

    and hands one on before it writes: no violation, C2 unjudged: store
      terms; ${TWINS}; epoch a,b 3; store seg=b lsn=1; commit 2 1 v by=a; store seg=a,b lsn=2
      acked v 2

    and acknowledges early in each reading: C2 violated, D1 violated
      terms; ${TWINS}; epoch a,b 3; commit 2 1 v; hold a 2; acked v 2

    and each reading loses a commit at another line: D1 violated
      terms; ${TWINS}; epoch a,b 3; record 2 1; hold a,b 2; acked t 1; acked u 1
  `);

  it("and the report names the line, and what would decide it", () => {
    assertMatch(judge("D1", `${ACKED}; record 2 1`).unjudged!, /line 14: .*`recovery`.*`by`/);
  });

  it("too late in the trace for another reading", () => {
    const late = `terms; ${"hold a 0; ".repeat(10_000)}${ACKED}`;
    assertEquals(judge("D1", `${late}; record 2 1`).verdict, "unjudged");
    assertMatch(judge("D1", `${late}; ${ELECTED}`).leansOn!.join(), /has no `by`/);
  });
});

describe("an election that is not declared as one", () => {
  judgeScenarios(`
    may bring back what only an SCL showed: no violation, R6 unjudged: scl
      hold a 1; recover b,c 2 0 1; recover a,b 3 1 1

    may drop what two leaders merely kept: no violation
      ${keptTwice(1)}; recover b,c 4 0 1

    may not drop what one of them announced: R7 violated
      ${keptTwice(1)}; vdl lsn=1; recover a,b 4 1 1; recover b,c 5 0 1

    may be that of the same leader again: no violation, D1 holds
      terms; record 1 0 by=b; epoch a,b 2; record 2 0 by=b; commit 3 2 t by=b; hold a,b 3; acked t 3
  `);

  const annulsMore = {
    R7: `${keptTwice(9)}; recover b,c 4 0 9`,
    R9: "sees truncate; record 1 0; recover a,b 2 1 9; record 10 1",
    C2: "recover a,b 2 0 9; hold a,b 1; acked t 1",
  };
  for (const [code, steps] of Object.entries(annulsMore)) {
    it(`breaks ${code} if it annuls more than was written, and is pointed to the word`, () => {
      assertMatch(judge(code, steps).found!.unless!, /`terms`/);
      assertEquals(judge(code, `terms; ${steps}`).found, undefined);
    });
  }
});

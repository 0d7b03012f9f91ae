import { assertEquals, assertNotEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { invariants } from "../../spec/mod.ts";
import { locate, type Located, print } from "../../traces/mod.ts";
import { quorumLog } from "./testing/quorum_log.ts";
import { checkTrace } from "./check_trace.ts";
import { violatedIn } from "./report/report.ts";
import { selectInvariants } from "./selection.ts";
import { shrink } from "./shrink.ts";

const textOf = (lines: readonly Located[]) => lines.map(({ text }) => `${text}\n`).join("");

async function firstViolation(lines: readonly Located[]) {
  const [first] = violatedIn((await checkTrace(textOf(lines))).files[0]!);
  const { text, why, given } = first?.violation ?? {};
  return { id: first?.id, text, why, given };
}

/** A log whose writer announces a VCL that is too high. */
function brokenLog(seed: number): Located[] {
  const events = [...quorumLog({ seed, events: 600 })];
  const at = events.findIndex(({ kind }, i) => kind === "vcl" && i > 300);
  const { lsn } = events.slice(0, at).findLast((event) => event.kind === "write")!;
  return locate(events.with(at, { kind: "vcl", lsn }).map((event) => `${print(event)}\n`).join(""));
}

const twoRecords = (clock: string) =>
  locate(`trace version=2 ${clock}
declares kinds=write,store,commit-acked
group pg=p members=a,b,c write=2/all read=2/all
initial lsn=0
write lsn=1 pg=p prev=0 cpl t=10
write lsn=2 pg=p prev=1 txn=t1 cpl commit t=20
store seg=a lsn=1 t=30
store seg=b lsn=1 t=40
store seg=a lsn=2 t=50
commit-acked txn=t1 scn=2 t=60
store seg=b lsn=2 t=70
`);

describe("shrinking a failing trace removes every line that is not needed to show its first violation", () => {
  it("a shrunk failing trace has the same first violation, and no line that could be removed", async () => {
    const lines = brokenLog(7);
    const { lines: small, isMinimal } = shrink(lines, invariants)!;
    const expected = await firstViolation(lines);
    assertEquals(await firstViolation(small), expected);
    assertEquals(
      [isMinimal, small.length < 40, small.slice(0, 4)],
      [true, true, lines.slice(0, 4)],
    );
    for (let i = 4; i < small.length; i++) {
      assertNotEquals(await firstViolation(small.toSpliced(i, 1)), expected);
    }
  });

  it("a shrunk failing trace still shows the violation on the same log record", () => {
    for (const clock of ["clock=order", "clock=wall error=1"]) {
      const { lines } = shrink(twoRecords(clock), selectInvariants({ only: ["C2"] }))!;
      assertEquals(lines.slice(3).map(({ line }) => line), [6, 9, 10]);
    }
  });

  it("shrinking a trace that violates no invariant returns no result", () => {
    assertEquals(shrink(twoRecords("clock=order").slice(0, 9), invariants), undefined);
  });
});

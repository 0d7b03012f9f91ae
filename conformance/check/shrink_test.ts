import fc from "fast-check";
import { assertEquals, assertNotEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { invariants } from "../../spec/mod.ts";
import { locate, type Located, print } from "../../traces/mod.ts";
import { quorumLog } from "../testing/quorum_log.ts";
import { checkTrace } from "./check_trace.ts";
import { violatedIn } from "./report.ts";
import { selectInvariants } from "./selection.ts";
import { minimize, shrink, type StillFails } from "./shrink.ts";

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

describe("shrink", () => {
  it("keeps the first violation, and no line that it does not need", async () => {
    const lines = brokenLog(7);
    const { lines: small, isMinimal } = shrink(lines, invariants)!;
    const expected = await firstViolation(lines);
    assertEquals(await firstViolation(small), expected);
    assertEquals([isMinimal, small.length < 40, small.slice(0, 4)], [
      true,
      true,
      lines.slice(0, 4),
    ]);
    for (let i = 4; i < small.length; i++) {
      assertNotEquals(await firstViolation(small.toSpliced(i, 1)), expected);
    }
  });

  it("does not blame another record by removing its stores", () => {
    for (const clock of ["clock=order", "clock=wall error=1"]) {
      const { lines } = shrink(twoRecords(clock), selectInvariants({ only: ["C2"] }))!;
      assertEquals(lines.slice(3).map(({ line }) => line), [6, 9, 10]);
    }
  });

  it("has no result without a violation", () => {
    assertEquals(shrink(twoRecords("clock=order").slice(0, 9), invariants), undefined);
  });
});

const SEED = 19990;
const when = (fails: (items: readonly number[]) => boolean): StillFails<number> => (items) =>
  fails(items) ? items : undefined;

describe("minimize", () => {
  it("finds exactly the items that a failure needs, wherever they stand", () => {
    const items = fc.uniqueArray(fc.nat(200), { maxLength: 60 });
    fc.assert(
      fc.property(items, fc.func(fc.boolean()), (items, isNeeded) => {
        const needed = items.filter((item) => isNeeded(item));
        const fails = when((some) => needed.every((item) => some.includes(item)));
        assertEquals(minimize(items, fails), needed);
      }),
      { seed: SEED },
    );
  });

  it("leaves nothing in that can be left out, where any of several would do", () => {
    fc.assert(
      fc.property(fc.array(fc.nat(9), { maxLength: 30 }), (items) => {
        const fails = when((some) => some.reduce((sum, item) => sum + item, 0) >= 10);
        const left = minimize([...items, 5, 5], fails);
        assertEquals(fails(left), left);
        for (const i of left.keys()) assertEquals(fails(left.toSpliced(i, 1)), undefined);
      }),
      { seed: SEED },
    );
  });

  it("takes fewer items where the test proposes them", () => {
    const fails: StillFails<number> = (some) =>
      some.includes(7) ? some.filter((item) => item > 3) : undefined;
    assertEquals(minimize([1, 2, 3, 7], fails), [7]);
  });

  it("stops when it is told to", () => {
    assertEquals(minimize([1, 2], (some) => some, () => false), [1, 2]);
  });

  it("asks about a long list only so often as the few needed items make it", () => {
    let asked = 0;
    const fails = when((some) => {
      asked++;
      return [5, 5_000, 9_999].every((item) => some.includes(item));
    });
    assertEquals(minimize([...Array(10_000).keys()], fails), [5, 5_000, 9_999]);
    assertEquals(asked < 200, true);
  });
});

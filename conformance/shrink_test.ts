import fc from "fast-check";
import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type Invariant, invariants, TraceChecker } from "../spec/mod.ts";
import type { TraceEvent } from "../traces/mod.ts";
import { minimize, shrink, type StillFails } from "./shrink.ts";
import { quorumLog } from "./testing/quorum_log.ts";

const invariant = (code: string): Invariant =>
  invariants.find((invariant) => invariant.code === code)!;

function whyBroken(events: readonly TraceEvent[], code: string): string | undefined {
  const checker = new TraceChecker([invariant(code)]);
  events.forEach((event, index) => checker.take(event, index));
  return checker.violations[0]?.violation.why;
}

describe("shrink", () => {
  it("leaves of a long trace what the violation needs, and its reason", () => {
    const events = brokenLog(7);
    const small = shrink(events, invariant("L4"));
    assertEquals(whyBroken(small, "L4"), whyBroken(events, "L4"));
    assertEquals(small.length < 20, true);
  });

  it("keeps the header and ends with the event that violates", () => {
    const events = brokenLog(7);
    const small = shrink(events, invariant("L4"));
    assertEquals(small.slice(0, 4), events.slice(0, 4));
    assertEquals(small.at(-1)!.kind, "vcl");
  });

  it("leaves nothing in that could be left out", () => {
    const small = shrink(brokenLog(3), invariant("L4"));
    const why = whyBroken(small, "L4");
    for (let i = 4; i < small.length - 1; i++) {
      assertEquals(whyBroken(small.toSpliced(i, 1), "L4") === why, false);
    }
  });

  it("gives a trace back that breaks nothing", () => {
    const events = [...quorumLog({ seed: 1, events: 50 })];
    assertEquals(shrink(events, invariant("L4")), events);
  });
});

/** A log whose writer announces a VCL that is one record too high. */
function brokenLog(seed: number): TraceEvent[] {
  const events = [...quorumLog({ seed, events: 600 })];
  const at = events.findIndex(({ kind }, i) => kind === "vcl" && i > 300);
  const late = events.findLast(({ kind }, i) => kind === "write" && i < at);
  return events.map((event, i) =>
    i === at && event.kind === "vcl" && late?.kind === "write" ? { ...event, lsn: late.lsn } : event
  );
}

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
        const left = minimize(items, fails);
        assertEquals(left === undefined, fails(items) === undefined);
        for (const i of left?.keys() ?? []) {
          assertEquals(fails(left!.toSpliced(i, 1)), undefined);
        }
      }),
      { seed: SEED },
    );
  });

  it("takes fewer items where the judge says that they are enough", () => {
    const fails: StillFails<number> = (some) =>
      some.includes(7) ? some.filter((item) => item > 3) : undefined;
    assertEquals(minimize([1, 2, 3, 7], fails), [7]);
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

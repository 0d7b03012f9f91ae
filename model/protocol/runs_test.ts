import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import * as fc from "fast-check";
import {
  isInRuns,
  joined,
  keptRuns,
  runOf,
  runsWithout,
  type Span,
  spansUpTo,
  visibleRuns,
} from "./runs.ts";
import type { Lsn, RedoRecord } from "./terms.ts";

/** The log of one group, whose LSNs skip those of other groups, and two subsets of it. */
const logs = fc.uniqueArray(fc.bigInt(1n, 30n), { minLength: 1 }).chain((unsorted) => {
  const lsns = unsorted.toSorted((a, b) => Number(a - b));
  const log = lsns.map((lsn, nth): RedoRecord => ({
    lsn,
    pg: "p1",
    prev: lsns[nth - 1] ?? 0n,
    cpl: true,
  }));
  return fc.record({ log: fc.constant(log), one: fc.subarray(log), other: fc.subarray(log) });
});

const runsOf = (records: readonly RedoRecord[]) => joined(records.map(runOf));
const inRuns = (log: readonly RedoRecord[], runs: readonly Span[]) =>
  log.filter(({ lsn }) => isInRuns(runs, lsn));
const endAt = (log: readonly RedoRecord[], point: Lsn) =>
  log.findLast(({ lsn }) => lsn <= point)?.lsn ?? 0n;

it("joined runs name exactly their records, and an unbroken log is one run", async () => {
  await fc.assert(fc.property(logs, ({ log, one }) => {
    assertEquals(inRuns(log, runsOf(one)), one);
    assertEquals(runsOf(log).length, 1);
  }));
});

it("runs without other runs are the runs of the records that the others lack", async () => {
  await fc.assert(fc.property(logs, ({ log, one, other }) => {
    const lacking = one.filter((record) => !other.includes(record));
    const left = runsWithout(runsOf(one), runsOf(other));
    assertEquals(inRuns(log, left), lacking);
    assertEquals(
      left.map(({ prev, last }) => [prev, last]),
      runsOf(lacking).map(({ prev, last }) => [prev, last]),
    );
  }));
});

it("a backtrack into a run hides the records above its target, and a forward backtrack brings them back", async () => {
  await fc.assert(fc.property(logs, fc.bigInt(0n, 30n), ({ log, one }, target) => {
    const annulled = [{
      from: target,
      to: 40n,
      hidden: true as const,
      groupEnds: { p1: endAt(log, target) },
    }];
    const kept = keptRuns(runsOf(one), { pg: "p1", collected: 0n, annulled });
    assertEquals(inRuns(log, visibleRuns(kept, annulled)), one.filter(({ lsn }) => lsn <= target));
    assertEquals(inRuns(log, keptRuns(kept, { pg: "p1", collected: 0n, annulled: [] })), one);
  }));
});

it("the runs of two writers are not joined, since other branches may lie between them", () => {
  const first = { prev: 0n, first: 1n, last: 2n };
  const second = { prev: 2n, first: 9n, last: 9n, linkEpoch: 2 };
  assertEquals(joined([second, first]), [first, second]);
});

it("the spans up to a point leave out annulled ranges, also those that overlap", () => {
  const annulled = [{ from: 6n, to: 8n }, { from: 2n, to: 4n }, { from: 5n, to: 9n }];
  assertEquals(spansUpTo(12n, annulled), [
    { first: 1n, last: 2n },
    { first: 5n, last: 5n },
    { first: 10n, last: 12n },
  ]);
});

/**
 * Tables of short traces and their verdicts, for tests. Each row describes its situation in a
 * clause that follows "if" in the title of the test.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { allInvariants } from "../invariants/catalogue.ts";
import type { Verdict } from "../monitor/mod.ts";
import { alarmsOn, traceOf, verdictOn } from "./verdicts.ts";

/** The verdict that a row expects. */
export type Expected = Verdict["verdict"];

/** An invariant, its verdict, the situation, and the lines of the trace. */
type Case = readonly [code: string, Expected, situation: string, ...lines: string[]];

/** A situation, all its alarms (see `alarmsOn`), the declared kinds, and the lines of the trace. */
type AlarmCase = readonly [situation: string, alarms: string, kinds: string, ...string[]];

const PHRASES: Readonly<Record<string, string>> = {
  holds: "holds",
  violated: "is violated",
  unknown: "cannot be decided from the trace",
  "not-applicable": "does not apply",
} satisfies Record<Expected, string>;

/** The words that name an invariant in the title of a test. */
export function nameOf(code: string): string {
  return `the invariant "${allInvariants.find((invariant) => invariant.code === code)!.id}"`;
}

/** A verdict as a sentence, such as `the invariant "lsns-increase" is violated`. */
export function describeVerdict(code: string, verdict: string): string {
  return `${nameOf(code)} ${PHRASES[verdict]}`;
}

/** Defines a test of the verdict of one invariant on a trace. */
export function testVerdict(
  code: string,
  expected: Expected,
  situation: string,
  trace: string,
): void {
  it(`${describeVerdict(code, expected)} if ${situation}`, () => {
    assertEquals(verdictOn(code, trace), expected);
  });
}

/**
 * Defines a test for each case. Its trace has the lines `before`, its own lines, and `end`. A first
 * line `kinds ...` replaces the declared kinds.
 */
export function testCases(kinds: string, before: readonly string[], cases: readonly Case[]): void {
  for (const [code, expected, situation, ...lines] of cases) {
    const ownKinds = /^kinds (.+)/.exec(lines[0] ?? "")?.[1];
    const own = ownKinds === undefined ? lines : lines.slice(1);
    testVerdict(code, expected, situation, traceOf(ownKinds ?? kinds, ...before, ...own, "end"));
  }
}

/** Defines a test for each case. Only the alarms of invariants whose code matches `codes` count. */
export function testAlarms(cases: readonly AlarmCase[], codes = /./, subject = "invariant"): void {
  for (const [situation, expected, kinds, ...lines] of cases) {
    const verdicts = [...expected.matchAll(/(\w+) (\w+)/g)]
      .map(([, code, verdict]) => describeVerdict(code!, verdict!));
    it(`${verdicts.join(" and ") || `no ${subject} is violated`} if ${situation}`, () => {
      const alarms = alarmsOn(traceOf(kinds, ...lines)).filter((alarm) => codes.test(alarm));
      assertEquals(alarms.join(", "), expected);
    });
  }
}

/**
 * Tables of short traces and their verdicts, for tests.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import type { Verdict } from "../monitor/mod.ts";
import { traceOf, verdictOn } from "./verdicts.ts";

type Case = readonly [
  code: string,
  expected: Verdict["verdict"],
  title: string,
  ...lines: string[],
];

/**
 * Defines a test for each case. Its trace has the lines `before`, its own lines, and `end`. A first
 * line `kinds ...` replaces the declared kinds.
 */
export function testCases(kinds: string, before: readonly string[], cases: readonly Case[]): void {
  for (const [code, expected, title, ...lines] of cases) {
    const declared = lines[0]?.startsWith("kinds ") ? lines.shift()!.slice("kinds ".length) : kinds;
    Deno.test(`${code} ${expected}: ${title}`, () =>
      assertEquals(verdictOn(code, traceOf(declared, ...before, ...lines, "end")), expected));
  }
}

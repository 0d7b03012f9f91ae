/**
 * Short traces for tests: the view after them, and what invariants say of them.
 *
 * @module
 */
import { assert } from "@std/assert";
import { locate, type Located } from "../../traces/mod.ts";
import { applyEvent } from "../apply.ts";
import { exampleTrace } from "../example_traces.ts";
import { invariants } from "../invariants.ts";
import { TraceChecker, type Verdict as TraceVerdict } from "../trace_checker.ts";
import { View } from "../view.ts";

/** A view after the events of a trace. */
export function viewAfter(trace: string, view: View = new View()): View {
  for (const { event } of locate(trace)) applyEvent(view, event);
  return view;
}

/** Checks invariants on the text of a trace. */
export function checkText(trace: string, asked = invariants, view?: View): TraceChecker {
  return checkLines(locate(trace), asked, view);
}

/** Checks invariants on lines that are parsed already. */
export function checkLines(
  lines: readonly Located[],
  asked = invariants,
  view?: View,
): TraceChecker {
  const checker = new TraceChecker(asked, view);
  for (const { event, line } of lines) checker.take(event, line);
  return checker;
}

/** What an invariant says of a trace that can show these kinds. */
export function verdictOn(code: string, kinds: string, ...lines: readonly string[]): TraceVerdict {
  const asked = invariants.filter((invariant) => invariant.code === code);
  return checkText(exampleTrace(kinds, ...lines), asked).finish()[0]!;
}

/** The same in a few words: `holds 3`, `unjudged` or why it is violated. */
export function verdictText(code: string, kinds: string, ...lines: readonly string[]): string {
  const { verdict, checks, found } = verdictOn(code, kinds, ...lines);
  if (found !== undefined) return found.violation.why;
  return verdict === "holds" ? `holds ${checks}` : verdict;
}

/** `holds`, `holds 3`, `unjudged`, or a part of the explanation of a violation. */
export type Verdict = string | RegExp;

/** Asserts what an invariant says of a trace that can show these kinds. */
export function assertVerdict(
  expected: Verdict,
  code: string,
  kinds: string,
  ...lines: readonly string[]
): void {
  const { found } = verdictOn(code, kinds, ...lines);
  const actual = verdictText(code, kinds, ...lines);
  const isRight = typeof expected !== "string"
    ? expected.test(actual)
    : found === undefined
    ? actual === expected || expected === "holds" && actual.startsWith("holds")
    : actual.includes(expected);
  assert(isRight, `${code}: ${actual}\nexpected: ${expected}\n${lines.join("\n")}`);
}

/** The same for several traces that begin with the same lines. */
export function expectVerdict(code: string, kinds: string, ...header: readonly string[]) {
  return (expected: Verdict, ...lines: readonly string[]): void =>
    assertVerdict(expected, code, kinds, ...header, ...lines);
}

/** Lines of one kind for several copies: `store seg=a1 lsn=1` and so on. */
export function forEachSegment(kind: string, copies: string, rest: string): string[] {
  return copies.split(" ").map((seg) => `${kind} seg=${seg} ${rest}`);
}

import { assertEquals, assertStrictEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { undeclared } from "./recording.ts";
import {
  all,
  and,
  derive,
  each,
  type Finding,
  given,
  isFalse,
  not,
  or,
  some,
  Unknown,
  unless,
  when,
} from "./truth.ts";
import { Violation } from "./violation.ts";

const unknown = new Unknown("?");
const missing = undeclared("`store`");
const violated = new Violation("no");

/** Abbreviates a finding: `T`, `F`, `?` unknown, `m` undeclared events, `-` not triggered. */
function letter(finding: Finding): string {
  if (finding instanceof Unknown) return finding.isUndeclared ? "m" : "?";
  return finding === undefined ? "-" : isFalse(finding) ? "F" : "T";
}

const TRUTHS = [true, false, unknown, missing];
const table = (connect: (a: typeof TRUTHS[0], b: typeof TRUTHS[0]) => Finding) =>
  TRUTHS.map((a) => TRUTHS.map((b) => letter(connect(a, b))).join("")).join(" ");

describe("the monitor's true/false/unknown logic gives unknown only if the result depends on an unknown", () => {
  it("`and`, `or` and `not` over true/false/unknown follow Kleene's logic and keep the most useful reason", () => {
    assertEquals(table((a, b) => and(a, b)), "TF?m FFFF ?F?m mFmm");
    assertEquals(table((a, b) => or(a, b)), "TTTT TF?m T??? Tm?m");
    assertEquals(TRUTHS.map(not).map(letter).join(""), "FT?m");
  });

  it('in the monitor\'s logic, "all" of an empty list is true, and checks with no result give no verdict', () => {
    assertEquals([all([], () => false), some([], () => true)], [true, false]);
    assertEquals(each([1, 2], () => undefined), undefined);
    assertStrictEquals(each([unknown, violated, true], (finding) => finding), violated);
  });

  it('the monitor reports "unknown", not a violation, if it cannot tell whether a rule\'s premise holds', () => {
    assertEquals(table((premise, finding) => when(premise, () => finding)), "TF?m ---- T??m Tm?m");
    assertEquals(table((excuse, finding) => unless(() => excuse, finding)), "T--- TF?m T??m T??m");
  });

  it("the monitor decides a condition on an unknown value if all possible values give the same answer", () => {
    const value = new Unknown("?", [2, 3]);
    assertEquals([1, 2, 3].map((limit) => letter(given(value, (n) => n > limit))), ["T", "?", "F"]);
    assertEquals(derive(value, (n) => n > 1), true);
    assertStrictEquals(given(missing, () => true), missing);
  });

  it("comparing a value that the monitor does not know with a number throws a TypeError", () => {
    assertThrows(() => (unknown as unknown as number) >= 1, TypeError, "given()");
  });
});

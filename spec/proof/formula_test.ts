import * as fc from "fast-check";
import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type Binding, evaluatorOf, type Value, type World } from "./evaluate.ts";
import { type Formula, parseFormula, sortOf } from "./formula.ts";

describe("the parser of proof formulas respects operator precedence, and rejects malformed formulas", () => {
  it("the formula parser applies the precedence not, and, or, ->, with quantifiers last", () => {
    const same = (text: string, explicit: string) =>
      assertEquals(parseFormula(text), parseFormula(explicit));
    same("not a(x) and b(x) or c(x) -> d(x)", "(((not a(x)) and b(x)) or c(x)) -> d(x)");
    same("a(x) -> b(x) -> c(x)", "a(x) -> (b(x) -> c(x))");
    same("a(x) and exists y: b(y) -> c(y)", "a(x) and (exists y: (b(y) -> c(y)))");
    same("e < f; opened(e)", "(forall f, e: not f <= e) and (forall e: opened(e))");
  });

  it("the formula parser rejects an incomplete formula with its position, and an unknown variable", () => {
    assertThrows(() => parseFormula("holds(n, x) and"), SyntaxError, "Line 1, col 16");
    assertThrows(() => sortOf("q"), SyntaxError, "no sort has a variable named q");
  });
});

const LSNS = [1, 2, 3];

/** A step in which `p` and `q` are true of the listed pairs of LSNs. */
function worldOf(before: readonly string[], after: readonly string[]): World {
  const isTrue = (relation: string, values: readonly Value[], isAfter: boolean) =>
    (isAfter ? after : before).includes(relation + values.join(""));
  return {
    domains: { Lsn: LSNS, Epoch: [], Segment: [], Group: [], Membership: [], Quorum: [] },
    isTrue,
    added: (relation) =>
      LSNS.flatMap((x) => LSNS.map((y) => [x, y]))
        .filter((pair) => isTrue(relation, pair, true) && !isTrue(relation, pair, false)),
  };
}

/** Evaluates a formula by the textbook semantics, as a reference for the evaluator. */
function isTrueIn(world: World, formula: Formula, binding: Binding = {}): boolean {
  const is = (part: Formula) => isTrueIn(world, part, binding);
  if (formula.kind === "atom") {
    const at = (isAfter: boolean) =>
      world.isTrue(formula.relation, formula.args.map((name) => binding[name]!), isAfter);
    return formula.time === "new" ? at(true) && !at(false) : at(formula.time === "after");
  }
  if (formula.kind === "not") return !is(formula.body);
  if (formula.kind === "implies") return !is(formula.premise) || is(formula.conclusion);
  if ("parts" in formula) return formula.parts[formula.kind === "and" ? "every" : "some"](is);
  const [name, ...variables] = formula.variables;
  if (name === undefined) return is(formula.body);
  return LSNS[formula.kind === "forall" ? "every" : "some"]((value) =>
    isTrueIn(world, { ...formula, variables }, { ...binding, [name]: value })
  );
}

const variable = fc.constantFrom("x", "y", "v");
const texts = fc.letrec<{ text: string }>((tie) => ({
  text: fc.oneof(
    { maxDepth: 4 },
    fc.tuple(fc.constantFrom("p", "q", "p'", "new p", "new q"), variable, variable)
      .map(([relation, x, y]) => `${relation}(${x}, ${y})`),
    tie("text").map((body) => `not (${body})`),
    fc.tuple(tie("text"), fc.constantFrom("and", "or", "->"), tie("text"))
      .map(([left, sign, right]) => `(${left}) ${sign} (${right})`),
    fc.tuple(fc.constantFrom("forall", "exists"), variable, tie("text"))
      .map(([quantifier, name, body]) => `${quantifier} ${name}: ${body}`),
  ),
})).text;

describe("the evaluator of proof formulas computes their truth, and gives counterexamples", () => {
  it("the evaluator of logic formulas agrees with a naive reference evaluator on random formulas", async () => {
    const facts = fc.subarray(
      [..."pq"].flatMap((r) => LSNS.flatMap((x) => LSNS.map((y) => r + x + y))),
    );
    await fc.assert(
      fc.property(texts, facts, facts, (text, before, after) => {
        const world = worldOf(before, after);
        const { counterexample } = evaluatorOf(text)(world);
        assertEquals(counterexample === undefined, isTrueIn(world, parseFormula(text)));
      }),
      { seed: 1, numRuns: 300 },
    );
  });

  it("the evaluator of logic formulas gives a counterexample, and says whether the premises were ever met", () => {
    const evaluate = evaluatorOf("new p(x, y) -> q(y, x)");
    assertEquals(evaluate(worldOf(["p12"], ["p12"])), { isTriggered: false });
    assertEquals(evaluate(worldOf(["q21"], ["p12"])), { isTriggered: true });
    assertEquals(evaluate(worldOf(["q21"], ["p12", "p13"])).counterexample, { x: 1, y: 3 });
  });
});

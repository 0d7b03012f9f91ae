import { assert, assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { after, type Formula, parseFormula } from "./formula.ts";
import { INVARIANT } from "./invariant.ts";
import { assertNotCircular, obligations } from "./obligations.ts";
import { type Proposition, RULES } from "./rules.ts";
import { THEOREMS } from "./theorems.ts";
import { DEFINITIONS, MESSAGES, signatureOf } from "./vocabulary.ts";

/** The relations that occur negatively in a formula, other than through `new` in a premise. */
function negatedIn(formula: Formula, isNegated = false): string[] {
  if (formula.kind === "not") return negatedIn(formula.body, !isNegated);
  if (formula.kind === "implies") {
    return [...negatedIn(formula.premise, !isNegated), ...negatedIn(formula.conclusion, isNegated)];
  }
  if ("parts" in formula) return formula.parts.flatMap((part) => negatedIn(part, isNegated));
  if (formula.kind !== "atom") return negatedIn(formula.body, isNegated);
  const word = DEFINITIONS.find((one) => signatureOf(one).name === formula.relation);
  if (word) return negatedIn(parseFormula(word.formula!), isNegated);
  return isNegated === (formula.time === "new") ? [] : [formula.relation];
}

it("no protocol rule in the safety proof requires that a message was not sent, which no node could know", () => {
  const messages = MESSAGES.map((word) => signatureOf(word).name);
  const asked = (text: string) =>
    negatedIn(parseFormula(text)).filter((relation) => messages.includes(relation));
  assertEquals(RULES.flatMap(({ formula }) => asked(formula)), []);
  assertEquals(asked("new decided(f) -> not missing(f, t, x)"), ["lacked"]);
});

describe("the protocol's safety proof uses all of its lemmas and rules, without circular reasoning", () => {
  it("the steps of the safety proof have unique names, and use every lemma, invariant and protocol rule", () => {
    const names = obligations().map(({ name, kind }) => `${name}.${kind}`);
    assertEquals(names, [...new Set(names)]);
    const used = [...INVARIANT, ...THEOREMS].flatMap(({ uses }) =>
      uses.map((use) => use.replace("'", ""))
    );
    for (const { name } of [...INVARIANT, ...RULES]) assert(used.includes(name), name);
  });

  it("the proof checker rejects lemmas and invariants that depend on each other in a circle", () => {
    const make = (kind: Proposition["kind"], name: string, ...uses: string[]) => ({
      kind,
      name,
      uses,
      says: "",
      formula: "",
    });
    const check = (...all: Proposition[]) => all.forEach((one) => assertNotCircular(one, all));
    const assertRejected = (...all: Proposition[]) => assertThrows(() => check(...all), RangeError);
    check(make("lemma", "a", "b"), make("invariant", "b", "a"), make("invariant", "c", "a'"));
    assertRejected(make("lemma", "a", "a"));
    assertRejected(make("lemma", "a", "start"));
    assertThrows(() => after(parseFormula(RULES[0]!.formula)), RangeError);
    assertRejected(make("lemma", "a", "b"), make("lemma", "b"));
    assertRejected(make("invariant", "a", "a'"));
    assertRejected(make("lemma", "a", "b"), make("invariant", "b", "a'"));
    assertRejected(make("invariant", "a"), make("lemma", "b", "a'"));
  });
});

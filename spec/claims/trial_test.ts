import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { recordedRuns } from "../search/scopes.ts";
import { recordedClaims } from "../trial.ts";
import { on, type Reading, that } from "./claim.ts";
import { allClaims, MAX_STATES, trial } from "./trial.ts";
import { verdictOf } from "./verdict.ts";

const decide = (...readings: Reading[]) =>
  trial([{ id: "9-1", says: "", source: "", readings }])[0]!.findings
    .map(({ isTrue, evidence }) => `${isTrue} by ${evidence}`);

describe("a published claim about Aurora is judged true or false by model checking or arithmetic", () => {
  it("a published claim that an invariant holds is judged true on the correct model, false on a buggy one", () => {
    const found = decide(
      that("").holds("H2", "keys"),
      that("")
        .holds("H2", "keys", "disabled-key-unwraps"),
    );
    assertEquals(found, ["true by invariant", "false by counterexample"]);
  });

  it("a claim that a bug violates an invariant is true only if the model checker finds a violation", () => {
    const found = decide(
      ...["H2", "H1"].map((code) => that("").breaks(code, "keys", "disabled-key-unwraps")),
    );
    assertEquals(found, ["true by witness", "false by invariant"]);
  });

  it("a published claim that something can or cannot happen is judged by whether the model can reach it", () => {
    const { sometimes, never } = that("");
    const [seen, unseen] = ["k1", "k9"].map((name) => on("decrypt", (_, { key }) => key === name));
    assertEquals(
      decide(
        ...[sometimes, never].flatMap((ask) => [ask("keys", seen!), ask("keys", unseen!)]),
      ),
      ["true by witness", "false by invariant", "false by counterexample", "true by invariant"],
    );
  });

  it("a published claim about every state is judged false if the model checker finds a counterexample", () => {
    const found = decide(
      that("").always("keys", () => undefined),
      that("").always("tiny", "two-of-three-is-enough"),
    );
    assertEquals(found, ["true by invariant", "false by counterexample"]);
  });

  it("a published claim about Aurora can be refuted by arithmetic, or left undecided for lack of evidence", () => {
    const found = decide(that("").counted(() => [false, ""]), that("").bySource(null, ""));
    assertEquals(found, ["false by enumeration", "null by source"]);
  });
});

it("checking a published claim throws if the model never exercises the invariant or event it is about", () => {
  for (
    const reading of [
      that("It holds.").holds("X1", "keys"),
      that("It holds.")
        .never("keys", on("vacuum")),
    ]
  ) {
    assertThrows(() => decide(reading), Error, "scope keys does not decide: It holds.");
  }
  assertThrows(() => decide(that("").holds("X9", "keys")), Error, "names X9");
});

it("a published claim is rated true, partly true, false or undecided from the verdicts on its readings", () => {
  const of = (id: string, ...values: (boolean | null)[]) =>
    verdictOf(id, values.map((isTrue) => ({ isTrue })));
  assertEquals(
    [
      of("1-1", true, true),
      of("1-1", true, null),
      of("1-1", true, false),
      of("1-1", false, null),
      of("1-1", null),
    ],
    ["true", "partly true", "partly true", "false", "open"],
  );
  assertEquals(
    [of("c-1", true, false), of("c-1", true, true), of("c-1", false, true)],
    ["settled", "open", "open"],
  );
});

describe("every published claim about Aurora is numbered, checkable and has a recorded verdict", () => {
  it("the list of published claims about Aurora matches the claims recorded in verdicts.json", () => {
    assertEquals(
      allClaims.map(({ id, says, readings }) => [id, says, readings.map(({ says }) => says)]),
      recordedClaims.map((
        { id, says, findings },
      ) => [id, says, findings.map(({ says }) => says)]),
    );
  });

  it("the claims about Aurora taken from each paper or document are numbered consecutively", () => {
    for (const [document, same] of Map.groupBy(allClaims, ({ id }) => id[0])) {
      assertEquals(same.map(({ id }) => id), same.map((_, nth) => `${document}-${nth + 1}`));
    }
  });

  it("each published claim about Aurora is checked in a scope that can be searched completely", () => {
    const asked = allClaims.flatMap(({ readings }) =>
      readings.flatMap((one) => "scope" in one ? one.scope : [])
    );
    const small = recordedRuns.filter(({ states }) => states <= MAX_STATES).map(({ scope }) =>
      scope
    );
    assertEquals(asked.filter((scope) => !small.includes(scope)), []);
  });
});

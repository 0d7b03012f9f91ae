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

describe("each kind of evidence can come out either way", () => {
  it("an invariant, for the model and for a mutant", () => {
    const found = decide(
      that("").holds("H2", "keys"),
      that("")
        .holds("H2", "keys", "disabled-key-unwraps"),
    );
    assertEquals(found, ["true by invariant", "false by counterexample"]);
  });

  it("a rule that is needed for an invariant, and one that is not", () => {
    const found = decide(
      ...["H2", "H1"].map((code) => that("").breaks(code, "keys", "disabled-key-unwraps")),
    );
    assertEquals(found, ["true by witness", "false by invariant"]);
  });

  it("a situation that comes about, and one that does not", () => {
    const { sometimes, never } = that("");
    const [seen, unseen] = ["k1", "k9"].map((name) => on("decrypt", (_, { key }) => key === name));
    assertEquals(
      decide(
        ...[sometimes, never].flatMap((ask) => [ask("keys", seen!), ask("keys", unseen!)]),
      ),
      ["true by witness", "false by invariant", "false by counterexample", "true by invariant"],
    );
  });

  it("a condition on states", () => {
    const found = decide(
      that("").always("keys", () => undefined),
      that("").always("tiny", "two-of-three-is-enough"),
    );
    assertEquals(found, ["true by invariant", "false by counterexample"]);
  });

  it("a count, and a source that cannot tell", () => {
    const found = decide(that("").counted(() => [false, ""]), that("").bySource(null, ""));
    assertEquals(found, ["false by enumeration", "null by source"]);
  });
});

it("a reading that its scope never puts to the test gets no verdict", () => {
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

it("a verdict follows from the readings", () => {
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
  assertEquals([of("c-1", true, false), of("c-1", true, true), of("c-1", false, true)], [
    "settled",
    "open",
    "open",
  ]);
});

describe("the claims", () => {
  it("are those on record; the full trial is held in spec/exhaustive/claims.ts", () => {
    assertEquals(
      allClaims.map(({ id, says, readings }) => [id, says, readings.map(({ says }) => says)]),
      recordedClaims.map((
        { id, says, findings },
      ) => [id, says, findings.map(({ says }) => says)]),
    );
  });

  it("are numbered without a gap or a number twice", () => {
    for (const [document, same] of Map.groupBy(allClaims, ({ id }) => id[0])) {
      assertEquals(same.map(({ id }) => id), same.map((_, nth) => `${document}-${nth + 1}`));
    }
  });

  it("ask only of scopes that are small", () => {
    const asked = allClaims.flatMap(({ readings }) =>
      readings.flatMap((one) => "scope" in one ? one.scope : [])
    );
    const small = recordedRuns.filter(({ states }) => states <= MAX_STATES).map(({ scope }) =>
      scope
    );
    assertEquals(asked.filter((scope) => !small.includes(scope)), []);
  });
});

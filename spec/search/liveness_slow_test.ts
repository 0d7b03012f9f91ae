import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { strongEach, weakEach } from "../../checker/mod.ts";
import { type Bounds, storageScopes } from "../../model/basics.ts";
import { storageSystem } from "../../model/mod.ts";
import {
  acksArriveFairly,
  type LivenessRequirement,
  livenessRequirements,
} from "./liveness_requirements.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import { observableStorage } from "../refinement/storage.ts";
import { assertHappensEventually, quickLivenessScopes, smallestOf } from "../testing/searches.ts";
import { checkLivenessOf, verifyLiveness } from "./verify.ts";

/** The verdicts on the goals of a requirement in a scope. */
function verdictsOn(requirement: LivenessRequirement, scope: string, mutantName?: string) {
  const options = {
    requirements: [requirement],
    ...mutantName && { mutant: mutantNamed(mutantName) },
  };
  return verifyLiveness(scope, options).findings[0]!.liveness.verdicts;
}

/** The verdict on the first goal of a requirement in a scope. */
function firstOn(...asked: Parameters<typeof verdictsOn>) {
  return verdictsOn(...asked)[0]!;
}

function requirementOf(code: string): LivenessRequirement {
  return livenessRequirements.find((requirement) => requirement.code === code)!;
}

describe("what must eventually happen", () => {
  for (const scope of quickLivenessScopes) {
    it(`happens in ${scope}`, () => assertHappensEventually(scope));
  }

  for (const requirement of livenessRequirements) {
    it(`need not happen if nothing is assumed: ${requirement.code}`, () => {
      const { verdict, lasso } = firstOn(
        { ...requirement, fairness: () => [] },
        smallestOf(requirement.scopes),
      );
      assertEquals([verdict, lasso?.cycle], ["violated", []]);
    });
  }

  it("has a verdict for each goal", () => {
    assertEquals(verdictsOn(requirementOf("C4"), "tiny").map(({ property }) => property), [
      "the acknowledgement of T1",
      "the acknowledgement of T2",
    ]);
    assertEquals(verdictsOn(requirementOf("L12"), "full-tail").length, 6);
  });
});

describe("where a node takes every step apart, and may crash between", () => {
  const bounds: Bounds = {
    ...storageScopes["pipeline"]!.bounds,
    workload: [[{ pg: "p1", commits: "T1" }]],
    background: false,
  };
  const system = observableStorage(storageSystem("one record, step by step", bounds));
  const verdicts = (requirements: readonly LivenessRequirement[]) =>
    checkLivenessOf(system, requirements).map(({ liveness }) =>
      [...new Set(liveness.verdicts.map(({ verdict }) => verdict))].join()
    );

  it("the liveness requirements hold", () => {
    const asked = livenessRequirements.filter(({ scopes }) => scopes.includes("tiny"));
    assertEquals(asked.map(({ code }) => code), ["L2", "L12", "C4", "C5"]);
    assertEquals(verdicts(asked), ["holds", "holds", "holds", "holds"]);
  });

  it("but not to a client, if a node leaves in memory what it received", () => {
    const fairness =
      () => [strongEach("*.receives.*"), weakEach("*.restarts"), ...acksArriveFairly];
    const lazy = livenessRequirements.map((requirement): LivenessRequirement => ({
      ...requirement,
      fairness,
    }));
    assertEquals(verdicts(lazy.filter(({ code }) => code === "C5")), ["violated"]);
  });
});

describe("where copies are down again and again", () => {
  const weakly = (requirement: LivenessRequirement): LivenessRequirement => ({
    ...requirement,
    fairness: (bounds) =>
      requirement.fairness(bounds).map((each) => ({ ...each, strength: "weak" })),
  });
  const withoutReturn = (requirement: LivenessRequirement): LivenessRequirement => ({
    ...requirement,
    fairness: (bounds) => requirement.fairness(bounds).filter(({ action }) => !isReturn(action)),
  });
  const isReturn = (action: unknown) =>
    typeof action === "function" && action({ label: { action: "restart" } });

  it("weak fairness is not enough for steps that need a running copy", () => {
    const cycles = ["L12", "C4", "C5"].map((code) =>
      firstOn(weakly(requirementOf(code)), "outage").lasso?.cycle
    );
    assertEquals(cycles, [
      ["a1.crashes", "a1.restarts", "c1.crashes", "c1.restarts"],
      undefined,
      ["a1.crashes", "a1.restarts", "b1.crashes", "b1.restarts", "c1.crashes", "c1.restarts"],
    ]);
  });

  it("what is down must come back", () => {
    const { lasso } = firstOn(withoutReturn(requirementOf("L12")), "outage");
    assertEquals([lasso?.stem.at(-1), lasso?.cycle], ["a1.crashes", []]);
  });
});

describe("a mutant that keeps somebody waiting", () => {
  it("is known for each requirement", () => {
    for (const { code, catches } of livenessRequirements) {
      assert(catches.map(mutantNamed).length > 0, code);
    }
  });

  it("leaves a hole that no peer fills, for ever", () => {
    const { property, lasso } = firstOn(requirementOf("L12"), "tiny", "gossip-with-one-peer");
    assertEquals([property, lasso!.cycle], ["record 1 on a1", []]);
    assert(lasso!.stem.includes("b1.stores.1") && !lasso!.stem.includes("a1.stores.1"));
  });
});

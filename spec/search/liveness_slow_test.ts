import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { strongEach, weakEach } from "../../model/checker/mod.ts";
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

describe("the storage model always makes progress under fair scheduling, and can stall without it", () => {
  for (const scope of quickLivenessScopes) {
    it(`the scope ${scope} always makes progress if scheduling is fair`, () =>
      assertHappensEventually(scope));
  }

  for (const requirement of livenessRequirements) {
    it(`the liveness requirement ${requirement.id} fails if scheduling may be unfair`, () => {
      const { verdict, lasso } = firstOn(
        { ...requirement, fairness: () => [] },
        smallestOf(requirement.scopes),
      );
      assertEquals([verdict, lasso?.cycle], ["violated", []]);
    });
  }

  it("a liveness check gives a separate verdict for each thing that must finish, such as each commit", () => {
    assertEquals(verdictsOn(requirementOf("C4"), "tiny").map(({ property }) => property), [
      "the acknowledgement of T1",
      "the acknowledgement of T2",
    ]);
    assertEquals(verdictsOn(requirementOf("L12"), "full-tail").length, 6);
  });
});

describe("commits complete despite storage node crashes only if the nodes persist what they receive", () => {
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

  it("the model still makes progress if storage nodes can crash between receiving and storing a record", () => {
    const asked = livenessRequirements.filter(({ scopes }) => scopes.includes("tiny"));
    assertEquals(asked.map(({ code }) => code), ["L2", "L12", "C4", "C5"]);
    assertEquals(verdicts(asked), ["holds", "holds", "holds", "holds"]);
  });

  it("a client can wait forever if segments need not persist the records that they receive", () => {
    const fairness = () => [
      strongEach("*.receives.*"),
      weakEach("*.restarts"),
      ...acksArriveFairly,
    ];
    const lazy = livenessRequirements.map((requirement): LivenessRequirement => ({
      ...requirement,
      fairness,
    }));
    assertEquals(verdicts(lazy.filter(({ code }) => code === "C5")), ["violated"]);
  });
});

describe("progress is not guaranteed if storage nodes crash repeatedly or never restart", () => {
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

  it("under weak fairness, commits and gossip can stall forever if storage nodes keep crashing", () => {
    const cycles = ["L12", "C4", "C5"].map((code) =>
      firstOn(weakly(requirementOf(code)), "outage").lasso?.cycle
    );
    assertEquals(cycles, [
      ["a1.crashes", "a1.restarts", "c1.crashes", "c1.restarts"],
      undefined,
      ["a1.crashes", "a1.restarts", "b1.crashes", "b1.restarts", "c1.crashes", "c1.restarts"],
    ]);
  });

  it("gossip may never fill a gap in the log if a crashed storage node never restarts", () => {
    const { lasso } = firstOn(withoutReturn(requirementOf("L12")), "outage");
    assertEquals([lasso?.stem.at(-1), lasso?.cycle], ["a1.crashes", []]);
  });
});

describe("the liveness requirements catch mutants that prevent progress", () => {
  it("every liveness requirement names at least one mutant that it catches", () => {
    for (const { code, catches } of livenessRequirements) {
      assert(catches.map(mutantNamed).length > 0, code);
    }
  });

  it("a storage node that catches up from only one peer can miss a log record forever", () => {
    const { property, lasso } = firstOn(requirementOf("L12"), "tiny", "gossip-with-one-peer");
    assertEquals([property, lasso!.cycle], ["record 1 on a1", []]);
    assert(lasso!.stem.includes("b1.stores.1") && !lasso!.stem.includes("a1.stores.1"));
  });
});

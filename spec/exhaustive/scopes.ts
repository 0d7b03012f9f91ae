import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type ChartCoverage, explore, mergeCoverage } from "../../checker/mod.ts";
import { unexercised } from "../../model/basics.ts";
import { livenessRequirements } from "../search/liveness_requirements.ts";
import { largeScopes, smallScopes, systemOfScope } from "../search/scopes.ts";
import { verify } from "../search/verify.ts";
import {
  assertHappensEventually,
  assertScopeHolds,
  quickLivenessScopes,
  quickScopes,
} from "../testing/searches.ts";

describe("an exhaustive search of the storage model finds no violation, and covers its state machines", () => {
  const charts: (readonly ChartCoverage[])[] = [];
  for (const scope of smallScopes.filter((scope) => !quickScopes.has(scope))) {
    it(`the model checker finds no violation in any state of the bounded model ${scope}`, () => {
      charts.push(assertScopeHolds(scope).exploration.charts);
    });
  }

  it("exhaustive searches reach every state and transition of the model, apart from listed exceptions", () => {
    // The quick tests already check the invariants in these scopes, so only measure coverage here.
    const quick = [...quickScopes].map((scope) => explore(systemOfScope(scope)).charts);
    // Successive writers share one chart, so merge their coverage.
    const merged = mergeCoverage(
      [...charts, ...quick].map((charts) =>
        charts.map((chart) => ({ ...chart, machine: chart.machine.split(" of ")[0]! }))
      ),
    );
    const machines = "archive branch clock cluster database " +
      "engine faults geometry instance lifecycle membership node pages reader recovery " +
      "replica segment store volume writer " +
      "acceptor adjudicator applier coordinator disk executor heap journal key link locker manager " +
      "observer primary processor publisher region resource scaler server session shard storage " +
      "subscriber";
    assertEquals(merged.map(({ machine }) => machine).sort(), machines.split(" ").sort());
    const known = unexercised.map(({ machine, part }) => `${machine}: ${part}`);
    const found = merged.flatMap(({ machine, unreached, never }) =>
      [...unreached, ...never].map((part) => `${machine}: ${part}`)
    );
    assertEquals(found.sort(), known.sort());
  });
});

describe("a partial search of the model's largest configurations finds no violation", () => {
  for (const scope of largeScopes) {
    it(`the model checker finds no violation in the first 2,000 states of the bounded model ${scope}`, () => {
      const { exploration } = verify(scope, { maxStates: 2000 });
      assertEquals([exploration.violation, exploration.complete], [undefined, false]);
    });
  }
});

describe("the model meets its liveness requirements under their fairness assumptions", () => {
  for (const scope of new Set(livenessRequirements.flatMap(({ scopes }) => scopes))) {
    if (quickLivenessScopes.has(scope)) continue;
    it(`the liveness requirements hold in the bounded model ${scope}, under their fairness assumptions`, () =>
      assertHappensEventually(scope));
  }
});

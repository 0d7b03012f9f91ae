import { assertEquals, assertGreater } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore } from "../../model/checker/mod.ts";
import { storageScopes } from "../../model/basics.ts";
import { recovery, storageMachines, storageSystem, writerConfig } from "../../model/mod.ts";
import { allInvariants, invariantsFor } from "../invariants/catalogue.ts";
import { livenessRequirements } from "../search/liveness_requirements.ts";
import {
  counterexampleLengths,
  livenessMutants,
  mutantNamed,
  mutants,
} from "../mutants/catalogue.ts";
import { observableStorage } from "../refinement/storage.ts";
import { modelProperties } from "../search/properties.ts";
import { recordedRuns, systemOfScope } from "../search/scopes.ts";
import {
  assertMutantIsCaught,
  assertRefutedByNoShorterPath,
  catcherOf,
  quicklyRefuted,
  quickMutants,
} from "../testing/searches.ts";
import { verify, verifyLiveness } from "../search/verify.ts";
import { refutedClaims } from "../witnesses/catalogue.ts";

describe("the model checker finds each safety mutant, and no safety violation for mutants that only stall", () => {
  for (const mutant of mutants.filter((mutant) => !quickMutants.has(mutant))) {
    it(`the model checker and the monitor both find that the mutant ${mutant.name} violates ${catcherOf(mutant)}`, () => {
      assertMutantIsCaught(mutant);
    });
  }

  it("the model checker finds a lost commit in 15 steps if the old writer is not fenced", () => {
    const mutant = mutantNamed("old-writer-not-fenced");
    const invariants = allInvariants.filter(({ code }) => code === "D1a");
    const { violation } = verify(mutant.scope, { mutant, invariants }).exploration;
    assertEquals(violation?.path.length, 15);
  });

  it("the model checker finds a lost commit in 22 steps if a clone takes a fork twice", () => {
    const mutant = mutantNamed("fork-taken-twice");
    const invariants = allInvariants.filter(({ code }) => code === "D1c");
    const { violation } = verify(mutant.scope, { mutant, invariants }).exploration;
    assertEquals(violation?.path.length, 22);
  });

  it("the model checker finds an acknowledged commit that a truncation has left on too few segments", () => {
    const mutant = mutantNamed("acks-outlive-membership");
    const invariants = allInvariants.filter(({ code }) => code === "D1b");
    const { violation } = verify("recovery-joint-alive", { mutant, invariants }).exploration;
    assertEquals(violation?.property, "D1b");
  });

  for (const mutant of livenessMutants) {
    it(`the mutant ${mutant.name}, which only prevents progress, violates no safety invariant`, () => {
      // Some requirements of progress are also checked on the end of a trace.
      const invariants = invariantsFor(systemOfScope(mutant.scope))
        .filter(({ code }) => code !== mutant.caughtBy);
      const { exploration } = verify(mutant.scope, { mutant, invariants });
      assertEquals([exploration.complete, exploration.violations], [true, []]);
    });
  }
});

describe("each refuted claim has a shortest counterexample on record", () => {
  for (const claim of refutedClaims.filter((claim) => !quicklyRefuted.includes(claim))) {
    it(`no counterexample to the refuted claim ${claim.id} is shorter than the saved one`, () =>
      assertRefutedByNoShorterPath(claim));
  }
});

Deno.test("it is safe for a recovery to start reading after fencing the old writer off just one segment", () => {
  const { bounds } = storageScopes["recovery"]!;
  const hasty = recovery(writerConfig(bounds)).provide({
    guards: { isFenced: ({ context }) => Object.keys(context.fenced).length > 0 },
  });
  const machines = { ...storageMachines(bounds), recovery: hasty };
  const system = observableStorage(storageSystem("hasty", bounds, machines));
  const found = explore(system, { properties: modelProperties(system, allInvariants) });
  assertEquals([found.violation, found.complete], [undefined, true]);
  assertGreater(found.checks["D1a"]!, 0);
  assertGreater(found.states, recordedRuns.find(({ scope }) => scope === "recovery")!.states);
});

describe("each mutant that prevents progress violates a liveness requirement", () => {
  for (const mutant of [...mutants, ...livenessMutants]) {
    const { name, scope, caughtBy } = mutant;
    const caught = livenessRequirements.filter(({ catches }) => catches.includes(name));
    if (caught.length === 0) continue;
    it(`the mutant ${name} violates the liveness requirement ${caught.map(({ id }) => id).join(" and ")}`, () => {
      const requirements = livenessRequirements.filter(({ scopes, catches }) =>
        scopes.includes(scope) || catches.includes(name)
      );
      const lassos = verifyLiveness(scope, { mutant, requirements }).findings.flatMap((finding) => {
        const { verdicts } = finding.liveness;
        const lasso = verdicts.find(({ verdict }) => verdict === "violated")?.lasso;
        return lasso ? [{ code: finding.requirement.code, lasso }] : [];
      });
      assertEquals(lassos.map(({ code }) => code), caught.map(({ code }) => code));
      if (!livenessMutants.some((mutant) => mutant.name === name)) return;
      const { stem, cycle } = lassos.find(({ code }) => code === caughtBy)!.lasso;
      assertEquals(stem.length + cycle.length, counterexampleLengths[name]);
    });
  }
});

/**
 * Tests that the proof is not vacuous, that a second solver agrees, and that it matches the
 * machines.
 */
import { assert, assertEquals, assertGreater } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore } from "../../checker/mod.ts";
import { storageScopes } from "../../model/basics.ts";
import { groupOf, layoutOf } from "../../model/mod.ts";
import type { Mutant } from "../../spec/mod.ts";
import {
  CHECKED,
  obligations,
  QUORUMS_MEET,
  RULES,
  runScript,
  THEOREMS,
  tieOfScope,
} from "../../spec/proof/mod.ts";
import { quorumObligation } from "../../spec/proof/real_quorums.ts";
import { runSeed } from "../../spec/simulation/mod.ts";
import { mutants, smallScopes } from "../../spec/verification.ts";
import { sumOfChecks } from "../commands/proof_rules.ts";
import { CATCHES } from "../drive/adapters/model/catches.ts";
import { MAX_STEPS, runWithout } from "../proof/counterexample.ts";
import { Solver } from "../proof/z3.ts";
import { inTempFolder, runCli } from "../testing/commands.ts";

const ALL_THEOREMS = THEOREMS.map(({ formula }) => formula).join(";");

Deno.test("the proof is not vacuous", async (t) => {
  using solver = await Solver.start(120);
  await t.step("the rules allow a commit, a recovery, and another commit", async () => {
    const never = "not (acked(e, x) and acked(f, y) and e < f and annuls(f, v) and needs(v, x))";
    assertEquals(await solver.check(runScript(never, 2 * MAX_STEPS)), "sat");
  });
  await t.step("with every rule, no small run is a counterexample", async () => {
    assertEquals(await solver.check(runScript(ALL_THEOREMS, MAX_STEPS)), "unsat");
  });
  for (const { name } of [QUORUMS_MEET, ...RULES]) {
    await t.step(`without ${name}, a run breaks the invariant and a theorem`, async () => {
      assert((await runWithout(name, solver))?.invariant);
    });
  }
  await t.step("quorums of three of six do not meet", async () => {
    const group = { ...groupOf(layoutOf("sixCopies", 0)), write: { count: 3, of: "all" } } as const;
    assertEquals(await solver.check(quorumObligation("halves", group).script), "sat");
  });
});

Deno.test("cvc5 proves every exported obligation", () =>
  inTempFolder(async (folder) => {
    assertEquals((await runCli("prove", "--out", folder)).code, 0);
    const files = [...Deno.readDirSync(folder)].map(({ name }) => `${folder}/${name}`);
    assertEquals(files.length, obligations().length);
    for (const file of files) {
      const args = ["--finite-model-find", "--strict-parsing", "--tlimit=120000", file];
      const { stdout } = await new Deno.Command("cvc5", { args }).output();
      assertEquals(new TextDecoder().decode(stdout), "unsat\n", file);
    }
  }));

function search(scope: string, mutant?: Mutant) {
  const { system, properties } = tieOfScope(scope, mutant);
  return explore(system, { properties });
}

const swarm = (seeds: number, mutant?: Mutant) =>
  Array(seeds).keys().flatMap((nth) => {
    const outcome = runSeed(nth + 1, { rules: true, mutant });
    return outcome ? [outcome] : [];
  });

describe("every step obeys the rules in", () => {
  for (const scope of smallScopes.filter((name) => name in storageScopes)) {
    it(scope, () => {
      const { violation, complete } = search(scope);
      assertEquals([violation, complete], [undefined, true]);
    });
  }

  it("the first seeds of the swarm, which trigger every rule", () => {
    const outcomes = [...swarm(40)];
    assertEquals(outcomes.flatMap(({ failure }) => failure ?? []), []);
    for (const { name } of CHECKED) assertGreater(sumOfChecks(outcomes)[name]!, 0, name);
  });
});

/** The invariants whose violation means that a commit is lost. */
const LOSSES = ["D1a", "D1b", "D1c", "D1e", "D2"];

describe("a rule is broken by the mutant that loses a commit:", () => {
  const losing = mutants.filter(({ name, scope, caughtBy }) =>
    scope in storageScopes && !storageScopes[scope]!.bounds.membership &&
    (LOSSES.includes(caughtBy) || CATCHES[name]?.rule === "commit-is-never-lost")
  );
  for (const mutant of losing) {
    it(mutant.name, () => {
      const { property } = search(mutant.scope, mutant).violation ??
        swarm(20, mutant).find(({ failure }) => failure)?.failure ?? {};
      assert(CHECKED.some(({ name }) => name === property), property);
    });
  }
});

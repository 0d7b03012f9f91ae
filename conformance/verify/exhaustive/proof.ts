/**
 * Tests that the proof is not vacuous, that a second solver agrees, and that it matches the
 * machines.
 */
import { assert, assertEquals, assertGreater } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { storageScopes } from "../../../model/basics.ts";
import { groupOf, layoutOf, sixCopies } from "../../../model/mod.ts";
import { FULL } from "../../../model/simulation/mod.ts";
import type { Mutant } from "../../../spec/mod.ts";
import {
  CHECKED,
  obligations,
  ONE_TAIL,
  QUORUMS_MEET,
  REPLACEMENT,
  RULES,
  runIn,
  runScript,
  THEOREMS,
  WORLDS,
} from "../../../spec/proof/mod.ts";
import { quorumObligation } from "../../../spec/proof/real_quorums.ts";
import { runPlan, runSeed } from "../../../spec/simulation/mod.ts";
import { isCoveredByProof, searchProofRules } from "../../../spec/testing/searches.ts";
import { mutants, smallScopes } from "../../../spec/verification.ts";
import { sumOfChecks } from "../report/rules.ts";
import { CATCHES } from "../../drive/stores/model/catches.ts";
import { MAX_STEPS } from "../prove/counterexample.ts";
import { Solver } from "../prove/z3.ts";
import { inTempFolder, runCli } from "../../cli/testing/commands.ts";

const ALL_THEOREMS = {
  name: "all-theorems",
  says: "Every theorem holds.",
  formula: THEOREMS.map(({ formula }) => formula).join(";"),
  kind: "theorem",
  uses: [],
} as const;

Deno.test("the SMT proof of durability is not vacuous, and needs each protocol rule that it assumes", async (t) => {
  using solver = await Solver.start(120);
  const answerTo = async (run: string) => (await solver.satisfy(run)).answer;
  await t.step(
    "the rules that the durability proof assumes allow a commit, a recovery, and another commit",
    async () => {
      const never = "not (acked(e, x) and acked(f, y) and e < f and annuls(f, v) and needs(v, x))";
      assertEquals(await answerTo(runScript(never, 2 * MAX_STEPS)), "sat");
    },
  );
  await t.step(
    "with all protocol rules, Z3 finds no short run that violates a theorem",
    async () => {
      for (const world of WORLDS) {
        const script = runScript(ALL_THEOREMS.formula, MAX_STEPS, undefined, world);
        assertEquals(await answerTo(script), "unsat");
      }
    },
  );
  await t.step(
    "the rules that the durability proof assumes allow a commit, a replacement, a discard, and a recovery",
    async () => {
      const never = `not (acked(e, x) and caughtUp(g, n, c) and c < d and e < f and
        openedUnder(g, d, f) and discarded(m))`;
      assertEquals(
        await answerTo(runScript(never, 2 * MAX_STEPS, undefined, REPLACEMENT)),
        "sat",
      );
    },
  );
  await t.step(
    "the rules that the durability proof assumes allow a tail to skip a commit",
    async () => {
      const never = "not (acked(e, x) and skips(n, x))";
      assertEquals(await answerTo(runScript(never, MAX_STEPS, undefined, ONE_TAIL)), "sat");
    },
  );
  for (const { name } of [QUORUMS_MEET, ...RULES]) {
    await t.step(
      `without the proof's rule ${name}, Z3 finds a run that violates a theorem`,
      async () => {
        // Any run will do. A search for the shortest and simplest one takes much longer.
        const { truths } = await solver.satisfy(runScript(ALL_THEOREMS.formula, MAX_STEPS, name));
        assert(truths);
        const { invariant } = runIn(truths, MAX_STEPS, name, ALL_THEOREMS);
        // Theorems use the quorum axiom directly, so they can fail while the invariant holds.
        assert(invariant || name === QUORUMS_MEET.name);
      },
    );
  }
  await t.step(
    "Z3 finds that write quorums of three of six segments need not overlap",
    async () => {
      const group = {
        ...groupOf(layoutOf(sixCopies, 0)),
        write: { count: 3, of: "all" },
      } as const;
      assertEquals(await solver.check(quorumObligation("halves", group).script), "sat");
    },
  );
});

// Z3 gets no time here, because it proves the obligations when `docs/proof.md` runs as a test.
Deno.test("`prove --out` exports every obligation of the durability proof so that cvc5 proves it", () =>
  inTempFolder(async (folder) => {
    const { out } = await runCli("prove", "--json", "--seconds", "0.001", "--out", folder);
    const { obligations: tried } = JSON.parse(out);
    const files = [...Deno.readDirSync(folder)].map(({ name }) => `${folder}/${name}`);
    assertEquals([files.length, tried.length], [obligations().length, obligations().length]);
    for (const file of files) {
      const args = ["--mbqi", "--strict-parsing", "--tlimit=120000", file];
      const { stdout } = await new Deno.Command("cvc5", { args }).output();
      assertEquals(new TextDecoder().decode(stdout), "unsat\n", file);
    }
  }));

const swarm = (seeds: number, mutant?: Mutant) =>
  Array(seeds).keys().map((nth) => runSeed(nth + 1, { mutant, invariants: [] }));

/** The rules that only groups with tail segments trigger. */
const RULES_OF_TAILS = ["share-the-fork-point", "skip-only-when-allowed", "full-segments-first"];

/** The rules that few random runs trigger. They have tests of their own. */
const RARE_RULES = ["return-through-a-later-epoch", ...RULES_OF_TAILS];

describe("the model obeys the protocol rules that the durability proof assumes", () => {
  // Scopes that the proof covers in full are checked together with their invariants.
  const partly = smallScopes.filter((name) => name in storageScopes && !isCoveredByProof(name));
  for (const scope of partly) {
    it(`apart from forward backtracks, every step of the scope ${scope} obeys the rules that the proof assumes`, () => {
      const { violation, complete } = searchProofRules(scope);
      assertEquals([violation, complete], [undefined, true]);
    });
  }

  it("40 random simulations obey the rules that the durability proof assumes, and exercise the common ones", () => {
    const outcomes = [...swarm(40)];
    assertEquals(outcomes.flatMap(({ failure }) => failure ?? []), []);
    const checks = sumOfChecks(outcomes.map(({ ruleChecks }) => ({ checks: ruleChecks })));
    const idle = CHECKED.map(({ name }) => name).filter((name) => !checks[name]);
    assertEquals(idle.filter((name) => !RARE_RULES.includes(name)), []);
  });

  it("a search takes back a released segment, and so exercises the proof's rule for its return", () => {
    assertGreater(
      searchProofRules("az-taken-back-late").checks["return-through-a-later-epoch"]!,
      0,
    );
  });

  it("a simulation clones a tail that has skipped records, and so exercises the proof's rules for tails", () => {
    const rates = { loss: 600, crash: 100, clone: 100 };
    const plan = { ...FULL, groups: 1, tails: true, rates } as const;
    const outcomes = Array(40).keys()
      .map((seed) => runPlan(plan, seed, ({ path }) => path.length < 3000));
    const exercising = outcomes.find(({ ruleChecks }) =>
      RULES_OF_TAILS.every((name) => ruleChecks[name]! > 0)
    );
    assert(exercising);
    assertEquals(exercising.failure, undefined);
  });
});

/** The invariants whose violation means that a commit is lost, or has too few copies. */
const LOSSES = ["D1a", "D1b", "D1c", "D1e", "D2", "G6"];

/** The invariants whose violation lets a change of members lose a commit later. */
const UNSAFE_CHANGES = ["M1", "M2", "M3", "M5", "Q3", "R4", "R5", "R9"];

describe("every mutant that loses commits violates a rule that the durability proof assumes", () => {
  const losing = mutants.filter(({ name, scope, caughtBy }) =>
    isCoveredByProof(scope) && (
      LOSSES.includes(caughtBy) || CATCHES[name]?.rule === "commit-is-never-lost" ||
      storageScopes[scope]!.bounds.membership && UNSAFE_CHANGES.includes(caughtBy)
    )
  );
  for (const mutant of losing) {
    it(`the mutant ${mutant.name}, which loses commits, violates a rule that the proof assumes`, () => {
      const isRule = (failure?: { property: string }) =>
        CHECKED.some(({ name }) => name === failure?.property);
      assert(
        isRule(searchProofRules(mutant.scope, mutant).violation) ||
          swarm(20, mutant).some(({ failure }) => isRule(failure)),
      );
    });
  }
});

import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type ChartCoverage, explore, mergeCoverage } from "../../model/checker/mod.ts";
import {
  ONLY_SIMULATED,
  simulatedWordsIn,
  unexercised,
  whyUnexercised,
} from "../../model/basics.ts";
import { livenessRequirements } from "../search/liveness_requirements.ts";
import { largeScopes, smallScopes, systemOfScope } from "../search/scopes.ts";
import { verify } from "../search/verify.ts";
import { mergeGuardResults, SILENT_GUARDS, silentGuardsIn } from "../simulation/guards.ts";
import { runSeed } from "../simulation/swarm.ts";
import {
  assertHappensEventually,
  assertScopeHolds,
  quickLivenessScopes,
  quickScopes,
} from "../testing/searches.ts";

describe("an exhaustive search of the storage model finds no violation, and covers its state machines", () => {
  const charts: (readonly ChartCoverage[])[] = [];
  for (const scope of smallScopes.filter((scope) => !quickScopes.has(scope))) {
    it(`the model checker finds no violation of an invariant or of a rule of the proof in the scope ${scope}`, () => {
      charts.push(assertScopeHolds(scope).charts);
    });
  }

  it("the searches and the swarm reach every state and transition of the model, and every guard refuses something, apart from listed exceptions", () => {
    // The quick tests already check the invariants in these scopes, so only measure coverage here.
    const quick = [...quickScopes].map((scope) => explore(systemOfScope(scope)).charts);
    // Successive writers share one chart, so merge their coverage.
    const searched = mergeCoverage(
      [...charts, ...quick].map((charts) =>
        charts.map((chart) => ({ ...chart, machine: chart.machine.split(" of ")[0]! }))
      ),
    );
    const unsearched = unusedParts(searched);
    assertEquals(unsearched.filter(([machine, part]) => !whyUnexercised(machine, part)), []);
    for (const [machine, words] of Object.entries(ONLY_SIMULATED)) {
      const needed = unsearched.filter(([of]) => of === machine)
        .flatMap(([_, part]) => simulatedWordsIn(machine, part));
      assertEquals(new Set(needed), new Set(words.split(" ")), machine);
    }

    const { covered, silent } = withSwarm(searched);
    assertEquals(silent, Object.keys(SILENT_GUARDS).sort());
    const machines = "archiver bucket clock clone controlPlane " +
      "engine failover faults geometry instance layers lifecycle membership outbox reader recovery " +
      "replica restore segment store volume watchdog writer " +
      "acceptor adjudicator applier coordinator disk executor heap journal key link locker manager " +
      "primary processor publisher region resource scaler server session shard storage " +
      "subscriber";
    assertEquals(covered.map(({ machine }) => machine).sort(), machines.split(" ").sort());
    const known = unexercised.map(({ machine, part }): Part => [machine, part]);
    assertEquals(unusedParts(covered).sort(), known.sort());
  });
});

/** A state or a transition of a machine. */
type Part = [machine: string, part: string];

function unusedParts(charts: readonly ChartCoverage[]): Part[] {
  return charts.flatMap(({ machine, unreached, never }) =>
    [...unreached, ...never].map((part): Part => [machine, part])
  );
}

/** The most swarm runs that may be needed to take the rarest transition. */
const MAX_SEEDS = 1500;

/**
 * Seeds that together cover as much as all do. A change of the model or of the simulation may outdate
 * them, and the other seeds then follow.
 */
const COVERING_SEEDS = [
  ...[27, 66, 71, 98, 107, 117, 257, 259, 260, 280, 281, 370, 494, 503],
  ...[506, 528, 566, 584, 587, 826, 938, 953, 958, 981, 1197, 1229, 1347, 1449],
];

/**
 * Adds the coverage of unchecked swarm runs, until only as many parts are unused, and as many guards
 * have refused nothing, as are listed.
 */
function withSwarm(searched: readonly ChartCoverage[]) {
  let covered = searched;
  let answers = {};
  const all = Array.from({ length: MAX_SEEDS }, (_, nth) => nth + 1);
  for (const seed of new Set([...COVERING_SEEDS, ...all])) {
    const { charts, guards } = runSeed(seed, { invariants: [], rules: false });
    covered = mergeCoverage([covered, charts]);
    answers = mergeGuardResults([answers, guards]);
    const isExplained = silentGuardsIn(answers).every((name) => name in SILENT_GUARDS);
    if (isExplained && unusedParts(covered).length <= unexercised.length) break;
  }
  return { covered, silent: silentGuardsIn(answers) };
}

describe("a partial search of the largest scopes finds no violation", () => {
  for (const scope of largeScopes) {
    it(`the model checker finds no violation in the first 2,000 states of the scope ${scope}`, () => {
      const { exploration } = verify(scope, { maxStates: 2000 });
      assertEquals([exploration.violation, exploration.complete], [undefined, false]);
    });
  }
});

describe("the model meets its liveness requirements under their fairness assumptions", () => {
  for (const scope of new Set(livenessRequirements.flatMap(({ scopes }) => scopes))) {
    if (quickLivenessScopes.has(scope)) continue;
    it(`the liveness requirements hold in the scope ${scope}, under their fairness assumptions`, () =>
      assertHappensEventually(scope));
  }
});
